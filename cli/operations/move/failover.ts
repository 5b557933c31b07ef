import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { isRefusal } from '../../../adapters/aws/poll.ts';
import type { Execution, WorkflowEvent } from '../../../adapters/aws/workflow/workflow.ts';
import { wasWithdrawn, type Ending } from '../../../core/failover/history.ts';
import { listOperatorSteps } from '../../../core/view/steps.ts';
import { BatonError } from '../../../core/errors.ts';
import { hashPlanBasis, watchPrincipal } from '../../../core/failover/attempts.ts';
import {
  failoverName,
  parseValidatorFromExecution,
} from '../../../core/failover/execution-names.ts';
import { isPending } from '../../../core/approvals/decision.ts';
import {
  type ExecutionName,
  type NodeId,
  type ValidatorId,
  validatorId,
} from '../../../core/safety/ids.ts';
import type { WaitingRecord } from '../../../core/safety/approval.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { durationMs, type EpochMs } from '../../../core/safety/time.ts';
import {
  describePendingRequest,
  formatPendingRequest,
} from '../../../core/problems/pending-request.ts';
import { formatEnding, findEnding } from '../../../core/view/signing-status.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { requireReleaseCustody, parseValidator, parseFreeText, type Context } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { awaitProofs } from './await-proofs.ts';
import { parseAt, parseWindow, type MoveWindow } from './move-window.ts';
import type { CommandResult } from '../../io/output.ts';
import { formatStep } from './format-step.ts';
import { offerAnswer } from './offer-answer.ts';
import { planMove, resolveTarget } from './planned-move.ts';
import type { moveJson } from './json.ts';

export interface FailoverOptions {
  readonly kind: 'failover' | 'switchover';
  readonly to?: string;
  /** Gives the holder a new term instead of moving the key. */
  readonly inPlace?: boolean;
  readonly reason: string;
  readonly wait: boolean;
  /** When a switchover may begin, as typed. Only one of `at` and `window` may be given. */
  readonly at?: string;
  readonly window?: string;
}

const parseMoveWindow = (
  { at, window }: FailoverOptions,
  nowMs: EpochMs,
): MoveWindow | undefined => {
  if (at !== undefined && window !== undefined) {
    throw new BatonError('InputInvalid', '--at and --window cannot be combined', {
      field: '--at',
      fix: 'Give one of them.',
    });
  }
  if (at === undefined) return window === undefined ? undefined : parseWindow(window, nowMs);
  return parseAt(at, nowMs);
};

const pollMs = durationMs(1_000);
const maxPolls = 7_200;
/** Step Functions is eventually consistent, so it may not know a new execution for a moment. */
const maxMissingPolls = 30;
const reportAfterFailures = 5;
/** A step that is still waiting says so at this interval. */
const waitReminderMs = 20_000;

/** The approval or attestation that this execution is waiting for, if any. */
export const findOpenQuestion = async (
  { approvals, clock }: Context,
  execution: ExecutionName,
): Promise<WaitingRecord | null> => {
  const open = await approvals
    .waiting(validatorId.parse(parseValidatorFromExecution(execution)))
    .catch(logAndReturn('Reading the pending approval', undefined));
  return open?.execution === execution && isPending(open, clock.epochMs()) ? open : null;
};

/** The running execution that is already waiting for approval of the same move, if any. */
const findSamePendingMove = async (
  { approvals, records, workflow, clock }: Context,
  {
    lease,
    hash,
    to,
    kind,
  }: {
    readonly lease: Lease;
    readonly hash: string;
    readonly to: NodeId | undefined;
    readonly kind: FailoverOptions['kind'];
  },
): Promise<ExecutionName | undefined> => {
  const open = await approvals.waiting(lease.validator);
  if (open?.purpose !== 'approval' || !isPending(open, clock.epochMs())) return undefined;
  // A switchover replaces Watch's request, which would be withdrawn if the validator recovers.
  if (kind === 'switchover' && open.requester === watchPrincipal) return undefined;
  const attempts = await records.journal.readAttempts(lease.validator);
  const move = attempts.find(({ execution }) => execution === open.execution)?.move;
  const isSame =
    move?.basis === hashPlanBasis({ ...lease, config: hash }) &&
    !move.lowersFloor &&
    (to === undefined ? move.to !== lease.holder : move.to === to);
  return isSame && (await workflow.isRunning(open.execution)) ? open.execution : undefined;
};

export interface EndedExecution extends Execution {
  readonly ending: Ending;
}

type Progress =
  | { readonly described: Execution; readonly events: readonly WorkflowEvent[] }
  | { readonly failure: BatonError };

/** @throws BatonError if repeating the requests cannot help. */
const readProgress = async (
  { workflow }: Context,
  execution: ExecutionName,
  poll: number,
): Promise<Progress> => {
  try {
    const described = await workflow.describe(execution);
    return { described, events: await workflow.history(execution) };
  } catch (error) {
    if (!(error instanceof BatonError) || isRefusal(error)) throw error;
    const isMissing = (error.cause as Error | undefined)?.name === 'ExecutionDoesNotExist';
    if (isMissing && poll >= maxMissingPolls) throw error;
    logFailure('Following an execution', error);
    return { failure: error };
  }
};

/**
 * Prints each step as it ends, until the execution ends. A failed poll is repeated.
 * @param onQuestion is called first for each question to operators, and may throw to stop following.
 * @throws the abort reason of `signal`. The execution keeps running.
 */
export const followExecution = async (
  context: Context,
  execution: ExecutionName,
  signal?: AbortSignal,
  onQuestion?: (open: WaitingRecord) => Promise<void>,
): Promise<EndedExecution> => {
  let printedSteps = 0;
  let promptedExpiryMs = 0;
  let failures: BatonError[] = [];
  for (let poll = 0; poll < maxPolls; poll += 1) {
    const progress = await readProgress(context, execution, poll);
    if ('failure' in progress) {
      failures.push(progress.failure);
      if (failures.length === reportAfterFailures) {
        context.output.progress(
          `! ${endWithPeriod(progress.failure.message)} The execution is not affected, and this command keeps trying.`,
        );
      }
      await context.clock.sleep(pollMs, signal);
      continue;
    }
    failures = [];
    const { described, events } = progress;
    const steps = listOperatorSteps(events, { pollGapMs: waitReminderMs });
    for (const step of steps.slice(printedSteps)) context.output.progress(formatStep(step));
    printedSteps = Math.max(printedSteps, steps.length);
    if (described.status !== 'RUNNING') {
      const ending = findEnding(described, events);
      return { ...described, ...(wasWithdrawn(events) && { error: 'Withdrawn' }), ending };
    }
    const open = await findOpenQuestion(context, execution);
    if (open && open.expiresAtMs !== promptedExpiryMs) {
      promptedExpiryMs = open.expiresAtMs;
      await onQuestion?.(open);
      const question = describePendingRequest({ config: undefined }, open, context.clock.epochMs());
      context.output.progress(
        [...formatPendingRequest(question), `  an approver types: ${question.command}`].join('\n'),
      );
      await offerAnswer(context, open, signal);
    }
    await context.clock.sleep(pollMs, signal);
  }
  const cause = failures.at(-1);
  const message = cause
    ? `${execution} may still be running after ${maxPolls} checks: ${cause.message}`
    : `${execution} is still running after ${maxPolls} checks`;
  throw new BatonError('WorkflowFailed', message, {
    cause,
    reason: 'StillRunning',
    fix: `baton explain ${execution}`,
  });
};

/** @throws BatonError HolderUnknown. */
export const requireNodeId = (
  nodes: readonly { name: string; id: NodeId }[],
  name: string,
): NodeId => {
  const found = nodes.find((node) => node.name === name || node.id === name);
  if (!found) {
    throw new BatonError(
      'HolderUnknown',
      `${name.slice(0, 80)} is not a node of this validator, expected one of ${nodes.map((node) => node.name).join(', ')}`,
      {
        field: '--to',
        fix: `Type it again with --to ${nodes[0]?.name ?? 'NAME'}.`,
      },
    );
  }
  return found.id;
};

export const toMoveResult = (
  validator: ValidatorId,
  execution: ExecutionName,
  ended: EndedExecution,
): CommandResult<typeof moveJson> => {
  const succeeded = ended.status === 'SUCCEEDED' && ended.error === undefined;
  const { what } = ended.ending;
  const summary = succeeded
    ? `Done: ${what || 'the new holder signs.'}`
    : `${ended.error ?? ended.status}: ${what}`;
  return {
    lines: formatEnding({ ...ended.ending, what: summary }),
    next: ended.ending.next,
    json: {
      validator,
      execution,
      status: ended.status,
      error: ended.error ?? null,
      cause: ended.cause ?? null,
    },
    exitCode: succeeded ? exitCodes.done : exitCodes.notReached,
  };
};

const joinExecution = async (
  context: Context,
  validator: ValidatorId,
  execution: ExecutionName,
  wait: boolean,
): Promise<CommandResult<typeof moveJson>> => {
  const line = `${execution} is already waiting for approval; your request joins it.`;
  if (!wait) {
    return {
      lines: [line],
      next: `baton status ${validator}`,
      json: { validator, execution, status: 'RUNNING', joined: true },
    };
  }
  context.output.progress(line);
  const result = toMoveResult(validator, execution, await followExecution(context, execution));
  return { ...result, json: { ...result.json, joined: true } };
};

/**
 * `baton failover` and `switchover`: starts an execution. It goes through Assess, approval and
 * fencing like any other, because a request proves nothing.
 */
export const failover = async (
  context: Context,
  name: string,
  options: FailoverOptions,
): Promise<CommandResult<typeof moveJson>> => {
  const { config, hash } = await requireConfig(context, parseValidator(name));
  requireReleaseCustody(config);
  const reason = parseFreeText(options.reason, '--reason');
  const window = parseMoveWindow(options, context.clock.epochMs());
  const named = options.to === undefined ? undefined : requireNodeId(config.nodes, options.to);
  const lease = await context.lease.read(config.id);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const to = options.inPlace ? lease.holder : named;

  const execution = failoverName({
    validator: config.id,
    term: lease.term,
    episode: `by-hand-${randomHex(4)}`,
  });
  if (window) {
    const by = await context.whoAmI();
    return planMove(context, config, {
      execution,
      to: resolveTarget(config, lease.holder, to),
      ...window,
      by,
      reason,
    });
  }
  // If this read fails or comes too early, the workflow finds the pending approval itself.
  const pending = await findSamePendingMove(context, { lease, hash, to, kind: options.kind }).catch(
    logAndReturn('Checking for a pending move', undefined),
  );

  if (pending) return joinExecution(context, config.id, pending, options.wait);
  if (options.kind === 'switchover') {
    const nodes = config.nodes.filter(({ id }) => (to ? id === to : id !== lease.holder));
    await awaitProofs(context, config, { nodes, lease });
  }

  const move = {
    validator: config.id,
    kind: options.kind,
    ...(to === undefined ? {} : { to }),
    ...(options.inPlace && { inPlace: true as const }),
  };
  await context.requests.request({ want: 'move', execution, reason, move });
  if (!options.wait) {
    return {
      lines: [`Started ${execution}.`],
      next: `baton explain ${execution}`,
      json: { validator: config.id, execution, status: 'RUNNING' },
    };
  }
  context.output.progress(`Started ${execution}.`);
  const ended = await followExecution(context, execution);
  const other = ended.error === 'Joined' && (await context.approvals.waiting(config.id));
  return other
    ? joinExecution(context, config.id, other.execution, true)
    : toMoveResult(config.id, execution, ended);
};
