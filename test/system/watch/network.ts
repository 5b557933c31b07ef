import type { ChainConfig } from '../../../core/config/config.ts';
import type { ConditionType } from '../../../core/config/health.ts';

/** A simulated chain at mainnet size, with a day's script of faults. Times are since the day began. */

/** The wall clock when the day begins. */
export const dayStartMs = Date.UTC(2026, 0, 1);

export interface ScriptedFault {
  readonly name: string;
  /** The affected validator. Null for the whole chain. */
  readonly validator: string | null;
  readonly fromMs: number;
  /** By when the fault and its after-effects are over. Null if it lasts. */
  readonly untilMs: number | null;
  /** The alerts that must fire, each within this time from `fromMs`. */
  readonly expected: Readonly<Partial<Record<ConditionType, number>>>;
  /** Alerts that are also true during it. Any other is a false one. */
  readonly allowed?: readonly ConditionType[];
}

export interface NetworkRequest {
  /** With the query string. */
  readonly path: string;
  /** Undefined for a GET. */
  readonly body: unknown;
}

export interface SimulatedNetwork {
  readonly name: string;
  /** Some of them are healthy all day, with a healthy validator's occasional misses. */
  readonly validators: readonly { readonly id: string; readonly chain: ChainConfig }[];
  readonly faults: readonly ScriptedFault[];
  /**
   * What a node responds at this time. Calls are not in order of time, because a lagging vantage
   * shows an earlier state.
   */
  respond(request: NetworkRequest, atMs: number): { status: number; text: string };
}
