import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { EC2Client } from '@aws-sdk/client-ec2';
import { IAMClient } from '@aws-sdk/client-iam';
import type { LambdaClient } from '@aws-sdk/client-lambda';
import { S3Client } from '@aws-sdk/client-s3';
import { SSMClient } from '@aws-sdk/client-ssm';
import { vi } from 'vitest';
import { FenceTester } from '../../../../adapters/aws/fencing/fence-tester.ts';
import { contextFromEnvironment, type Context } from '../../../../cli/operations/context.ts';
import { jo } from '../../../safety/sim/operators.ts';
import { ParameterStore } from '../../../support/aws/parameter-store.ts';
import { createHealthyStack } from '../../../support/cli/healthy-stack.ts';
import type { CommandProcess } from './process.ts';
import type { World } from './world.ts';

/** Connects the commands of the operator's terminal to the world. */

export type Console = Pick<Context, 'output' | 'ask' | 'confirm'>;
type Send = (this: unknown, ...args: unknown[]) => Promise<unknown>;

const adminClients = [CloudFormationClient, EC2Client, IAMClient, S3Client, SSMClient];

export const toSession = (role: string, person = 'robin'): string =>
  `arn:aws:sts::123456789012:assumed-role/baton-${role}/${person}`;

/** Makes every request to AWS or to a vantage go through the process that sends it. */
export const routeRequests = ({ wire }: World, getRunning: () => CommandProcess): void => {
  const call = wire.call.bind(wire);
  wire.call = (caller, request) => {
    const running = caller.proc.name === 'person' ? getRunning() : undefined;
    if (caller.proc !== running?.proc) return call(caller, request);
    const connection = request.service.startsWith('vantage') ? 'chain' : 'aws';
    return running.request(connection, () => running.track('virtual', call(caller, request)));
  };
  // Baton builds these clients itself.
  for (const client of adminClients) {
    const prototype = client.prototype as unknown as { send: Send };
    const { send } = prototype;
    vi.spyOn(prototype, 'send').mockImplementation(function (this: unknown, ...args) {
      const running = getRunning();
      return running.request('aws', () => running.track('real', send.apply(this, args)));
    });
  }
};

const createFenceTester = ({ stack }: World, running: CommandProcess): FenceTester => {
  const invoke = async (payload: Buffer): Promise<object> => {
    const invoked = stack.lambda.invoke('FenceTest', JSON.parse(String(payload)), undefined);
    const reply = await running.track('virtual', invoked);
    return reply.ok ? {} : { FunctionError: 'Unhandled', Payload: Buffer.from(reply.cause) };
  };
  const send = ({ input }: { input: { Payload: Buffer } }) =>
    running.request('aws', () => invoke(input.Payload));
  const client = { send } as unknown as LambdaClient;
  return new FenceTester({ client, clock: running.clock, name: 'baton-fence-test' });
};

/** What the command changes is read from the account. The rest of the stack is healthy. */
const createStackReader = ({ output }: Console): Context['stackReader'] => {
  const real = contextFromEnvironment(output).stackReader;
  return {
    ...createHealthyStack(),
    parameters: (...args) => real.parameters(...args),
    isUpdating: (...args) => real.isUpdating(...args),
    agents: (...args) => real.agents(...args),
    machines: (...args) => real.machines(...args),
  };
};

export const createContext = (
  world: World,
  running: CommandProcess,
  terminal: Console,
  caller: string,
): Context => {
  const { operators } = world.stack;
  const simulated = operators.createContext(caller, running.proc);
  const isCustodian = [toSession('custodian'), toSession('operator')].includes(caller);
  Object.assign(simulated.table.client, { config: { region: async () => 'us-east-1' } });
  return {
    ...simulated,
    ...terminal,
    clock: running.clock,
    // The simulator's custody key knows its custodian under this name.
    keys: isCustodian ? operators.createContext(jo, running.proc).keys : simulated.keys,
    stackReader: createStackReader(terminal),
    secrets: new ParameterStore().secrets(),
    fenceTester: createFenceTester(world, running),
    answers: {
      submit: (decision) =>
        running.request('aws', () => running.track('virtual', simulated.answers.submit(decision))),
    },
    asRole: async (role) => {
      const assumed = world.account.isSet('SingleOperator') ? 'operator' : role;
      return createContext(world, running, terminal, toSession(assumed));
    },
  };
};
