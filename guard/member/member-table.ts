import { join } from 'node:path';
import { clearArbiterVersions } from '../../chains/shared/signer/arbiter-versions.ts';
import { realDisk, type Disk } from '../../chains/shared/signer/watermark-file.ts';
import { BatonError } from '../../core/errors.ts';
import { hasSigningKey, type Member } from '../../core/guard/member.ts';
import {
  bindToTable,
  memberBinding,
  checkMembership,
  getMembershipTrustMs,
  type MemberAdmission,
  type MemberBinding,
} from '../../core/safety/member-table.ts';
import { adoptCommand, type TableFacts } from '../../core/safety/table-identity.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import type { Timing } from '../../core/safety/timing.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { readLastTable } from '../state/table-file.ts';

/** A file that cannot be read counts as naming another table. */
const unknownBinding: MemberBinding = { table: 'unknown', voidVersion: 0 };

export interface MemberTableOptions {
  readonly stateDir: string;
  readonly timing: Pick<Timing, 'pollMs'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly readMember: (signal: AbortSignal) => Promise<Member | undefined>;
  readonly readAdmission: (signal: AbortSignal) => Promise<MemberAdmission | undefined>;
  /** Not cached. Null if DynamoDB does not respond. */
  readonly identity: (signal: AbortSignal) => Promise<TableFacts | null>;
  /** The table was replaced under this guard, which must restart to report to the new one. */
  readonly onReplaced: () => void;
  readonly disk?: Disk;
}

/** Reads a node's membership, and refuses it unless it is valid in the table that returned it. */
export class MemberTable {
  readonly #options: MemberTableOptions;
  readonly #file: string;
  #binding: MemberBinding | null;
  /** True if the binding came from a guard of an earlier release, or there was none. */
  #isFirstRecord = false;
  #table: TableFacts | null = null;
  #admission: MemberAdmission | undefined;
  /** When the last read from `#table` began; null once the table was missing or replaced. */
  #readMs: MonotonicMs | null = null;
  #hasFailed = false;
  #recordedTable: string | null = null;

  constructor(options: MemberTableOptions) {
    this.#options = options;
    this.#file = join(options.stateDir, 'member-table.json');
    this.#binding = this.#loadBinding();
  }

  /** False while the table could have been replaced unnoticed: nothing may be signed then. */
  isCurrent(): boolean {
    const { clock, timing } = this.#options;
    return (
      this.#readMs !== null &&
      elapsedMs(this.#readMs, clock.monotonicMs()) < getMembershipTrustMs(timing)
    );
  }

  /**
   * Call it before reporting that the guard uses this table. Once the disk names it, a return to
   * the previous table voids the membership there.
   * @throws unless the disk names it.
   */
  async requireRecorded(table: string, signal: AbortSignal): Promise<void> {
    // A read that finds a void membership throws, but has still recorded the table.
    const cause =
      this.#recordedTable === null
        ? await this.read(signal).then(
            () => undefined,
            (error: unknown) => error,
          )
        : undefined;
    if (this.#recordedTable !== table) {
      throw new Error(`table ${table} is not recorded on disk`, { cause });
    }
  }

  /**
   * @throws BatonError TableReplaced for a void membership, GuardRefused if the table cannot be
   * identified or recorded, and whatever a failed read throws.
   */
  async read(signal: AbortSignal): Promise<Member | undefined> {
    const startedMs = this.#options.clock.monotonicMs();
    const member = await this.#noteFailure(this.#options.readMember(signal));
    const table = await this.#identify(signal);
    const binding = this.#record(table, member?.version ?? 0);
    this.#readMs = startedMs;
    if (!member || !hasSigningKey(member)) return member;
    if (table.restored && this.#admission?.table !== table.id) {
      this.#admission = await this.#noteFailure(this.#options.readAdmission(signal));
    }
    const reason = checkMembership({
      table,
      binding,
      version: member.version,
      admission: this.#admission,
    });
    if (reason === null) return member;
    throw new BatonError('TableReplaced', `this node signs nothing: ${reason}.`, {
      fix: `${adoptCommand}, then baton gate add ${member.validator} ${member.node}`,
    });
  }

  async #noteFailure<T>(read: Promise<T>): Promise<T> {
    try {
      return await read;
    } catch (error) {
      this.#hasFailed = true;
      const cause = (error as Error).cause as Error | undefined;
      if (cause?.name === 'ResourceNotFoundException') this.#readMs = null;
      throw error;
    }
  }

  /** A table can only be replaced during an outage, so DynamoDB is queried at start and after one. */
  async #identify(signal: AbortSignal): Promise<TableFacts> {
    const known = this.#table;
    if (known && !this.#hasFailed && this.isCurrent()) return known;
    const found = await this.#options.identity(signal);
    if (found === null) {
      if (known && this.isCurrent()) return known;
      throw new BatonError(
        'GuardRefused',
        'this node signs nothing: DynamoDB did not report which table this is.',
        { fix: 'Check that the role of this node may call dynamodb:DescribeTable on it.' },
      );
    }
    if (known && found.id !== known.id) {
      this.#readMs = null;
      this.#options.onReplaced();
      throw new BatonError(
        'TableReplaced',
        'the table was replaced while this guard was running.',
        {
          fix: 'docs/runbooks/TableUnsafe.md',
        },
      );
    }
    this.#hasFailed = false;
    this.#table = found;
    return found;
  }

  #loadBinding(): MemberBinding | null {
    const { stateDir, disk = realDisk } = this.#options;
    try {
      return memberBinding.parse(JSON.parse(disk.readFileSync(this.#file, 'utf8')));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return unknownBinding;
      this.#isFirstRecord = true;
      // Guards of earlier releases recorded only the table.
      const table = readLastTable(stateDir, disk);
      return table === null ? null : { table, voidVersion: 0 };
    }
  }

  #record(table: TableFacts, version: number): MemberBinding {
    const binding = bindToTable(table, this.#binding, version);
    if (this.#recordedTable === table.id) return binding;
    const { stateDir, disk = realDisk } = this.#options;
    const hasMoved = this.#binding !== null && this.#binding.table !== table.id;
    const file = this.#file;
    const text = `${JSON.stringify(binding)}\n`;
    try {
      // Adoption raises a restored arbiter, but its write count stays behind the previous table's.
      if (hasMoved || (table.restored && this.#isFirstRecord)) clearArbiterVersions(stateDir, disk);
      replaceDurably({ file, temporary: `${file}.tmp`, text, description: 'the table' }, disk);
    } catch (cause) {
      throw new BatonError('GuardRefused', `this node signs nothing: ${file} cannot be written.`, {
        cause,
        fix: 'Check the free space and permissions of that folder.',
      });
    }
    this.#binding = binding;
    this.#recordedTable = table.id;
    return binding;
  }
}
