import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { buildSteps } from '../../../cli/commands/explain/explain.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import { executionName, validatorId } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { getHeight } from '../../../core/safety/watermark.ts';
import { drillTiming, ids, validator } from '../../../cli/operations/sandbox/enrol.ts';
import { isSignedTwice, toWitness } from '../../../cli/operations/sandbox/chain.ts';
import {
  untilSigned,
  untilStandbyReady,
  untilSteady,
  untilWatched,
} from '../../../cli/commands/drill/ready.ts';
import { runFault, type Signature } from '../../../local/fault-run.ts';
import { until } from '../../../local/until.ts';
import type { Removal, RigScenario, Row } from './scenario.ts';
import type { RigWorld } from './world.ts';

/**
 * One run: wait until healthy, inject the fault, follow what Baton does, and check the chain
 * afterwards.
 */

const id = validatorId.parse(validator);
const pollMs = durationMs(50);
const limitMs = 150_000;
/** A machine that comes back must find its peers before it can sign. */
const recoveryMs = durationMs(25_000);
const detectMs = 90_000;
/**
 * How long a scenario without a move is observed. This is longer than a lease, a verdict and a
 * failover together.
 */
const staysMs = 25_000;
const settledMs = 45_000;
/** A holder that cannot reach the table has stopped after this time. */
const steadyMs = drillTiming.leaseMs + drillTiming.stopMs;
const statement = 'I have pulled the plug of amber, and seen it dark.';

interface Progress {
  evidence: EvidenceKind | null;
  fencedAtMs: MonotonicMs | null;
  releasedAt: number | null;
  firstNew: Signature | null;
  back: boolean;
  asked: Set<string>;
  /** How the first execution after the fault ended. */
  end: string | null;
  /** The executions and messages from before the fault, which do not count. */
  earlier: { readonly executions: number; readonly messages: number };
}

/** Plays the approvers, responding once to each open request. */
const respondToOpenRequest = async (
  world: RigWorld,
  scenario: RigScenario,
  progress: Progress,
  attestsFalsely: boolean,
): Promise<void> => {
  const context = world.getContext('approver');
  const record = await context.approvals.waiting(id);
  if (!record || record.state !== 'pending' || progress.asked.has(record.id)) return;
  progress.asked.add(record.id);
  if (record.purpose === 'attestation') {
    if (!scenario.attests) return;
    if (!attestsFalsely) await world.amber.losePower();
    await submitDecision(world.getContext('second'), validator, {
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

const requestFailover = async (world: RigWorld, scenario: RigScenario): Promise<void> => {
  if (scenario.by === 'watch') return;
  const kind =
    scenario.by === 'person'
      ? ({ kind: 'failover' } as const)
      : ({ kind: 'switchover', to: 'birch' } as const);
  await failover(world.getContext('requester'), validator, {
    ...kind,
    reason: scenario.about,
    wait: false,
  });
};

const poll = async (
  world: RigWorld,
  scenario: RigScenario,
  progress: Progress,
  attestsFalsely: boolean,
): Promise<void> => {
  const { clock, view, birch, cloud, getContext } = world;
  await respondToOpenRequest(world, scenario, progress, attestsFalsely);
  const lease = await getContext('requester').lease.read(id);
  // The evidence of enrolment names the first term.
  if (lease?.evidence && lease.evidence.term > 1 && progress.evidence === null) {
    progress.evidence = lease.evidence.kind;
    progress.fencedAtMs = clock.monotonicMs();
  }
  const holds = lease?.holder === ids[birch.name];
  if (holds && progress.releasedAt === null) {
    progress.releasedAt = lease.watermark ? getHeight(lease.watermark) : 0;
    await scenario.onRelease?.(world);
  }
  if (progress.releasedAt !== null)
    progress.firstNew ??= await view.firstSignedAbove(progress.releasedAt);
  if (holds && lease.phase === 'HELD' && !progress.back && scenario.after) {
    progress.back = true;
    await scenario.after(world);
  }
  const execution = cloud.states.executions()[progress.earlier.executions];
  if (!execution) return;
  const { status, error } = await getContext('requester').workflow.describe(
    executionName.parse(execution.name),
  );
  progress.end = status === 'RUNNING' ? null : (error ?? status);
};

/** The steps of the first execution after the fault, to explain a failure. */
const describeExecution = async (world: RigWorld, { earlier }: Progress): Promise<string> => {
  const execution = world.cloud.states.executions()[earlier.executions];
  if (!execution) return 'no execution was started';
  const steps = buildSteps(
    await world.getContext('requester').workflow.history(executionName.parse(execution.name)),
  );
  return steps.map(({ state, sentence }) => `${state}: ${sentence}`).join(' | ');
};

const isOver = (scenario: RigScenario, progress: Progress, sinceMs: number): boolean => {
  if (scenario.ends === 'moves') {
    return (
      progress.end !== null &&
      (progress.firstNew !== null || progress.end !== 'SUCCEEDED') &&
      (scenario.after === null || progress.back)
    );
  }
  if (scenario.ends === 'nobody') return progress.end !== null;
  // A failover that has started is followed to its end.
  return sinceMs > staysMs && (progress.releasedAt === null || progress.firstNew !== null);
};

const determineOutcome = async (world: RigWorld, progress: Progress): Promise<Row['ended']> => {
  if (progress.firstNew !== null) return 'moves';
  const head = await world.view.head();
  const signature = await until(world.clock, settledMs, 'a signature', () =>
    world.view.firstSignedAbove(head),
  ).catch(() => null);
  return signature === null ? 'nobody' : 'stays';
};

const findProblems = (scenario: RigScenario, row: Omit<Row, 'ok' | 'why'>): string[] => [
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

/** @param removed the mechanisms that a control removes. */
export const runScenario = async (
  world: RigWorld,
  scenario: RigScenario,
  removed: readonly Removal[],
): Promise<Row> => {
  const { clock, view, cloud } = world;
  const progress: Progress = {
    evidence: null,
    fencedAtMs: null,
    releasedAt: null,
    firstNew: null,
    back: false,
    asked: new Set(),
    end: null,
    earlier: { executions: 0, messages: 0 },
  };
  let lastError = '';
  let ended = 'nobody' as Row['ended'];
  const { faultMs, gapMs, counts } = await runFault({
    clock,
    witness: {
      ...toWitness(view),
      settle: async (switchedAt) => {
        if (progress.back) await clock.sleep(recoveryMs);
        await view.waitForEvidence(Math.max(switchedAt, progress.back ? await view.head() : 0));
        ended = await determineOutcome(world, progress);
      },
    },
    untilSigning: async () => {
      await scenario.before?.(world);
      await untilSigned(clock, view);
      await untilStandbyReady(world.getContext('requester'));
      await cloud.startSchedules();
      await untilWatched(world.getContext('requester'));
      await untilSteady(world.getContext('requester'), cloud, steadyMs);
      await untilSigned(clock, view);
      progress.earlier = {
        executions: cloud.states.executions().length,
        messages: cloud.published.length,
      };
    },
    inject: async () => {
      await scenario.fault(world);
      await requestFailover(world, scenario);
    },
    untilTakeover: async (fault) => {
      for (;;) {
        const sinceMs = elapsedMs(fault.faultMs, clock.monotonicMs());
        if (isOver(scenario, progress, sinceMs) || sinceMs > limitMs) return progress.firstNew;
        await poll(world, scenario, progress, removed.includes('attestation')).catch(
          (error: unknown) => {
            lastError = error instanceof Error ? error.message : 'unknown';
          },
        );
        await clock.sleep(pollMs);
      }
    },
    control: removed.length > 0 ? { timeoutMs: detectMs, fired: isSignedTwice } : undefined,
  });
  const row = {
    scenario: scenario.name,
    chain: scenario.chain,
    ended,
    evidence: progress.evidence,
    fenceMs: progress.fencedAtMs === null ? null : elapsedMs(faultMs, progress.fencedAtMs),
    signatureMs: gapMs,
    doubleSigned: counts.doubleSigned,
    lateSignatures: counts.late,
    missed: counts.missed,
    called: cloud.published.length - progress.earlier.messages,
  };
  const problems = findProblems(scenario, row);
  const explanation =
    problems.length === 0
      ? ''
      : `${problems.join('; ')}. ${lastError} ${await describeExecution(world, progress)}`;
  return { ...row, ok: problems.length === 0, why: explanation };
};
