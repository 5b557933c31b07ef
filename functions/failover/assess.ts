import type { z } from 'zod';
import { assessRequest } from '../../core/failover/assess.ts';
import type { AssessInput } from '../../core/failover/assess-input.ts';
import { basisOf, begun } from '../../core/failover/attempts.ts';
import { holding } from '../../core/failover/pause.ts';
import { stillStands } from '../../core/failover/planned-move.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { accepts } from '../../core/safety/proofs.ts';
import { epochMs, durationMs } from '../../core/safety/time.ts';
import { deadForGood } from '../../core/watch/holder-word.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import { frozenNow } from '../queries/breaker.ts';
import { quarantinedOf } from '../queries/quarantine.ts';
import { readEarlierVotes } from '../queries/recorded-votes.ts';
import { callAndWait, readReports } from '../queries/reports.ts';
import { lookHere } from '../queries/table-identity.ts';
import { needConfig, needDriven } from '../queries/validator.ts';
import { assess as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { giveBack, overLimit } from '../watch/hourly-limit.ts';
import { probeUntilVerdict } from '../watch/probe-vantages.ts';
import { waitsForOf } from '../watch/standstill.ts';

/** The window of a planned move; null for what begins at once. */
const windowOf = async (
  { validator, execution, notAfter }: z.output<typeof contract.input>,
  { records }: Pick<Deps, 'records'>,
  signal: AbortSignal,
): Promise<AssessInput['window']> =>
  notAfter === undefined
    ? null
    : {
        notAfterMs: epochMs(Date.parse(notAfter)),
        cancelled: !stillStands(await records.readPlanned(validator, signal), execution),
      };

/**
 * The watch has just seen missed duties, so a first look that shows one more is enough. That look
 * may also show the last signature of a holder whose guard knows it dead.
 */
const confirming = async (
  { records }: Pick<Deps, 'records'>,
  { cause, onward }: z.output<typeof contract.input>,
  lease: Lease | undefined,
  signal: AbortSignal,
): Promise<VerdictState[]> => {
  if (cause.kind !== 'verdict' || onward || lease?.phase !== 'HELD') return [];
  const report = await records.readReport(lease.validator, lease.holder, signal);
  return report?.distress === deadForGood ? ['failing', 'healthy'] : ['failing'];
};

/**
 * Looks afresh, reads what is stored, and lets core decide. A refusal is an answer, not an error.
 */
const decide: Task<
  typeof contract,
  | 'clock'
  | 'randomHex'
  | 'settings'
  | 'records'
  | 'lease'
  | 'limits'
  | 'chains'
  | 'workflow'
  | 'tableCheck'
> = async (input, deps, signal) => {
  const [{ config, hash }, lease, seen] = await Promise.all([
    needConfig(deps, input.validator, signal),
    input.onward
      ? needDriven(
          deps,
          { validator: input.validator, term: input.onward.term, claim: input.execution },
          signal,
        )
      : deps.lease.read(input.validator, signal),
    // Without it a halt takes longer to show.
    deps.records.readWatch(input.validator, homeVantage, signal).catch(() => undefined),
  ]);
  const nodes = config.nodes.map(({ id }) => id);
  const watched = nodes.filter((id) =>
    input.to === undefined ? id !== lease?.holder : id === input.to,
  );
  // What a person asks for is not held up by a chain that seems well.
  const anew =
    input.lowerFloor === true || (input.kind === 'failover' && input.cause.kind !== 'operator');
  // Nobody signs meanwhile: the chain is looked at while the standbys' reports rise.
  const [told, risen] = await Promise.all([
    confirming(deps, input, lease, signal).then((confirms) =>
      probeUntilVerdict(deps, { config, anew, halted: seen?.state === 'halted', confirms }, signal),
    ),
    callAndWait(deps, { config, nodes, watched }, signal),
  ]);
  const moving = lease !== undefined && lease.phase !== 'HELD' && lease.claim !== input.execution;
  const relinquishes = accepts(config.policy, 'relinquished');
  const [reports, quarantined, pause, frozen, history, window, claimRunning, here] =
    await Promise.all([
      // Once more: the verdict may have taken long, and its head must not meet older heights.
      readReports(deps, config.id, nodes, signal),
      quarantinedOf(deps, config.id, nodes, signal),
      deps.records.readPause(config.id, signal),
      frozenNow(deps, signal),
      deps.records.readHistory(config.id, signal),
      windowOf(input, deps, signal),
      moving && deps.workflow.isRunning(lease.claim, signal),
      lease && config.custody === 'release'
        ? lookHere(deps, { config, lease, relinquishes }, signal)
        : null,
    ]);
  const awaited = input.lowerFloor === true ? await deps.chains.awaited(config, signal) : null;
  const earlierVotes =
    input.lowerFloor === true && lease
      ? await readEarlierVotes(deps, { lease, reports: Object.values(reports) }, signal)
      : [];
  const waitsFor = await waitsForOf(deps, { config, told, lease, reports: risen.reports }, signal);

  const assessment = assessRequest({
    config,
    configHash: hash,
    lease,
    reports,
    silent: risen.silent,
    quarantined,
    verdict: told.state,
    head: told.head,
    waitsFor,
    paused: holding(pause, deps.clock.epochMs()) ?? null,
    frozen,
    history,
    nowMs: deps.clock.epochMs(),
    request: {
      execution: input.execution,
      kind: input.kind,
      to: input.to,
      lowerFloor: input.lowerFloor,
      onward: input.onward,
      cause: input.cause,
    },
    awaited,
    earlierVotes,
    dryRun: deps.settings.dryRun,
    approvalAlways: deps.settings.approvalRequired,
    window,
    claimRunning,
    here,
  });

  // It has moved the key, so it keeps its place in the hourly limit.
  if (input.onward) return assessment;
  const asked = { config, execution: input.execution, cause: input.cause };
  if (assessment.decision === 'refused') {
    await giveBack(deps, asked, assessment.code, signal);
    return assessment;
  }
  const held = await overLimit(deps, asked, signal);
  if (held === null) return assessment;
  return {
    decision: 'refused',
    code: 'HeldBack',
    sentence: held,
    next: 'baton breaker',
    gates: assessment.gates,
  };
};

/** A failover waits no longer for its entry in the history. */
const noteMs = durationMs(1_500);

/** Decides, and notes a plan as an attempt. Conclude notes a refusal. */
export const assess: typeof decide = async (input, deps, signal, remainingMs) => {
  const startedMs = deps.clock.epochMs();
  const assessment = contract.output.parse(await decide(input, deps, signal, remainingMs));
  if (assessment.decision === 'refused') return assessment;
  const { plan, approvalRequired, approvalSeconds } = assessment;
  const move = {
    basis: basisOf(plan),
    to: plan.candidate,
    lowersFloor: plan.lower !== undefined,
    ...(approvalRequired && { answerByMs: deps.clock.epochMs() + approvalSeconds * 1_000 }),
  };
  const attempt = { ...begun(input, startedMs), move };
  await deps.records.journal
    .noteAttempt(plan.validator, attempt, AbortSignal.any([signal, deps.clock.timeout(noteMs)]))
    .catch(() => undefined);
  return assessment;
};

export const handler = handlerOf({ name: 'Assess', ...contract, warm: 'config' }, assess, {
  clock: make.clock,
  randomHex: make.randomHex,
  settings: make.settings,
  records: make.records,
  lease: make.lease,
  limits: make.limits,
  chains: make.chains,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  measure: make.measure,
});
