import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { Table } from '../../adapters/aws/stores/items.ts';
import { Table as SimulatedTable } from '../safety/sim/cloud/table.ts';

/** The simulator's table behind a client that responds at once, for the items of duty health. */
export const createFakeHealthTable = (mustBeUp: (service: string) => void): Table => {
  const table = new SimulatedTable(() => undefined);
  const send = async (command: { input: Record<string, unknown> }): Promise<unknown> => {
    mustBeUp('health');
    const action = command.constructor.name.replace(/Command$/, '');
    return table.handle(action, command.input, 'test', null);
  };
  return { client: { send } as unknown as DynamoDBClient, table: 'baton' };
};
