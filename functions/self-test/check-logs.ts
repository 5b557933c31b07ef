import type { LogGroup, LogStream } from '../../adapters/aws/logs.ts';
import { poll } from '../../adapters/aws/poll.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import { durationMs } from '../../core/safety/time.ts';
import { failed, passed, skipped, unknown, type CheckOutcome } from '../../core/self-test/check.ts';
import { isAboutKey, logKeyDenied } from '../../core/self-test/log-key.ts';
import type { MonitoringDeps } from './make-monitoring.ts';

/** Checks that logs and the metrics in them arrive. */

const logWaitMs = 45_000;
/** CloudWatch may take two minutes for a new metric, which is more than the self-test has. */
const metricWaitMs = 85_000;
const everyMs = durationMs(2_000);
const minuteMs = 60_000;
/** GetLogEvents allows as few as ten requests a second. */
const concurrency = 3;
/** The role may write and read only this stream of the other groups. */
const logStreamName = 'self-test';
const runAgain = 'baton doctor --self-test';

const getOwnGroup = (stack: string): string => `/aws/lambda/${stack}-self-test`;

const explainKeyError = (error: unknown): CheckOutcome => {
  if (error instanceof Error && isAboutKey(error.message)) return logKeyDenied(error.message);
  throw error;
};

/** Prints a line as every function does, and searches the function's log group for it. */
export const checkOwnLog = async (
  deps: MonitoringDeps,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const { clock, monitoring } = deps;
  const marker = deps.randomHex(16);
  const query = {
    logGroupName: getOwnGroup(monitoring.stack),
    startTime: clock.epochMs() - minuteMs,
  };
  monitoring.print(`Self-test ${marker}`);
  const wait = { clock, limitMs: logWaitMs, everyMs, signal };
  return poll(wait, () => monitoring.logs.contains(query, marker, signal), Boolean).then(
    (found) =>
      found
        ? passed('A line that the function printed was read back from its log group.')
        : unknown(
            'LogLate',
            `A line that the function printed was not in ${query.logGroupName} after ${logWaitMs / 1_000} s. Lambda can take minutes, and drops lines that its role may not write.`,
            runAgain,
          ),
    explainKeyError,
  );
};

/** The prefixes also match a stack `baton-prod` beside `baton`, whose groups have another key. */
const listOwnGroups = async (
  { monitoring }: MonitoringDeps,
  signal: AbortSignal,
): Promise<string[]> => {
  const { logs, stack } = monitoring;
  const groups: LogGroup[] = [];
  for (const folder of ['lambda', 'vendedlogs/states', 'vendedlogs/apigateway']) {
    groups.push(...(await logs.listGroups(`/aws/${folder}/${stack}-`, signal)));
  }
  const own = groups.find(({ logGroupName }) => logGroupName === getOwnGroup(stack));
  return groups
    .filter(({ kmsKeyId }) => own !== undefined && kmsKeyId === own.kmsKeyId)
    .map(({ logGroupName }) => logGroupName);
};

const writeAndReadBack = async (
  deps: MonitoringDeps,
  groups: readonly string[],
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const { clock, monitoring } = deps;
  const message = JSON.stringify({ message: `Self-test of this log group, ${deps.randomHex(8)}` });
  const startTime = clock.epochMs();
  let unread: LogStream[] = groups.map((logGroupName) => ({ logGroupName, logStreamName }));
  await mapAll(unread, concurrency, (stream) => monitoring.logs.write(stream, message, signal));
  const readRest = async (): Promise<boolean> => {
    const found = await mapAll(unread, concurrency, (stream) =>
      monitoring.logs.read(stream, startTime, signal),
    );
    unread = unread.filter((_, index) => !found[index]?.includes(message));
    return unread.length === 0;
  };
  if (await poll({ clock, limitMs: logWaitMs, everyMs, signal }, readRest, Boolean)) {
    return passed(
      `Wrote and read a line in each of the ${groups.length} log groups, with their key.`,
    );
  }
  const names = unread.map(({ logGroupName }) => logGroupName).join(', ');
  return unknown('LogLate', `A line was accepted but is not readable yet in ${names}.`, runAgain);
};

export const checkLogGroups = async (
  deps: MonitoringDeps,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const { stack } = deps.monitoring;
  const groups = await listOwnGroups(deps, signal);
  const missing = [
    getOwnGroup(stack),
    `/aws/lambda/${stack}-watch`,
    `/aws/lambda/${stack}-survey`,
    `/aws/vendedlogs/states/${stack}-failover`,
  ].find((name) => !groups.includes(name));
  if (missing !== undefined) {
    return failed(
      'LogGroupMissing',
      `The log group ${missing} was deleted, or is no longer encrypted with the stack’s key.`,
      `aws cloudformation detect-stack-drift --stack-name ${stack}`,
    );
  }
  return writeAndReadBack(deps, groups, signal).catch(explainKeyError);
};

/** Every alarm of Baton's own depends on this path. A metric is billed only for the hour of a run. */
export const checkMetric = async (
  { clock, metrics, monitoring }: MonitoringDeps,
  haveLogsFailed: () => boolean,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const metric = {
    Namespace: 'Baton',
    MetricName: 'SelfTest',
    Dimensions: [{ Name: 'service', Value: monitoring.stack }],
  };
  const range = { fromMs: clock.epochMs(), toMs: clock.epochMs() + 2 * minuteMs };
  metrics.add('SelfTest', 1);
  metrics.flush();
  const arrived = await poll(
    { clock, limitMs: metricWaitMs, everyMs, signal },
    async () => (await monitoring.cloudWatch.sum(metric, range, signal)) > 0,
    (found) => found || haveLogsFailed(),
  );
  if (!arrived && haveLogsFailed()) {
    return skipped('LogsFailed', 'Metrics travel in log lines, so fix the logs first.');
  }
  return arrived
    ? passed('A metric that the function logged was read back from CloudWatch.')
    : unknown(
        'MetricLate',
        `A metric that the function logged was not in CloudWatch after ${metricWaitMs / 1_000} s. A new metric can take two minutes.`,
        `${runAgain}   (in a few minutes)`,
      );
};
