import type { Send } from '../../../adapters/os/http-client.ts';
import type { SimulatedNetwork } from './network.ts';

/** A public endpoint of a simulated network, with the usual faults of one. */

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const errorRate = 0.02;

interface Period {
  readonly fault: 'down' | 'limited' | 'lagging' | 'stuck';
  readonly fromMs: number;
  readonly lengthMs: number;
}

/** Each vantage has these every six hours, three hours apart from the other. */
const cycleMs = 6 * hourMs;
const periods: readonly Period[] = [
  { fault: 'limited', fromMs: 11 * minuteMs, lengthMs: 8 * minuteMs },
  { fault: 'lagging', fromMs: 47 * minuteMs, lengthMs: 10 * minuteMs },
  { fault: 'down', fromMs: 83 * minuteMs, lengthMs: 25 * minuteMs },
  { fault: 'stuck', fromMs: 139 * minuteMs, lengthMs: 7 * minuteMs },
];
const lagMs = 90_000;

export interface FlakyVantageOptions {
  readonly network: SimulatedNetwork;
  /** 0 or 1. */
  readonly index: number;
  readonly getElapsedMs: () => number;
  readonly random: () => number;
  /** True while the watcher's own connection is down. */
  readonly isOffline: () => boolean;
}

export const createFlakyVantage =
  ({ network, index, getElapsedMs, random, isOffline }: FlakyVantageOptions): Send =>
  async ({ url, body, maxBytes }) => {
    const atMs = getElapsedMs();
    const offsetMs = (atMs + (index * cycleMs) / 2) % cycleMs;
    const period = periods.find(
      ({ fromMs, lengthMs }) => offsetMs >= fromMs && offsetMs < fromMs + lengthMs,
    );
    if (isOffline() || period?.fault === 'down') {
      throw new Error('nothing listens on its port (ECONNREFUSED)');
    }
    if (period?.fault === 'limited' && random() < 0.8) return { status: 429, text: '' };
    const roll = random();
    if (roll < errorRate / 2) throw new DOMException('The operation timed out', 'TimeoutError');
    if (roll < errorRate) return { status: 502, text: '' };
    const behindMs = {
      lagging: lagMs,
      stuck: offsetMs - (period?.fromMs ?? 0),
      limited: 0,
      // A block reaches the second vantage a little later.
      none: index * 300,
    }[period?.fault ?? 'none'];
    const request = {
      path: `${url.pathname}${url.search}`,
      body: body === undefined ? undefined : (JSON.parse(body) as unknown),
    };
    const response = network.respond(request, Math.max(0, atMs - behindMs));
    if (response.text.length > maxBytes) throw new Error(`the reply exceeds ${maxBytes} bytes`);
    return response;
  };
