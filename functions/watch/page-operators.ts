import { hashJson } from '../../core/canonical.ts';
import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { formatList } from '../../core/format.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Pages operators about a validator. Validators of one chain that reach the same state in the same
 * round share one message.
 */

/** How long the first page waits for others. The probes of one round finish close together. */
const batchWindowMs = durationMs(1_000);

interface PageReason {
  readonly config: ValidatorConfig;
  readonly state: VerdictState;
  readonly details: string;
  /** Identifies the validator's streak of unhealthy rounds. */
  readonly episode: string;
  /** The validator's status text, if it could be read. */
  readonly status?: string | undefined;
}

interface PageBatch {
  readonly all: PageReason[];
  readonly sent: Promise<string | null>;
}

/** The batches that are still open, per notifier. */
const pendingBatches = new WeakMap<Deps['notify'], Map<string, PageBatch>>();

const buildSingleNotice = ({ config, state, details, status }: PageReason): Notice => {
  const { id, custody } = config;
  const move = custody === 'gate' ? `baton gate show ${id}` : `baton failover ${id}`;
  const next = state === 'failing' ? move : `baton status ${id}`;
  return {
    kind: 'trouble',
    subject: `Baton: ${id} is ${state}`,
    message: [status ?? `${id} is ${state}.`, details, `Next: ${next}`].join('\n'),
    validator: id,
  };
};

const buildGroupNotice = (
  all: readonly PageReason[],
  { config, state, details }: PageReason,
): Notice => {
  const summary = `${all.length} validators of ${chainLabel(config.chain)} are ${state}`;
  const names = formatList(all.map((reason) => reason.config.id));
  return {
    kind: 'trouble',
    subject: `Baton: ${summary}`,
    message: [
      `${summary}: ${names}.`,
      `For example, ${config.id}: ${details}`,
      'Next: baton status',
    ].join('\n'),
  };
};

const send = async (
  { notify }: Pick<Deps, 'notify'>,
  all: readonly PageReason[],
  signal: AbortSignal,
): Promise<string | null> => {
  const [first] = all as readonly [PageReason];
  const notice = all.length === 1 ? buildSingleNotice(first) : buildGroupNotice(all, first);
  const page = hashJson([first.config.id, first.episode]).slice(0, 32);
  return (await notify.send({ ...notice, page }, signal)) ? page : null;
};

/** @returns whether the message was sent. */
export const resolvePage = (
  { notify }: Pick<Deps, 'notify'>,
  { page, validators }: { readonly page: string; readonly validators: readonly string[] },
  signal: AbortSignal,
): Promise<boolean> => {
  const names = formatList(validators);
  const message = `Resolved: Baton no longer finds ${names} failing, halted or unobservable.`;
  const subject = `Baton: resolved, ${names}`;
  return notify.send({ kind: 'trouble', page, over: true, subject, message }, signal);
};

/** @returns the page's key, or null if the message was not sent. */
export const pageOperators = (
  deps: Pick<Deps, 'clock' | 'notify'>,
  reason: PageReason,
  signal: AbortSignal,
): Promise<string | null> => {
  const groups = pendingBatches.get(deps.notify) ?? new Map<string, PageBatch>();
  pendingBatches.set(deps.notify, groups);
  const key = `${chainLabel(reason.config.chain)} ${reason.state}`;
  const batch = groups.get(key);
  if (batch) {
    batch.all.push(reason);
    return batch.sent;
  }
  const all = [reason];
  const windowClosed = deps.clock.sleep(batchWindowMs, signal).finally(() => groups.delete(key));
  const sent = windowClosed.then(() => send(deps, all, signal));
  groups.set(key, { all, sent });
  return sent;
};
