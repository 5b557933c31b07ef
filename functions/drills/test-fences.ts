import { explainCommand } from '../../adapters/aws/fencing/ssm-command.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { describeUnconfirmed, getPowerConfig, isProviderPower } from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import type { ExcludedNodes } from '../../core/drain/record.ts';
import { BatonError } from '../../core/errors.ts';
import {
  checkInspectOutput,
  buildFenceTestRecord,
  listRequiredFences,
  type FenceTestRecord,
  type FenceVerdict,
  type RequiredFence,
} from '../../core/fleet/fence-test.ts';
import type { NodeId, Term, ValidatorId } from '../../core/safety/ids.ts';
import { endWithPeriod } from '../../core/format.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { inspectNode } from './inspect-node.ts';
import { getPowerSwitch } from '../../adapters/power/select.ts';
import type { StopLoss } from '../../core/failover/fencing/stop-loss.ts';
import { describeStopLosses } from '../../core/view/stop-loss.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';

/**
 * Tests one validator's fences, as far as possible without stopping anything. An error in one fence
 * becomes that fence's result.
 */

export type FenceTestDeps =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'inspectCommand'
  | 'power'
  | 'remotePower'
  | 'fenceTests';

interface FenceTestContext {
  readonly deps: Pick<Deps, FenceTestDeps>;
  readonly config: ValidatorConfig;
  readonly term: Term;
  readonly node: NodeId;
  readonly signal: AbortSignal;
}

/** A webhook's request must name a term. For a prepared validator it is the one that comes first. */
const firstTerm = 1 as Term;
const maxConcurrency = 10;

const testStopCommand = async ({
  deps,
  config,
  node,
  signal,
}: FenceTestContext): Promise<FenceVerdict> => {
  const { result, nonce } = await inspectNode(deps, config, node, signal);
  if (result.outcome === 'done') {
    return checkInspectOutput({ validator: config.id, nonce, output: result.output });
  }
  // A failed command did run on the machine. A command with an unknown result may never have run.
  if (result.outcome === 'failed') {
    return {
      code: 'CommandUnusable',
      how: `The inspect document failed on the node: ${result.reason}`,
    };
  }
  if (result.outcome === 'unknown' || result.failure !== undefined) {
    return {
      code: 'CommandNotRun',
      how: `The result of the command is unknown: ${explainCommand(result)}`,
    };
  }
  return { code: 'CommandNotRun', how: 'The agent did not run the command in time.' };
};

/** A loss does not fail the test. It is part of `how`, because releases before 0.5.0 reject `warning`. */
const withStopLoss = (how: string, name: string, loss: StopLoss): string =>
  [
    how,
    describeStopLosses([{ name, loss }]),
    loss.disks === 'unknown' &&
      'The check needs ec2:DescribeInstanceTypes, which baton upgrade grants.',
  ]
    .filter(Boolean)
    .join(' ');

const testPowerSwitch = async ({
  deps,
  config,
  term,
  node,
  signal,
}: FenceTestContext): Promise<FenceVerdict> => {
  const nodeConfig = config.nodes.find(({ id }) => id === node);
  const power = nodeConfig && getPowerConfig(nodeConfig);
  if (!power) return { code: 'PowerUnusable', how: 'Its power cannot be switched.' };
  const { works, code, loss, ...details } = await getPowerSwitch(
    deps,
    power,
    findNodeSite(config, node),
  ).test({ validator: config.id, node, term, power }, signal);
  if (loss) {
    await deps.records.machines
      .writeStopLoss(node, loss, signal)
      .catch(logAndReturn(`Recording what a stop of ${node} loses`, undefined));
    return { code, how: withStopLoss(details.how, nodeConfig.name, loss) };
  }
  if (
    works &&
    isProviderPower(power) &&
    !(await deps.records.servers.isConfirmed(node, power, signal))
  ) {
    return {
      ...details,
      code: 'PowerUnconfirmed',
      how: `${details.how} ${describeUnconfirmed(config.id, nodeConfig.name)}`,
    };
  }
  return { ...details, code: works || code !== 'works' ? code : 'PowerUnusable' };
};

const testFence = async (
  context: FenceTestContext,
  { kind }: RequiredFence,
): Promise<FenceVerdict> => {
  try {
    return await (kind === 'stopped' ? testStopCommand(context) : testPowerSwitch(context));
  } catch (error) {
    logFailure(`Testing the ${kind} fence of ${context.node}`, error);
    const how =
      error instanceof BatonError
        ? endWithPeriod(error.message)
        : 'The test could not be completed.';
    return { code: kind === 'stopped' ? 'CommandNotRun' : 'PowerUnreachable', how };
  }
};

/**
 * Tests the fences of one validator and records the results.
 * @throws BatonError if the validator is unknown or the table is unreachable.
 */
export const testFences = async (
  deps: Pick<Deps, FenceTestDeps>,
  options: {
    readonly validator: ValidatorId;
    readonly config: ValidatorConfig;
    readonly isPrepared?: boolean;
    readonly only?: string | undefined;
    readonly id: string;
    readonly by: string;
    /** Machines that are expected to be down. Only their successes are recorded. */
    readonly excluded?: ExcludedNodes;
  },
  signal: AbortSignal,
): Promise<FenceTestRecord> => {
  const { validator, config, only, id, by, excluded = {} } = options;
  const lease = options.isPrepared ? undefined : await deps.lease.read(validator, signal);
  const term = options.isPrepared ? firstTerm : lease?.term;
  if (term === undefined) {
    throw new BatonError('ValidatorUnknown', `${validator} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const configured = listRequiredFences(config);
  const selected = configured.filter(
    ({ node }) =>
      only === undefined ||
      node === only ||
      config.nodes.find(({ id: candidateId }) => candidateId === node)?.name === only,
  );
  if (only !== undefined && !config.nodes.some(({ id, name }) => id === only || name === only)) {
    throw new BatonError('InputInvalid', `${validator} has no node ${only}`, {
      field: '--node',
      fix: `baton status ${validator}`,
    });
  }
  const tested = await mapConcurrently(selected, maxConcurrency, async (fence) => ({
    ...fence,
    ...(await testFence({ deps, config, term, node: fence.node, signal }, fence)),
  }));
  // Treat a malformed record as missing.
  const previous = await deps.fenceTests.read(validator, signal).catch((error: unknown) => {
    if (error instanceof BatonError && error.code === 'LeaseInvalid') return undefined;
    throw error;
  });
  const record = buildFenceTestRecord({
    validator,
    id,
    by,
    atMs: deps.clock.epochMs(),
    required: configured,
    tested: tested.filter(
      ({ node, code }) => code === 'works' || !excluded[node] || node === lease?.holder,
    ),
    before: previous,
  });
  await deps.fenceTests.write(record, signal);
  return record;
};
