import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Limits } from '../../adapters/aws/stores/hourly-limit.ts';
import { Table } from '../safety/sim/cloud/table.ts';

/** The hourly failover limit: the real adapter over an in-memory table. */

export class FakeLimits {
  readonly table = new Table(() => undefined);
  /** The number of automatic failovers allowed per chain and hour. */
  maxPerHour = 5;
  /** The same for the whole fleet, if not the default. */
  maxInFleet: number | undefined;

  /**
   * Creates the adapter for one process.
   * @param up throws if the test has taken the table down.
   */
  make(up: (service: string) => void): Limits {
    const send = async (command: {
      readonly constructor: { readonly name: string };
      readonly input: Record<string, unknown>;
    }): Promise<unknown> => {
      up('limits');
      // Yield, as a network call would, so that other reads and writes can interleave.
      await Promise.resolve();
      return this.table.handle(
        command.constructor.name.replace(/Command$/, ''),
        command.input,
        'a function',
        null,
      );
    };
    return new Limits(
      { client: { send } as unknown as DynamoDBClient, table: 'baton' },
      this.maxPerHour,
      this.maxInFleet,
    );
  }
}
