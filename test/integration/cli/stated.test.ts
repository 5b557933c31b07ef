import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { ArbiterStore } from '../../../adapters/aws/arbiter.ts';
import { LeaseStore } from '../../../adapters/aws/lease.ts';
import type { Observation } from '../../../core/watch/verdict.ts';
import {
  baton,
  client,
  enrolled,
  file,
  hub,
  inWords,
  records,
  set,
  started,
  statement,
  text,
  told,
  typed,
  useCli,
} from '../../support/cli-bench.ts';
import { amber, yaml, hubKey } from '../../support/core.ts';
import { fresh, lost, nothingStarted, recover } from '../../support/recover-bench.ts';

/**
 * What a person states to enrol, and what floors and chains are given, held against what the chain
 * shows.
 */

useCli();

const lease = () => new LeaseStore({ client, table: 'baton' }).read(hub);
const sealed = (...more: string[]) =>
  baton('seal', 'hub-1', '--key-file', file('key', hubKey.file), ...more);
const stateOf = (height: number) =>
  file('state.json', JSON.stringify({ height: String(height), round: 0, step: 3 }));
const validators = (change?: Parameters<typeof yaml>[0]) =>
  file('validators.yaml', stringify(yaml(change)));
const enrolling = ['--yes', '--attest', statement];
const nothingWritten = async () =>
  expect([await lease(), await records().readConfig(hub)]).toEqual([undefined, undefined]);

/** A chain that goes on by a block at each look of a vantage. */
const chainOf = (observe: (head: number) => Observation) => {
  const heads: Record<string, number> = {};
  const onLook = async (_: unknown, vantage: string) => {
    const head = (heads[vantage] = (heads[vantage] ?? 100) + 1);
    const observation = observe(head);
    const lastSigned = observation === 'signing' ? head - 1 : null;
    return {
      result: { observation, head, lastSigned, sentence: 'x' },
      memory: { head, lastSigned, stillMs: 0, observation },
    };
  };
  set({ onLook });
  return onLook;
};

describe('an enrolment', () => {
  test('while somebody signs with the key is refused, and nothing is written', async () => {
    await sealed();
    chainOf(() => 'signing');
    expect(await baton('apply', validators(), ...enrolling)).toBe(4);
    expect(told).toMatchObject({
      error: {
        code: 'HolderSigns',
        message: expect.stringMatching(
          /^somebody signs for hub-1 now; nothing was written\. The chain shows its signature at \d+, seen from east\. If it can still sign, two nodes sign/,
        ) as string,
        fix: 'Stop the old signer and take its key away, then run the same command again.',
      },
    });
    await nothingWritten();
  });
  test('is not kept waiting by a chain that needs this very validator: nobody signs there', async () => {
    await sealed();
    const memory = { head: 100, lastSigned: null, stillMs: 0, observation: 'failing' as const };
    let looks = 0;
    set({
      onLook: async () => {
        looks += 1;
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
    expect(await baton('apply', validators(), ...enrolling)).toBe(0);
    expect(looks / 2).toBeLessThanOrEqual(31);
  });
  test('of custody gate likewise', async () => {
    await sealed();
    chainOf(() => 'signing');
    expect(
      await baton(
        'apply',
        validators((one) => void (one['custody'] = 'gate')),
        ...enrolling,
      ),
    ).toBe(4);
    expect(told).toMatchObject({ error: { code: 'HolderSigns' } });
    expect(await new ArbiterStore({ client, table: 'baton' }).read(hub)).toBe(undefined);
  });
  test('goes on when the old signer was stopped a moment before: the chain has gone on without it', async () => {
    await sealed();
    chainOf((head) => (head <= 102 ? 'signing' : 'failing'));
    expect(await baton('apply', validators(), ...enrolling)).toBe(0);
    expect(await lease()).toMatchObject({ holder: amber, term: 1 });
  });
  test('gets a floor above what the old signer signed while it was looked at', async () => {
    await sealed();
    let head = 100;
    const looks = chainOf((at) => (at <= 102 ? 'signing' : 'failing'));
    set({
      onLook: async (config, vantage) => {
        const look = await looks(config, vantage);
        head = Math.max(head, look.result.head);
        set({ head });
        return look;
      },
    });
    expect(await baton('apply', validators(), ...enrolling)).toBe(0);
    expect(head).toBeGreaterThan(102);
    expect((await lease())?.watermark).toMatchObject({ height: head + 2 });
  });
  test('on a chain that nobody sees rests on the word of a person, who is told so first', async () => {
    await sealed();
    expect(await inWords('apply', validators(), ...enrolling)).toBe(0);
    const said = text.indexOf('! hub-1: the chain cannot confirm that nobody signs with this key.');
    expect(said).toBeGreaterThan(-1);
    expect(said).toBeLessThan(text.indexOf('enrolled in term 1'));
  });
  test('on a chain that stands still likewise', async () => {
    await sealed();
    chainOf(() => 'halted');
    expect(await inWords('apply', validators(), ...enrolling)).toBe(0);
    expect(text).toContain('The chain has halted.');
  });
  test.each([
    'I removed the key from … and no other copy of it can sign',
    'I removed the key from ... and no other copy of it can sign.',
    'your statement that no other copy of the key can sign',
  ])('by the example that Baton has shown is refused: %s', async (words) => {
    await sealed();
    expect(await baton('apply', validators(), '--yes', '--attest', words)).toBe(2);
    expect(told).toMatchObject({ error: { code: 'InputInvalid', field: '--attest' } });
    await nothingWritten();
  });
  test('by the line that plan prints states nothing: the words are asked for', async () => {
    await sealed();
    await inWords('plan', validators());
    const line = /next: baton (apply .*)/.exec(text)?.[1] ?? '';
    expect(line).toMatch(/^apply \S+ --plan [0-9a-f]{12}$/);
    expect(await baton(...line.split(' '), '--yes')).toBe(2);
    await nothingWritten();
    typed.lines = ['It was on amber alone, and I shredded the file there.'];
    expect(await baton(...line.split(' '), '--yes')).toBe(0);
    expect((await lease())?.evidence?.how).toBe(
      'It was on amber alone, and I shredded the file there.',
    );
  });
});

describe('the sign state of another chain', () => {
  const height = 25_000_000;
  test('is not enrolled in silence: the time without a signature is told', async () => {
    await sealed('--state', stateOf(height));
    await inWords('plan', validators());
    expect(text).toContain(
      '! The sealed sign state is far above the head. hub-1 would sign nothing until the chain is at 25,000,000, for about 4.8 years',
    );
    expect(await baton('apply', validators(), ...enrolling)).toBe(2);
    expect(told).toMatchObject({
      error: {
        code: 'InputInvalid',
        field: '--accept-floor',
        message: expect.stringContaining('4.8 years') as string,
      },
    });
    await nothingWritten();
  });
  test('is taken by whoever types its height', async () => {
    await sealed('--state', stateOf(height));
    expect(await baton('apply', validators(), ...enrolling, '--accept-floor', '1000')).toBe(2);
    await nothingWritten();
    expect(await baton('apply', validators(), ...enrolling, '--accept-floor', String(height))).toBe(
      0,
    );
    expect((await lease())?.watermark).toMatchObject({ height });
  });
  test('is asked about at the terminal', async () => {
    await sealed('--state', stateOf(height));
    set({ onConfirm: async () => true });
    typed.word = 'yes';
    expect(await baton('apply', validators(), '--attest', statement)).toBe(2);
    typed.word = String(height);
    expect(await baton('apply', validators(), '--attest', statement)).toBe(0);
  });
  test('is not sealed in silence once the chain is known', async () => {
    await enrolled();
    const vault = await records().readVault(hub);
    expect(await sealed('--replace', '--state', stateOf(height))).toBe(2);
    expect(told).toMatchObject({ error: { code: 'InputInvalid', field: '--accept-floor' } });
    expect(await records().readVault(hub)).toEqual(vault);
    expect(
      await sealed('--replace', '--state', stateOf(height), '--accept-floor', String(height)),
    ).toBe(0);
    expect(await sealed('--replace', '--state', stateOf(150))).toBe(0);
  });
  test('far below the head is told: the head counts', async () => {
    await sealed('--state', stateOf(7));
    set({ head: 9_000_000 });
    expect(await inWords('apply', validators(), ...enrolling)).toBe(0);
    expect(text).toContain(
      '! hub-1: the sealed sign state ends at 7, and the chain is at 9,000,000',
    );
    expect((await lease())?.watermark).toMatchObject({ height: 9_000_002 });
  });
});

describe('another chain for a validator that is enrolled', () => {
  const relaunched = (one: Record<string, unknown>): void => {
    one['chain'] = { ...(one['chain'] as object), chainId: 'hub-2' };
  };
  const onOld = async (): Promise<void> => {
    set({ head: 9_000_000 });
    await enrolled();
  };
  test('whose heights begin anew is refused: no floor ever falls', async () => {
    await onOld();
    set({ head: 9 });
    const path = validators(relaunched);
    await inWords('plan', path);
    expect(text).toContain(
      '! This is another chain, and a floor never falls. hub-1 would sign nothing until the chain is at 9,000,002, for about 1.7 years',
    );
    expect(await baton('apply', path, '--yes')).toBe(2);
    expect(told).toMatchObject({
      error: {
        field: '--accept-floor',
        fix: expect.stringContaining('docs/new-chain.md') as string,
      },
    });
    expect((await records().readConfig(hub))?.config.chain).toMatchObject({ chainId: 'hub' });
  });
  test('that nobody sees yet is asked about', async () => {
    await onOld();
    set({ head: null });
    expect(await baton('apply', validators(relaunched), '--yes')).toBe(2);
    expect(await baton('apply', validators(relaunched), '--yes', '--accept-floor', '9000002')).toBe(
      0,
    );
  });
  test('whose heights go on is taken, as at an upgrade that changes the name alone', async () => {
    await onOld();
    set({ head: 9_100_000 });
    expect(await baton('apply', validators(relaunched), '--yes')).toBe(0);
  });
  test('of another kind is refused: its duties are numbered otherwise', async () => {
    await onOld();
    const near = (one: Record<string, unknown>): void => {
      one['chain'] = { kind: 'near', chainId: 'mainnet', accountId: 'hub.pool.near' };
    };
    expect(await baton('apply', validators(near), '--yes')).toBe(2);
    expect(told).toMatchObject({ error: { code: 'KeyInvalid' } });
    // Only the floor can refuse a key that the first release sealed without its public key.
    await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5' });
    expect(await baton('apply', validators(near), '--yes')).toBe(2);
    expect(told).toMatchObject({
      error: { message: expect.stringContaining('a floor of another kind of chain') as string },
    });
  });
  test('takes the same key under a name of its own, with a floor of its own, and leaves the old one alone', async () => {
    await onOld();
    const before = await lease();
    set({ head: 9 });
    const both = yaml() as { validators: Record<string, unknown>[] };
    const [second] = (yaml((one) => void (relaunched(one), (one['id'] = 'hub-2'))) as typeof both)
      .validators;
    both.validators.push(second as Record<string, unknown>);
    expect(await baton('seal', 'hub-2', '--key-file', file('key', hubKey.file))).toBe(0);
    expect(await baton('apply', file('validators.yaml', stringify(both)), ...enrolling)).toBe(0);
    const anew = await new LeaseStore({ client, table: 'baton' }).read('hub-2' as typeof hub);
    expect(anew).toMatchObject({ term: 1, watermark: { height: 11 } });
    expect(await lease()).toEqual(before);
  });
});

describe('a machine that is called lost', () => {
  test('and signs is not: nothing is started', async () => {
    await lost();
    chainOf(() => 'signing');
    expect(await recover(...fresh, '--yes')).toBe(4);
    expect(told).toMatchObject({
      error: {
        code: 'HolderSigns',
        message: expect.stringMatching(
          /^hub-1 signs now, so amber is not lost; nothing was started\. The chain shows its signature at \d+/,
        ) as string,
        fix: 'Move it while it works: baton switchover hub-1 --to birch. Or stop amber first, and type this again.',
      },
    });
    await nothingStarted();
  });
  test('and has stopped signing is recovered', async () => {
    await lost();
    chainOf(() => 'failing');
    expect(await recover(...fresh, '--yes')).toBe(0);
    expect(started).toHaveLength(1);
  });
});
