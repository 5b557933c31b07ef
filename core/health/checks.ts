import type { MonitoredConfig } from '../config/config.ts';
import type { ConditionType } from '../config/health.ts';
import type { CheckOutcome, Conditions, HealthMemory, HealthReading } from './reading.ts';

/** Duty health consists of checks, so that a query that fails affects only those that need it. */

/** The conditions that each check decides. The names appear in JSON and metrics. */
export const conditionsByCheck = {
  status: ['Jailed', 'Tombstoned', 'NotInSet'],
  slashing: ['Slashed'],
  seat: ['NearSetEdge', 'LeavingSet'],
  duties: ['MissingDuties', 'Delinquent', 'VoteLag'],
  penalty: ['PenaltyAhead'],
  proposals: ['MissedProposal', 'HighSkipRate'],
  schedule: [],
  sync: ['MissingSyncDuties'],
  rewards: ['LowRewards'],
  balance: ['LowBalance'],
  admission: ['LowTicket'],
  upgrade: ['UpgradePlanned'],
  governance: ['GovernanceVoteDue'],
  network: ['ChainDegraded'],
} as const satisfies Record<string, readonly ConditionType[]>;
export type CheckName = keyof typeof conditionsByCheck;
export const checkNames = Object.keys(conditionsByCheck) as CheckName[];

/** One check's part of a reading. A check that ran only in part gives findings and `unknown`. */
export interface Findings
  extends
    CheckOutcome,
    Partial<
      Pick<HealthReading, 'status' | 'summary' | 'conditions' | 'gauges' | 'duties' | 'nextInMs'>
    > {
  /** Changes to the memory. Undefined removes an entry. */
  readonly memory?: Readonly<Record<string, number | string | undefined>>;
}

/** What one vantage shows about one validator. */
export interface HealthReport {
  readonly height: number;
  /** In the order of the summary. Where two give the same field, the later one counts. */
  readonly checks: Readonly<Partial<Record<CheckName, Findings>>>;
  /** The memory that the checks change, if not the previous reading's. */
  readonly memory?: HealthMemory;
  /** When to read again, if not in a minute. A check may ask for less. */
  readonly nextInMs?: number;
}

/** A generic daemon has only a verdict. */
export const hasDutyHealth = ({ chain }: MonitoredConfig): boolean => chain.kind !== 'systemd';

type Outcomes = Readonly<Partial<Record<CheckName, CheckOutcome>>>;

export const listUnknownChecks = (checks: Outcomes): CheckName[] =>
  checkNames.filter((name) => checks[name]?.unknown !== undefined);

/** Nobody needs a check whose conditions are all muted. The schedule goes with the proposals. */
export const listMutingTypes = (name: CheckName): readonly ConditionType[] =>
  conditionsByCheck[name === 'schedule' ? 'proposals' : name];

export const isCheckMuted = (name: CheckName, mute: readonly ConditionType[] = []): boolean =>
  listMutingTypes(name).every((type) => mute.includes(type));

/** Names each reason once: `balance, admission (own: HTTP 403); rewards (own: HTTP 429)`. */
export const describeUnknownChecks = (
  checks: readonly { readonly name: string; readonly reason: string | null }[],
): string =>
  [...new Set(checks.map(({ reason }) => reason))]
    .map((reason) => {
      const names = checks.filter((check) => check.reason === reason).map(({ name }) => name);
      return `${names.join(', ')} (${reason})`;
    })
    .join('; ');

const merge = <T extends object>(parts: readonly (T | undefined)[]): T =>
  Object.assign({}, ...parts) as T;

const toOutcome = ({ skipped, unknown }: Findings): CheckOutcome => {
  if (unknown !== undefined) return { unknown };
  return skipped === undefined ? {} : { skipped };
};

/** A check that does not apply clears its conditions. One that could not run leaves them. */
export const combineChecks = (report: HealthReport, previous: HealthMemory): HealthReading => {
  const { height, checks } = report;
  const parts = Object.values(checks);
  const cleared: Conditions = Object.fromEntries(
    checkNames
      .filter((name) => checks[name]?.skipped !== undefined)
      .flatMap((name) => conditionsByCheck[name].map((type) => [type, null] as const)),
  );
  const memory = merge([report.memory ?? previous, ...parts.map((part) => part.memory)]);
  const intervals = [report, ...parts].flatMap(({ nextInMs }) => nextInMs ?? []);
  return {
    height,
    status: parts.findLast(({ status }) => status)?.status ?? null,
    summary: parts
      .map(({ summary }) => summary)
      .filter(Boolean)
      .join('; '),
    conditions: merge([cleared, ...parts.map(({ conditions }) => conditions)]),
    gauges: merge(parts.map(({ gauges }) => gauges)),
    duties: parts.flatMap(({ duties = [] }) => duties),
    memory: Object.fromEntries(
      Object.entries(memory).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
    ),
    checks: Object.fromEntries(
      Object.entries(checks).map(([name, part]) => [name, toOutcome(part)]),
    ),
    ...(intervals.length > 0 && { nextInMs: Math.min(...intervals) }),
  };
};
