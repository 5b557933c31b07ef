import { submitDecision } from '../../../cli/approve.ts';
import { buildSteps } from '../../../cli/explain/explain.ts';
import { failover } from '../../../cli/failover/failover.ts';
import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import { executionName, validatorId } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { getHeight } from '../../../core/safety/watermark.ts';
import { ids, validator } from '../../../cli/drill/enrol.ts';
import { isSignedTwice, toWitness } from '../../../cli/drill/chain.ts';
import { untilSigned, untilStandbyReady, untilWatched } from '../../../cli/drill/ready.ts';
import { runFault, type Signature } from '../../../local/fault-run.ts';
import { until } from '../../../local/until.ts';
import type { Removal, RigScenario, Row } from './scenario.ts';
import type { RigWorld } from './world.ts';

/** One run: healthy, the fault, what Baton does, and what the chain says afterwards. */

const id = validatorId.parse(validator);
const lookMs = durationMs(50);
const limitMs = 150_000;
/** A machine that has come back finds its peers again before it can sign. */
const backMs = durationMs(25_000);
const detectMs = 90_000;
/**
 * How long a row is looked at in which nothing is to move: longer than a lease, a verdict and a
 * failover take.
 */
const staysMs = 25_000;
const settledMs = 45_000;
const statement = 'I have pulled the plug of amber, and seen it dark.';

interface Seen {
  evidence: EvidenceKind | null;
  fencedAtMs: MonotonicMs | null;
  releasedAt: number | null;
  firstNew: Signature | null;
  back: boolean;
  asked: Set<string>;
  /** How the newest execution ended. */
  end: string | null;
}

/** People: asked once for each thing that waits. */
const answerIfAsked = async (
  world: RigWorld,
  scenario: RigScenario,
  seen: Seen,
  falsely: boolean,
): Promise<void> => {
  const context = world.contextOf('approver');
  const record = await context.approvals.waiting(id);
  if (!record || record.state !== 'pending' || seen.asked.has(record.id)) return;
  seen.asked.add(record.id);
  if (record.purpose === 'attestation') {
    if (!scenario.attests) return;
    if (!falsely) await world.amber.losePower();
    await submitDecision(world.contextOf('second'), validator, {
      answer: 'approve',
      purpose: 'attestation',
      statement,
    });
    return;
  }
  if (scenario.answer === 'nothing') return;
  const plan = record.planHash.slice(0, 12);
  await submitDecision(context, validator, { answer: scenario.answer, purpose: 'approval', plan });
};

const ask = async (world: RigWorld, scenario: RigScenario): Promise<void> => {
  if (scenario.by === 'watch') return;
  const kind =
    scenario.by === 'person'
      ? ({ kind: 'failover' } as const)
      : ({ kind: 'switchover', to: 'birch' } as const);
  await failover(world.contextOf('requester'), validator, {
    ...kind,
    reason: scenario.about,
    wait: false,
  });
};

const look = async (
  world: RigWorld,
  scenario: RigScenario,
  seen: Seen,
  falsely: boolean,
): Promise<void> => {
  const { clock, view, birch, cloud, contextOf } = world;
  await answerIfAsked(world, scenario, seen, falsely);
  const lease = await contextOf('requester').lease.read(id);
  // The evidence of enrolment names the first term.
  if (lease?.evidence && lease.evidence.term > 1 && seen.evidence === null) {
    seen.evidence = lease.evidence.kind;
    seen.fencedAtMs = clock.monotonicMs();
  }
  const holds = lease?.holder === ids[birch.name];
  if (holds && seen.releasedAt === null) {
    seen.releasedAt = lease.watermark ? getHeight(lease.watermark) : 0;
    await scenario.onRelease?.(world);
  }
  if (seen.releasedAt !== null) seen.firstNew ??= await view.firstSignedAbove(seen.releasedAt);
  if (holds && lease.phase === 'HELD' && !seen.back && scenario.after) {
    seen.back = true;
    await scenario.after(world);
  }
  const newest = cloud.states.executions()[0];
  if (!newest) return;
  const { status, error } = await contextOf('requester').workflow.describe(
    executionName.parse(newest.name),
  );
  seen.end = status === 'RUNNING' ? null : (error ?? status);
};

/** Why it went as it did, from the newest execution. */
const whyOf = async (world: RigWorld): Promise<string> => {
  const newest = world.cloud.states.executions()[0];
  if (!newest) return 'no execution was started';
  const steps = buildSteps(
    await world.contextOf('requester').workflow.history(executionName.parse(newest.name)),
  );
  return steps.map(({ state, sentence }) => `${state}: ${sentence}`).join(' | ');
};

const isOver = (scenario: RigScenario, seen: Seen, sinceMs: number): boolean => {
  if (scenario.ends === 'moves') {
    return (
      seen.end !== null &&
      (seen.firstNew !== null || seen.end !== 'SUCCEEDED') &&
      (scenario.after === null || seen.back)
    );
  }
  if (scenario.ends === 'nobody') return seen.end !== null;
  // A failover that has begun is followed to its end.
  return sinceMs > staysMs && (seen.releasedAt === null || seen.firstNew !== null);
};

const endOf = async (world: RigWorld, seen: Seen): Promise<Row['ended']> => {
  if (seen.firstNew !== null) return 'moves';
  const head = await world.view.head();
  const again = await until(world.clock, settledMs, 'a signature', () =>
    world.view.firstSignedAbove(head),
  ).catch(() => null);
  return again === null ? 'nobody' : 'stays';
};

const faultsOf = (scenario: RigScenario, row: Omit<Row, 'ok' | 'why'>): string[] => [
  ...(row.doubleSigned > 0 ? [`${row.doubleSigned} double signings on the chain`] : []),
  ...(row.lateSignatures > 0 ? [`${row.lateSignatures} late signatures`] : []),
  ...(row.ended === scenario.ends || (scenario.ends === 'either' && row.ended !== 'nobody')
    ? []
    : [`ended ${row.ended}, expected ${scenario.ends}`]),
  ...(row.ended === 'moves' && !scenario.evidence.includes(row.evidence ?? 'attested')
    ? [`evidence ${row.evidence ?? 'none'}`]
    : []),
  ...(row.ended === 'nobody' && row.called === 0 ? ['nobody was called'] : []),
];

/** @param without what is taken away, in a control. */
export const runScenario = async (
  world: RigWorld,
  scenario: RigScenario,
  without: readonly Removal[],
): Promise<Row> => {
  const { clock, view, cloud } = world;
  const seen: Seen = {
    evidence: null,
    fencedAtMs: null,
    releasedAt: null,
    firstNew: null,
    back: false,
    asked: new Set(),
    end: null,
  };
  let lastError = '';
  let ended = 'nobody' as Row['ended'];
  const { faultMs, gapMs, counts } = await runFault({
    clock,
    witness: {
      ...toWitness(view),
      settle: async (switchedAt) => {
        if (seen.back) await clock.sleep(backMs);
        await view.waitForEvidence(Math.max(switchedAt, seen.back ? await view.head() : 0));
        ended = await endOf(world, seen);
      },
    },
    untilSigning: async () => {
      await scenario.before?.(world);
      await untilSigned(clock, view);
      await untilStandbyReady(world.contextOf('requester'));
      await cloud.startSchedules();
      await untilWatched(world.contextOf('requester'));
    },
    inject: async () => {
      await scenario.fault(world);
      await ask(world, scenario);
    },
    untilTakeover: async (fault) => {
      for (;;) {
        const sinceMs = elapsedMs(fault.faultMs, clock.monotonicMs());
        if (isOver(scenario, seen, sinceMs) || sinceMs > limitMs) return seen.firstNew;
        await look(world, scenario, seen, without.includes('attestation')).catch(
          (error: unknown) => {
            lastError = error instanceof Error ? error.message : 'unknown';
          },
        );
        await clock.sleep(lookMs);
      }
    },
    control: without.length > 0 ? { timeoutMs: detectMs, fired: isSignedTwice } : undefined,
  });
  const row = {
    scenario: scenario.name,
    chain: scenario.chain,
    ended,
    evidence: seen.evidence,
    fenceMs: seen.fencedAtMs === null ? null : elapsedMs(faultMs, seen.fencedAtMs),
    signatureMs: gapMs,
    doubleSigned: counts.doubleSigned,
    lateSignatures: counts.late,
    missed: counts.missed,
    called: cloud.published.length,
  };
  const wrong = faultsOf(scenario, row);
  const because =
    wrong.length === 0 ? '' : `${wrong.join('; ')}. ${lastError} ${await whyOf(world)}`;
  return { ...row, ok: wrong.length === 0, why: because };
};
