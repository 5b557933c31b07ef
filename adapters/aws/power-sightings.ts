import * as z from 'zod';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import { keyOf, putItem, readParsed, type Table } from './items.ts';

type Of = Pick<PowerRequest, 'validator' | 'node' | 'term'> & { readonly part?: string };

const sighting = z.looseObject({ node: z.string() });

/**
 * Beside the fence command of the same term: a machine was called on since the term was taken, so
 * what is called off later has gone off.
 */
export class PowerSightings {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  #keyOf({ validator, term, part }: Of): string {
    return [keyOf.fence(validator, term), 'power', ...(part === undefined ? [] : [part])].join('#');
  }

  /** @throws BatonError LeaseUnreachable. */
  async record(of: Of, signal: AbortSignal): Promise<void> {
    await putItem(this.#table, this.#keyOf(of), { node: of.node }, null, signal);
  }

  /** @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async has(of: Of, signal: AbortSignal): Promise<boolean> {
    const found = await readParsed(this.#table, this.#keyOf(of), sighting, signal);
    return found?.node === of.node;
  }
}
