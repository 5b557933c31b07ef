import type { ChainConfig, MonitoredConfig } from '../../core/config/config.ts';
import type { ConditionType } from '../../core/config/health.ts';
import type { HealthReport } from '../../core/health/checks.ts';
import type { DutyKind, DutyResult, HealthMemory } from '../../core/health/reading.ts';
import type { HealthRecord } from '../../core/health/record.ts';
import type { Endpoint } from '../shared/rpc/round-cache.ts';

export interface HealthQuery {
  readonly config: MonitoredConfig;
  /** Its cache is shared by all validators that are read in this round. */
  readonly endpoint: Endpoint;
  /** From the previous reading, which may be old and from another vantage. Empty at first. */
  readonly memory: HealthMemory;
  /** The conditions that hold now, so that a threshold can have hysteresis. */
  readonly open: ReadonlySet<ConditionType>;
  /** The duties that have been counted so far, including those that the probes saw. */
  readonly duties?: HealthRecord['duties'];
  /** The latest probes of a validator without nodes. */
  readonly probe?: HealthRecord['probe'];
  readonly nowMs: number;
}

export interface MissStreakQuery extends Pick<HealthQuery, 'config' | 'endpoint' | 'memory'> {
  /** The head at the last probe. A vantage that is behind it shows old misses. */
  readonly minHead: number;
}

export interface MissStreak {
  /** How many of the newest blocks the validator has missed, if that is enough for a warning. */
  readonly missed?: number;
  /** The soonest that it could have missed enough. */
  readonly nextInMs: number;
}

export interface FoundValidator {
  /** `chain` for validators.yaml. */
  readonly chain: ChainConfig;
  /** Its name on the chain, if it has one. Untrusted text. */
  readonly name?: string;
}

/** Reads duty health. `chains/NAME/observe/monitor.ts` exports one. */
export interface ChainMonitor {
  /** The kind that the strip of recent duties shows. */
  readonly mainDuty: DutyKind;
  /** @throws Error if no check can run on this vantage. */
  readHealth(query: HealthQuery): Promise<HealthReport>;
  /**
   * For a chain with a main duty in every block. Reads one that the probes skipped, or a duty that
   * they reported as neither done nor missed.
   */
  readonly readBlockDuties?: (
    config: MonitoredConfig,
    endpoint: Endpoint,
    duty: Pick<DutyResult, 'kind' | 'at'>,
  ) => Promise<DutyResult[]>;
  /** For the early warning of `baton watch`. Null, without a request, if the verdict is fast enough. */
  readonly readMissStreak?: (query: MissStreakQuery) => Promise<MissStreak | null>;
  /**
   * Finds a validator by any name or address that its operator knows it by.
   * @returns null if the endpoint responds, but serves another kind of chain.
   * @throws BatonError InputInvalid if no validator matches, or several do. Error if the endpoint
   * does not respond.
   */
  findValidator(endpoint: Endpoint, query: string): Promise<FoundValidator | null>;
}
