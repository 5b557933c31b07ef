import * as z from 'zod';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  fenceProgress,
  type FenceProgress,
} from '../../../core/failover/fencing/fence-progress.ts';
import { powerCut, type PowerCut } from '../../../core/failover/fencing/power-on.ts';
import { sharedPower, type SharedPower } from '../../../core/failover/fencing/shared-power.ts';
import { stopLoss, type StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import { listMachines, listValidatorsOn } from '../../../core/failover/placement/machines.ts';
import { validatorId, type NodeId, type Term, type ValidatorId } from '../../../core/safety/ids.ts';
import { mapConcurrently } from '../../os/map-concurrently.ts';
import { absent, itemKeys, noLaterTerm, putIf, putItem, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const neighbourList = z.object({ version: z.number(), validators: z.array(validatorId) });
const maxConcurrentWrites = 20;
/** Under a key that both Fence and Rejoin may write. No validator has the empty id. */
const sharedPowerKey = (switchKey: string): string => `fence##cut#${switchKey}`;
/** Under `config#`, which RequestApproval may read. */
const stopLossKey = (node: NodeId): string => `config##stop-loss#${node}`;

/** The items that decide when a machine is powered off and on. */
export class MachineRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /**
   * The validators that share a machine with this one, or once did. Their configurations show which
   * still do.
   */
  async readNeighbours(validator: ValidatorId, signal?: AbortSignal): Promise<ValidatorId[]> {
    const stored = await readParsed(
      this.#table,
      itemKeys.neighbours(validator),
      neighbourList,
      signal,
    );
    return stored?.validators ?? [];
  }

  /**
   * Records which of these validators share a machine. It only adds, so a caller with an older view
   * of the fleet does no harm.
   */
  async addNeighbours(fleet: readonly ValidatorConfig[], signal?: AbortSignal): Promise<void> {
    const shared = listMachines(fleet).flatMap((machine) => {
      const users = listValidatorsOn([machine]);
      return users.length > 1 ? users.map((validator) => ({ validator, users })) : [];
    });
    const byValidator = Map.groupBy(shared, ({ validator }) => validator);
    await mapConcurrently([...byValidator], maxConcurrentWrites, async ([validator, machines]) => {
      const pk = itemKeys.neighbours(validator);
      const prepare = async (): Promise<ConditionalPut | null> => {
        const stored = await readParsed(this.#table, pk, neighbourList, signal);
        const known = stored?.validators ?? [];
        const validators = [
          ...new Set([...known, ...machines.flatMap(({ users }) => users)]),
        ].filter((id) => id !== validator);
        if (validators.length === known.length) return null;
        const version = (stored?.version ?? 0) + 1;
        return { item: { version, validators }, condition: sameVersion(stored) };
      };
      await readModifyWrite(this.#table, pk, prepare, { signal });
    });
  }

  readProgress(
    validator: ValidatorId,
    term: Term,
    signal?: AbortSignal,
  ): Promise<FenceProgress | undefined> {
    return readParsed(this.#table, itemKeys.fenceProgress(validator, term), fenceProgress, signal);
  }

  async writeProgress(
    validator: ValidatorId,
    term: Term,
    progress: FenceProgress,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(this.#table, itemKeys.fenceProgress(validator, term), progress, null, signal);
  }

  readSharedPower(switchKey: string, signal?: AbortSignal): Promise<SharedPower | undefined> {
    return readParsed(this.#table, sharedPowerKey(switchKey), sharedPower, signal);
  }

  /** Returns false unless the record directly follows the stored version. */
  writeSharedPower(switchKey: string, record: SharedPower, signal?: AbortSignal): Promise<boolean> {
    const condition = record.version === 1 ? absent : sameVersion({ version: record.version - 1 });
    return putIf(this.#table, sharedPowerKey(switchKey), record, condition, signal);
  }

  /** As of the instance's last fence test, in whose record earlier releases reject a new field. */
  readStopLoss(node: NodeId, signal?: AbortSignal): Promise<StopLoss | undefined> {
    return readParsed(this.#table, stopLossKey(node), stopLoss, signal);
  }

  async writeStopLoss(node: NodeId, loss: StopLoss, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, stopLossKey(node), loss, null, signal);
  }

  /** The last time that Baton switched this node off. */
  readCut(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<PowerCut | undefined> {
    return readParsed(this.#table, itemKeys.powerCut(validator, node), powerCut, signal);
  }

  /** Has no effect if the record of a later term is stored. */
  async writeCut(
    validator: ValidatorId,
    node: NodeId,
    cut: PowerCut,
    signal?: AbortSignal,
  ): Promise<void> {
    const pk = itemKeys.powerCut(validator, node);
    await putItem(this.#table, pk, cut, noLaterTerm(cut.term), signal);
  }
}
