import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { holding, type Pause } from '../../core/failover/pause.ts';
import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import type { WaitingRecord } from '../../core/safety/approval.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import { quarantinedOf } from './quarantine.ts';
import { readReports } from './reports.ts';
import type { Sources } from './sources.ts';
import { isDriven } from './validator.ts';

/** The items of one validator. A failed read is noted as its trouble, and stops no other. */

export interface Reading {
  readonly validator: ValidatorId;
  /** When the reports were first read. */
  readonly atMs: number;
  readonly paused: boolean;
  /** As it was noted, whether or not it holds. */
  readonly pause: Pause | undefined;
  readonly config: ValidatorConfig | undefined;
  readonly lease: Lease | undefined;
  readonly claimRunning: boolean;
  readonly open: WaitingRecord | undefined;
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /** As the watcher last stored it: it stores none while the validator is healthy. */
  readonly verdict: VerdictState;
  /** The watch has paged about this outage. */
  readonly paged: boolean;
  readonly before: ReportSnapshot | undefined;
  readonly looks: ReportSnapshot[];
  /** Nodes that were fenced and not brought back. */
  readonly quarantined: readonly NodeId[];
  readonly trouble: ReadTrouble;
}

interface ReadTrouble {
  /** What cannot be used, in words: only a person can mend it. */
  broken: string | null;
  /** Something gave no answer: the next survey may see it. */
  unseen: boolean;
  /** The first failure of the table. */
  error?: BatonError;
}

/** What was read, or undefined and the trouble noted. */
const part = async <T>(trouble: ReadTrouble, read: Promise<T>): Promise<T | undefined> => {
  try {
    return await read;
  } catch (error) {
    if (error instanceof BatonError && error.code !== 'WorkflowFailed') trouble.error ??= error;
    if (error instanceof BatonError && error.code === 'LeaseInvalid') {
      trouble.broken ??= error.message;
    } else {
      trouble.unseen = true;
    }
    return undefined;
  }
};

export const nodesOf = ({ config }: Pick<Reading, 'config'>): readonly NodeId[] =>
  config?.nodes.map(({ id }) => id) ?? [];

/** Reads the reports of its nodes once more. */
export const lookOnce = async (
  deps: Pick<Sources, 'records'>,
  reading: Reading,
  signal: AbortSignal,
): Promise<void> => {
  const look = await part(
    reading.trouble,
    readReports(deps, reading.validator, nodesOf(reading), signal),
  );
  if (look) reading.looks.push(look);
};

export const readOne = async (
  deps: Pick<Sources, 'clock' | 'records' | 'lease' | 'approvals' | 'workflow'>,
  of: {
    readonly validator: ValidatorId;
    readonly vantage: string;
    readonly before?: ReportSnapshot | undefined;
  },
  signal: AbortSignal,
): Promise<Reading> => {
  const { validator } = of;
  const trouble: ReadTrouble = { broken: null, unseen: false };
  // This read goes singly. The others do not wait for it, so those of a fleet stay in their
  // batches.
  const asking = part(trouble, deps.approvals.waiting(validator, signal));
  const [pause, found, lease, history, watch] = await Promise.all([
    part(trouble, deps.records.readPause(validator, signal)),
    part(trouble, deps.records.readConfig(validator, signal)),
    part(trouble, deps.lease.read(validator, signal)),

    part(trouble, deps.records.readHistory(validator, signal)),
    part(trouble, deps.records.readWatch(validator, of.vantage, signal)),
  ]);
  // The fleet names it, so it was enrolled.
  const leased = found?.config.custody !== 'gate';
  if (!trouble.unseen && (!found || (leased && !lease))) {
    trouble.broken ??= found ? 'it has no lease' : 'it has no configuration';
  }
  const nodes = nodesOf({ config: found?.config });
  const atMs = deps.clock.epochMs();
  const [open, look, driven, quarantined] = await Promise.all([
    asking,
    part(trouble, readReports(deps, validator, nodes, signal)),
    lease && part(trouble, isDriven(deps, lease, signal)),
    part(trouble, quarantinedOf(deps, validator, nodes, signal)),
  ]);
  return {
    validator,
    paused: holding(pause, deps.clock.epochMs()) !== undefined,
    pause,
    config: found?.config,
    lease,
    claimRunning: driven !== false,
    open,
    history: history ?? [],
    verdict: watch?.state ?? 'healthy',
    paged: watch?.paged ?? false,
    atMs,
    before: of.before,
    looks: look ? [look] : [],
    quarantined: quarantined ?? [],
    trouble,
  };
};
