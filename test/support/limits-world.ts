import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Limits } from '../../adapters/aws/hourly-limit.ts';
import { Table } from '../safety/sim/table.ts';

/** The count of failovers as the table keeps it: the real adapter over a table in this process. */

export class LimitsWorld {
  readonly table = new Table(() => undefined);
  /** So many of a chain may start by themselves within an hour. */
  most = 5;

  /** @param up throws when the table gives no answer. One for each process. */
  make(up: (service: string) => void): Limits {
    const send = async (command: {
      readonly constructor: { readonly name: string };
      readonly input: Record<string, unknown>;
    }): Promise<unknown> => {
      up('limits');
      // As over a network: others read and write meanwhile.
      await Promise.resolve();
      return this.table.handle(
        command.constructor.name.replace(/Command$/, ''),
        command.input,
        'a function',
        null,
      );
    };
    return new Limits({ client: { send } as unknown as DynamoDBClient, table: 'baton' }, this.most);
  }
}
