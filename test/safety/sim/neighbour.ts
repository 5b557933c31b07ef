import { marshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { validatorId, type NodeId } from '../../../core/safety/ids.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { makeLease, makeReport } from '../../support/core.ts';
import type { World } from './world.ts';

/**
 * A second validator on the same machines. It is a model, not Baton's code: it signs while its
 * holder's machine runs, and writes the items that its guard and Watch would. It never fails over.
 */

export const neighbourId = validatorId.parse('hub-2');

const tickMs = 500;
const reportMs = 5_000;
/** About as long as Watch takes for a silent holder. */
const verdictMs = 4_500;

export class Neighbour {
  /** How long it has not signed since it was added. */
  downtimeMs = 0;
  readonly #world: World;
  #holder: NodeId;
  #sequence = 0;
  #reportedMs = -Infinity;
  #signedMs: number;

  constructor(world: World, holder: NodeId) {
    this.#world = world;
    this.#holder = holder;
    this.#signedMs = world.scheduler.nowMs;
    const config: ValidatorConfig = { ...world.config, id: neighbourId };
    this.#put(itemKeys.config(neighbourId), { config, hash: hashJson(config) });
    this.#put(itemKeys.neighbours(world.config.id), { version: 1, validators: [neighbourId] });
    this.moveTo(holder);
    this.#tick();
  }

  moveTo(holder: NodeId): void {
    this.#holder = holder;
    const lease = makeLease({ validator: neighbourId, holder, candidate: holder });
    this.#put(itemKeys.lease(neighbourId), lease);
  }

  /** Bypasses the checker, which follows one validator. */
  #put(pk: string, value: object): void {
    this.#world.table.items.set(pk, marshall({ ...value, pk }, { removeUndefinedValues: true }));
  }

  #tick(): void {
    const { scheduler, table } = this.#world;
    const { nowMs } = scheduler;
    const machine = this.#world.machine(this.#holder);
    if (machine.up && !machine.frozen) this.#signedMs = nowMs;
    else this.downtimeMs += tickMs;
    if (machine.reachable && nowMs - this.#reportedMs >= reportMs) {
      this.#reportedMs = nowMs;
      this.#sequence += 1;
      const fields = { validator: neighbourId, node: this.#holder, sequence: this.#sequence };
      this.#put(itemKeys.node(neighbourId, this.#holder), makeReport({ ...fields, armed: false }));
    }
    const watchKey = itemKeys.watch(neighbourId, homeVantage);
    if (nowMs - this.#signedMs < verdictMs) table.items.delete(watchKey);
    else this.#put(watchKey, { samples: [], state: 'failing', episode: 'e', paged: false });
    scheduler.after(tickMs, 'neighbour', () => {
      this.#tick();
    });
  }
}
