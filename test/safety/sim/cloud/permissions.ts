import { ServiceError } from '../../../../local/aws/server.ts';
import type { Input } from './clients.ts';

/** The part of the operators' IAM permissions that the simulator enforces. */

export const functionArn = (name: string): string =>
  `arn:aws:sts::123456789012:assumed-role/baton-${name}/lambda`;

export const denied = ({ actor }: { actor: string }, action: string): ServiceError =>
  new ServiceError('AccessDeniedException', `${actor} may not ${action}`);

/**
 * Operators may only read, except to pause, end a quarantine, start or end a freeze, lift a limit,
 * and adopt a restored table. Of a pending request they may read only named fields, never the task
 * token. A custodian may also write the configuration.
 */
export const isAllowedForOperator = (action: string, input: Input, arn: string): boolean => {
  const { pk: { S: pk = '' } = {} } = (input['Key'] ?? input['Item'] ?? {}) as {
    pk?: { S?: string };
  };
  const names = Object.values((input['ExpressionAttributeNames'] ?? {}) as Record<string, string>);
  const isWholeItem = input['ProjectionExpression'] === undefined;
  if (arn.includes('/custodian/') && !pk.startsWith('approval#')) return true;
  if (action === 'PutItem') {
    const items = ['breaker#clearance', 'breaker#suspicions', 'table'];
    return items.includes(pk) || /^(pause|quarantine|breaker#lifted)#/.test(pk);
  }
  if (action === 'DeleteItem') return pk.startsWith('pause#');
  if (action === 'DescribeTable') return true;
  if (action === 'Scan') return !isWholeItem && !names.includes('token');
  if (action === 'BatchGetItem') return !JSON.stringify(input).includes('"approval#');
  return (
    action === 'GetItem' &&
    (!pk.startsWith('approval#') || (!isWholeItem && !names.includes('token')))
  );
};
