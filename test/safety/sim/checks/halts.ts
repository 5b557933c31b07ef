import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import { covers, type Watermark } from '../../../../core/safety/watermark.ts';
import type { Chain } from '../chain.ts';
import type { Table, TableWrite } from '../cloud/table.ts';
import { watermarkFile } from '../node/guard-run.ts';
import type { Machine } from '../node/machine.ts';

/** Whether Baton had a choice when it set a starting watermark that blocks the chain. */

/** What Baton had to go by when it gave out the key. */
interface Release {
  readonly watermark: Watermark;
  /** A statement of the last vote that was true. */
  readonly lastVote: Watermark | undefined;
  /** The next holder could repeat that vote. */
  readonly hasSignature: boolean;
}

/**
 * - `needless`: Baton knew the last vote, and has blocked a later one.
 * - `unavoidable`: the awaited vote may have been signed, and Baton lacks its signature.
 */
export type Halt = 'needless' | 'unavoidable';

interface HaltWorld {
  readonly table: Table;
  readonly chain: Chain;
  readonly machines: ReadonlyMap<string, Machine>;
}

/** What its guard would report if it were given the time. */
const askGuard = (machine: Machine | undefined): Watermark | undefined => {
  if (!machine?.reachable || !machine.guard || machine.guard.proc.paused) return undefined;
  const [line] = machine.disk.read(watermarkFile)?.split('\n') ?? [];
  return line ? (JSON.parse(line) as Watermark) : undefined;
};

const describeRelease = (
  { table, chain, machines }: HaltWorld,
  before: Lease | undefined,
  { validator, holder }: Lease,
): Omit<Release, 'watermark'> => {
  const read = <T>(pk: string): Partial<T> => unmarshall(table.items.get(pk) ?? {}) as Partial<T>;
  const isTrue = (vote: Watermark | null | undefined): vote is Watermark =>
    vote?.kind === 'consensus' && (chain.lastVote === null || covers(vote, chain.lastVote));
  if (!before) {
    const imported = read<{ watermark: Watermark }>(itemKeys.vault(validator)).watermark;
    return { lastVote: isTrue(imported) ? imported : undefined, hasSignature: false };
  }
  const isInPlace = holder === before.holder;
  const { config } = read<{ config: ValidatorConfig }>(itemKeys.config(validator));
  const { relinquished } = read<NodeReport>(itemKeys.node(validator, before.holder));
  const trustsGuard = isInPlace || config?.policy.evidence.includes('relinquished') === true;
  const isCurrent = relinquished !== undefined && relinquished.term > before.releasedTerm;
  const report = trustsGuard && isCurrent ? relinquished : undefined;
  const lastVote = [
    before.evidence?.watermark,
    report?.watermark,
    isInPlace ? askGuard(machines.get(holder)) : undefined,
  ].find(isTrue);
  return { lastVote, hasSignature: report?.handover?.term === before.releasedTerm };
};

/** The releases of one validator's key. */
export class ReleaseLog {
  readonly #releases: Release[] = [];

  /** Takes every write of the validator's lease. */
  onWrite(write: TableWrite, world: HaltWorld): void {
    const before = write.before && (unmarshall(write.before) as Lease);
    const after = write.after && (unmarshall(write.after) as Lease);
    if (after?.watermark?.kind !== 'consensus' || after.releasedTerm === before?.releasedTerm)
      return;
    this.#releases.push({ watermark: after.watermark, ...describeRelease(world, before, after) });
  }

  /** Null if the holder may sign or repeat the duty for which the chain waits. */
  findHalt(awaited: Watermark | null): Halt | null {
    if (awaited === null) return null;
    const lastOpen = this.#releases.findLastIndex(({ watermark }) => !covers(watermark, awaited));
    // Later releases only inherit the watermark of the first.
    const blocking = this.#releases.slice(lastOpen + 1);
    const [first] = blocking;
    if (!first) return null;
    if (first.lastVote && !covers(first.lastVote, awaited)) return 'needless';
    const canRepeat = blocking.every(({ lastVote, hasSignature }) => lastVote && hasSignature);
    return canRepeat ? null : 'unavoidable';
  }
}
