import { hashJson } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { mayFenceWhileFrozen } from '../../core/failover/limits/breaker.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { getPrincipalName, isSelfApproval } from '../../core/safety/approval.ts';
import { attemptId, type AttemptId } from '../../core/safety/ids.ts';
import {
  takeOver,
  takeTerm as takeTermWrite,
  type Lease,
  type LeaseWrite,
} from '../../core/safety/lease.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { mayKeepTerm } from '../../core/safety/resumption.ts';
import type { TableCheck } from '../../core/safety/table-identity.ts';
import { replaceIdsWithNames } from '../../core/format.ts';
import { requireClosedBreaker } from '../queries/breaker.ts';
import { logVotes } from '../queries/recorded-votes.ts';
import { requireSameTable } from '../queries/table-identity.ts';
import { requireConfig } from '../queries/validator.ts';
import { takeTerm as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { planTrialWait } from './key-trial.ts';
import { runLastCheck, wakeGuards, type LastCheckNeed } from './last-check.ts';
import { waitForNextBlock, planQuietWait } from './quiet-time.ts';
import { recordFault } from './record-fault.ts';
import { reservePlace } from './reserve-place.ts';
import {
  finishesApprovedMove,
  forgetEndedKeys,
  recordApprovedTerm,
  requireApproval,
  takesWayBack,
} from './term-approval.ts';
import { createStepHandler } from '../middleware/throwaway.ts';

const describeNextSteps = ({ holder, candidate, lower, resumes }: Plan): string => {
  if (lower) return `${holder} will sign from a lower starting watermark`;
  if (candidate === holder) return `${holder} will get a new term`;
  return resumes?.keepsTerm === true
    ? `${holder} has stopped, and ${candidate} will sign`
    : `Baton will fence ${holder}, then let ${candidate} sign`;
};

/**
 * Returns the configuration, provided that neither it nor the plan has changed since Assess.
 * @throws BatonError PlanChanged.
 */
const requireUnchangedPlan = async (
  deps: Pick<Deps, 'records'>,
  { plan, planHash }: { readonly plan: Plan; readonly planHash: string },
  signal: AbortSignal,
): Promise<ValidatorConfig> => {
  const retryCommand = `baton failover ${plan.validator}`;
  if (hashJson(plan) !== planHash) {
    throw new BatonError(
      'PlanChanged',
      `the plan does not have the hash ${planHash.slice(0, 12)} that was approved`,
      {
        field: 'planHash',
        fix: retryCommand,
      },
    );
  }
  const { config, hash } = await requireConfig(deps, plan.validator, signal);
  if (hash !== plan.config) {
    throw new BatonError(
      'PlanChanged',
      `the configuration of ${plan.validator} changed after the plan was made`,
      {
        field: 'plan.config',
        fix: retryCommand,
      },
    );
  }
  return config;
};

/** @throws BatonError Paused or FleetFrozen. */
const requireNotHeld = async (
  deps: Pick<Deps, 'records' | 'clock'>,
  plan: Plan,
  signal: AbortSignal,
): Promise<void> => {
  const isManual = plan.cause.kind === 'operator';
  const [pause] = await Promise.all([
    deps.records.readPause(plan.validator, signal),
    requireClosedBreaker(
      deps,
      { allow: (frozen) => mayFenceWhileFrozen(frozen, { validator: plan.validator, isManual }) },
      signal,
    ),
  ]);
  const paused = getActivePause(pause, deps.clock.epochMs());
  if (paused) {
    throw new BatonError(
      'Paused',
      `${plan.validator} was paused by ${getPrincipalName(paused.by)}: ${paused.reason}`,
      { fix: `baton resume ${plan.validator}` },
    );
  }
};

/**
 * The write is conditional on the plan's term and phase, not on what the item contains now.
 * @throws BatonError PlanChanged.
 */
const buildWrite = (
  { plan, config, lease }: { plan: Plan; config: ValidatorConfig; lease: Lease },
  reports: TableCheck['reports'],
  attempt: AttemptId,
): LeaseWrite => {
  const assessed = { ...lease, term: plan.term, phase: plan.phase };
  const options = { claim: plan.execution, candidate: plan.candidate, attempt };
  if (plan.resumes?.keepsTerm !== true) return takeTermWrite(assessed, { ...options, reports });
  if (!mayKeepTerm(lease, config.policy, reports)) {
    throw new BatonError('PlanChanged', `term ${plan.term} has no proof that can be taken over`, {
      fix: `baton failover ${plan.validator}`,
    });
  }
  return takeOver({ ...assessed, claim: plan.resumes.claim }, options);
};

/**
 * Takes the term, from exactly the term and phase that Assess saw. Validates the plan and the
 * approval again against the table, and trusts no earlier task's output.
 */
export const takeTerm: Task<
  typeof contract,
  'approvals' | 'settings' | 'singleOperator' | LastCheckNeed
> = async (input, deps, signal) => {
  const { plan, planHash, approvalId, quiet: waiting, releaseFailure } = input;
  if (deps.settings.dryRun) {
    throw new BatonError('DryRun', `dry run: the term of ${plan.validator} is not taken`, {
      fix: 'Deploy the stack with DryRun=false.',
    });
  }
  const config = await requireUnchangedPlan(deps, { plan, planHash }, signal);

  // Wait first, so that the checks below use fresh data. In a failover, Watch has already woken the
  // guards.
  let silent: readonly string[] = input.silent ?? [];
  if (plan.kind === 'switchover' && !input.silent) {
    silent = await wakeGuards(deps, { config, plan }, signal);
    if (input.silent === null) {
      return { state: 'woken', silent: [...silent], sentence: 'Woke the guards.' };
    }
    await waitForNextBlock(deps, config, signal);
  }

  const [record, lease] = await Promise.all([
    approvalId === null ? undefined : deps.approvals.read(approvalId, signal),
    deps.lease.read(plan.validator, signal),
  ]);
  const attempt = attemptId.parse(`${plan.execution}/TakeTerm/${plan.term}`);
  const isApproved =
    finishesApprovedMove(plan, lease, attempt) ||
    (await takesWayBack(deps, { config, plan, lease }, signal));
  // A list or a way back may end between the write and a retry of this task. The retry can write nothing new, and
  // must not abandon the term.
  const isRepeated =
    (plan.batch ?? plan.undoes) !== undefined &&
    lease?.attempt === attempt &&
    lease.term > plan.term;
  const approval = isRepeated
    ? record
    : await requireApproval(deps, { config, plan, planHash, record, lease, isApproved }, signal);
  await requireNotHeld(deps, plan, signal);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${plan.validator} has no lease`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const relinquishes = acceptsEvidence(config.policy, 'relinquished');
  const reports = await requireSameTable(deps, { config, lease, relinquishes }, signal);
  // The write below drops the proof, and with it the last vote of the previous holder.
  await logVotes(deps, { lease, reports }, signal);

  const trial = planTrialWait({ config, plan, lease, reports, waiting });
  if (trial) return { state: 'later', ...trial };
  const quiet = await planQuietWait(deps, { config, plan, lease, waiting }, signal);
  if (quiet.later) return { state: 'later', ...quiet.later };

  const hasWaited = approvalId !== null;
  const isSigning = await runLastCheck(
    deps,
    { config, plan, lease, reports, hasWaited, silent, releaseFailure },
    signal,
  );
  // The check may have probed for seconds, and an operator may have intervened meanwhile.
  if (hasWaited && plan.kind === 'failover') await requireNotHeld(deps, plan, signal);

  const write = buildWrite({ plan, config, lease }, reports, attempt);
  await forgetEndedKeys(deps, lease, signal);
  await reservePlace(deps, { config, plan, lease }, signal);
  const [{ validator, term, claim, holder, candidate }] = await Promise.all([
    deps.lease.mustWrite(write, signal),
    recordFault(deps, { config, plan, lease, reports, isSigning }, signal),
  ]);
  await recordApprovedTerm(deps, { config, plan, lease, term, record, approval }, signal);

  const nextSteps = replaceIdsWithNames(
    { config },
    describeNextSteps({ ...plan, holder, candidate }),
  );
  const took = write.transition === 'TakeOver' ? 'Took over' : 'Took';
  const selfApproved =
    deps.singleOperator &&
    approval?.decisions.some((given) => isSelfApproval(given, plan.cause.by));
  const note = selfApproved ? ' The plan was self-approved.' : '';
  const listed = plan.batch ? ` It is a move of the list ${plan.batch.id}.` : '';
  const sentence = `${took} term ${term} of ${validator}: ${nextSteps}.${quiet.sentence}${listed}${note}`;
  return {
    state: 'taken',
    validator,
    term,
    claim,
    holder,
    candidate,
    sentence,
    ...(selfApproved && { selfApproved }),
  };
};

export const handler = createStepHandler(
  { name: 'TakeTerm', ...contract, warm: 'config' },
  takeTerm,
  {
    records: make.records,
    lease: make.lease,
    approvals: make.approvals,
    settings: make.settings,
    singleOperator: make.singleOperator,
    clock: make.clock,
    randomHex: make.randomHex,
    chains: make.chains,
    tableCheck: make.tableCheck,
    fenceTests: make.fenceTests,
    limits: make.limits,
    metrics: make.metrics,
  },
);
