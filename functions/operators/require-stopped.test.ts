import { describe, expect, test } from 'vitest';
import { advancedHead, unchangedHead, unobservable } from '../../chains/interface/probe.ts';
import { chainNotSeenPhrase } from '../../core/approvals/statement.ts';
import { durationMs } from '../../core/safety/time.ts';
import { amber, makeApproval, t, birch, makeReport } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { createSessionKeys, FakePolkadot } from '../../test/system/chains/fakes/polkadot/server.ts';
import type { Deps } from '../middleware/deps.ts';
import { recordBaselineProbe, requireStopped } from './require-stopped.ts';

/** The head is null while no vantage responds. The chain counts as halted after 60 s. */
type Step = readonly [second: number, action: 'request' | 'attest', head: number | null];

/** @returns the outcome of the last attestation: `accepted`, or the code of its refusal. */
const play = async (
  steps: readonly Step[],
  lastSigned: number,
  statement: string,
  world = new FakeWorld(),
): Promise<string> => {
  const clock = new VirtualClock();
  const startMs = clock.epochMs();
  let record = makeApproval({ purpose: 'attestation', term: t(2), node: amber });
  let outcome = 'none';
  for (const [second, action, head] of steps) {
    await clock.run(clock.sleep(durationMs(startMs + second * 1_000 - clock.epochMs())));
    const probe: Deps['chains']['probe'] = async ({ policy }, _, previous) => {
      if (head === null) return unobservable('No response.', previous);
      const known = previous?.memory.head ?? head - 1;
      return previous && head <= known
        ? unchangedHead(previous, known, policy.haltAfterMs)
        : advancedHead(head, Math.min(head, lastSigned), lastSigned > known, 'New blocks.');
    };
    const deps = { ...world.deps(), clock, chains: { ...world.deps().chains, probe } };
    if (action === 'request') {
      record = { ...record, id: String(second).padStart(32, '0') };
      await recordBaselineProbe(deps, record, never);
    } else {
      const options = { record, statement, probeMs: durationMs(2_000) };
      outcome = await requireStopped(deps, options, never).then(
        () => 'accepted',
        (error: Error) => error.name,
      );
    }
  }
  return outcome;
};

const request = (second: number, head: number | null): Step => [second, 'request', head];
const attest = (second: number, head: number): Step => [second, 'attest', head];

/** The outcomes without and with the acknowledgement that the chain confirms nothing. */
const halted = ['ProbeFailed', 'accepted'];
const refused = ['HolderSigns', 'HolderSigns'];
const confirmed = ['accepted', 'accepted'];

describe('an attestation', () => {
  test.each<[string, number, Step[], string[]]>([
    [
      'in a halt that outlasts a request',
      5,
      [request(0, 10), request(40, 10), attest(60, 10)],
      halted,
    ],
    [
      'in such a halt at a block that it signed',
      10,
      [request(0, 10), request(40, 10), attest(60, 10)],
      halted,
    ],
    [
      'in such a halt after a failed probe',
      5,
      [request(0, 10), request(40, null), attest(60, 10)],
      halted,
    ],
    [
      'in a halt after one missed block',
      10,
      [request(0, 10), attest(10, 11), attest(70, 11)],
      halted,
    ],
    [
      'in a halt after two missed blocks',
      10,
      [request(0, 10), attest(10, 12), attest(70, 12)],
      halted,
    ],
    [
      'in a halt after three missed blocks',
      10,
      [request(0, 10), attest(10, 13), attest(70, 13)],
      confirmed,
    ],
    [
      'before a pause counts as a halt',
      10,
      [request(0, 10), attest(10, 12), attest(69, 12)],
      refused,
    ],
    ['after a halt has ended', 10, [request(0, 10), request(70, 10), attest(80, 11)], refused],
    [
      'after the chain has restarted lower',
      99,
      [request(0, 50), request(70, 10), attest(80, 10)],
      refused,
    ],
    [
      'after silence during an earlier request',
      5,
      [request(0, 10), request(70, 20), attest(80, 21)],
      refused,
    ],
  ])('%s', async (_, lastSigned, steps, outcomes) => {
    expect([
      await play(steps, lastSigned, 'amber is off.'),
      await play(steps, lastSigned, `amber is off, ${chainNotSeenPhrase}.`),
    ]).toEqual(outcomes);
  });
});

test.each([
  ['distinct-keys', birch, 'KeysActive', 2, 'accepted'],
  ['distinct-keys', birch, 'KeysActive', 1, 'HolderSigns'],
  ['distinct-keys', birch, 'StoppedWithKeys', 2, 'HolderSigns'],
  ['distinct-keys', birch, 'KeysPending', 2, 'HolderSigns'],
  ['distinct-keys', amber, 'KeysActive', 2, 'HolderSigns'],
  ['insert-key', birch, 'KeysActive', 2, 'HolderSigns'],
])(
  'while a validator in mode %s signs and %s reports %s in term %i: %s',
  async (mode, node, code, floor, outcome) => {
    const world = new FakeWorld();
    const { genesisHash, stash } = new FakePolkadot(createSessionKeys('active'));
    world.config = { ...world.config, chain: { kind: 'polkadot', mode, genesisHash, stash } };
    world.reports.set(node, makeReport({ node, floor, distress: `${code}: x` }));
    expect(await play([request(0, 10), attest(60, 20)], 20, 'amber is off', world)).toBe(outcome);
  },
);
