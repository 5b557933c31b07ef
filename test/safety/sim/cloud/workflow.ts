import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadDefinition } from '../../../../local/asl/definition.ts';
import type { TaskCall } from '../../../../local/asl/interpreter.ts';
import type { TaskReply } from '../../../../local/asl/tokens.ts';
import type { Faults } from '../faults/faults.ts';
import { functionNames, topic, type Lambda } from './lambda.ts';
import type { Wire } from './network.ts';

/** The real state machine, and which of its final states must alert an operator. */

const functionArn = (name: string): string =>
  `arn:aws:lambda:us-east-1:123456789012:function:${name}`;
export const definition = loadDefinition(
  readFileSync(
    join(import.meta.dirname, '..', '..', '..', '..', 'statemachines', 'failover.asl.json'),
    'utf8',
  ),
  {
    TopicArn: topic,
    CanaryValidators: 'none',
    ...Object.fromEntries(functionNames.map((name) => [`${name}FunctionArn`, functionArn(name)])),
  },
);
export const endStates: ReadonlySet<string> = new Set(
  Object.entries(definition.States).flatMap(([name, { Type }]) => (Type === 'Fail' ? [name] : [])),
);

const mayBeSilent: readonly string[] = [
  'StaleTerm',
  'PlanChanged',
  'ApprovalInvalid',
  'Denied',
  'Joined',
  'Replaced',
  'Refused',
];
/** The final states that follow TakeTerm, or that otherwise need an operator. */
export const alertingEnds: ReadonlySet<string> = new Set(
  [...endStates].filter((name) => !mayBeSilent.includes(name)),
);

/** Runs one task of an execution, with the fault that is drawn for it. */
export const runTask = async (
  {
    faults,
    lambda,
    wire,
  }: { readonly faults: Faults; readonly lambda: Lambda; readonly wire: Wire },
  call: TaskCall,
  publish: (input: Readonly<Record<string, unknown>>) => unknown,
): Promise<TaskReply> => {
  const fault = faults.draw(`task ${call.state}`, 'task')[0];
  const args = call.args as Record<string, unknown>;
  if (call.resource === 'arn:aws:states:::sns:publish') {
    const outage = wire.outages.draw('sns', 'workflow');
    if (outage === 'lose') publish(args);
    if (outage !== undefined || (fault !== undefined && fault !== 'slow' && fault !== 'twice')) {
      return { ok: false, error: 'SNS.InternalErrorException', cause: 'down' };
    }
    return { ok: true, result: publish(args) };
  }
  const name = String(args['FunctionName']).split(':').at(-1) ?? '';
  return lambda.invoke(name, args['Payload'], fault);
};
