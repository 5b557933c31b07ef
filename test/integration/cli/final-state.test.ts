import { beforeEach, describe, expect, test } from 'vitest';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import {
  chainSignedBy,
  enrolKey,
  powerOff,
  readLease,
  run,
  runGuard,
} from '../../support/cli/admission-harness.ts';
import {
  batonTable,
  hub,
  printedJson,
  records,
  set,
  statement,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import {
  chainOf,
  fileForSet,
  publicKeyOf,
  useBeacon,
  writeKeystores,
} from '../../support/cli/key-set-harness.ts';
import { alex, fencing, hubKey, makeReport, proof, yaml } from '../../support/core.ts';

/** `export-state` prints a state only once Baton can no longer give the key to any node. */

useCli({ inMemory: true });
useBeacon();
beforeEach(() => {
  chainSignedBy();
});

const succeed = async (...args: string[]) => expect(await run(...args), text).toBe('ok');
const stop = (...more: string[]) => run('retire', hub, '--stop', '--yes', ...more);
const writeLease = async (lease: Lease) => {
  const { watermark } = (await readLease()) as Lease;
  await putItem(batonTable(), itemKeys.lease(hub), { ...lease, watermark }, null);
};

const applySet = (keys: number[], fields: object = {}) =>
  succeed('apply', fileForSet(keys, fields), '--yes', '--attest', statement);
const enrolSet = async (fields: object = {}) => {
  await succeed('seal', hub, ...(await writeKeystores([1, 2])));
  await applySet([1, 2], fields);
};

const [{ nodes, policy }] = yaml().validators as [{ nodes: object[]; policy: object }];

describe.each<[string, string, (fields?: object) => Promise<unknown>]>([
  ['CometBFT', 'cometbft', (fields) => enrolKey(hub, hubKey, fields)],
  ['Ethereum in mode signer', 'eip3076', enrolSet],
  [
    'Ethereum in mode keymanager',
    'eip3076',
    (fields) => enrolSet({ ...fields, chain: { ...chainOf([1, 2]), mode: 'keymanager' } }),
  ],
])('%s', (_, format, enrol) => {
  const exportState = (...more: string[]) => run('export-state', hub, '--format', format, ...more);

  const expectRefusal = async (code: string) => {
    expect([await exportState(), await exportState('--chain-not-seen')]).toEqual([code, code]);
    expect(printedJson).toMatchObject({
      error: { fix: expect.stringContaining(`baton retire ${hub} --stop`) as string },
    });
  };

  test.each<[string, object, () => Promise<unknown>]>([
    ['has a silent guard', {}, async () => undefined],
    ['has a stopped guard', {}, () => records().writeReport(makeReport({ signing: false }))],
    ['is paused', {}, () => succeed('pause', hub, '--reason', 'Leaving Baton.', '--for', '2h')],
    ['is in mode watch', { policy: { ...policy, mode: 'watch' } }, async () => undefined],
    ['has one node', { nodes: nodes.slice(0, 1) }, async () => undefined],
    ['is retired without --stop', {}, () => succeed('retire', hub, '--yes')],
    ['is being fenced', {}, () => writeLease(fencing())],
    ['is fenced by a move', {}, () => writeLease(fencing({ phase: 'FENCED', evidence: proof() }))],
  ])(
    'a silent validator that %s is exported only after the advice',
    async (__, fields, arrange) => {
      await enrol(fields);
      await arrange();
      await expectRefusal('HolderSigns');
      await runGuard();
      expect([await stop(), await exportState()], text).toEqual(['ok', 'ok']);
    },
  );

  test('a lost holder is exported once its end is attested', async () => {
    await enrol();
    await runGuard();
    powerOff();
    expect(await stop()).toBe('HolderNotFenced');
    await expectRefusal('HolderSigns');
    set({ caller: alex });
    const attest = ['--attest', 'The provider destroyed the machine and its disk; chain not seen.'];
    expect([await stop(...attest), await exportState()], text).toEqual(['ok', 'ok']);
  });

  test('an ended lease is not enough after undo, because a failover can begin a term', async () => {
    await enrol();
    await runGuard();
    await stop();
    await succeed('undo', hub, '--yes');
    await expectRefusal('StillInUse');
    expect([await stop(), await exportState()], text).toEqual(['ok', 'ok']);
  });
});

test('after undo, a removed key is exported only if the vault no longer offers it', async () => {
  const exportKey = () => run('export-state', hub, '--format', 'eip3076', '--key', publicKeyOf(2));
  await enrolSet();
  const whole = (await records().readVault(hub)) as Vault;
  await applySet([1]);
  await runGuard();
  await stop();
  await succeed('undo', hub, '--yes');
  expect(await exportKey(), text).toBe('ok');
  // As an interrupted apply leaves it.
  await records().vaults.write(hub, whole);
  expect(await exportKey()).toBe('StillInUse');
});
