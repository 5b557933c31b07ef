import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import { validatorId, type ValidatorId } from '../safety/ids.ts';
import { homeVantage } from './shard.ts';

/** What the watchers of one vantage record about their own lack of CPU time. */

export const overloadRecord = z.object({
  /** When any of them was last overloaded. */
  overloadedMs: z.number().nullable(),
  /** Operators have a page that is not resolved. */
  paged: z.boolean(),
  /** The validators with nodes whose probes are overdue, by shard. */
  overdue: z.record(z.string(), z.object({ atMs: z.number(), validators: z.array(validatorId) })),
  version: z.number().int(),
});
export type OverloadRecord = z.infer<typeof overloadRecord>;

export const noOverload: OverloadRecord = {
  overloadedMs: null,
  paged: false,
  overdue: {},
  version: 0,
};

/** Several invocations, so that a watcher at its limit pages once. */
const expiryMs = 5 * 60_000;

export const isOverloaded = ({ overloadedMs }: OverloadRecord, nowMs: number): boolean =>
  overloadedMs !== null && nowMs - overloadedMs < expiryMs;

/** A shard that has been removed cannot clear its own entry. */
const dropExpired = ({ overdue }: OverloadRecord, nowMs: number): OverloadRecord['overdue'] =>
  Object.fromEntries(Object.entries(overdue).filter(([, { atMs }]) => nowMs - atMs < expiryMs));

export const listOverdue = (record: OverloadRecord, nowMs: number): ValidatorId[] =>
  Object.values(dropExpired(record, nowMs)).flatMap(({ validators }) => validators);

export interface ShardLoad {
  readonly shard: number;
  readonly overloaded: boolean;
  readonly overdue: readonly ValidatorId[];
}

export const applyLoad = (
  record: OverloadRecord,
  { shard, overloaded, overdue }: ShardLoad,
  nowMs: number,
): OverloadRecord => {
  const entries = Object.entries<OverloadRecord['overdue'][string]>({
    ...dropExpired(record, nowMs),
    [shard]: { atMs: nowMs, validators: [...overdue] },
  });
  return {
    ...record,
    overloadedMs: overloaded ? nowMs : record.overloadedMs,
    overdue: Object.fromEntries(entries.filter(([, { validators }]) => validators.length > 0)),
  };
};

/** Fits `Notice`, which this folder may not import. */
interface OverloadNotice {
  readonly kind: 'trouble';
  readonly page: string;
  readonly over?: boolean;
  readonly subject: string;
  readonly message: string;
  readonly runbook?: string;
}

export const buildOverloadNotice = (vantage: string, over: boolean): OverloadNotice => {
  const name = vantage === homeVantage ? 'Watch' : `Watch in the vantage stack ${vantage}`;
  const page = hashJson(['overload', vantage]).slice(0, 32);
  if (over) {
    const message = `${name} has kept up with the fleet for five minutes.`;
    return { kind: 'trouble', page, over, subject: `Baton: ${name} keeps up again`, message };
  }
  return {
    kind: 'trouble',
    page,
    subject: `Baton: ${name} is overloaded`,
    message: [
      `${name} has too little CPU time for this fleet, so failovers and alerts may come late. This is not a fault of a chain or a vantage.`,
      'Baton probes protected validators first, and reads duty health last.',
      'Raise the stack parameter WatchMemoryMb or WatchShards now. The next command names the values.',
      'Next: baton doctor',
    ].join('\n'),
    runbook: 'WatcherSilent',
  };
};
