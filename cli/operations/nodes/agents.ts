import { isRefusal, withRetries } from '../../../adapters/aws/poll.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { formatSiteHint } from '../../../core/config/site.ts';
import { minAgentVersion } from '../../../core/guard/ssm-agent.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import type { Admin } from './admin.ts';
import { entryLabel, type NodeEntry } from './entries.ts';
import { describeFailure, setupFailed, toStepError } from './step.ts';
import { isOlder } from './versions.ts';

/** The SSM agents of the nodes, through which Baton installs. */

/** An agent that found no role at its start sleeps for 25 to 30 minutes before it tries again. */
const wakeMinutes = 31;
const minuteMs = 60_000;
const pollMs = durationMs(5_000);

const restartCommand =
  'sudo systemctl restart amazon-ssm-agent (on Ubuntu: sudo snap restart amazon-ssm-agent)';

const getOfflineFix = ({ node, config }: NodeEntry): string =>
  `Check that the machine runs and reaches SSM, and that its role has AmazonSSMManagedInstanceCore. On the machine, run: ${restartCommand}. If the machine is gone for good, run: baton node remove ${node.name} --validator ${config.id} --gone  `;

const readVersion = (admin: Admin, { node }: NodeEntry): Promise<string | undefined> =>
  admin.at(node).machines.agentVersion(node.id);

const requireVersion = (entry: NodeEntry, version: string): void => {
  if (!isOlder(version, minAgentVersion)) return;
  throw setupFailed(
    `${entryLabel(entry)}: its SSM agent is ${version}: expected ${minAgentVersion} or later`,
    `aws ssm send-command --document-name AWS-UpdateSSMAgent --instance-ids ${entry.node.id}${formatSiteHint(entry.node)}  `,
  );
};

/** @throws BatonError SetupFailed unless the agent is online and recent enough. */
export const requireAgent = async (admin: Admin, entry: NodeEntry): Promise<void> => {
  const version = await withRetries(admin, () => readVersion(admin, entry));
  if (version === undefined) {
    throw setupFailed(`${entryLabel(entry)}: its SSM agent is not online`, getOfflineFix(entry));
  }
  requireVersion(entry, version);
};

/** @returns whether the agent was restarted. */
export type RestartAgent = (node: NodeEntry['node']) => Promise<boolean>;

/** Restarts an agent that is not online, or else tells the operator how. */
export const wakeAgent = async (
  admin: Admin,
  entry: NodeEntry,
  restart?: RestartAgent,
): Promise<void> => {
  if ((await withRetries(admin, () => readVersion(admin, entry))) !== undefined) return;
  if (await restart?.(entry.node)) return;
  admin.output.progress(
    `! ${entryLabel(entry)}: its SSM agent is not online, and may take 30 minutes to notice a new role. To skip that wait, run on ${entry.node.id}:`,
  );
  admin.output.progress(`    ${restartCommand}`);
};

/** @returns null if the agent is online, and otherwise why it is still awaited. */
const findObstacle = async (admin: Admin, entry: NodeEntry): Promise<string | null> => {
  const label = entryLabel(entry);
  let version: string | undefined;
  try {
    version = await readVersion(admin, entry);
  } catch (error) {
    if (isRefusal(error)) throw toStepError(`${label}: waiting for its SSM agent`, error);
    logFailure('Reading the status of an SSM agent', error);
    return `${label}: the status of its SSM agent is unknown (${describeFailure(error)})`;
  }
  if (version === undefined) return `${label}: its SSM agent is not online`;
  requireVersion(entry, version);
  return null;
};

/**
 * Waits for all agents together, and yields each node as soon as its agent is online.
 * @throws BatonError SetupFailed, naming each node that is still offline when the time is up.
 */
export async function* whenOnline<Entry extends NodeEntry>(
  admin: Admin,
  entries: readonly Entry[],
): AsyncGenerator<Entry> {
  const { clock, output } = admin;
  const startedMs = clock.monotonicMs();
  const waiting = new Set(entries);
  let reportedMinute = -1;
  for (;;) {
    // Taken before the reads, so that a long installation costs no node its last chance.
    const minute = Math.floor(elapsedMs(startedMs, clock.monotonicMs()) / minuteMs);
    const obstacles: string[] = [];
    for (const entry of waiting) {
      const obstacle = await findObstacle(admin, entry);
      if (obstacle === null) {
        waiting.delete(entry);
        yield entry;
      } else {
        obstacles.push(obstacle);
      }
    }
    const [first] = waiting;
    if (first === undefined) return;
    if (minute >= wakeMinutes) {
      const message = `after ${wakeMinutes} minutes, ${obstacles.join('; ')}`;
      throw setupFailed(message, getOfflineFix(first));
    }
    if (minute > reportedMinute) {
      const labels = [...waiting].map(entryLabel).join(', ');
      output.progress(
        `Waiting for the SSM agent of ${labels}: up to ${wakeMinutes - minute} min more`,
      );
      reportedMinute = minute;
    }
    await clock.sleep(pollMs);
  }
}
