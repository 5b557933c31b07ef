import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { addOrder } from '../../../core/failover/fencing/power-order.ts';
import type { Observation } from '../../../core/watch/verdict.ts';
import {
  baton,
  enrolled,
  file,
  hub,
  batonText,
  records,
  set,
  started,
  statement,
  text,
  typed,
  useCli,
  leases,
  members,
  arbiter,
  writeValidators,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { amber, yaml, hubKey } from '../../support/core.ts';
import {
  newNodeArgs,
  loseAmber,
  expectNothingStarted,
  recover,
} from '../../support/cli/recover-harness.ts';
import { linesWith } from '../../support/cli/messages.ts';

/**
 * The operator's statement, imported sign states and chain changes, checked against what the chain
 * shows.
 */

useCli({ inMemory: true });

const lease = () => leases().read(hub);
const seal = (...more: string[]) =>
  baton('seal', 'hub-1', '--key-file', file('key', hubKey.file), ...more);
const stateFile = (height: number) =>
  file('state.json', JSON.stringify({ height: String(height), round: 0, step: 3 }));
const enrolling = ['--yes', '--attest', statement];
const expectNothingWritten = async () =>
  expect([await lease(), await records().readConfig(hub)]).toEqual([undefined, undefined]);

/** A chain that advances by one block at each probe of a vantage. */
const advancingChain = (observe: (head: number) => Observation) => {
  const heads: Record<string, number> = {};
  const onProbe = async (_: unknown, vantage: string) => {
    const head = (heads[vantage] = (heads[vantage] ?? 100) + 1);
    const observation = observe(head);
    const lastSigned = observation === 'signing' ? head - 1 : null;
    return {
      result: { observation, head, lastSigned, sentence: 'x' },
      memory: { head, lastSigned, stillMs: 0, observation },
    };
  };
  set({ onProbe });
  return onProbe;
};

describe('a machine that may yet lose its power', () => {
  const order = addOrder(
    undefined,
    { revision: 'a', validator: hub, purpose: 'test', tenures: [], mayRestart: true },
    { kind: 'ovh', nowMs: 1_700_000_000_000 },
  );
  test.each([
    {
      role: 'the first holder',
      prepare: () => seal(),
      run: () => baton('apply', writeValidators(), ...enrolling),
      read: async () => (await lease()) ?? records().readConfig(hub),
    },
    {
      role: 'a member',
      prepare: () => enrolled((item) => Object.assign(item, { custody: 'gate' })),
      run: () => baton('gate', 'add', 'hub-1', 'amber'),
      read: () => members().read(hub, amber),
    },
  ])('becomes $role only after the order has ended', async ({ prepare, run, read }) => {
    await prepare();
    await records().orders.replacePower(amber, undefined, order);
    await run();
    expectError({ code: 'MachineUnavailable' });
    expect(await read()).toBeUndefined();
    await records().orders.replacePower(amber, order, { ...order, status: 'closed' });
    expect(await run()).toBe(0);
  });
});

describe('an enrolment', () => {
  test('is refused while something signs with the key, and nothing is written', async () => {
    await seal();
    advancingChain(() => 'signing');
    expect(await baton('apply', writeValidators(), ...enrolling)).toBe(4);
    expectError({ code: 'HolderSigns' });
    expect(errorText()).toMatchSnapshot();
    await expectNothingWritten();
  });
  test('is not blocked by a chain that is halted for lack of this validator', async () => {
    await seal();
    const memory = { head: 100, lastSigned: null, stillMs: 0, observation: 'failing' as const };
    let probes = 0;
    set({
      onProbe: async () => {
        probes += 1;
        return {
          result: {
            observation: 'unobservable',
            head: 100,
            lastSigned: null,
            sentence: 'No new block since 100.',
          },
          memory,
        };
      },
    });
    expect(await baton('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(probes / 2).toBeLessThanOrEqual(31);
  });
  test('of an active-active validator is checked the same way', async () => {
    await seal();
    advancingChain(() => 'signing');
    expect(await baton('apply', writeValidators({ custody: 'gate' }), ...enrolling)).toBe(4);
    expectError({ code: 'HolderSigns' });
    expect(await arbiter().read(hub)).toBe(undefined);
  });
  test('proceeds if the old signer was just stopped and the chain has advanced without it', async () => {
    await seal();
    advancingChain((head) => (head <= 102 ? 'signing' : 'failing'));
    expect(await baton('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(await lease()).toMatchObject({ holder: amber, term: 1 });
  });
  test('gets a starting watermark above what the old signer signed during the check', async () => {
    await seal();
    let head = 100;
    const probe = advancingChain((at) => (at <= 102 ? 'signing' : 'failing'));
    set({
      onProbe: async (config, vantage) => {
        const observation = await probe(config, vantage);
        head = Math.max(head, observation.result.head);
        set({ head });
        return observation;
      },
    });
    expect(await baton('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(head).toBeGreaterThan(102);
    expect((await lease())?.watermark).toMatchObject({ height: head + 2 });
  });
  test('on an unobservable chain depends on the operator’s statement, after a warning', async () => {
    await seal();
    expect(await batonText('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(text).toContain('! hub-1: ');
    expect(text.slice(text.indexOf('! hub-1: '))).toMatchSnapshot();
  });
  test('on a halted chain does too', async () => {
    await seal();
    advancingChain(() => 'halted');
    expect(await batonText('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(linesWith(text, '! hub-1: ')).toMatchSnapshot();
  });
  test.each([
    'I removed the key from … and no other copy of it can sign',
    'I removed the key from ... and no other copy of it can sign.',
    'your statement that no other copy of the key can sign',
  ])('with one of Baton’s example statements is refused: %s', async (example) => {
    await seal();
    expect(await baton('apply', writeValidators(), '--yes', '--attest', example)).toBe(2);
    expectError({ code: 'InputInvalid', field: '--attest' });
    await expectNothingWritten();
  });
  test('with the command that plan prints prompts for the statement', async () => {
    await seal();
    await batonText('plan', writeValidators());
    const line = /next: baton (apply .*)/.exec(text)?.[1] ?? '';
    expect(line).toMatch(/^apply \S+ --plan [0-9a-f]{12}$/);
    expect(await baton(...line.split(' '), '--yes')).toBe(2);
    await expectNothingWritten();
    typed.lines = ['It was on amber alone, and I shredded the file there.'];
    expect(await baton(...line.split(' '), '--yes')).toBe(0);
    expect((await lease())?.evidence?.how).toBe(
      'It was on amber alone, and I shredded the file there.',
    );
  });
});

describe('the sign state of another chain', () => {
  const height = 25_000_000;
  test('is not enrolled without a warning that shows the downtime', async () => {
    await seal('--state', stateFile(height));
    await batonText('plan', writeValidators());
    expect(linesWith(text, '25,000,000')).toMatchSnapshot();
    expect(await baton('apply', writeValidators(), ...enrolling)).toBe(2);
    expectError({
      code: 'InputInvalid',
      field: '--accept-floor',
      message: expect.stringContaining('4.8 years') as string,
    });
    await expectNothingWritten();
  });
  test('is accepted if the operator types its height', async () => {
    await seal('--state', stateFile(height));
    expect(await baton('apply', writeValidators(), ...enrolling, '--accept-floor', '1000')).toBe(2);
    await expectNothingWritten();
    expect(
      await baton('apply', writeValidators(), ...enrolling, '--accept-floor', String(height)),
    ).toBe(0);
    expect((await lease())?.watermark).toMatchObject({ height });
  });
  test('prompts for the height at a terminal', async () => {
    await seal('--state', stateFile(height));
    set({ onConfirm: async () => true });
    typed.word = 'yes';
    expect(await baton('apply', writeValidators(), '--attest', statement)).toBe(2);
    typed.word = String(height);
    expect(await baton('apply', writeValidators(), '--attest', statement)).toBe(0);
  });
  test('is not sealed without a warning once the chain is known', async () => {
    await enrolled();
    const vault = await records().readVault(hub);
    expect(await seal('--replace', '--state', stateFile(height))).toBe(2);
    expectError({ code: 'InputInvalid', field: '--accept-floor' });
    expect(await records().readVault(hub)).toEqual(vault);
    expect(
      await seal('--replace', '--state', stateFile(height), '--accept-floor', String(height)),
    ).toBe(0);
    expect(await seal('--replace', '--state', stateFile(150))).toBe(0);
  });
  test('far below the head gives a warning, and the head is used', async () => {
    await seal('--state', stateFile(7));
    set({ head: 9_000_000 });
    expect(await batonText('apply', writeValidators(), ...enrolling)).toBe(0);
    expect(linesWith(text, '9,000,000')).toMatchSnapshot();
    expect((await lease())?.watermark).toMatchObject({ height: 9_000_002 });
  });
});

describe('another chain for an enrolled validator', () => {
  const relaunched = (item: Record<string, unknown>): void => {
    item['chain'] = { ...(item['chain'] as object), chainId: 'hub-2' };
  };
  const onOld = async (): Promise<void> => {
    set({ head: 9_000_000 });
    await enrolled();
  };
  test('is refused if its heights restart, because a watermark never falls', async () => {
    await onOld();
    set({ head: 9 });
    const path = writeValidators(relaunched);
    await batonText('plan', path);
    expect(linesWith(text, '9,000,002')).toMatchSnapshot();
    expect(await baton('apply', path, '--yes')).toBe(2);
    expectError({
      field: '--accept-floor',
      fix: expect.stringContaining(
        'docs/operations/keys.md#the-same-key-on-a-relaunched-chain',
      ) as string,
    });
    expect((await records().readConfig(hub))?.config.chain).toMatchObject({ chainId: 'hub' });
  });
  test('is accepted during an upgrade, while the vantages are down', async () => {
    await onOld();
    set({ head: null });
    expect(await baton('apply', writeValidators(relaunched), '--yes')).toBe(0);
  });
  test('is accepted if its heights continue, as in an upgrade that only changes the name', async () => {
    await onOld();
    set({ head: 9_100_000 });
    expect(await baton('apply', writeValidators(relaunched), '--yes')).toBe(0);
  });
  test('of another kind is refused, because its duties are numbered differently', async () => {
    await onOld();
    const near = (item: Record<string, unknown>): void => {
      item['chain'] = { kind: 'near', chainId: 'mainnet', accountId: 'hub.pool.near' };
    };
    expect(await baton('apply', writeValidators(near), '--yes')).toBe(2);
    expectError({ code: 'KeyInvalid' });
    // Only the watermark check can refuse a key that the first release sealed without its public
    // key.
    await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5' });
    expect(await baton('apply', writeValidators(near), '--yes')).toBe(2);
    expectError({ code: 'InputInvalid' });
    expect(errorText()).toMatchSnapshot();
  });
  test('can use the same key under a new id with its own watermark, which leaves the old one alone', async () => {
    await onOld();
    const before = await lease();
    set({ head: 9 });
    const both = yaml() as { validators: Record<string, unknown>[] };
    const [second] = (
      yaml((item) => void (relaunched(item), (item['id'] = 'hub-2'))) as typeof both
    ).validators;
    both.validators.push(second as Record<string, unknown>);
    expect(await baton('seal', 'hub-2', '--key-file', file('key', hubKey.file))).toBe(0);
    expect(await baton('apply', file('validators.yaml', stringify(both)), ...enrolling)).toBe(0);
    const newLease = await leases().read('hub-2' as typeof hub);
    expect(newLease).toMatchObject({ term: 1, watermark: { height: 11 } });
    expect(await lease()).toEqual(before);
  });
});

describe('a machine that is reported lost', () => {
  test('but still signs is not recovered', async () => {
    await loseAmber();
    advancingChain(() => 'signing');
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({
      code: 'HolderSigns',
      fix: expect.stringContaining('baton switchover hub-1 --to birch') as string,
    });
    expect(errorText()).toMatchSnapshot();
    await expectNothingStarted();
  });
  test('and has stopped signing is recovered', async () => {
    await loseAmber();
    advancingChain(() => 'failing');
    expect(await recover(...newNodeArgs, '--yes')).toBe(0);
    expect(started).toHaveLength(1);
  });
});
