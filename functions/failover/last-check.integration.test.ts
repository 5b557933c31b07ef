import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ReleaseFailure } from '../../core/failover/assess/last-check.ts';
import { appendProtocols } from '../../core/guard/builds.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import { noProofPrefix } from '../../core/compat/legacy-text.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  alex,
  amber,
  birch,
  fencing,
  makeApproval,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call, makePlan } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { checkRelease } from './check-release.ts';
import { takeTerm } from './take-term.ts';

type Change = (world: FakeWorld) => void;

const approvalId = 'a'.repeat(32);
const switchover: Partial<Plan> = { kind: 'switchover' };
const automatic: Partial<Plan> = { cause: { kind: 'verdict', by: 'watch', reason: 'Failing.' } };

/** Runs TakeTerm on an approved plan. Returns `taken`, or the code of its refusal. */
const attempt = async (
  world: FakeWorld,
  changes: Partial<Plan>,
  releaseFailure?: ReleaseFailure,
): Promise<string> => {
  const plan = makePlan(world, changes);
  const planHash = hashJson(plan);
  const decisions = [{ by: alex, answer: 'approve' as const, atMs: 1 }];
  const requester = plan.cause.by;
  world.approvals.set(
    approvalId,
    makeApproval({ state: 'approved', planHash, requester, decisions }),
  );
  const before = world.lease;
  try {
    return (await call(world, takeTerm, { plan, planHash, approvalId, releaseFailure })).state;
  } catch (error) {
    expect(world.lease).toEqual(before);
    expect((error as Error).message).toEqual(wording());
    return (error as Error).name;
  }
};

const makeWorld = (change: Change = () => undefined): FakeWorld => {
  const world = new FakeWorld();
  world.silent.clear();
  change(world);
  return world;
};

const standbyReports =
  (changes: Partial<NodeReport>): Change =>
  (world) =>
    world.reports.set(birch, makeReport({ node: birch, signing: false, ...changes }));

const buildWith = (changes: object): string => {
  const file = {
    chain: makeConfig().chain,
    custody: 'release',
    onControlPlaneLoss: 'stop',
    keyId: 'key-1',
  };
  return appendProtocols('b1', digestSettings({ ...file, ...changes }));
};

const commonObstacles: [string, Change, string][] = [
  ['the standby has died', (world) => world.silent.add(birch), 'CandidateNotReady'],
  ['the standby is not synced', standbyReports({ synced: false }), 'CandidateNotReady'],
  ['the standby lags', standbyReports({ height: 50 }), 'CandidateNotReady'],
  ['the disk of the standby is full', standbyReports({ diskFreeBytes: 1 }), 'CandidateNotReady'],
  [
    'the standby is in quarantine',
    (world) => world.quarantines.set(birch, { term: t(1), kind: 'stopped', atMs: 1 }),
    'CandidateNotReady',
  ],
  [
    "the standby's guard file names another key",
    standbyReports({ build: buildWith({ chain: { ...makeConfig().chain, publicKey: 'old' } }) }),
    'CandidateNotReady',
  ],
  ['too few vantages respond', (world) => (world.head = null), 'WatermarkUnknown'],
];

describe('a planned move', () => {
  test('takes the term if everything is in place', async () => {
    expect(await attempt(makeWorld(), switchover)).toBe('taken');
  });
  test.each<[string, Change, string]>([
    ...commonObstacles,
    ['the vantages lag', (world) => (world.head = 50), 'WatermarkUnknown'],
    [
      "the holder's guard is silent, and no other proof is accepted",
      (world) => {
        world.config = makeConfig({
          policy: { approvers: ['role/approver'], evidence: ['relinquished'] },
        });
        world.silent.add(amber);
      },
      'EvidenceImpossible',
    ],
    [
      'the holder cannot verify a stop, and its power switch failed its test',
      (world) => {
        const setting = { state: 'on' as const, sentence: `${noProofPrefix}why.`, fix: 'Fix.' };
        void world.records.writeClient({ validator: v, node: amber }, { release: null, setting });
        const failed = { kind: 'powered-off', code: 'PowerNotAllowed', how: 'No.' } as const;
        const results = [{ ...failed, node: amber, atMs: 1 }];
        void world.stores.fenceTests.write({
          validator: v,
          id: 'a'.repeat(16),
          by: robin,
          atMs: 1,
          results,
        });
      },
      'EvidenceImpossible',
    ],
  ])('leaves the holder alone if %s', async (_, change, refusal) => {
    expect(await attempt(makeWorld(change), switchover)).toBe(refusal);
  });
  test('waits for a standby that sees the wake-up signal only on its second read', async () => {
    const world = makeWorld(({ silent }) => silent.add(birch));
    void world.clock.sleep(durationMs(6_500)).then(() => world.silent.clear());
    expect(await attempt(world, switchover)).toBe('taken');
  });
  test('goes ahead with a silent holder that SSM can stop', async () => {
    const world = makeWorld(({ silent }) => silent.add(amber));
    expect(await attempt(world, switchover)).toBe('taken');
  });
});

describe('an approved automatic failover', () => {
  const makeFailingWorld = (change?: Change): FakeWorld => {
    const world = makeWorld(change);
    world.observe = () => 'failing';
    return world;
  };
  test('fences a holder that still fails', async () => {
    expect(await attempt(makeFailingWorld(), automatic)).toBe('taken');
  });
  test.each(commonObstacles)('leaves the holder alone if %s', async (_, change, refusal) => {
    expect(await attempt(makeFailingWorld(change), automatic)).toBe(refusal);
  });
  test('needs no head if the guard of the holder reports it down', async () => {
    const world = makeFailingWorld();
    world.head = null;
    world.reports.set(amber, makeReport({ distress: 'ValidatorDown: no answer.' }));
    expect(await attempt(world, automatic)).toBe('taken');
  });
  test('does not fence a holder that has recovered', async () => {
    const world = makeWorld();
    world.observe = () => {
      world.head = (world.head ?? 0) + 1;
      return 'signing';
    };
    expect(await attempt(world, automatic)).toBe('Recovered');
  });
  test("relies on the holder's guard if the vantages cannot tell", async () => {
    const world = makeWorld();
    world.observe = () => 'unobservable';
    expect(await attempt(world, automatic)).toBe('Unobservable');
    world.silent.add(amber);
    expect(await attempt(world, automatic)).toBe('taken');
  });
  test('fences on a halted chain only if it waits for this validator', async () => {
    const world = makeWorld();
    world.observe = () => 'halted';
    world.waitsFor = 'others';
    expect(await attempt(world, automatic)).toBe('ChainHalted');
    world.waitsFor = 'validator';
    expect(await attempt(world, automatic)).toBe('taken');
  });
  test('obeys a pause that begins during the check', async () => {
    const world = makeFailingWorld();
    void world.clock.sleep(durationMs(100)).then(() => {
      world.paused = { by: robin, reason: 'Wait.', atMs: 1 };
    });
    expect(await attempt(world, automatic)).toBe('Paused');
  });
  test("is checked if it moves on from the new holder of an operator's move", async () => {
    const world = makeWorld();
    world.lease = makeLease({ phase: 'RELEASED', claim: run('one') });
    expect(await attempt(world, { phase: 'RELEASED' })).toBe('Recovered');
  });
});

describe('nothing is checked', () => {
  const kmsDown = { error: 'KeyServiceFailed', cause: 'down' };
  const breakEverything: Change = (world) => {
    world.silent.add(birch);
    world.head = null;
  };
  test("before an operator's failover", async () => {
    expect(await attempt(makeWorld(breakEverything), {}, kmsDown)).toBe('taken');
  });
  test('if the fence has already begun', async () => {
    const world = makeWorld(breakEverything);
    world.lease = fencing();
    const plan = { ...automatic, term: t(2), phase: 'FENCING' as const };
    expect(await attempt(world, plan, kmsDown)).toBe('taken');
  });
});

describe('the dry run of the release', () => {
  const check = (world: FakeWorld) =>
    call(world, checkRelease, { check: makePlan(world, switchover) });
  test('releases nothing', async () => {
    const world = makeWorld();
    expect(await check(world)).toEqual({ repeat: true, sentence: wording('birch') });
    expect(world.released).toEqual([]);
  });
  test.each<[string, Change]>([
    ['KeyMissing', (world) => world.table.delete(itemKeys.vault(v))],
    ['CandidateNotReady', standbyReports({ build: buildWith({ keyId: 'key-2' }) })],
    ['KeyServiceFailed', (world) => world.down.add('kms')],
  ])('fails with %s', async (code, change) => {
    await expect(check(makeWorld(change))).rejects.toMatchObject({ code });
  });
  test.each([
    ['KeyMissing', switchover, 'KeyMissing'],
    ['KeyServiceFailed', automatic, 'KeyServiceFailed'],
    ['Lambda.Unknown', switchover, 'KeyServiceFailed'],
    ['LeaseUnreachable', switchover, 'KeyServiceFailed'],
    ['Lambda.Unknown', automatic, 'taken'],
  ])('that failed with %s decides about the move %o', async (error, plan, outcome) => {
    const world = makeWorld();
    world.observe = () => 'failing';
    expect(await attempt(world, plan, { error, cause: '{"errorMessage":"the cause"}' })).toBe(
      outcome,
    );
  });
});

test.each([switchover, automatic, {}])(
  'a key that appears after Assess refuses %j',
  async (plan) => {
    const world = makeWorld();
    world.reports.set(amber, makeReport({ distress: 'OwnKey: it has one.' }));
    expect(await attempt(world, plan)).toBe('CandidateNotReady');
  },
);
