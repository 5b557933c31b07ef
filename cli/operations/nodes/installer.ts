import * as z from 'zod';
import { withRetries } from '../../../adapters/aws/poll.ts';
import { type CommandResult, explainCommand } from '../../../adapters/aws/fencing/ssm-command.ts';
import { formatSiteHint } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import type { Admin } from './admin.ts';
import { entryLabel, type NodeEntry } from './entries.ts';
import { setupFailed, pollUntil } from './step.ts';

/** Runs jobs on a node through the SSM document `install`. */

const text = z.string().max(100);
/** What is installed on a node. A field is empty if the node lacks that part. */
const installed = z.object({
  nonce: text,
  arch: text,
  hasNode: z.boolean(),
  /** That Node needs its distribution's libraries. An older document does not say. */
  isNodeShared: z.boolean().optional(),
  /** Checksums of the guard and of its configuration. */
  release: text,
  config: text,
  /** A hash of each setting, if the job asks. An older document or guard has none. */
  settings: z.string().max(4_000).optional(),
  /** systemd's states of the guard and of the validator. */
  guard: text,
  unit: text,
  clientVersion: text,
  clientMark: text,
  /** The installer's warnings. An older document has none. */
  warning: z.string().max(900).optional(),
});
export type Installed = z.infer<typeof installed>;

export type InstallJob = Readonly<Record<string, string | undefined>>;

/** The document's timeout plus its delivery time. */
const jobMs = 1_000_000;

const encodeJob = (job: InstallJob): string => {
  const lines = Object.entries(job)
    .map(([name, value = '']) => `${name}=${value}\n`)
    .join('');
  // Whole groups of three bytes need no padding.
  return Buffer.from(lines + '\n'.repeat(3 - (Buffer.byteLength(lines) % 3))).toString('base64url');
};

const toJobError = (entry: NodeEntry, commandId: string, result: CommandResult): BatonError => {
  const { node } = entry;
  const show = `aws ssm get-command-invocation --command-id ${commandId} --instance-id ${node.id}${formatSiteHint(node)}`;
  const reason =
    result.outcome === 'done' ? 'the job printed an unexpected result' : explainCommand(result);
  return setupFailed(
    `${entryLabel(entry)}: ${reason}`,
    result.outcome === 'failed'
      ? `Fix the cause on ${node.name}. To see the job's whole output: ${show}.`
      : `The job may still run on ${node.name}. To see its status: ${show}.`,
  );
};

/** @returns what is installed afterwards. */
export const runJob = async (
  admin: Admin,
  entry: NodeEntry,
  job: InstallJob,
): Promise<Installed> => {
  const { install } = admin.at(entry.node);
  const node = entry.node.id;
  const nonce = randomHex(16);
  const extraParameters = { Job: encodeJob({ ...job, runtime: admin.ejected.runtime }) };
  const commandId = await withRetries(admin, () =>
    install.sendOnce({ node, validator: entry.config.id, nonce, extraParameters }),
  );
  const result = await pollUntil(
    admin,
    jobMs,
    () => install.result({ commandId, node }),
    ({ outcome }) => outcome !== 'pending',
  );
  const reported = result.outcome === 'done' ? installed.safeParse(result.output).data : undefined;
  if (reported?.nonce === nonce) {
    if (reported.warning) admin.output.progress(`! ${entryLabel(entry)}: ${reported.warning}`);
    return reported;
  }
  if (result.outcome === 'failed' && result.code === 'HolderSigns') {
    throw new BatonError(
      'StillInUse',
      `${entryLabel(entry)} has become the holder, and was left alone`,
      { fix: `baton status ${entry.config.id}` },
    );
  }
  throw toJobError(entry, commandId, result);
};

/** Uploads a file to the stack's bucket. @returns the job fields that refer to it. */
export const uploadFile = async (
  { bucket }: Admin,
  name: string,
  bytes: Uint8Array,
): Promise<InstallJob> => {
  const { url, sum } = await bucket.publish(bytes);
  return { [`${name}Url`]: url, [`${name}Sum`]: sum };
};

/** The guard keeps a copy of the machine's Node. Baton sends its own if none can be copied. */
const uploadNode = async (
  admin: Admin,
  { hasNode, isNodeShared, arch }: Installed,
): Promise<InstallJob> => {
  if (hasNode && !isNodeShared) return {};
  const archive = await admin.ejected.nodeArchive(arch).catch((error: unknown) => {
    if (!hasNode) throw error;
    // The installer then uses the machine's Node, and warns about that.
    logFailure("Fetching Baton's Node", error);
    return null;
  });
  return archive ? uploadFile(admin, 'node', archive) : {};
};

/**
 * The job that installs the ejected guard. If no configuration is added, the node keeps its own.
 */
export const buildGuardJob = async (admin: Admin, found: Installed): Promise<InstallJob> => ({
  act: 'guard',
  build: admin.ejected.build,
  ...(await uploadNode(admin, found)),
  ...(await uploadFile(admin, 'guard', await admin.ejected.guardArchive())),
});
