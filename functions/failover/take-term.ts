import { hashOf } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { fenceOnly } from '../../core/failover/breaker.ts';
import { holding } from '../../core/failover/pause.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { approves, personOf } from '../../core/safety/approval.ts';
import { attemptId } from '../../core/safety/ids.ts';
import { takeTerm as takeTermWrite } from '../../core/safety/lease.ts';
import { accepts } from '../../core/safety/proofs.ts';
import { durationMs } from '../../core/safety/time.ts';
import { withNames } from '../../core/view/words.ts';
import { needClosedBreaker } from '../queries/breaker.ts';
import { logVotes } from '../queries/recorded-votes.ts';
import { needHere } from '../queries/table-identity.ts';
import { needConfig } from '../queries/validator.ts';
import { takeTerm as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { untilBlock, untilQuiet } from './quiet-time.ts';

const longestMs = 5_000;
const answerMs = 200;

/**
 * Calls the guards and waits until each has read the call: people may have taken minutes since the
 * last one. A call that is lost costs time and nothing else.
 */
const wake = async (
  { lease, clock, randomHex }: Pick<Deps, 'lease' | 'clock' | 'randomHex'>,
  { id, timing }: Pick<ValidatorConfig, 'id' | 'timing'>,
  signal: AbortSignal,
): Promise<void> => {
  if (await lease.call(id, randomHex(8), signal)) {
    await clock.sleep(durationMs(Math.min(timing.pollMs, longestMs) + answerMs), signal);
  }
};

const toDoOf = ({
  holder,
  candidate,
  lower,
}: Pick<Plan, 'holder' | 'candidate' | 'lower'>): string => {
  if (lower) return `${holder} will sign from a lower floor`;
  return candidate === holder
    ? `${holder} will get a new term`
    : `Baton will fence ${holder}, then let ${candidate} sign`;
};

/**
 * The configuration, if neither it nor the plan has changed since Assess.
 * @throws BatonError PlanChanged.
 */
const needSamePlan = async (
  deps: Pick<Deps, 'records'>,
  { plan, planHash }: { readonly plan: Plan; readonly planHash: string },
  signal: AbortSignal,
): Promise<ValidatorConfig> => {
  const again = `baton failover ${plan.validator}`;
  if (hashOf(plan) !== planHash) {
    throw new BatonError(
      'PlanChanged',
      `the plan does not have the hash ${planHash.slice(0, 12)} that was approved`,
      {
        field: 'planHash',
        fix: again,
      },
    );
  }
  const { config, hash } = await needConfig(deps, plan.validator, signal);
  if (hash !== plan.config) {
    throw new BatonError(
      'PlanChanged',
      `the configuration of ${plan.validator} changed after the plan was made`,
      {
        field: 'plan.config',
        fix: again,
      },
    );
  }
  return config;
};

/**
 * Takes exactly the assessed term and phase. It judges plan and approval again from the table, and
 * trusts no task's output.
 */
export const takeTerm: Task<
  typeof contract,
  'records' | 'lease' | 'approvals' | 'settings' | 'clock' | 'randomHex' | 'chains' | 'tableCheck'
> = async ({ plan, planHash, approvalId, quiet: waiting }, deps, signal) => {
  if (deps.settings.dryRun) {
    throw new BatonError('DryRun', `dry run: the term of ${plan.validator} is not taken`, {
      fix: 'Deploy the stack with DryRun=false.',
    });
  }
  const config = await needSamePlan(deps, { plan, planHash }, signal);

  // Waiting comes first, so that what is judged below is fresh. In a failover the watch has woken
  // the guards already.
  if (plan.kind === 'switchover') {
    await wake(deps, config, signal);
    await untilBlock(deps, config, signal);
  }

  const [record, pause, seen] = await Promise.all([
    approvalId === null ? undefined : deps.approvals.read(approvalId, signal),
    deps.records.readPause(plan.validator, signal),
    deps.lease.read(plan.validator, signal),
  ]);
  if (plan.approval.required || deps.settings.approvalRequired || config.policy.mode !== 'auto') {
    const verdict = approves({ record, plan, planHash });
    if (!verdict.ok) {
      throw new BatonError('ApprovalInvalid', `the plan is not approved: ${verdict.reason}`, {
        fix: `baton failover ${plan.validator}`,
      });
    }
  }
  const paused = holding(pause, deps.clock.epochMs());
  if (paused) {
    throw new BatonError(
      'Paused',
      `${plan.validator} was paused by ${personOf(paused.by)}: ${paused.reason}`,
      { fix: `baton resume ${plan.validator}` },
    );
  }
  const byHand = plan.cause.kind === 'operator';
  await needClosedBreaker(
    deps,
    { may: (frozen) => fenceOnly(frozen, { validator: plan.validator, byHand }) },
    signal,
  );
  if (!seen) {
    throw new BatonError('LeaseMissing', `${plan.validator} has no lease`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const relinquishes = accepts(config.policy, 'relinquished');
  const reports = await needHere(deps, { config, lease: seen, relinquishes }, signal);
  // The write below drops the proof, and with it the last vote of the previous holder.
  await logVotes(deps, { lease: seen, reports }, signal);

  const quiet = await untilQuiet(deps, { config, plan, seen, waiting }, signal);
  if (quiet.later) return { state: 'later', ...quiet.later };

  const attempt = attemptId.parse(`${plan.execution}/TakeTerm/${plan.term}`);
  // The condition of the write is the plan's own term and phase, whatever the item holds by now.
  const write = takeTermWrite(
    { ...seen, term: plan.term, phase: plan.phase },
    { claim: plan.execution, candidate: plan.candidate, attempt, reports },
  );
  const { validator, term, claim, holder, candidate } = await deps.lease.mustWrite(write, signal);

  const toDo = withNames({ config }, toDoOf({ ...plan, holder, candidate }));
  const sentence = `Took term ${term} of ${validator}: ${toDo}.${quiet.sentence}`;
  return { state: 'taken', validator, term, claim, holder, candidate, sentence };
};

export const handler = handlerOf({ name: 'TakeTerm', ...contract, warm: 'config' }, takeTerm, {
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  settings: make.settings,
  clock: make.clock,
  randomHex: make.randomHex,
  chains: make.chains,
  tableCheck: make.tableCheck,
  measure: make.measure,
});
