import { withRetries } from '../../../adapters/aws/poll.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import { nodeLabel, parseValidator, parseFreeText, type Context } from '../context.ts';
import type { Prospect } from '../../../core/failover/readiness/proof-outlook.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult, JsonOutput } from '../../io/output.ts';
import {
  parseCallerRole,
  mayStart,
  decideNextStep,
  describeApproval,
  describeWatermark,
  type NextStep,
} from './next-step.ts';
import { configureNode, type NewNodeOptions } from './configure-node.ts';
import { readRecoveryState, requireLease, type RecoveryReading } from './read.ts';
import { requireSilentHolder } from '../admission/silence.ts';
import { mayActAlone } from '../single-operator.ts';
import { toMoveResult, failover, followExecution } from '../move/failover.ts';
import type { recoverJson } from './json.ts';

/**
 * `baton recover`: cold recovery onto a new machine, as far as the caller's role allows. Run again,
 * it continues from the current state.
 */

export interface RecoverOptions extends NewNodeOptions {
  readonly reason: string;
  /** Wait up to ten minutes for the new machine, and then follow the failover to its end. */
  readonly wait?: boolean;
}

const pollMs = durationMs(6_000);
const waitMs = 600_000;

type RecoveryProgress = Pick<JsonOutput<typeof recoverJson>, 'at'> &
  Partial<JsonOutput<typeof recoverJson>>;

const toJson = (
  validator: ValidatorId,
  to: string,
  progress: RecoveryProgress,
): JsonOutput<typeof recoverJson> => ({
  validator,
  to,
  wrote: false,
  applied: false,
  evidence: null,
  floor: null,
  execution: null,
  status: null,
  error: null,
  cause: null,
  next: null,
  ...progress,
});

const formatProspect = ({ kind, outlook, sentence }: Prospect): string =>
  `  ${kind.padEnd(13)} ${outlook.padEnd(9)} ${sentence}`;

const printFindings = (
  context: Context,
  { config, caller, isAlone }: { config: ValidatorConfig; caller: string; isAlone: boolean },
  { state, floor, from }: RecoveryReading,
): void => {
  const { to, lease, prospects, notReady } = state;
  const label = nodeLabel(config, to.id);
  const approval = describeApproval(config, caller, isAlone);
  for (const line of [
    `${label} is ${notReady === null ? 'ready to take over' : `not ready: ${notReady}`}.`,
    `What could prove that ${nodeLabel(config, lease.holder)} cannot sign, as ${state.validator}'s policy accepts it:`,
    ...prospects.map(formatProspect),
    describeWatermark(floor, { to: to.name, from }),
    ...(approval === null ? [] : [approval]),
  ]) {
    context.output.progress(line);
  }
};

/** Polls until there is something to do, or the time is up. */
const waitForNextStep = async (
  context: Context,
  config: ValidatorConfig,
  options: { node: NodeConfig; caller: string; wait: boolean },
): Promise<{ reading: RecoveryReading; next: Exclude<NextStep, { step: 'wait' }> }> => {
  const { caller } = options;
  const isAlone = await mayActAlone(context, config);
  const read = () => readRecoveryState(context, config.id, { to: options.node, caller, isAlone });
  const startedMs = context.clock.monotonicMs();
  for (let count = 1; ; count += 1) {
    const reading = await (count === 1 ? read() : withRetries(context, read));
    const next = decideNextStep(reading.state);
    if (count === 1) printFindings(context, { config, caller, isAlone }, reading);
    if (next.step !== 'wait') return { reading, next };
    if (!options.wait || elapsedMs(startedMs, context.clock.monotonicMs()) >= waitMs) {
      throw new BatonError(
        'CandidateNotReady',
        `${nodeLabel(config, options.node.id)} is not ready: ${next.reason}; nothing was started`,
        {
          fix: `${options.wait ? 'Fix that' : 'Fix that, or run it again with --wait,'} and check: baton doctor ${config.id}`,
        },
      );
    }
    context.output.progress(`Waiting until ${options.node.name} is ready: ${next.reason}.`);
    await context.clock.sleep(pollMs);
  }
};

const recoverCommand = (validator: ValidatorId, to: string): string =>
  `baton recover ${validator} --to ${to} --reason "…" --wait`;

const handOver = (
  validator: ValidatorId,
  to: string,
  progress: RecoveryProgress & { readonly next: string },
  lines: readonly string[],
): CommandResult<typeof recoverJson> => ({
  lines,
  next: progress.next,
  json: toJson(validator, to, progress),
  exitCode: exitCodes.handedOver,
});

/** Starts the failover, or follows the one that is running. */
const startOrFollow = async (
  context: Context,
  input: { config: ValidatorConfig; node: NodeConfig; options: RecoverOptions },
  progress: RecoveryProgress,
): Promise<CommandResult<typeof recoverJson>> => {
  const { config, node, options } = input;
  if (!progress.execution) {
    const { json, ...result } = await failover(context, config.id, {
      kind: 'failover',
      to: node.id,
      reason: options.reason,
      wait: options.wait === true,
    });
    const at = options.wait ? 'ended' : 'running';
    return { ...result, json: toJson(config.id, node.name, { ...progress, at, ...json }) };
  }
  const { execution } = progress;
  if (!options.wait) {
    return {
      lines: [`${execution} is already running; nothing else was started.`],
      next: `baton explain ${execution}`,
      json: toJson(config.id, node.name, { ...progress, at: 'running', status: 'RUNNING' }),
    };
  }
  context.output.progress(`${execution} is already running.`);
  const { json, ...result } = toMoveResult(
    config.id,
    execution,
    await followExecution(context, execution),
  );
  return { ...result, json: toJson(config.id, node.name, { ...progress, at: 'ended', ...json }) };
};

/**
 * Continues the recovery of a validator whose machine is lost: configures the new machine, waits
 * until it is ready, checks that a fence could be proven, and starts the failover.
 * @throws BatonError LeaseMissing, InputInvalid, PlanChanged, CandidateNotReady,
 * EvidenceImpossible, RecoverRefused or Paused; nothing is started then.
 */
export const recover = async (
  context: Context,
  name: string,
  options: RecoverOptions,
): Promise<CommandResult<typeof recoverJson>> => {
  const validator = parseValidator(name);
  parseFreeText(options.reason, '--reason');
  const caller = await context.whoAmI();
  const role = parseCallerRole(caller, context.stackReader.stack);
  await requireLease(context, validator);
  const placement = await configureNode(context, validator, options, role);
  if (placement.place === 'nowhere') {
    const lines = ['Nothing was written. Add --yes to skip the confirmation.'];
    return {
      lines,
      json: toJson(validator, options.to, { at: 'add' }),
      exitCode: exitCodes.refused,
    };
  }
  if (placement.place === 'file') {
    const { plan, wrote } = placement;
    const next = `baton apply ${options.file} --plan ${plan}   (as custodian, with this same file)`;
    return handOver(validator, options.to, { at: 'apply', wrote, next }, [
      `${options.to} is in ${options.file}; only a custodian may apply it. Then run this command again.`,
    ]);
  }
  const { config, node, wrote, applied } = placement;
  context.output.progress(
    `${nodeLabel(config, node.id)} ${applied ? 'is a node of' : 'is already a node of'} ${validator}.`,
  );
  if (!mayStart(role)) {
    const next = `${recoverCommand(validator, node.name)}   (as requester)`;
    return handOver(validator, node.name, { at: 'start', wrote, applied, next }, [
      `${node.name} is configured. The role ${role} cannot start a failover; a requester must continue.`,
    ]);
  }
  const { reading, next } = await waitForNextStep(context, config, {
    node,
    caller,
    wait: options.wait === true,
  });
  const progress = { wrote, applied, evidence: reading.state.prospects, floor: reading.floor };
  if (next.step === 'refuse') throw new BatonError(next.code, next.sentence, { fix: next.fix });
  if (next.step === 'done') {
    return {
      lines: [next.sentence],
      next: `baton status ${validator}`,
      json: toJson(validator, node.name, { at: 'done', ...progress }),
    };
  }
  // The proof makes a move safe. This check spares a holder that works from being fenced.
  if (next.step === 'start' && !reading.isStandbySigning) {
    await requireSilentHolder(context, config, {
      signer: reading.from,
      ifSigning: {
        problem: `${validator} signs now, so ${reading.from} is not lost; nothing was started`,
        fix: `Move it while it works: baton switchover ${validator} --to ${node.name}. Or stop ${reading.from} first, and type this again.`,
      },
      // The failover still needs its proof.
      ifUnconfirmed: null,
    });
  }
  const execution = next.step === 'follow' ? { execution: next.execution } : {};
  return startOrFollow(
    context,
    { config, node, options },
    { at: 'running', ...progress, ...execution },
  );
};
