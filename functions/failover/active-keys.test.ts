import { beforeEach, describe, expect, test } from 'vitest';
import { createChains } from '../../chains/queries/index.ts';
import { hashJson } from '../../core/canonical.ts';
import type { BatonError } from '../../core/errors.ts';
import { appendProtocols } from '../../core/guard/builds.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { amber, birch, makeLease, makeReport, run, t, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { makePlan } from '../../test/support/failover.ts';
import {
  createSessionKeys,
  FakePolkadot,
  sessionBlocks,
} from '../../test/system/chains/fakes/polkadot/server.ts';
import { replyTo } from '../../test/system/chains/fakes/rpc-server.ts';
import { takeTerm } from './take-term.ts';
import { verify } from './verify.ts';

const activeKeys = createSessionKeys('active');
let relay = new FakePolkadot(activeKeys);
beforeEach(() => {
  relay = new FakePolkadot(activeKeys);
});
const chain = {
  kind: 'polkadot',
  mode: 'distinct-keys',
  genesisHash: relay.genesisHash,
  stash: relay.stash,
};
const openVantages = () =>
  createChains(() => async (_, { body }) => {
    const reply = replyTo(JSON.stringify(body), (method, params) =>
      relay.answer(method, params as unknown[], relay.height),
    );
    return { status: 200, text: JSON.stringify(reply) };
  });

/** A guard of 0.4.0 whose file names this key. */
const olderGuard = (babeKey: string): Partial<NodeReport> => {
  const file = {
    chain: { ...chain, babeKey },
    custody: 'release',
    onControlPlaneLoss: 'stop',
    keyId: 'k',
  };
  return { build: `0.4.0 #${digestSettings(file)} (protocols 1-3)` };
};
const otherKeys = createSessionKeys('other');
const otherKey = otherKeys.babe;
/** Before 0.3.0. */
const withoutDigest: Partial<NodeReport> = { build: '0.1.0 (protocols 1-2)' };

const passSessions = (sessions: number): void => {
  for (let block = 0; block < sessions * sessionBlocks + 5; block += 1) relay.tick();
};

/** Every vantage shows signatures of the validator. */
const setUp = (report: Partial<NodeReport>) => {
  const world = new FakeWorld();
  world.config = { ...world.config, chain, policy: { ...world.config.policy, mode: 'auto' } };
  world.settings = { dryRun: false, approvalRequired: false };
  world.lease = makeLease({ watermark: { kind: 'slot', slot: 1 } });
  world.reports.set(
    birch,
    makeReport({
      node: birch,
      build: appendProtocols('b1'),
      height: 1e6,
      ...report,
    }),
  );
  const deps = world.deps();
  const chains: typeof deps.chains = {
    ...deps.chains,
    getActiveKey: async (...args) => (await openVantages().getActiveKey?.(...args)) ?? null,
    getHead: async () => 1e6,
    findSignature: async () => ({ signed: true, head: 1e6, whole: true }),
  };
  return { world, deps: { ...deps, chains } };
};

describe.each(['switchover', 'failover'] as const)('a %s', (kind) => {
  const expectTerm = async (
    { world, deps }: ReturnType<typeof setUp>,
    isTaken: boolean,
  ): Promise<void> => {
    const plan = makePlan(world, { kind });
    const input = { plan, planHash: hashJson(plan), approvalId: null };
    const code = await world.clock.run(takeTerm(input, deps, never, () => 30_000)).then(
      () => null,
      (error: BatonError) => error.code,
    );
    expect([code, world.lease?.term]).toEqual(isTaken ? [null, 2] : ['CandidateNotReady', 1]);
  };

  test.each<[string, boolean, Partial<NodeReport>]>([
    ['active keys', true, { distress: 'KeysActive: x' }],
    ['unregistered keys', false, {}],
    ['queued keys', false, { distress: 'KeysPending: x' }],
    ['unknown keys', false, { distress: 'HealthUnknown: x' }],
    ['an older guard and active keys', true, olderGuard(activeKeys.babe)],
    ['an older guard and other keys', false, olderGuard(otherKey)],
  ])('to a standby with %s takes the term: %s', async (_, isTaken, report) => {
    await expectTerm(setUp(report), isTaken);
  });

  describe.each([
    ['with a digest', olderGuard(otherKey)],
    ['without a digest', withoutDigest],
  ])('to an older guard %s', (_, report) => {
    test.each([
      ['elected', 0, false],
      ['elected', 1, false],
      ['elected', 2, true],
      ['waiting', 0, true],
      ['about to enter the set', 0, false],
    ])(
      'of a validator that is %s, %i sessions after setKeys: %s',
      async (state, sessions, isTaken) => {
        relay.isElected = state === 'elected';
        passSessions(2);
        relay.isElected = state !== 'waiting';
        passSessions(1);
        relay.setKeys(otherKeys);
        passSessions(sessions);
        await expectTerm(setUp(report), isTaken);
      },
    );

    test("is refused if the holder's file names the active key", async () => {
      const move = setUp(report);
      move.world.reports.set(amber, makeReport({ node: amber, ...olderGuard(activeKeys.babe) }));
      await expectTerm(move, false);
    });

    test('is refused if no vantage shows the keys', async () => {
      relay.answer = () => null;
      await expectTerm(setUp(report), false);
    });
  });
});

test.each<[string, object, Partial<NodeReport>]>([
  ['has the active keys', { state: 'signing' }, {}],
  ['has queued keys', { state: 'pending', baseline: null }, { distress: 'KeysPending: x' }],
  ['has no keys', { state: 'pending', baseline: null }, { distress: 'SessionKeysMissing: x' }],
  ['has not opened its gate', { state: 'pending' }, { signing: false }],
  ['is syncing', { state: 'pending' }, { synced: false }],
  ['last reported before them', { state: 'pending' }, { height: 5 }],
  ['has an older guard and active keys', { state: 'signing' }, olderGuard(activeKeys.babe)],
  ['has an older guard and other keys', { state: 'pending' }, olderGuard(otherKey)],
  ['has opened its gate, without a digest', { state: 'signing' }, withoutDigest],
  ['has not, without a digest', { state: 'pending' }, { ...withoutDigest, signing: false }],
])('Verify sees signatures while the holder %s: %j', async (_, result, report) => {
  const { world, deps } = setUp({ signing: true, armedTerm: t(2), ...report });
  const term = { term: t(2), claim: run('one'), holder: birch };
  world.lease = makeLease({ ...term, phase: 'RELEASED', watermark: { kind: 'slot', slot: 10 } });
  const input = { ...term, validator: v, pass: 1, waitedMs: 0, baseline: 10 };
  expect(await world.clock.run(verify(input, deps, never, () => 30_000))).toMatchObject(result);
});
