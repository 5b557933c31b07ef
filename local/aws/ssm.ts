import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { z } from 'zod';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { type Machines, recordOf } from '../machines.ts';
import { ServiceError, textOf, type Caller, type Service } from './server.ts';
import { CommandLog, type SentCommand } from './ssm-commands.ts';

/**
 * SSM Run Command: holds parameters to the document, runs the document's script on the machine, and
 * tells no more than the service would. And Parameter Store, as far as a function reads a secret
 * from it.
 */

const documentSchema = z.strictObject({
  schemaVersion: z.literal('2.2'),
  description: z.string(),
  parameters: z.record(
    z.string(),
    z.strictObject({
      type: z.literal('String'),
      description: z.string(),
      allowedPattern: z.string(),
      interpolationType: z.literal('ENV_VAR'),
    }),
  ),
  mainSteps: z.tuple([
    z.strictObject({
      name: z.string(),
      action: z.literal('aws:runShellScript'),
      precondition: z.strictObject({
        StringEquals: z.tuple([z.literal('platformType'), z.literal('Linux')]),
      }),
      inputs: z.strictObject({
        timeoutSeconds: z.number().int().min(5).max(3_600),
        runCommand: z.array(z.string()).min(1),
      }),
    }),
  ]),
});
export type SsmDocument = z.infer<typeof documentSchema>;

/** A document, checked: the agent itself would let many of its mistakes pass. @throws ZodError. */
export const documentOf = (content: unknown): SsmDocument => documentSchema.parse(content);
/** @throws ZodError. */
export const documentIn = (text: string): SsmDocument => documentOf(parse(text));

export const readDocument = (file: string): SsmDocument => documentIn(readFileSync(file, 'utf8'));

/** What the document runs on the node. */
export const scriptOf = (document: SsmDocument): string =>
  document.mainSteps[0].inputs.runCommand.join('\n');

/**
 * @throws ServiceError InvalidParameters as SendCommand does; unknown and missing parameters are
 * refused too.
 */
export const checkParameters = (
  document: SsmDocument,
  given: Readonly<Record<string, readonly string[]>>,
): Record<string, string> => {
  const wrong = (message: string): never => {
    throw new ServiceError('InvalidParameters', message);
  };
  for (const name of Object.keys(given)) {
    if (!document.parameters[name]) wrong(`parameter ${name} is not of this document`);
  }
  return Object.fromEntries(
    Object.entries(document.parameters).map(([name, { allowedPattern }]) => {
      const value = given[name]?.[0] ?? wrong(`parameter ${name} is missing`);
      if (!new RegExp(allowedPattern).test(value)) {
        wrong(`parameter ${name} does not match ${allowedPattern}`);
      }
      return [name, value];
    }),
  );
};

/** An encrypted parameter, and who may read it. */
export interface SecureParameter {
  readonly name: string;
  readonly value: string;
  readonly key: string;
  readonly readers: readonly string[];
}

/**
 * What an agent does with one command, as agents were seen to do: run it when the service has given
 * it up already, or once more than it tells.
 */
export interface AgentWhim {
  readonly lateMs?: number;
  readonly times?: number;
}

export interface LocalSsmOptions {
  readonly machines: Machines;
  /** Asked for each command. */
  readonly whim?: (of: { readonly node: string; readonly document: string }) => AgentWhim;
  readonly clock: Clock;
  readonly documents: Readonly<Record<string, SsmDocument>>;
  /** How long GetCommandInvocation does not know a new command, in milliseconds. */
  readonly visibleAfterMs: number;
  /** From SendCommand until the agent begins it. */
  readonly beginsAfterMs?: number | undefined;
  readonly parameters?: readonly SecureParameter[];
  /** Ends what is waited for: no machine is reached after it. */
  readonly signal?: AbortSignal;
}

const waitReachableMs = durationMs(100);

export class LocalSsm implements Service {
  readonly target = 'AmazonSSM';
  readonly #options: LocalSsmOptions;
  readonly #commands: CommandLog;

  constructor(options: LocalSsmOptions) {
    this.#options = options;
    this.#commands = new CommandLog(() => options.clock.monotonicMs(), options.visibleAfterMs);
  }

  async #run(
    command: SentCommand,
    script: string,
    env: Record<string, string>,
    limits: { deliveryMs: number; runMs: number },
  ): Promise<void> {
    const { machines, clock, whim, signal, beginsAfterMs = 0 } = this.#options;
    const machine = machines.get(command.node);
    const { lateMs = 0, times = 1 } =
      whim?.({ node: command.node, document: command.document }) ?? {};
    if (machine === undefined || machine.state() === 'terminated') {
      this.#commands.end(command, 'Undeliverable');
      return;
    }
    if (beginsAfterMs > 0) await clock.sleep(durationMs(beginsAfterMs));
    // The service waits for the time to deliver and the time to run.
    while (!machine.reachable()) {
      if (signal?.aborted) return;
      if (clock.monotonicMs() - command.sentMs > limits.deliveryMs + limits.runMs) {
        this.#commands.end(command, 'DeliveryTimedOut');
        return;
      }
      await clock.sleep(waitReachableMs);
    }
    command.isStarted = true;
    if (lateMs > 0) {
      this.#commands.end(command, 'ExecutionTimedOut');
      await clock.sleep(durationMs(lateMs));
    }
    const result = await machine.run(script, env, limits.runMs).catch(() => undefined);
    // A machine that went away while the script ran never responds, so the command times out.
    if (result && machine.reachable()) this.#commands.finish(command, result);
    else this.#commands.end(command, 'ExecutionTimedOut');
    for (let time = 1; time < times; time += 1) {
      await machine.run(script, env, limits.runMs).catch(() => undefined);
    }
  }

  #sendCommand(input: Record<string, unknown>): unknown {
    const name = textOf(input, 'DocumentName');
    const document = this.#options.documents[name];
    if (!document) throw new ServiceError('InvalidDocument', `document ${name} does not exist`);
    const nodes = (input['InstanceIds'] ?? []) as string[];
    const node = nodes[0];
    if (nodes.length !== 1 || node === undefined || !this.#options.machines.get(node)) {
      throw new ServiceError('InvalidInstanceId', `instance ${nodes.join(', ')} is not registered`);
    }
    const parameters = checkParameters(
      document,
      (input['Parameters'] ?? {}) as Record<string, string[]>,
    );
    const env = Object.fromEntries(
      Object.entries(parameters).map(([key, value]) => [`SSM_${key}`, value]),
    );
    const [step] = document.mainSteps;
    const limits = {
      deliveryMs: Number(input['TimeoutSeconds'] ?? 3_600) * 1_000,
      runMs: step.inputs.timeoutSeconds * 1_000,
    };
    const id = [4, 2, 2, 2, 6].map((bytes) => randomHex(bytes)).join('-');
    return this.#commands.send(
      id,
      input,
      (command) => void this.#run(command, scriptOf(document), env, limits),
    );
  }

  /**
   * Who may not read is told so before whether it is there. Without WithDecryption there is nothing
   * to be read in it.
   */
  #getParameter(input: Record<string, unknown>, caller: Caller): unknown {
    const name = textOf(input, 'Name');
    const found = this.#options.parameters?.find((one) => one.name === name);
    if (found && !found.readers.includes(caller.arn)) {
      throw new ServiceError(
        'AccessDeniedException',
        `User: ${caller.arn} is not authorized to perform: ssm:GetParameter`,
      );
    }
    if (!found) throw new ServiceError('ParameterNotFound', '');
    const value =
      input['WithDecryption'] === true
        ? found.value
        : Buffer.from(randomHex(64), 'hex').toString('base64');
    return {
      Parameter: { Name: name, Type: 'SecureString', Value: value, Version: 1, DataType: 'text' },
    };
  }

  #getDocument(input: Record<string, unknown>): unknown {
    const name = textOf(input, 'Name');
    const document = this.#options.documents[name];
    if (!document) throw new ServiceError('InvalidDocument', `document ${name} does not exist`);
    return {
      Name: name,
      DocumentFormat: 'JSON',
      DocumentVersion: '1',
      Content: JSON.stringify(document),
    };
  }

  #describeAgents(input: Record<string, unknown>): unknown {
    const [filter] = (input['Filters'] ?? []) as { Key: string; Values: string[] }[];
    if (filter?.Key !== 'InstanceIds') {
      throw new ServiceError(
        'InvalidInstanceInformationFilterValue',
        'only InstanceIds is served here',
      );
    }
    const known = filter.Values.flatMap((id) => {
      const machine = this.#options.machines.get(id);
      const IamRole = id.startsWith('mi-') ? recordOf(this.#options.machines, id).role : undefined;
      return machine
        ? [
            {
              InstanceId: id,
              IamRole,
              AgentVersion: '3.3.2746.0',
              PingStatus: machine.reachable() ? 'Online' : 'ConnectionLost',
            },
          ]
        : [];
    });
    return { InstanceInformationList: known };
  }

  async handle(action: string, input: Record<string, unknown>, caller: Caller): Promise<unknown> {
    if (action === 'GetParameter') return this.#getParameter(input, caller);
    if (action === 'DescribeParameters') {
      const { parameters = [] } = this.#options;
      return {
        Parameters: parameters.map(({ name, key }) => ({
          Name: name,
          Type: 'SecureString',
          KeyId: key,
        })),
      };
    }
    if (action === 'SendCommand') return this.#sendCommand(input);
    if (action === 'ListCommands') return this.#commands.list(input);
    if (action === 'GetCommandInvocation') return this.#commands.getInvocation(input);
    if (action === 'GetDocument') return this.#getDocument(input);
    if (action === 'DescribeInstanceInformation') return this.#describeAgents(input);
    throw new ServiceError('UnknownOperationException', `ssm:${action} is not served here`);
  }
}
