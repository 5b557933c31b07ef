import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { networkLabel } from '../../../core/config/networks.ts';
import { earlyStartMs, hasFailedDuring, isStartedFor } from '../../../core/failover/endings.ts';
import { formatList } from '../../../core/format.ts';
import { buildOutageResolution, type OutageEnd } from '../../../core/alerts/outage-end.ts';
import { getOngoingOutage, getOutagePage, outageStages } from '../../../core/watch/outage.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { type SenderDeps, sendAlert } from '../../alerts/send-alert.ts';
import type { Deps } from '../../middleware/deps.ts';
import { readIncident } from '../../queries/incident.ts';
import type { WatchState } from '../watch-state.ts';

type ResolveDeps = SenderDeps & Pick<Deps, 'lease' | 'approvals'>;

const getOpenPage = ({ outage }: WatchState): string | undefined =>
  getOngoingOutage(outage?.record)?.page;

/** Whether an execution has paged about this outage, with a request or with its failure. */
const hasWorkflowPaged = async (
  deps: ResolveDeps,
  { config, outage, attempts }: OutageEnd,
  signal: AbortSignal,
): Promise<boolean> => {
  const own = attempts.filter((attempt) => isStartedFor(attempt, outage));
  const failed = attempts.filter((attempt) => hasFailedDuring(attempt, outage));
  if (own.length === 0 && failed.length === 0) return false;
  const [request, incidents] = await Promise.all([
    deps.approvals.findOpen(config.id, signal),
    Promise.all(config.nodes.map(({ id }) => readIncident(deps, config, id, signal))),
  ]);
  const hasAsked =
    request !== undefined &&
    (own.some(({ execution }) => execution === request.execution) ||
      (request.createdAtMs ?? -Infinity) >= outage.beganMs);
  if (hasAsked && request.purpose === 'approval' && !request.batch && !request.joins) return true;
  const firstMs = Math.min(...[...own, ...failed].map(({ startedMs }) => startedMs));
  // The executions of a lost machine report under that machine's page.
  const wasLost = incidents.some(
    (found) =>
      found &&
      found.openedMs <= firstMs + earlyStartMs &&
      (found.closedMs ?? Infinity) >= outage.beganMs,
  );
  return (hasAsked || failed.length > 0) && !wasLost;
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
   */
  async resolve(states: Iterable<WatchState>, signal: AbortSignal): Promise<void> {
    if (this.#ended.size === 0) return;
    const open = new Set([...states].map(getOpenPage));
    const due = [...this.#ended].filter(([page]) => !open.has(page));
    await Promise.all(
      due.map(async ([page, ends]) => {
        const notice = await this.#buildNotice(page, ends, signal);
        const alert = { key: page, vantage: this.#vantage, notice };
        if (!notice || (await sendAlert(this.#deps, alert, signal))) this.#ended.delete(page);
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
    const mayBeOpen = outage.page === page || outage.sinceMs !== null;
    return this.#readResolution(page, end, signal).catch(
      logAndReturn(`Reading how the outage of ${config.id} ended`, mayBeOpen ? plain : null),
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
    if (end.outage.page !== page && !(await hasWorkflowPaged(deps, end, signal))) return null;
    const [lease, history] = await Promise.all([
      deps.lease.read(id, signal),
      deps.records.readHistory(id, signal),
    ]);
    return buildOutageResolution({ ...end, lease, history }, page);
  }
}
