import * as z from 'zod';
import type { PowerRequest } from '../../../core/safety/power-proof.ts';
import { itemKeys, putItem, readParsed, type Table } from './items.ts';

type SightingKey = Pick<PowerRequest, 'validator' | 'node' | 'term'> & { readonly part?: string };

const sighting = z.looseObject({ node: z.string() });

/**
 * Records that a machine was seen powered on after the term was taken, so that a later report of
 * "off" shows a real transition. Stored next to the term's fence command.
 */
export class PowerSightings {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  #partitionKey({ validator, term, part }: SightingKey): string {
    return [itemKeys.fence(validator, term), 'power', ...(part === undefined ? [] : [part])].join(
      '#',
    );
  }

  /** @throws BatonError LeaseUnreachable. */
  async record(key: SightingKey, signal: AbortSignal): Promise<void> {
    await putItem(this.#table, this.#partitionKey(key), { node: key.node }, null, signal);
  }

  /** @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async has(key: SightingKey, signal: AbortSignal): Promise<boolean> {
    const stored = await readParsed(this.#table, this.#partitionKey(key), sighting, signal);
    return stored?.node === key.node;
  }
}
