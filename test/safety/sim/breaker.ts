import { unmarshall } from '@aws-sdk/util-dynamodb';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { breaker } from '../../../cli/commands/breaker/breaker.ts';
import { findFreeze } from '../../../core/failover/limits/breaker.ts';
import { createClients } from './cloud/clients.ts';
import { validator } from './enrolment.ts';
import { tableName } from './node/guard-run.ts';
import { Proc } from './node/proc.ts';
import type { TableWrite } from './cloud/table.ts';
import { connected, type Caller } from './cloud/network.ts';
import type { World } from './world.ts';

/**
 * The circuit breaker in the simulator: freezing the fleet, clearing it, and tracking how long it
 * is frozen.
 */

const retryMs = 500;

/**
 * The survey detects a slashing. It retries until the table has the record, as the next survey
 * would.
 */
export const suspectAfter = (world: World, afterMs: number): void => {
  const { scheduler, wire, services } = world;
  const caller: Caller = {
    proc: new Proc(scheduler, 'survey', { rate: 1, aheadMs: 0 }),
    actor: 'Survey',
    arn: 'arn:aws:sts::123456789012:assumed-role/baton-Survey/lambda',
    timeoutMs: 3_000,
    line: () => connected,
  };
  const records = createRecords({
    client: createClients(wire, services, caller).dynamo,
    table: tableName,
  });
  const suspect = (): void => {
    const suspicion = {
      kind: 'slashed' as const,
      validator,
      what: 'Evidence of two votes at one height.',
      by: 'survey',
      atMs: 0,
    };
    records.suspect(suspicion).catch(() => {
      scheduler.after(retryMs, 'survey', suspect);
    });
  };
  scheduler.after(afterMs, 'survey', suspect);
};

/**
 * An operator has checked the chain and clears the open suspicions. A failure is left to the next
 * try.
 */
export const clearBreaker = async (world: World, by: string): Promise<void> => {
  const context = world.operators.createContext(by);
  try {
    const frozen = findFreeze(await context.records.readBreaker());
    if (frozen?.last === undefined || frozen.last === null) return;
    await breaker(context, {
      clear: String(frozen.last),
      reason: 'The evidence is of another validator.',
    });
  } catch (error) {
    world.log(`The breaker stays as it is: ${(error as Error).name}.`);
  }
};

/** Tracks since when the fleet is frozen, from the writes to the table. */
export class Freeze {
  #last = 0;
  #through = 0;
  #sinceMs: number | null = null;

  onWrite(write: TableWrite, nowMs: number): void {
    if (!write.after || !write.pk.startsWith('breaker#')) return;
    const item = unmarshall(write.after) as { last?: number; through?: number };
    this.#last = item.last ?? this.#last;
    this.#through = item.through ?? this.#through;
    const frozen = this.#last > this.#through;
    this.#sinceMs = frozen ? (this.#sinceMs ?? nowMs) : null;
  }

  /** How long it has been frozen, or null. */
  forMs(nowMs: number): number | null {
    return this.#sinceMs === null ? null : nowMs - this.#sinceMs;
  }
}
