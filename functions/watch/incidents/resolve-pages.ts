import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { networkLabel } from '../../../core/config/networks.ts';
import { hasFailedDuring, isStartedFor } from '../../../core/failover/endings.ts';
import { formatList } from '../../../core/format.ts';
import { buildOutageResolution, type OutageEnd } from '../../../core/alerts/outage-end.ts';
import { getOngoingOutage, getOutagePage, outageStages } from '../../../core/watch/outage.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { deferAlert, type DeferDeps } from '../../alerts/deferred-alerts.ts';
import { readSent, sendAlert } from '../../alerts/send-alert.ts';
import type { Deps } from '../../middleware/deps.ts';
import type { WatchState } from '../watch-state.ts';

type ResolveDeps = DeferDeps & Pick<Deps, 'lease' | 'approvals'>;

const getOpenPage = ({ outage }: WatchState): string | undefined =>
  getOngoingOutage(outage?.record)?.page;

/**
 * The sender resolves only what it has opened. It has no record of what an earlier release has
 * published, or anyone without the table, so then a request or a failure is reason enough.
 */
const mayBeOpen = async (
  deps: ResolveDeps,
  { config, outage, attempts }: OutageEnd,
  signal: AbortSignal,
): Promise<boolean> => {
  const key = getOutagePage(config.id, outage);
  if (outage.page === key || (await readSent(deps, { key }, signal))) return true;
  if (attempts.some((attempt) => hasFailedDuring(attempt, outage))) return true;
  if (!attempts.some((attempt) => isStartedFor(attempt, outage))) return false;
  const request = await deps.approvals.findOpen(config.id, signal);
  return request !== undefined && !request.batch && (request.createdAtMs ?? 0) >= outage.beganMs;
};

/** Only the last to recover are known. Any chain may have been among those out of sight. */
const buildGroupResolution = (page: string, last: OutageEnd, all: readonly OutageEnd[]): Notice => {
  const scope = last.outage.pagedAs !== 'unobservable' && {
    chain: networkLabel(last.config.chain),
  };
  const { subject, message } = buildOutageResolution(last, page);
  const names = formatList(all.map(({ config }) => config.id));
  return {
    ...({ kind: 'trouble', page, over: true, subject } as const),
    ...(scope && { scope }),
    message: `${message}\nThis closes the alert for all of its validators, last for: ${names}.`,
  };
};

/** Closes the incidents of the outages that one watcher has seen end. */
export class PageResolver {
  readonly #deps: ResolveDeps;
  readonly #vantage: string;
  /** The validators that have left each page, until it is resolved. */
  readonly #ended = new Map<string, OutageEnd[]>();

  constructor(deps: ResolveDeps, vantage: string) {
    this.#deps = deps;
    this.#vantage = vantage;
  }

  /** Call this after each round of a validator. */
  observe(before: WatchState, after: WatchState): void {
    const outage = getOngoingOutage(before.outage?.record);
    const config = (after.cachedConfig ?? before.cachedConfig)?.config;
    if (!outage || !config) return;
    const pages = new Set<string>();
    if (outage.page !== undefined && outage.page !== getOpenPage(after)) pages.add(outage.page);
    const isOver = getOngoingOutage(after.outage?.record) === undefined;
    if (isOver && this.#vantage === homeVantage) pages.add(getOutagePage(config.id, outage));
    const verdict = after.cachedConfig && after.state;
    const atMs = this.#deps.clock.epochMs();
    const end = { config, outage, verdict, atMs, lease: undefined, history: [], attempts: [] };
    for (const page of pages) this.#ended.set(page, [...(this.#ended.get(page) ?? []), end]);
  }

  /**
   * A page about several validators is resolved when the last of them has recovered. Never rejects:
   * after a failure, the next call tries again.
   * @param isLastCall Survey then does, for the home vantage.
   */
  async resolve(
    states: Iterable<WatchState>,
    signal: AbortSignal,
    isLastCall = false,
  ): Promise<void> {
    if (this.#ended.size === 0) return;
    const vantage = this.#vantage;
    const open = new Set([...states].map(getOpenPage));
    const due = [...this.#ended].filter(([page]) => !open.has(page));
    await Promise.all(
      due.map(async ([key, ends]) => {
        const notice = await this.#buildNotice(key, ends, signal);
        if (!notice || (await sendAlert(this.#deps, { key, vantage, notice }, signal))) {
          this.#ended.delete(key);
        } else if (isLastCall && vantage === homeVantage) {
          await deferAlert(this.#deps, { key, notice }, signal);
        }
      }),
    );
  }

  /** @returns null if Watch has nothing to close. */
  async #buildNotice(
    page: string,
    ends: readonly OutageEnd[],
    signal: AbortSignal,
  ): Promise<Notice | null> {
    const end = ends.at(-1);
    if (!end) return null;
    const { config, outage, verdict } = end;
    if (page !== getOutagePage(config.id, outage)) return buildGroupResolution(page, end, ends);
    const plain = buildOutageResolution(end, page);
    // It has joined a page about several validators, and a request of its own must stay open.
    if (verdict === 'failing' || verdict === 'halted')
      return { ...plain, stage: outageStages.halted };
    if (this.#vantage !== homeVantage) return plain;
    // A needless resolution is better than an incident that stays open.
    const wasDown = outage.page === page || outage.sinceMs !== null;
    return this.#readResolution(page, end, signal).catch(
      logAndReturn(`Reading how the outage of ${config.id} ended`, wasDown ? plain : null),
    );
  }

  async #readResolution(
    page: string,
    seen: OutageEnd,
    signal: AbortSignal,
  ): Promise<Notice | null> {
    const deps = this.#deps;
    const { id } = seen.config;
    const end = { ...seen, attempts: await deps.records.journal.readAttempts(id, signal) };
    if (!(await mayBeOpen(deps, end, signal))) return null;
    const [lease, history] = await Promise.all([
      deps.lease.read(id, signal),
      deps.records.readHistory(id, signal),
    ]);
    return buildOutageResolution({ ...end, lease, history }, page);
  }
}
