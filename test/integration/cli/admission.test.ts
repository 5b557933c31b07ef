import { DeleteItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Vaults } from '../../../adapters/aws/stores/vault.ts';
import { BatonError } from '../../../core/errors.ts';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { KeyClaims } from '../../../adapters/aws/stores/key-claims.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import { chains } from '../../../chains/queries/index.ts';
import { listKeys } from '../../../cli/operations/seal/chain-keys.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import { gate } from '../../../cli/operations/gate/gate.ts';
import { undo } from '../../../cli/commands/undo/undo.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import {
  chainSignedBy,
  enrolKey,
  fileFor,
  powerOff,
  readLease,
  run,
  runGuard,
  sealKey,
} from '../../support/cli/admission-harness.ts';
import {
  alive,
  client,
  createTestContext,
  restoreTable,
  file,
  hub,
  records,
  set,
  statement,
  text,
  useCli,
  errorText,
  printedJson,
} from '../../support/cli/cli-harness.ts';
import {
  amber,
  birch,
  makeConfig,
  fencing,
  hubKey,
  makeKeyFromSeed,
  makeLease,
  makeReport,
  t,
} from '../../support/core.ts';

useCli({ inMemory: true });

const newKey = makeKeyFromSeed(Buffer.alloc(32, 9));
const renamed = 'cosmos-main' as ValidatorId;
const table = () => ({ client, table: 'baton' });
const context = () => createTestContext(createSilentOutput(() => undefined));
const enrolling = { yes: true, attest: statement };
const watermarkAt = (height: number) => ({ kind: 'consensus', height, round: 0, step: 3 }) as const;
const stateFile = (height: number) =>
  file('state.json', JSON.stringify({ height: String(height), round: 0, step: 3 }));

/** Leaves the table as an earlier release, which had no claims, would have written it. */
const deleteClaims = async () => {
  const { Items = [] } = await client.send(new ScanCommand({ TableName: 'baton' }));
  for (const { pk } of Items) {
    if (pk?.S?.startsWith(itemKeys.keyClaim('')) !== true) continue;
    await client.send(new DeleteItemCommand({ TableName: 'baton', Key: { pk } }));
  }
};

/** Leaves the lease as ReleaseKey and Settle do after a switchover. */
const switchOver = async () => {
  const lease = await readLease();
  const vault = await records().readVault(hub);
  const moved = { term: t(2), releasedTerm: t(2), holder: birch, candidate: birch };
  const sealed = { ...lease?.sealed, node: birch, term: 2, box: vault?.box };
  await putItem(table(), itemKeys.lease(hub), { ...lease, ...moved, sealed }, null);
};

const changeKey = async (...sealOptions: string[]) => {
  const path = fileFor('hub-1', newKey);
  await sealKey('hub-1', newKey, path, ...sealOptions);
  return run('apply', path, '--yes');
};

describe.each([
  ['this release', async () => undefined],
  ['a release without claims', deleteClaims],
])('a key that %s enrolled', (_, age) => {
  test.each(['release', 'gate'])(
    'under custody %s is refused to a second id while it is silent',
    async (custody) => {
      chainSignedBy();
      expect(await enrolKey('hub-1', hubKey, { custody })).toBe('ok');
      await age();
      expect(await enrolKey(renamed)).toBe('KeyInUse');
      expect(text).toContain(hubKey.publicKey);
      expect(errorText()).toMatchSnapshot();
      expect([await readLease(renamed), await records().readConfig(renamed)]).toEqual([
        undefined,
        undefined,
      ]);
    },
  );

  test('stays with a retired validator until its holder is fenced, and then never returns to it', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await age();
    await run('retire', 'hub-1', '--yes');
    expect(await enrolKey(renamed)).toBe('KeyInUse');
    expect(text).toContain('baton retire hub-1 --stop');
    await runGuard(hub, watermarkAt(130));
    expect(await run('retire', 'hub-1', '--stop', '--yes')).toBe('ok');
    expect(await enrolKey(renamed)).toBe('ok');
    // The vantages show 100, so the old holder's last vote is the starting watermark.
    expect((await readLease(renamed))?.watermark).toEqual(watermarkAt(130));
    expect(await records().votes.read(renamed)).toEqual([
      { node: null, watermark: watermarkAt(130) },
    ]);
    expect(await run('undo', 'hub-1', '--yes')).toBe('ValidatorRetired');
    expect(errorText()).toMatchSnapshot();
  });

  test('stays claimed after a key change, until the holder has opened the new key', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await runGuard();
    expect(await changeKey()).toBe('ok');
    await age();
    expect(await enrolKey(renamed)).toBe('KeyInUse');
    expect(text).toContain('baton switchover hub-1');
    powerOff();
    await switchOver();
    expect(await enrolKey(renamed)).toBe('KeyInUse');
    await runGuard();
    expect(await enrolKey(renamed)).toBe('ok');
    await sealKey('hub-1', hubKey, fileFor('hub-1'));
    expect(await run('undo', 'hub-1', '--yes')).toBe('KeyInUse');
  });

  test('is free after gate close, above the last duty of the arbiter', async () => {
    chainSignedBy();
    await enrolKey('hub-1', hubKey, { custody: 'gate' });
    await age();
    await run('gate', 'close', 'hub-1', '--yes');
    set({ head: 90 });
    expect(await enrolKey(renamed)).toBe('ok');
    expect((await readLease(renamed))?.watermark).toMatchObject({ height: 102 });
  });

  test('cannot become the new key of another validator', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await enrolKey(renamed, newKey);
    await age();
    expect(await changeKey()).toBe('KeyInUse');
    expect((await records().readVault(hub))?.publicKey).toBe(hubKey.publicKey);
  });
});

describe('a second id', () => {
  test('may use the key on another network', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    const chain = { kind: 'cometbft', chainId: 'hub-2', publicKey: hubKey.publicKey };
    expect(await enrolKey(renamed, hubKey, { chain })).toBe('ok');
    expect(await run('apply', fileFor(renamed), '--yes')).toBe('KeyInUse');
  });

  describe('on a relaunched chain', () => {
    const chain = { kind: 'cometbft', chainId: 'hub-2', publicKey: hubKey.publicKey };
    const endAt = async (height: number) => {
      await runGuard(hub, watermarkAt(height));
      expect(await run('retire', 'hub-1', '--stop', '--yes')).toBe('ok');
      set({ head: 135 });
    };
    const expectFreshStart = async () => {
      expect((await readLease(renamed))?.watermark).toMatchObject({ height: 137 });
      expect(await records().votes.read(renamed)).toEqual([]);
    };
    beforeEach(() => {
      chainSignedBy();
      set({ head: 2_000_100 });
    });

    test('inherits no watermark from a first id that had followed to it', async () => {
      await enrolKey('hub-1');
      expect(await run('apply', fileFor('hub-1', hubKey, { chain }), '--yes')).toBe('ok');
      await endAt(2_000_128);
      expect(await enrolKey(renamed, hubKey, { chain })).toBe('ok');
      await expectFreshStart();
    });

    test.each([
      [['--relaunched'], 137],
      [['--accept-floor', '2000128'], 2_000_128],
    ])('asks the operator if nothing shows the relaunch: %j', async (flags, height) => {
      await enrolKey('hub-1', hubKey, { chain });
      await endAt(2_000_128);
      expect(await enrolKey(renamed, hubKey, { chain })).toBe('InputInvalid');
      expect(errorText()).toMatchSnapshot();
      expect(await readLease(renamed)).toBeUndefined();
      const path = fileFor(renamed, hubKey, { chain });
      expect(await run('apply', path, '--yes', '--attest', statement, ...flags)).toBe('ok');
      expect((await readLease(renamed))?.watermark).toMatchObject({ height });
    });

    test('gets no old watermark back from a later admission', async () => {
      await enrolKey('hub-1', hubKey, { chain });
      await endAt(2_000_128);
      const path = fileFor(renamed, hubKey, { chain });
      await sealKey(renamed, hubKey, path);
      await run('apply', path, '--yes', '--attest', statement, '--relaunched');
      await run('retire', renamed, '--yes');
      expect(await run('undo', renamed, '--yes')).toBe('ok');
      await expectFreshStart();
    });
  });

  test('cannot take the key after the first was renamed to another network', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    // The holder signs, and that does not block the new name of its network.
    chainSignedBy(hubKey);
    const chain = { kind: 'cometbft', chainId: 'hub-2', publicKey: hubKey.publicKey };
    expect(await run('apply', fileFor('hub-1', hubKey, { chain }), '--yes')).toBe('ok');
    await runGuard();
    chainSignedBy();
    expect(await enrolKey(renamed)).toBe('KeyInUse');
  });

  test('of a daemon is refused if it is watched through the same counter, or has the same key file', async () => {
    const chain = {
      kind: 'systemd',
      progressPath: '/a',
      progressPointer: '/n',
      headPath: '/',
      headPointer: '/n',
    };
    expect(await enrolKey('hub-1', hubKey, { chain })).toBe('ok');
    expect(await enrolKey(renamed, newKey, { chain })).toBe('KeyInUse');
    expect(text).not.toContain('127.0.0.1');
    expect(await enrolKey(renamed, hubKey, { chain: { ...chain, progressPath: '/b' } })).toBe(
      'KeyInUse',
    );
    expect(await enrolKey(renamed, newKey, { chain: { ...chain, progressPath: '/b' } })).toBe('ok');
  });

  test('of Solana shares a key if it has the same vote account', () => {
    const names = (identity: string) => {
      const chain = {
        kind: 'solana',
        genesisHash: '1'.repeat(32),
        voteAccount: '2'.repeat(32),
        identity,
      };
      return listKeys({ ...makeConfig(), chain }).map(({ name }) => name);
    };
    expect(
      names('3'.repeat(32)).filter((name) => names('4'.repeat(32)).includes(name)),
    ).toHaveLength(1);
  });

  test('that an earlier release admitted is reported by doctor', async () => {
    await enrolKey('hub-1');
    await run('doctor');
    expect(printedJson['findings']).toContainEqual(
      expect.objectContaining({ check: 'shared-keys', state: 'ok' }),
    );
    await records().writeConfig({ ...makeConfig(), id: renamed });
    await records().writeFleet([renamed]);
    expect(await run('doctor')).toBe('exit 7');
    expect(printedJson['findings']).toContainEqual(
      expect.objectContaining({
        check: 'shared-keys',
        state: 'fail',
        sentence: expect.stringContaining(hubKey.publicKey) as string,
      }),
    );
  });

  test('that an earlier release admitted keeps the first from being restored', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await run('retire', 'hub-1', '--yes');
    await deleteClaims();
    await records().writeConfig({ ...makeConfig(), id: renamed });
    await putItem(
      table(),
      itemKeys.lease(renamed),
      { ...(await readLease()), validator: renamed },
      null,
    );
    expect(await run('undo', 'hub-1', '--yes')).toBe('KeyInUse');
    expect(await records().readFleet()).toEqual([]);
  });
});

describe('concurrent commands', () => {
  test('of five applies with one key, one enrols and the others leave nothing', async () => {
    chainSignedBy();
    const ids = ['a', 'b', 'c', 'd', 'e'] as ValidatorId[];
    for (const id of ids) await sealKey(id, hubKey, fileFor(id));
    const results = await Promise.allSettled(
      ids.map((id) => apply(context(), fileFor(id), enrolling)),
    );
    const codes = results.map((result) =>
      result.status === 'fulfilled' ? 'ok' : (result.reason as Error).name,
    );
    expect(codes.toSorted()).toEqual(['KeyInUse', 'KeyInUse', 'KeyInUse', 'KeyInUse', 'ok']);
    expect(await new KeyClaims(table()).listValidators()).toEqual([ids[codes.indexOf('ok')]]);
  });

  test('an apply that has claimed the key but written nothing else still excludes another', async () => {
    chainSignedBy();
    const path = fileFor('hub-1');
    await sealKey('hub-1', hubKey, path);
    const slow = context();
    const writeConfig = slow.records.writeConfig.bind(slow.records);
    let other = '';
    slow.records.writeConfig = async (...args) => {
      other = await enrolKey(renamed);
      return writeConfig(...args);
    };
    await apply(slow, path, enrolling);
    expect(other).toBe('KeyInUse');
  });

  test('a refused write releases the claim', async () => {
    chainSignedBy();
    const path = fileFor('hub-1');
    await sealKey('hub-1', hubKey, path);
    const refused = context();
    refused.records.writeConfig = async () => false;
    await expect(apply(refused, path, enrolling)).rejects.toMatchObject({ code: 'PlanChanged' });
    expect(await enrolKey(renamed)).toBe('ok');
  });

  test('an undo loses to an enrolment that takes the key just before its write', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await runGuard();
    await run('retire', 'hub-1', '--stop', '--yes');
    const slow = context();
    const bringBack = slow.records.past.restore.bind(slow.records.past);
    slow.records.past.restore = async (retired) => {
      expect(await enrolKey(renamed)).toBe('ok');
      return bringBack(retired);
    };
    await expect(undo(slow, 'hub-1', { yes: true })).rejects.toMatchObject({ code: 'PlanChanged' });
    expect(await records().readFleet()).toEqual([renamed]);
  });
});

describe('a key change', () => {
  const enrolled = async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    chainSignedBy(hubKey);
  };
  const storedKeys = async () => [
    (await records().readConfig(hub))?.config.chain['publicKey'],
    (await records().readVault(hub))?.publicKey,
  ];
  const unchanged = [hubKey.publicKey, hubKey.publicKey];

  test('is refused while the new key signs elsewhere', async () => {
    await enrolled();
    chainSignedBy(hubKey, newKey);
    expect(await changeKey()).toBe('HolderSigns');
    expect(await storedKeys()).toEqual(unchanged);
  });

  test('is refused if the new public key is not the sealed one', async () => {
    await enrolled();
    expect(await run('apply', fileFor('hub-1', newKey), '--yes')).toBe('KeyInvalid');
    expect(await storedKeys()).toEqual(unchanged);
  });

  test('installs the key while the old one signs, and raises the watermark to its state', async () => {
    await enrolled();
    expect(await changeKey('--state', stateFile(140))).toBe('ok');
    expect(await storedKeys()).toEqual([newKey.publicKey, newKey.publicKey]);
    expect(await readLease()).toMatchObject({
      term: 1,
      phase: 'HELD',
      watermark: watermarkAt(140),
    });
  });

  test('with a sign state is refused until a failover has ended', async () => {
    await enrolled();
    await putItem(table(), itemKeys.lease(hub), fencing({ watermark: watermarkAt(102) }), null);
    expect(await changeKey('--state', stateFile(140))).toBe('StillInUse');
    expect(await storedKeys()).toEqual(unchanged);
  });

  test('needs a statement where the chain cannot confirm the silence', async () => {
    await enrolKey('hub-1');
    expect(await changeKey()).toBe('InputInvalid');
    set({ head: 120 });
    expect(await run('apply', fileFor('hub-1', newKey), '--yes', '--attest', statement)).toBe('ok');
    expect((await readLease())?.watermark).toMatchObject({ height: 122 });
  });

  test('that was interrupted after the configuration is checked again and finished', async () => {
    await enrolled();
    const path = fileFor('hub-1', newKey);
    await sealKey('hub-1', newKey, path);
    const dying = context();
    dying.records.vaults.promote = () => Promise.reject(new Error('killed'));
    await expect(apply(dying, path, { yes: true })).rejects.toThrow('killed');
    chainSignedBy(newKey);
    expect(await run('apply', path, '--yes')).toBe('HolderSigns');
    chainSignedBy(hubKey);
    expect(await run('apply', path, '--yes')).toBe('ok');
    expect(await storedKeys()).toEqual([newKey.publicKey, newKey.publicKey]);
  });

  test('that is only staged blocks no other change', async () => {
    await enrolled();
    await sealKey('hub-1', newKey, fileFor('hub-1', newKey));
    const path = fileFor('hub-1', hubKey, { policy: { approvers: ['user/kim'] } });
    expect(await run('apply', path, '--yes')).toBe('ok');
    expect(await storedKeys()).toEqual(unchanged);
  });

  test('that lost its key to another validator half-way blocks no unrelated edit', async () => {
    await enrolled();
    const path = fileFor('hub-1', newKey);
    await sealKey('hub-1', newKey, path);
    expect(await enrolKey(renamed, newKey)).toBe('ok');
    // An earlier release stored a configuration without checking who owns its key.
    const { config } = (await records().readConfig(hub))!;
    const chain = { ...config.chain, publicKey: newKey.publicKey };
    await records().writeConfig({ ...config, chain });

    expect(await run('apply', path, '--yes')).toBe('KeyInUse');
    const policy = { approvers: ['user/kim'] };
    expect(await run('apply', fileFor('hub-1', newKey, { policy }), '--yes')).toBe('ok');
    expect((await records().readConfig(hub))?.config.policy).toMatchObject(policy);
    expect((await records().readVault(hub))?.publicKey).toBe(hubKey.publicKey);
  });

  test('is undone without a statement while the holder still signs with the earlier key', async () => {
    await enrolled();
    await runGuard();
    await changeKey();
    expect(await run('undo', 'hub-1', '--yes'), text).toBe('ok');
    expect(await storedKeys()).toEqual(unchanged);
  });

  const naming = ['--attest', `No other machine has ever had ${hubKey.publicKey}`];

  test('is finished by the next apply if its undo was interrupted', async () => {
    await enrolled();
    await changeKey();
    await switchOver();
    chainSignedBy(newKey);
    const lost = new BatonError('LeaseUnreachable', 'lost', { fix: 'again' });
    vi.spyOn(Vaults.prototype, 'replace').mockRejectedValueOnce(lost);
    expect(await run('undo', 'hub-1', '--yes', ...naming)).toBe('LeaseUnreachable');
    expect(await run('apply', fileFor('hub-1'), '--yes', ...naming), text).toBe('ok');
    expect(await storedKeys()).toEqual(unchanged);
  });

  test.each([
    ['a new seal', () => sealKey('hub-1', hubKey, fileFor('hub-1')), []],
    ['a statement', async () => undefined, naming],
  ])(
    'is undone later with %s, and only while the earlier key is silent',
    async (_, prepare, options) => {
      await enrolled();
      await changeKey();
      await switchOver();
      expect(await run('undo', 'hub-1', '--yes')).toBe('InputInvalid');
      await prepare();
      expect(await run('undo', 'hub-1', '--yes', ...options)).toBe('HolderSigns');
      chainSignedBy(newKey);
      expect(await run('undo', 'hub-1', '--yes', ...options)).toBe('ok');
      expect(await storedKeys()).toEqual(unchanged);
    },
  );
});

describe('the undo of a retirement', () => {
  test('installs a staged key only in place of a wrong one, and only while it is silent', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await runGuard();
    await run('retire', 'hub-1', '--yes');
    await sealKey('hub-1', hubKey, fileFor('hub-1'), '--state', stateFile(140));
    chainSignedBy(hubKey);
    expect(await run('undo', 'hub-1', '--yes')).toBe('ok');
    expect(await records().vaults.readStaged(hub)).toBeDefined();

    await run('retire', 'hub-1', '--yes');
    await records().writeVault(hub, {
      box: 'Ym94',
      dataKey: 'b3RoZXI=',
      publicKey: newKey.publicKey,
    });
    expect(await run('undo', 'hub-1', '--yes')).toBe('HolderSigns');
    chainSignedBy();
    expect(await run('undo', 'hub-1', '--yes')).toBe('ok');
    expect((await records().readVault(hub))?.publicKey).toBe(hubKey.publicKey);
  });

  test('is refused while the key signs and no guard of this stack does', async () => {
    chainSignedBy();
    await enrolKey('hub-1');
    await runGuard();
    await run('retire', 'hub-1', '--yes');
    powerOff();
    chainSignedBy(hubKey);
    expect(await run('undo', 'hub-1', '--yes')).toBe('HolderSigns');
    await runGuard();
    expect(await run('undo', 'hub-1', '--yes')).toBe('ok');
  });
});

describe('gate add', () => {
  const add = (node: string) => run('gate', 'add', 'hub-1', node);
  const enrolled = async () => {
    chainSignedBy();
    await enrolKey('hub-1', hubKey, { custody: 'gate' });
  };

  test('is refused while the key signs and no member does', async () => {
    await enrolled();
    chainSignedBy(hubKey);
    expect(await add('amber')).toBe('HolderSigns');
    await records().writeReport(makeReport());
    alive([amber]);
    expect(await add('birch')).toBe('HolderSigns');
    const arbiter = await new ArbiterStore(table()).read(hub);
    const claimed = { signer: amber, content: 'a'.repeat(64), signature: 'c2ln', time: null };
    await putItem(
      table(),
      itemKeys.arbiter(hub),
      { ...arbiter, claimed, watermark: watermarkAt(150) },
      null,
    );
    expect(await add('birch')).toBe('ok');
  });

  test.each([
    [true, 'HolderSigns'],
    [false, 'ok'],
  ])('with a signature above the arbiter: %s, gives %s', async (signedAbove, expected) => {
    await enrolled();
    chainSignedBy(hubKey);
    const seen = context();
    const chains = { ...seen.chains, hasSignedAbove: async () => signedAbove };
    const result = await gate(
      { ...seen, chains },
      { subcommand: 'add', validator: hub, node: 'amber' },
      { yes: true },
    ).then(
      () => 'ok',
      (error: Error) => error.name,
    );
    expect(result).toBe(expected);
  });

  test('is refused if an earlier release has enrolled the key twice', async () => {
    await enrolled();
    await records().writeConfig({ ...makeConfig(), id: renamed });
    await putItem(table(), itemKeys.lease(renamed), makeLease({ validator: renamed }), null);
    expect(await add('amber')).toBe('KeyInUse');
  });
});

describe('a restored table', () => {
  const restored = async (custody: string) => {
    chainSignedBy();
    await enrolKey('hub-1', hubKey, { custody });
    await restoreTable();
  };

  test('takes the key change that its backup lacks, so that it can be adopted', async () => {
    await restored('release');
    expect(await changeKey()).toBe('ok');
    expect(await run('adopt-table', fileFor('hub-1', newKey), '--yes')).toBe('ok');
  });

  test('enrols nothing until it is adopted', async () => {
    await restored('release');
    expect(await enrolKey(renamed, newKey)).toBe('TableUnsafe');
    expect(await run('adopt-table', fileFor('hub-1'), '--yes')).toBe('ok');
    expect(await enrolKey(renamed, newKey)).toBe('ok');
  });

  test.each(['release', 'gate'])(
    'is not adopted for a key of custody %s that has since left and signs',
    async (custody) => {
      await restored(custody);
      const rest = { table: (await context().tableCheck.identity())?.id ?? '', term: 1 };
      for (const node of [amber, birch]) {
        const report = makeReport({ node, signing: false, height: null });
        await records().writeReport(report);
        await records().writeRest(report, rest);
      }
      const adopt = () => run('adopt-table', fileFor('hub-1', hubKey, { custody }), '--yes');
      chainSignedBy(hubKey);
      expect(await adopt()).toBe('HolderSigns');
      chainSignedBy();
      expect(await adopt()).toBe('ok');
    },
  );
});

describe.each(['release', 'gate'])('sets of Ethereum keys under custody %s', (custody) => {
  const [a, b, c] = ['a', 'b', 'c'].map((digit) => `0x${digit.repeat(96)}`) as [
    string,
    string,
    string,
  ];
  const applySet = async (id: string, publicKeys: string[]) => {
    const genesisValidatorsRoot = `0x${'0'.repeat(64)}`;
    const chain = { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot };
    const box = Buffer.from(publicKeys.join()).toString('base64');
    await records().vaults.stage(id as ValidatorId, {
      box,
      dataKey: box,
      publicKey: hashKeySet(publicKeys),
    });
    return run('apply', fileFor(id, hubKey, { custody, chain }), '--yes', '--attest', statement);
  };

  test('share no key, and a removed key moves only after a fence', async () => {
    const finality = vi.spyOn(chains, 'getJustification').mockResolvedValue({ epoch: 2, lag: 1 });
    onTestFinished(() => finality.mockRestore());
    expect(await applySet('hub-1', [a, b])).toBe('ok');
    expect(await applySet(renamed, [c, b])).toBe('KeyInUse');
    expect(await applySet(renamed, [c])).toBe('ok');
    expect(await applySet('hub-1', [a])).toBe('ok');
    if (custody === 'release') {
      expect(await applySet(renamed, [c, b])).toBe('KeyInUse');
      await switchOver();
      await runGuard();
    }
    expect(await applySet(renamed, [c, b])).toBe('ok');
    expect(await applySet('hub-1', [a, b])).toBe('KeyInUse');
    if (custody === 'release') return;
    const phase = async (id: ValidatorId, key: string) =>
      (await new ArbiterStore(table()).read(id, undefined, `${key}vote`))?.phase;
    expect([await phase(hub, a), await phase(hub, b), await phase(renamed, b)]).toEqual([
      'open',
      'closed',
      'open',
    ]);
  });
});
