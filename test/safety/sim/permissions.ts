import { ServiceError } from '../../../local/aws/server.ts';
import type { Input } from './clients.ts';

/** What IAM allows people, as far as the simulator holds them to it. */

export const functionArn = (name: string): string =>
  `arn:aws:sts::123456789012:assumed-role/baton-${name}/lambda`;

export const denied = ({ actor }: { actor: string }, action: string): ServiceError =>
  new ServiceError('AccessDeniedException', `${actor} may not ${action}`);

/**
 * People only read, but that they end a quarantine, begin and end a freeze, lift a limit, and adopt
 * a restored table. Of what waits for them they read only named fields, none of which is the task
 * token.
 */
export const mayPerson = (action: string, input: Input): boolean => {
  const { pk: { S: pk = '' } = {} } = (input['Key'] ?? input['Item'] ?? {}) as {
    pk?: { S?: string };
  };
  const names = Object.values((input['ExpressionAttributeNames'] ?? {}) as Record<string, string>);
  const whole = input['ProjectionExpression'] === undefined;
  if (action === 'PutItem') {
    const items = ['breaker#clearance', 'breaker#suspicions', 'table'];
    return items.includes(pk) || pk.startsWith('quarantine#') || pk.startsWith('breaker#lifted#');
  }
  if (action === 'DescribeTable') return true;
  if (action === 'Scan') return !whole && !names.includes('token');
  if (action === 'BatchGetItem') return !JSON.stringify(input).includes('"approval#');
  return (
    action === 'GetItem' && (!pk.startsWith('approval#') || (!whole && !names.includes('token')))
  );
};
