import type { AccessRequest, Context, Identity } from '../ask.ts';
import { attributes, custody, stateMachine, table, type Denied } from './names.ts';

/** Builds the tables of denied calls. */

export type Call = Omit<AccessRequest, 'who'>;

export const call = (action: string, resource: string, context?: Context): Call => ({
  action,
  resource,
  ...(context && { context }),
});
export const onTable = (action: string, context?: Context): Call =>
  call(`dynamodb:${action}`, table, context);
export const onCustodyKey = (action: string, context?: Context): Call =>
  call(`kms:${action}`, custody, context);

export const startFailover = call('states:StartExecution', stateMachine);
export const completeTask = call('states:SendTaskSuccess', '*');

const termAttributes = ['validator', 'attempt', 'version', 'term', 'phase', 'claim'];
/** Writes the attributes that taking a term writes, and `extra`. */
export const writeTerm = (key: string, ...extra: string[]): Call =>
  onTable('UpdateItem', attributes(key, ...termAttributes, ...extra));

/** @param calls Each key says what the call would achieve if it were allowed. */
export const deniedTo = (
  who: Identity,
  calls: Readonly<Record<string, Call>>,
  deployment?: Denied['in'],
): Denied[] =>
  Object.entries(calls).map(([why, request]) => ({
    who,
    ...request,
    why,
    ...(deployment && { in: deployment }),
  }));
