import type { HttpRequest } from '../../chains/shared/rpc/http.ts';
import type { ChainMonitor, HealthQuery } from '../../chains/interface/monitor.ts';
import { RoundCache, type Endpoint } from '../../chains/shared/rpc/round-cache.ts';
import type { ConditionType } from '../../core/config/health.ts';
import { combineChecks } from '../../core/health/checks.ts';
import type { Condition, HealthReading } from '../../core/health/reading.ts';
import { dayStartMs, type SimulatedNetwork } from '../system/watch/network.ts';
import { makeConfig } from './core.ts';

/** Reads a simulated JSON-RPC chain with its monitor, and keeps the state between readings. */

type Chain = Pick<SimulatedNetwork, 'validators' | 'respond'>;

/** One vantage's reading. */
export const readMonitor = async (
  monitor: ChainMonitor,
  query: HealthQuery,
): Promise<HealthReading> => combineChecks(await monitor.readHealth(query), query.memory);

export class HealthReader {
  readonly #monitor: ChainMonitor;
  readonly #chain: Chain;
  readonly #readings = new Map<string, HealthReading>();
  readonly #open = new Map<string, Map<ConditionType, Condition>>();
  /** The methods called so far. */
  readonly calls: string[] = [];
  /** These methods get a 429. */
  limited: readonly string[] = [];
  /** Each change of a condition: the minute, the validator, the type, and its severity or `over`. */
  readonly changes: string[] = [];

  constructor(monitor: ChainMonitor, chain: Chain) {
    this.#monitor = monitor;
    this.#chain = chain;
  }

  connect(atMs: number): Endpoint {
    const url = 'http://vantage.invalid';
    const request: HttpRequest = async (_, { body }) => {
      const { method } = body as { method: string };
      this.calls.push(method);
      return this.limited.includes(method)
        ? { status: 429, text: '' }
        : this.#chain.respond({ path: '/', body }, atMs);
    };
    const cache = new RoundCache().forVantage({ kind: 'any', vantage: 'east', url });
    return { url, signal: new AbortController().signal, cache, request };
  }

  /** Reads every validator in one round. @returns the first one's reading. */
  async read(minute: number): Promise<HealthReading> {
    const atMs = minute * 60_000;
    const endpoint = this.connect(atMs);
    const [first] = await Promise.all(
      this.#chain.validators.map(async ({ id, chain }) => {
        const open = this.#open.get(id) ?? new Map<ConditionType, Condition>();
        const reading = await readMonitor(this.#monitor, {
          config: { ...makeConfig(), chain },
          endpoint,
          memory: this.#readings.get(id)?.memory ?? {},
          open: new Set(open.keys()),
          nowMs: dayStartMs + atMs,
        });
        for (const type of Object.keys(reading.conditions) as ConditionType[]) {
          const condition = reading.conditions[type];
          if (condition?.severity !== open.get(type)?.severity) {
            this.changes.push(`${minute} ${id} ${type} ${condition?.severity ?? 'over'}`);
          }
          if (condition) open.set(type, condition);
          else open.delete(type);
        }
        this.#open.set(id, open);
        this.#readings.set(id, reading);
        return reading;
      }),
    );
    if (!first) throw new Error('the chain has no watched validator');
    return first;
  }

  /** Reads from one minute up to another. @returns the last reading. */
  async follow(from: number, to: number, step = 1): Promise<HealthReading> {
    for (let minute = from; minute < to; minute += step) await this.read(minute);
    return this.read(to);
  }
}
