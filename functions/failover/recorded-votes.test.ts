import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import { evidenceKinds, type EvidenceKind } from '../../core/safety/evidence.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { recordProof } from '../../core/safety/lease.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import {
  amber,
  at,
  attempt,
  birch,
  cedar,
  makeLease,
  makeReport,
  proof,
  run,
  t,
  v,
  makeConfig,
} from '../../test/support/core.ts';
import type { FakeWorld } from '../../test/support/deps.ts';
import {
  byOperator,
  estimate,
  prevote,
  requestLowering,
  createHaltedWorld,
} from '../../test/support/chains/halted-chain.ts';
import { call, makePlan } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { reinstate } from './reinstate.ts';
import { releaseKey } from './release-key.ts';
import { takeTerm } from './take-term.ts';
import { verify } from './verify.ts';

/** The halted chain waits for a prevote that amber signed before it went down. */

const haltedWorld = (): FakeWorld => {
  const world = createHaltedWorld();
  const assumptions = {
    lapsed: 'Clocks run within five percent.',
    attested: 'Whoever attests has pulled the plug.',
  };
  world.config = makeConfig({
    policy: { mode: 'auto', approvers: ['role/approver'], evidence: evidenceKinds, assumptions },
  });
  return world;
};

const driven = ({ lease }: FakeWorld) => ({ validator: v, term: lease!.term, claim: lease!.claim });

const take = async (world: FakeWorld, candidate: NodeId) => {
  const { term, phase, holder } = world.lease!;
  const execution = run(`t${term}`);
  const plan = makePlan(world, { execution, cause: byOperator, term, phase, holder, candidate });
  const input = { plan, planHash: hashJson(plan), approvalId: null };
  await call(world, takeTerm, input);
};

const prove = async (world: FakeWorld, kind: EvidenceKind, watermark?: Watermark) => {
  const { holder: node, term } = world.lease!;
  const evidence = proof({ kind, node, term, ...(watermark && { watermark }) });
  await world.stores.lease.mustWrite(
    recordProof(driven(world), { evidence, attempt: attempt(`proof/${term}`) }),
  );
};

const release = async (world: FakeWorld) => {
  world.quarantines.clear();
  const input = { ...driven(world), candidate: world.lease!.candidate };
  await call(world, releaseKey, input);
};

const failOver = async (
  world: FakeWorld,
  to: NodeId,
  kind: EvidenceKind,
  watermark?: Watermark,
) => {
  await take(world, to);
  await prove(world, kind, watermark);
  await release(world);
};

const reinstateHolder = (world: FakeWorld) =>
  call(world, reinstate, { ...driven(world), holder: world.lease!.holder });

const verifyMessage = async (world: FakeWorld) => {
  const input = { ...driven(world), holder: birch, pass: 1, waitedMs: 1_000_000, baseline: null };
  return (await call(world, verify, input)).sentence;
};

const relinquish = (world: FakeWorld, watermark: Watermark, vote?: Watermark) => {
  const handover = vote && { term: t(1), bytes: btoa(`${JSON.stringify(vote)}\n{}\n`) };
  const relinquished = { term: t(2), watermark, ...(handover && { handover }) };
  world.reports.set(amber, makeReport({ relinquished }));
};

describe.each<[string, (world: FakeWorld) => Promise<unknown>]>([
  ['a stopped proof', (world) => failOver(world, birch, 'stopped', prevote)],
  ['a relinquish without a handover', (world) => failOver(world, birch, 'relinquished', prevote)],
  ['a proof of a later step', (world) => failOver(world, birch, 'stopped', at(101, 0, 3))],
  [
    'a report that lost the race to another proof',
    async (world) => {
      await failOver(world, birch, 'lapsed');
      relinquish(world, prevote);
    },
  ],
  [
    'a handover below an estimated watermark',
    async (world) => {
      await failOver(world, birch, 'relinquished', estimate);
      relinquish(world, estimate, prevote);
    },
  ],
  [
    'a report that was overwritten since',
    async (world) => {
      await failOver(world, birch, 'lapsed');
      relinquish(world, prevote);
      await take(world, birch);
      await reinstateHolder(world);
      world.reports.set(amber, makeReport());
    },
  ],
  [
    'a proof that a retaken term dropped before the release',
    async (world) => {
      await take(world, birch);
      await prove(world, 'stopped', prevote);
      await failOver(world, birch, 'powered-off');
    },
  ],
  [
    'a proof that Reinstate dropped',
    async (world) => {
      await take(world, birch);
      await prove(world, 'stopped', prevote);
      await reinstateHolder(world);
      await failOver(world, birch, 'powered-off');
    },
  ],
  [
    'an earlier term, below a floor that was estimated since',
    async (world) => {
      await failOver(world, birch, 'stopped', prevote);
      await take(world, birch);
      await reinstateHolder(world);
      expect(world.lease?.watermark).toEqual(estimate);
    },
  ],
  [
    'an earlier term, which the next holder inherited and reported as its own watermark',
    async (world) => {
      await failOver(world, birch, 'stopped', prevote);
      await take(world, birch);
      await prove(world, 'stopped', prevote);
      await reinstateHolder(world);
    },
  ],
])('a vote recorded by %s', (_, history) => {
  test('keeps the watermark, and Assess advises failing back', async () => {
    const world = haltedWorld();
    await history(world);
    expect(await requestLowering(world)).toMatchObject({
      decision: 'refused',
      code: 'FloorStays',
      sentence: wording('amber'),
      next: 'baton failover hub-1 --to amber',
    });
  });
  test('makes Verify advise failing back instead of lowering the watermark', async () => {
    const world = haltedWorld();
    await history(world);
    const message = await verifyMessage(world);
    expect(message).toContain('(baton failover hub-1 --to amber)');
    expect(message).not.toContain('lower-floor');
  });
});

describe('the watermark stays, with no node to fail back to,', () => {
  test.each<[string, (world: FakeWorld) => void]>([
    [
      'for the vote in an imported sign state',
      (world) => {
        world.lease = makeLease({ watermark: estimate });
        void world.records.writeVault(v, { box: 'Ym94', dataKey: 'a2V5', watermark: prevote });
      },
    ],
    [
      'for a vote that an earlier release left only in the floor',
      (world) => (world.lease = makeLease({ term: t(4), watermark: prevote })),
    ],
    [
      'for the report of a fenced node that has left the configuration',
      (world) => {
        const evidence = proof({ kind: 'lapsed', node: cedar });
        const relinquished = { term: t(2), watermark: prevote };
        world.lease = makeLease({ term: t(2), watermark: estimate, evidence });
        world.reports.set(cedar, makeReport({ node: cedar, relinquished }));
      },
    ],
  ])('%s', async (_, arrange) => {
    const world = haltedWorld();
    arrange(world);
    expect(await requestLowering(world)).toMatchObject({
      code: 'FloorStays',
      next: 'baton status hub-1',
    });
  });
});

test('a vote recorded only in the starting watermark survives the next estimate', async () => {
  const world = haltedWorld();
  world.lease = makeLease({ term: t(4), watermark: prevote });
  await failOver(world, birch, 'powered-off');
  expect(world.lease.watermark).toEqual(estimate);
  expect(await requestLowering(world)).toMatchObject({ code: 'FloorStays' });
});

test('after a fail-back, the watermark is lowered to the recorded vote and no further', async () => {
  const world = haltedWorld();
  await failOver(world, birch, 'stopped', prevote);
  await failOver(world, amber, 'powered-off');
  expect(await requestLowering(world)).toMatchObject({
    plan: { holder: amber, lower: { from: estimate, to: prevote } },
  });
});

describe('the watermark may be lowered', () => {
  test.each<[string, (world: FakeWorld) => Promise<unknown>]>([
    ['when no proof names a vote', (world) => failOver(world, birch, 'powered-off')],
    [
      'when the recorded vote is an earlier one',
      async (world) => {
        await failOver(world, birch, 'stopped', at(100, 0, 3));
        await failOver(world, amber, 'powered-off');
      },
    ],
    [
      'when the proof only repeats an estimated floor',
      async (world) => {
        await failOver(world, birch, 'powered-off');
        await failOver(world, amber, 'stopped', estimate);
      },
    ],
    [
      'when a far record was set aside by another proof',
      async (world) => {
        await take(world, birch);
        await prove(world, 'stopped', at(1_000_000, 0, 2));
        await failOver(world, birch, 'powered-off');
        expect(world.lease?.watermark).toEqual(estimate);
      },
    ],
  ])('%s', async (_, history) => {
    const world = haltedWorld();
    await history(world);
    expect(await requestLowering(world)).toMatchObject({ plan: { lower: { to: at(101, 0, 1) } } });
  });
});

test('a second proof from an older disk does not put the watermark below the first', async () => {
  const world = haltedWorld();
  await take(world, birch);
  await prove(world, 'stopped', prevote);
  await failOver(world, birch, 'stopped', at(100, 0, 3));
  expect(world.lease?.watermark).toEqual(estimate);
});

test('TakeTerm keeps the proof while its vote cannot be logged', async () => {
  const world = haltedWorld();
  await failOver(world, birch, 'stopped', prevote);
  world.down.add('votes');
  await expect(take(world, amber)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
  expect(world.lease).toMatchObject({ term: 2, evidence: { watermark: prevote } });
});
