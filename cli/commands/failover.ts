import type { Execution } from '../../adapters/aws/workflow.ts';
import { forPeople } from '../../core/view/steps.ts';
import { BatonError } from '../../core/errors.ts';
import { basisOf } from '../../core/failover/attempts.ts';
import { failoverName, validatorOf } from '../../core/failover/execution-names.ts';
import { isPending } from '../../core/approvals/answer.ts';
import {
  type ExecutionName,
  type NodeId,
  type ValidatorId,
  validatorId,
} from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, type EpochMs } from '../../core/safety/time.ts';
import { questionOf, type OpenQuestion } from '../../core/view/question.ts';
import { endingIn, endingLines } from '../../core/view/standing.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { configOf, needRelease, parseValidator, parseWords, type Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { parseAt, parseWindow, type MoveWindow } from '../move-window.ts';
import type { CommandResult } from '../output.ts';
import { stepLine, stepsOf } from './explain.ts';
import { planMove, targetOf } from './planned.ts';

export interface FailoverOptions {
  readonly kind: 'failover' | 'switchover';
  readonly to?: string;
  readonly reason: string;
  readonly wait: boolean;
  /** For a switchover: when it may begin, as it was typed. One of the two. */
  readonly at?: string;
  readonly window?: string;
}

const windowOf = ({ at, window }: FailoverOptions, nowMs: EpochMs): MoveWindow | undefined => {
  if (at !== undefined && window !== undefined) {
    throw new BatonError('InputInvalid', '--at and --window cannot be combined', {
      field: '--at',
      fix: 'Give one of them.',
    });
  }
  if (at === undefined) return window === undefined ? undefined : parseWindow(window, nowMs);
  return parseAt(at, nowMs);
};

const followMs = durationMs(1_000);
const maxLooks = 7_200;

/** The question of this execution, while it waits for people. */
const questionIn = async (
  { approvals, clock }: Context,
  execution: ExecutionName,
): Promise<OpenQuestion | null> => {
  const open = await approvals
    .waiting(validatorId.parse(validatorOf(execution)))
    .catch(() => undefined);
  const nowMs = clock.epochMs();
  return open?.execution === execution && isPending(open, nowMs)
    ? questionOf({ config: undefined }, open, nowMs)
    : null;
};

/** The running execution that has asked people for this very move, if there is one. */
const askerOf = async (
  { approvals, records, workflow, clock }: Context,
  {
    lease,
    hash,
    to,
  }: { readonly lease: Lease; readonly hash: string; readonly to: NodeId | undefined },
): Promise<ExecutionName | undefined> => {
  const open = await approvals.waiting(lease.validator);
  if (open?.purpose !== 'approval' || !isPending(open, clock.epochMs())) return undefined;
  const attempts = await records.journal.readAttempts(lease.validator);
  const move = attempts.find(({ execution }) => execution === open.execution)?.move;
  const isSame =
    move?.basis === basisOf({ ...lease, config: hash }) &&
    !move.lowersFloor &&
    (to ?? move.to) === move.to;
  return isSame && (await workflow.isRunning(open.execution)) ? open.execution : undefined;
};

/**
 * Prints each step as it ends, until the execution ends.
 * @throws whatever `signal` is aborted with: the execution goes on by itself.
 */
export const follow = async (
  context: Context,
  execution: ExecutionName,
  signal?: AbortSignal,
): Promise<Execution> => {
  let told = 0;
  let asked = 0;
  for (let look = 0; look < maxLooks; look += 1) {
    const described = await context.workflow.describe(execution);
    const steps = forPeople(stepsOf(await context.workflow.history(execution)));
    for (const step of steps.slice(told)) context.output.progress(stepLine(step));
    told = Math.max(told, steps.length);
    if (described.status !== 'RUNNING') return described;
    const question = await questionIn(context, execution);
    if (question && question.expiresAtMs !== asked) {
      asked = question.expiresAtMs;
      context.output.progress(
        `${question.sentence} ${question.deadline}\n  an approver types: ${question.command}`,
      );
    }
    await context.clock.sleep(followMs, signal);
  }
  throw new BatonError('WorkflowFailed', `${execution} is still running after ${maxLooks} checks`, {
    fix: `baton explain ${execution}`,
  });
};

/** @throws BatonError HolderUnknown. */
export const nodeNamed = (nodes: readonly { name: string; id: NodeId }[], name: string): NodeId => {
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

/** How it ended, for people and for programs. */
export const endedAs = (
  validator: ValidatorId,
  execution: ExecutionName,
  ended: Execution,
): CommandResult<'failover'> => {
  const reached = ended.status === 'SUCCEEDED';
  return {
    lines: endingLines(
      endingIn(
        reached
          ? `Done: ${ended.sentence ?? 'the new holder signs.'}`
          : `${ended.error ?? ended.status}: ${ended.cause ?? ''}`,
      ),
    ),
    json: {
      validator,
      execution,
      status: ended.status,
      error: ended.error ?? null,
      cause: ended.cause ?? null,
    },
    exitCode: reached ? exitCodes.done : exitCodes.notReached,
  };
};

const join = async (
  context: Context,
  validator: ValidatorId,
  execution: ExecutionName,
  wait: boolean,
): Promise<CommandResult<'failover'>> => {
  const line = `${execution} is already waiting for approval; your request joins it.`;
  if (!wait) {
    return {
      lines: [line, `  next: baton status ${validator}`],
      json: { validator, execution, status: 'RUNNING', joined: true },
    };
  }
  context.output.progress(line);
  const answer = endedAs(validator, execution, await follow(context, execution));
  return { ...answer, json: { ...answer.json, joined: true } };
};

/**
 * Starts an execution. It goes through Assess, approval and fencing like every other: asking for it
 * proves nothing.
 */
export const failover = async (
  context: Context,
  name: string,
  options: FailoverOptions,
): Promise<CommandResult<'failover'>> => {
  const { config, hash } = await configOf(context, parseValidator(name));
  needRelease(config);
  const reason = parseWords(options.reason, '--reason');
  const window = windowOf(options, context.clock.epochMs());
  const to = options.to === undefined ? undefined : nodeNamed(config.nodes, options.to);
  const lease = await context.lease.read(config.id);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }

  const execution = failoverName({
    validator: config.id,
    term: lease.term,
    episode: `by-hand-${randomHex(4)}`,
  });
  if (window) {
    const by = await context.whoAmI();
    return planMove(context, config, {
      execution,
      to: targetOf(config, lease.holder, to),
      ...window,
      by,
      reason,
    });
  }
  // Where this look fails or comes too early, the workflow finds the open question by itself.
  const asker = await askerOf(context, { lease, hash, to }).catch(() => undefined);

  if (asker) return join(context, config.id, asker, options.wait);

  const move = { validator: config.id, kind: options.kind, ...(to === undefined ? {} : { to }) };
  await context.requests.request({ want: 'move', execution, reason, move });
  if (!options.wait) {
    return {
      lines: [`Started ${execution}.`, `  next: baton explain ${execution}`],
      json: { validator: config.id, execution, status: 'RUNNING' },
    };
  }
  context.output.progress(`Started ${execution}.`);
  const ended = await follow(context, execution);
  const other = ended.error === 'Joined' && (await context.approvals.waiting(config.id));
  return other
    ? join(context, config.id, other.execution, true)
    : endedAs(config.id, execution, ended);
};
