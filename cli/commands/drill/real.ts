import { withRetries } from '../../../adapters/aws/poll.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { dayWindow, findOpenWindow } from '../../../core/config/daily-window.ts';
import { getUndoCommand } from '../../../core/drain/record.ts';
import { BatonError } from '../../../core/errors.ts';
import { drillName } from '../../../core/failover/execution-names.ts';
import { getActivePause } from '../../../core/failover/limits/pause.ts';
import { findUnavailability } from '../../../core/failover/placement/placement.ts';
import { explainNotReady, moveKinds } from '../../../core/failover/readiness/standby.ts';
import { findSilentNodes } from '../../../core/fleet/survey.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { parseWith } from '../../../core/parse.ts';
import { isPending } from '../../../core/approvals/decision.ts';
import type { ExecutionName, NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import { formatWhoMaySign } from '../../../core/view/signing-status.ts';
import { listStandbyIds } from '../../../functions/queries/placement.ts';
import { readReports } from '../../../functions/queries/reports.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { nodeLabel, parseValidator, type Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult, JsonOutput } from '../../io/output.ts';
import { computeTimings, type Timings } from '../../operations/timings.ts';
import { runChecks } from '../../operations/checks/examine.ts';
import { joinInstruction } from '../../operations/checks/finding.ts';
import { followExecution, requireNodeId } from '../../operations/move/failover.ts';
import type { drillJson } from './json.ts';
import { requireValidatorState } from '../../../functions/queries/validator-state.ts';

/**
 * `baton drill --real`: a switchover of a real validator, there and back. Each leg is an ordinary
 * execution, so every precondition of Assess applies.
 */

interface RealDrillResult extends CommandResult<typeof drillJson> {
  readonly json: Extract<JsonOutput<typeof drillJson>, { legs: unknown }>;
}

export interface RealDrillOptions {
  readonly to?: string;
  readonly window?: string;
  readonly yes?: boolean;
}

const pollMs = durationMs(2_000);
const readMs = durationMs(10_000);
/** How long the node that was fenced may take to become a ready standby again. */
const readyMs = durationMs(900_000);
const maxPolls = 450;
/** The blocks or slots that may be missed on each leg, if the holder responds. */
const missedEachWay = 1;

interface Leg {
  readonly way: 'there' | 'back';
  readonly execution: ExecutionName;
  readonly status: string;
  readonly error: string | null;
  readonly cause: string | null;
  readonly timings: Timings;
}

const refused = (message: string, fix: string): BatonError =>
  new BatonError('DrillRefused', message, { fix });

const requireInWindow = (context: Context, text: string | undefined): void => {
  if (text === undefined) return;
  const [from, to, ...more] = text.split('-');
  const fix = 'Give two times in UTC to --window, for example 03:00-05:00.';
  const window = parseWith(dayWindow, more.length === 0 ? { from, to } : {}, {
    what: '--window',
    code: 'InputInvalid',
    fix,
  });
  if (findOpenWindow(window, context.clock.epochMs()) === null) {
    throw refused(
      `it is not between ${window.from} and ${window.to} UTC`,
      'Run it again in the window, or without --window.',
    );
  }
};

/**
 * @returns the lease, if nothing is in the way of a move.
 * @throws BatonError DrillRefused.
 */
const requireIdle = async (
  context: Context,
  { id: validator }: ValidatorConfig,
): Promise<Lease> => {
  const lease = await context.lease.read(validator);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${validator} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const status = `baton status ${validator}`;
  if (lease.phase !== 'HELD') {
    throw refused(
      `term ${lease.term} of ${validator} is ${lease.phase}, driven by ${lease.claim}`,
      `baton explain ${lease.claim}`,
    );
  }
  const pause = getActivePause(await context.records.readPause(validator), context.clock.epochMs());
  if (pause) {
    throw refused(
      `${validator} is paused by ${pause.by}: ${pause.reason}`,
      `baton resume ${validator}`,
    );
  }
  const open = await context.approvals.waiting(validator);
  if (open && isPending(open, context.clock.epochMs())) {
    throw refused(`${validator} is waiting for an approver: ${open.sentence}`, status);
  }
  const [running] = await context.workflow.list({ running: true });
  if (running) {
    throw refused(
      `${running.name} is running; a drill cannot start until it ends`,
      `baton explain ${running.name}`,
    );
  }
  return lease;
};

/** @throws BatonError DrillRefused if a drained or full machine rules out either leg. */
const requireMachinesAvailable = async (
  context: Context,
  config: ValidatorConfig,
  { lease, to }: { readonly lease: Lease; readonly to: NodeId | undefined },
): Promise<void> => {
  const facts = await requireValidatorState(
    context,
    { config, only: ['drains', 'loads'], known: { lease } },
    context.clock.timeout(readMs),
  );
  if (facts.drains?.[lease.holder]) {
    throw refused(
      `${nodeLabel(config, lease.holder)} is drained, so ${config.id} could not come back`,
      getUndoCommand([{ name: lease.holder }]),
    );
  }
  const targets = (to === undefined ? listStandbyIds(config, lease) : [to]).map((node) => ({
    node,
    unavailable: findUnavailability({ ...facts, config }, lease, node, { isDown: false }),
  }));
  const [first] = targets;
  if (!first?.unavailable || !targets.every(({ unavailable }) => unavailable)) return;
  const { reason, next } = first.unavailable;
  throw refused(`${nodeLabel(config, first.node)} cannot take ${config.id}: ${reason}`, next);
};

/**
 * Doctor's checks of the infrastructure around a failover. A failed one blocks the drill. An
 * unknown one does not, because Assess checks each leg itself.
 */
const infrastructureChecks: readonly string[] = [
  'documents',
  'custody-key',
  'alarms',
  'subscriptions',
  'schedules',
  'clock',
  'agent',
  'machine',
];

/** @throws BatonError DrillRefused if a failover could not succeed now, or that is unknown. */
const requireFit = async (context: Context, validator: ValidatorId): Promise<void> => {
  const findings = await runChecks(context, validator, { vault: false });
  const problem =
    findings.find(({ state }) => state === 'fail') ??
    findings.find(
      ({ state, check }) => state === 'unknown' && !infrastructureChecks.includes(check),
    );
  if (!problem) return;
  const { check, node } = problem;
  const sentence = joinInstruction(problem) ?? problem.sentence;
  throw refused(
    `a failover could not succeed now: ${check}${node === null ? '' : ` of ${node}`}: ${sentence}`,
    `baton doctor ${validator}`,
  );
};

const formatSeconds = (ms: number | null): string =>
  ms === null ? 'not reached' : `${(ms / 1_000).toFixed(1)} s`;

const formatLeg = ({ way, execution, timings, status, error }: Leg): string => {
  if (status !== 'SUCCEEDED') {
    return `${way}: ${execution} ended ${status}${error === null ? '' : ` (${error})`}.`;
  }
  const times = `fenced ${formatSeconds(timings.fencedMs)}, released ${formatSeconds(timings.releasedMs)}, signing ${formatSeconds(timings.signedMs)} after its start`;
  return `${way}: ${execution}: ${times} (${formatSeconds(timings.askedMs)} of it waiting for approval).`;
};

class RealDrill {
  readonly #context: Context;
  readonly #config: ValidatorConfig;
  readonly #signal: AbortSignal;
  readonly legs: Leg[] = [];
  /** The running execution, which continues if the command is interrupted. */
  #open: ExecutionName | null = null;

  constructor(context: Context, config: ValidatorConfig, signal: AbortSignal) {
    this.#context = context;
    this.#config = config;
    this.#signal = signal;
  }

  async move(way: Leg['way'], lease: Lease, to: NodeId | undefined): Promise<Leg> {
    const { workflow, output, requests } = this.#context;
    const { id: validator } = this.#config;
    const execution = drillName({ validator, term: lease.term, way: 'real', suffix: randomHex(4) });
    this.#open = execution;
    const move = { validator, kind: 'switchover', ...(to === undefined ? {} : { to }) } as const;
    await requests.request({ want: 'move', execution, reason: 'drill', move });
    output.progress(
      `Started ${execution}, the way ${way}. If the policy requires approval: baton approve ${validator}`,
    );
    const {
      status,
      error = null,
      cause = null,
    } = await followExecution(this.#context, execution, this.#signal);
    const leg = {
      way,
      execution,
      status,
      error,
      cause,
      timings: computeTimings(
        await withRetries(this.#context, () => workflow.history(execution), this.#signal),
      ),
    };
    this.#open = null;
    this.legs.push(leg);
    return leg;
  }

  /**
   * Waits until this node could take over: its guard reports, and the node is ready.
   * @returns the reason why it cannot, or null.
   */
  async waitUntilReady(node: NodeId, holder: NodeId): Promise<string | null> {
    const { clock, chains } = this.#context;
    const config = this.#config;
    const nodes = [node, holder];
    const startedMs = clock.monotonicMs();
    const head = (): Promise<number | null> => chains.getHead(config, this.#signal);
    // Reports are a few seconds old, so compare each new one with the head from before it was
    // written.
    let headBefore = await head();
    const read = () => readReports(this.#context, config.id, nodes, this.#signal);
    let before = await withRetries(this.#context, read, this.#signal);
    for (let poll = 1; ; poll += 1) {
      await clock.sleep(pollMs, this.#signal);
      const after = await withRetries(this.#context, read, this.#signal);
      const silent = findSilentNodes([node], [before, after]);
      // The switchover back checks the node's quarantine and its machine.
      const facts = { config, lease: { holder }, silent, quarantined: [], obstacle: null };
      const reason = explainNotReady(
        { ...facts, reports: after, head: headBefore },
        node,
        moveKinds.manual,
      );
      if (
        reason === null ||
        poll >= maxPolls ||
        elapsedMs(startedMs, clock.monotonicMs()) >= readyMs
      ) {
        return reason;
      }
      if (silent.length === 0) {
        headBefore = await head();
        before = after;
      }
    }
  }

  /** Describes the current state and the next command. */
  async buildResult(problem: string | null, next: string | null): Promise<RealDrillResult> {
    const { id: validator } = this.#config;
    const lease = await this.#context.lease.read(validator);

    const open = this.#open;
    return {
      lines: [
        ...this.legs.map(formatLeg),
        ...(problem === null ? [] : [problem]),
        ...(open === null ? [] : [`${open} keeps running.`]),
        formatWhoMaySign({ config: this.#config, lease, claimRunning: open !== null }),
      ],
      next,
      json: {
        validator,
        ok: problem === null,
        legs: this.legs.map(({ timings, ...leg }) => ({ ...leg, ...timings })),
        open,
        holder: lease?.holder ?? null,
        why: problem,
        next,
      },
      exitCode: problem === null ? exitCodes.done : exitCodes.notReached,
    };
  }

  /** After an interruption nothing is undone, and nothing more is started. */
  interrupted(from: NodeId): Promise<RealDrillResult> {
    const { id } = this.#config;
    const backCommand = `baton switchover ${id} --to ${from} --reason drill`;
    const open = this.#open;
    return this.buildResult(
      'Interrupted: this command starts nothing more.',
      open === null
        ? `baton status ${id}`
        : `baton explain ${open}   (to go back when it has ended: ${backCommand})`,
    );
  }
}

const runBothLegs = async (
  drill: RealDrill,
  config: ValidatorConfig,
  lease: Lease,
  options: { context: Context; to: NodeId | undefined },
): Promise<RealDrillResult> => {
  const { context, to } = options;
  const { id: validator } = config;
  const from = lease.holder;
  const outbound = await drill.move('there', lease, to);
  const after = await context.lease.read(validator);
  const moved = after?.phase === 'HELD' && after.holder !== from;
  const nodeName = (id: NodeId): string => config.nodes.find((node) => node.id === id)?.name ?? id;
  const backCommand = `baton switchover ${validator} --to ${nodeName(from)} --reason drill`;
  if (!moved) {
    return drill.buildResult(
      `The move to the standby failed: ${outbound.error ?? outbound.status}. ${outbound.cause ?? ''}`.trim(),
      `baton explain ${outbound.execution}`,
    );
  }
  if (outbound.status !== 'SUCCEEDED') {
    return drill.buildResult(
      `The validator moved, but the execution ended ${outbound.error ?? outbound.status}. It stays on the new node.`,
      `baton explain ${outbound.execution}`,
    );
  }
  context.output.progress(
    `${nodeLabel(config, after.holder)} signs. Waiting until ${nodeName(from)} is a ready standby again.`,
  );
  const reason = await drill.waitUntilReady(from, after.holder);
  if (reason !== null) {
    return drill.buildResult(
      `${nodeName(from)} has not become a ready standby: ${reason}. It stays where it is.`,
      `when it is ready: ${backCommand}`,
    );
  }
  const current = await requireIdle(context, config).catch((error: unknown) => {
    if (error instanceof BatonError) return error;
    throw error;
  });
  if (current instanceof BatonError) {
    return drill.buildResult(
      `The move back did not start: ${endWithPeriod(current.message)}`,
      `${current.fix}   (then: ${backCommand})`,
    );
  }
  if (current.term !== after.term) {
    return drill.buildResult(
      'Somebody else has moved it in the meantime, so the drill will not move it back.',
      `baton history ${validator}`,
    );
  }
  const inbound = await drill.move('back', current, from);
  return inbound.status === 'SUCCEEDED'
    ? drill.buildResult(null, null)
    : drill.buildResult(
        `The move back ended ${inbound.error ?? inbound.status}. ${inbound.cause ?? ''}`.trim(),
        `baton explain ${inbound.execution}   (then: ${backCommand})`,
      );
};

/**
 * Moves the validator to a standby, and back once the first node is a ready standby again. If
 * Assess refuses a leg, it stops and reports the current state.
 * @throws BatonError DrillRefused before anything is started.
 */
export const drillReal = async (
  context: Context,
  name: string,
  options: RealDrillOptions,
): Promise<RealDrillResult> => {
  const { config } = await requireConfig(context, parseValidator(name));
  requireInWindow(context, options.window);
  const to = options.to === undefined ? undefined : requireNodeId(config.nodes, options.to);
  const lease = await requireIdle(context, config);
  if (to === lease.holder) {
    throw refused(`${String(options.to)} is already the holder`, `baton status ${config.id}`);
  }
  await requireMachinesAvailable(context, config, { lease, to });
  await requireFit(context, config.id);
  const target = to === undefined ? 'the standby that Assess chooses' : nodeLabel(config, to);
  for (const line of [
    `This moves the real validator ${config.id} from ${nodeLabel(config, lease.holder)} to ${target},`,
    'and back as soon as the first one is a ready standby again.',
    'Each move is a normal switchover: Baton assesses it, asks for any required approval, and fences before it releases the key.',
    `Expected: up to ${missedEachWay} missed duty each way while the holder responds. If it does not, nobody signs until a fence is proven.`,
  ]) {
    context.output.progress(line);
  }
  if (!options.yes && !(await context.confirm(`Type ${config.id} to begin:`, config.id))) {
    throw refused('it was not confirmed', `Type ${config.id} when asked, or give --yes.`);
  }
  const signal = context.interrupted();
  const drill = new RealDrill(context, config, signal);
  try {
    return await runBothLegs(drill, config, lease, { context, to });
  } catch (error) {
    if (signal.aborted) return drill.interrupted(lease.holder);
    throw error;
  }
};
