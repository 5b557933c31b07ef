import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { networkLabel } from '../../../core/config/networks.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { formatList } from '../../../core/format.ts';
import { getScope, nameWithChain } from '../../../core/alerts/scope.ts';
import { getOutagePage, outageStages, type Outage } from '../../../core/watch/outage.ts';
import type { Deps } from '../../middleware/deps.ts';

/**
 * Pages operators about a validator. Validators of one chain that reach the same state in the same
 * round share one message.
 */

/** How long the first page waits for others. The probes of one round finish close together. */
const batchWindowMs = durationMs(1_000);

interface PageReason {
  readonly config: ValidatorConfig;
  readonly state: 'unobservable' | 'halted' | 'failing';
  readonly details: string;
  readonly outage: Outage;
  /** The validator's status text, if it could be read. */
  readonly status?: string | undefined;
}

type Page = Notice & { readonly page: string };

interface PageBatch {
  readonly all: PageReason[];
  readonly sent: Promise<string | null>;
}

/** The batches that are still open, per notifier. */
const pendingBatches = new WeakMap<Deps['notify'], Map<string, PageBatch>>();

const buildSingleNotice = ({ config, state, details, outage, status }: PageReason): Page => {
  const { id, custody } = config;
  const move = custody === 'gate' ? `baton gate show ${id}` : `baton failover ${id}`;
  const next = state === 'failing' ? move : `baton status ${id}`;
  return {
    kind: 'trouble',
    page: getOutagePage(id, outage),
    stage: outageStages[state],
    scope: getScope(config),
    subject: `Baton: ${nameWithChain(config)} is ${state}`,
    message: [status ?? `${id} is ${state}.`, details, `Next: ${next}`].join('\n'),
    validator: id,
  };
};

const buildGroupNotice = (
  all: readonly PageReason[],
  { config, state, details, outage }: PageReason,
): Page => {
  const summary = `${all.length} validators of ${networkLabel(config.chain)} are ${state}`;
  const ids = all.map((reason) => reason.config.id);
  return {
    kind: 'trouble',
    page: hashJson([getOutagePage(config.id, outage), state]).slice(0, 32),
    scope: getScope(config, ids),
    subject: `Baton: ${summary}`,
    message: [
      `${summary}: ${formatList(ids)}.`,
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
  return (await notify.send(notice, signal)) ? notice.page : null;
};

/** @returns the page's key, or null if the message was not sent. */
export const pageOperators = (
  deps: Pick<Deps, 'clock' | 'notify'>,
  reason: PageReason,
  signal: AbortSignal,
): Promise<string | null> => {
  const groups = pendingBatches.get(deps.notify) ?? new Map<string, PageBatch>();
  pendingBatches.set(deps.notify, groups);
  const key = `${networkLabel(reason.config.chain)} ${reason.state}`;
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
