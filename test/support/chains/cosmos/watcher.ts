import type { HttpRequest } from '../../../../chains/shared/rpc/http.ts';
import { createChains } from '../../../../chains/queries/index.ts';
import { registry } from '../../../../chains/registries/chains.ts';
import type { Notice } from '../../../../core/approvals/notice.ts';
import { parseValidatorsFile } from '../../../../core/config/validators-file.ts';
import { listUnknownChecks } from '../../../../core/health/checks.ts';
import {
  emptyHealthRecord,
  listFiring,
  type HealthRecord,
} from '../../../../core/health/record.ts';
import { epochMs, monotonicMs } from '../../../../core/safety/time.ts';
import { HealthMonitor } from '../../../../functions/watch/duty-health/health-monitor.ts';
import { createCosmosChain, type CosmosChain, type CosmosChainOptions } from './chain.ts';
import { startMs } from './queries.ts';

const roundMs = 5_000;
const { signal } = new AbortController();

type Response = Awaited<ReturnType<HttpRequest>>;

/** A fake chain behind one vantage, on a virtual clock. */
export class CosmosVantage {
  readonly chain: CosmosChain;
  readonly requests: string[] = [];
  atMs = 0;
  /** Replaces the node's response, unless it returns undefined. */
  intercept: (path: string) => Response | undefined = () => undefined;

  constructor(options: CosmosChainOptions) {
    this.chain = createCosmosChain(options);
  }

  readonly request: HttpRequest = async (url, { limits }) => {
    const path = url.pathname + url.search;
    this.requests.push(path);
    const response = this.intercept(path) ?? this.chain.respond({ path }, this.atMs);
    if (response.text.length > (limits?.maxBytes ?? 2_000_000)) throw new Error('too large');
    return response;
  };

  readonly chains = createChains(() => this.request);
}

/** The real probes, monitor and alerts for some validators of that chain. */
export class CosmosWatcher extends CosmosVantage {
  readonly alerts: Notice[] = [];
  readonly #monitor: HealthMonitor;
  readonly #fleet;

  /** @param fields further fields of each entry in validators.yaml. */
  constructor(
    options: CosmosChainOptions,
    validators: readonly number[] = [5],
    fields: object = {},
  ) {
    super(options);
    const entries = validators.map((index) => ({
      id: `v${index}`,
      chain: this.chain.getConfig(index),
      vantages: [{ name: 'east', url: 'http://east.invalid' }],
      ...fields,
    }));
    this.#fleet =
      parseValidatorsFile({ version: 1, validators: entries }, registry).monitored ?? [];
    this.#monitor = new HealthMonitor({
      clock: {
        epochMs: () => epochMs(startMs + this.atMs),
        monotonicMs: () => monotonicMs(this.atMs),
        sleep: async () => undefined,
        timeout: () => signal,
      },
      chains: this.chains,
      notify: { send: async (notice) => this.alerts.push(notice) > 0 },
      load: async () => undefined,
    });
  }

  /** Of the first validator. */
  get record(): HealthRecord {
    return this.#monitor.list()[0]?.record ?? emptyHealthRecord;
  }

  /** Such as `critical Jailed`. */
  get firing(): string[] {
    return listFiring(this.record, startMs + this.atMs).map(
      ({ severity, type }) => `${severity} ${type}`,
    );
  }

  get unknownChecks(): string[] {
    return listUnknownChecks(this.record.checks ?? {});
  }

  getMessage(type: string): string | undefined {
    const found = this.record.conditions.find((condition) => condition.type === type);
    return found && `${found.message} ${found.action}`;
  }

  /** Runs the rounds up to this time, or until the predicate holds. */
  async runUntil(endMs: number, isDone = (): boolean => false): Promise<void> {
    for (; this.atMs <= endMs && !isDone(); this.atMs += roundMs) {
      await this.#monitor.round(this.#fleet, signal);
      await this.#monitor.sendAlerts(signal);
    }
  }
}
