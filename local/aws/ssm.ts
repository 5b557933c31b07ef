import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { z } from 'zod';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { type LocalMachine, type Machines, getMachineRecord } from '../machines.ts';
import { ServiceError, getText, type Caller, type Service } from './server.ts';
import { CommandLog, type SentCommand } from './ssm-commands.ts';

/**
 * A fake SSM Run Command. It validates parameters against the document, runs the document's script
 * on the machine, and reports no more than the real service would. It also serves the Parameter
 * Store calls that functions use to read secrets.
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

/** Validates a document more strictly than the agent would. @throws ZodError. */
export const parseDocument = (content: unknown): SsmDocument => documentSchema.parse(content);
/** @throws ZodError. */
export const parseDocumentYaml = (text: string): SsmDocument => parseDocument(parse(text));

export const readDocument = (file: string): SsmDocument =>
  parseDocumentYaml(readFileSync(file, 'utf8'));

/** The script that the document runs on the node. */
export const getScript = (document: SsmDocument): string =>
  document.mainSteps[0].inputs.runCommand.join('\n');

/**
 * @throws ServiceError InvalidParameters, as SendCommand does. Unknown and missing parameters are
 * rejected too.
 */
export const checkParameters = (
  document: SsmDocument,
  given: Readonly<Record<string, readonly string[]>>,
): Record<string, string> => {
  const reject = (message: string): never => {
    throw new ServiceError('InvalidParameters', message);
  };
  for (const name of Object.keys(given)) {
    if (!document.parameters[name]) reject(`parameter ${name} is not of this document`);
  }
  return Object.fromEntries(
    Object.entries(document.parameters).map(([name, { allowedPattern }]) => {
      const value = given[name]?.[0] ?? reject(`parameter ${name} is missing`);
      if (!new RegExp(allowedPattern).test(value)) {
        reject(`parameter ${name} does not match ${allowedPattern}`);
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
 * Misbehaviour seen in real agents: running a command after the service has timed it out, or
 * running it more often than reported.
 */
export interface AgentQuirk {
  readonly lateMs?: number;
  readonly times?: number;
}

export interface LocalSsmOptions {
  readonly machines: Machines;
  /** Called for each command. */
  readonly whim?: (command: { readonly node: string; readonly document: string }) => AgentQuirk;
  readonly clock: Clock;
  readonly documents: Readonly<Record<string, SsmDocument>>;
  /** How long GetCommandInvocation does not know a new command, in milliseconds. */
  readonly visibleAfterMs: number;
  /** The delay from SendCommand until the agent starts the command. */
  readonly beginsAfterMs?: number | undefined;
  readonly parameters?: readonly SecureParameter[];
  /** Aborts all waiting. No machine is reached afterwards. */
  readonly signal?: AbortSignal;
}

const waitReachableMs = durationMs(100);
/** An agent runs this many commands at once. As many again can wait, and it turns further ones back. */
const agentWorkers = 5;

export class LocalSsm implements Service {
  readonly target = 'AmazonSSM';
  readonly #options: LocalSsmOptions;
  readonly #commands: CommandLog;
  /** The commands that the agents have accepted and not finished, oldest first. */
  readonly #accepted = new Set<SentCommand>();

  constructor(options: LocalSsmOptions) {
    this.#options = options;
    this.#commands = new CommandLog(() => options.clock.monotonicMs(), options.visibleAfterMs);
  }

  /** SSM knows a machine only once its agent has registered. */
  #findRegistered(id: string): LocalMachine | undefined {
    const { machines, clock } = this.#options;
    const { agentWakesMs = -Infinity } = getMachineRecord(machines, id);
    return clock.monotonicMs() < agentWakesMs ? undefined : machines.get(id);
  }

  #listAccepted({ node }: SentCommand): SentCommand[] {
    return [...this.#accepted].filter((command) => command.node === node);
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
    // The service waits for the delivery timeout plus the execution timeout.
    while (!machine.reachable() || this.#listAccepted(command).length >= 2 * agentWorkers) {
      if (signal?.aborted) return;
      if (clock.monotonicMs() - command.sentMs > limits.deliveryMs + limits.runMs) {
        this.#commands.end(command, 'DeliveryTimedOut');
        return;
      }
      await clock.sleep(waitReachableMs);
    }
    command.isStarted = true;
    this.#accepted.add(command);
    // A waiting command has no age limit, and outlasts a loss of power.
    while (this.#listAccepted(command).indexOf(command) >= agentWorkers || !machine.reachable()) {
      if (signal?.aborted) return;
      await clock.sleep(waitReachableMs);
    }
    if (lateMs > 0) {
      this.#commands.end(command, 'ExecutionTimedOut');
      await clock.sleep(durationMs(lateMs));
    }
    const result = await machine
      .run(script, env, limits.runMs)
      .catch(logAndReturn('Running an SSM script', undefined));
    this.#accepted.delete(command);
    // A machine that went away while the script ran never responds, so the command times out.
    if (result && machine.reachable()) this.#commands.finish(command, result);
    else this.#commands.end(command, 'ExecutionTimedOut');
    for (let time = 1; time < times; time += 1) {
      await machine
        .run(script, env, limits.runMs)
        .catch(logAndReturn('Running an SSM script', undefined));
    }
  }

  #sendCommand(input: Record<string, unknown>): unknown {
    const name = getText(input, 'DocumentName');
    const document = this.#options.documents[name];
    if (!document) throw new ServiceError('InvalidDocument', `document ${name} does not exist`);
    const nodes = (input['InstanceIds'] ?? []) as string[];
    const node = nodes[0];
    if (nodes.length !== 1 || node === undefined || !this.#findRegistered(node)) {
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
      (command) => void this.#run(command, getScript(document), env, limits),
    );
  }

  /** Checks the caller's permission. Without WithDecryption, the value is unreadable. */
  #getParameter(input: Record<string, unknown>, caller: Caller): unknown {
    const name = getText(input, 'Name');
    const parameter = this.#options.parameters?.find((candidate) => candidate.name === name);
    if (parameter && !parameter.readers.includes(caller.arn)) {
      throw new ServiceError(
        'AccessDeniedException',
        `User: ${caller.arn} is not authorized to perform: ssm:GetParameter`,
      );
    }
    if (!parameter) throw new ServiceError('ParameterNotFound', '');
    const value =
      input['WithDecryption'] === true
        ? parameter.value
        : Buffer.from(randomHex(64), 'hex').toString('base64');
    return {
      Parameter: { Name: name, Type: 'SecureString', Value: value, Version: 1, DataType: 'text' },
    };
  }

  #getDocument(input: Record<string, unknown>): unknown {
    const name = getText(input, 'Name');
    const document = this.#options.documents[name];
    if (!document) throw new ServiceError('InvalidDocument', `document ${name} does not exist`);
    return {
      Name: name,
      DocumentFormat: 'JSON',
      DocumentVersion: '1',
      // CloudFormation turns the numbers of a document into strings.
      Content: JSON.stringify(document, (_, value: unknown) =>
        typeof value === 'number' ? String(value) : value,
      ),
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
    const agents = filter.Values.flatMap((id) => {
      const machine = this.#findRegistered(id);
      const IamRole = id.startsWith('mi-')
        ? getMachineRecord(this.#options.machines, id).role
        : undefined;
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
    return { InstanceInformationList: agents };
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
