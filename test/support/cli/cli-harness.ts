import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { KMSClient } from '@aws-sdk/client-kms';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { stringify } from 'yaml';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { LimitRecords } from '../../../adapters/aws/stores/hourly-limit.ts';
import { KmsKeys } from '../../../adapters/aws/kms/kms-key.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { createRecords, type Records } from '../../../adapters/aws/stores/records.ts';
import { TableCheck, type TableSafety } from '../../../adapters/aws/stores/table.ts';
import type {
  Execution,
  FullEvent,
  ExecutionSummary,
  WorkflowEvent,
} from '../../../adapters/aws/workflow/workflow.ts';
import { chains } from '../../../chains/queries/index.ts';
import { getChain } from '../../../chains/registries/chains.ts';
import { buildProgram } from '../../../cli/baton.ts';
import type { Context } from '../../../cli/operations/context.ts';
import type { StackReader } from '../../../cli/operations/stack/stack-reader.ts';
import { cliJson } from '../../../cli/program/json.ts';
import { createOutput, type Output } from '../../../cli/io/output.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { localCredentials, startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { Table } from '../../safety/sim/cloud/table.ts';
import { createDecisionClient } from './decision-client.ts';
import { amber, makeReport, robin, yaml, makeConfig, type Change } from '../core.ts';
import { createHealthyStack } from './healthy-stack.ts';
import { noMetrics } from '../aws/fake-metrics.ts';
import { ParameterStore } from '../aws/parameter-store.ts';
import { createRequestClient } from './request-client.ts';
import { VirtualClock } from '../virtual-clock.ts';
import { toStableText } from '../wording.ts';

/**
 * Runs commands against a local table, as an operator would type them. The exported variables hold
 * what the last command printed and did.
 */

export const hub = validatorId.parse('hub-1');
export let dynamo: LocalDynamo;
export let client: DynamoDBClient;
let memory: Table | undefined;
export let dir = '';
let caller = robin;
export let head: number | null = 100;
export let answers: { token: string; answer: Record<string, unknown> }[] = [];
export let started: string[] = [];
export let printedJson: Record<string, unknown> = {};
export let text = '';
let exitCode = 0;
let unreachable = false;
let safety: TableSafety | undefined;
export let notices: Notice[] = [];
/** The executions that Step Functions still has. */
export const executions = new Map<
  string,
  { found: Execution; events: readonly WorkflowEvent[]; full?: readonly FullEvent[] }
>();
/** The result of every ListExecutions call. */
export const listed: ExecutionSummary[] = [];
/** The requests that FenceTest received. */
export const fenceTestRequests: unknown[] = [];
let onFenceTest = async (): Promise<void> => undefined;
/** The inputs of the executions that were started. */
export const inputs: Record<string, unknown>[] = [];
/**
 * What the operator types: `word` at a typed confirmation, and the next of `lines` at each other
 * prompt. When `lines` is empty, the command sees no terminal.
 */
export const typed: { word: string; lines: string[] } = { word: '', lines: [] };
let onProbe: Context['chains']['probe'] | undefined;
let onStart = async (_name: string, _input: Record<string, unknown>): Promise<void> => undefined;

let interrupt = new AbortController();
let terminal = false;
export let parameters = new ParameterStore();
let onSleep = async (): Promise<void> => undefined;
/** KMS for validators' own keys. Every call fails unless a test replaces it. */
let kms: { send: KMSClient['send'] } = { send: () => Promise.reject(new Error('no KMS')) };
/** Overrides for what AWS reports about the stack, which is healthy by default. */
let stackOverrides: Partial<StackReader> = {};
let onConfirm = async (): Promise<boolean> => false;

/** Never waits: each sleep runs `onSleep` and returns immediately. */
class InstantClock extends VirtualClock {
  override async sleep(): Promise<void> {
    await onSleep();
  }
}

const sendAnswer = async (token: string, answer: Record<string, unknown>): Promise<void> => {
  if (unreachable) throw new BatonError('WorkflowFailed', 'no answer', { fix: 'Answer again.' });
  answers.push({ token, answer });
};

/** Only the chain's head is faked, unless a test replaces the probe. */
const createChains = (): Context['chains'] => ({
  ...chains,
  getHead: async () => head,
  probe: (...args) => (onProbe ?? chains.probe)(...args),
});

export const createTestContext = (output: Output): Context => {
  const table = { client, table: 'baton' };
  const approvals = new Approvals(table);
  const clock = new InstantClock();
  const check = new TableCheck(table);
  const whoAmI = async (): Promise<string> => caller;
  const send = async (notice: Notice): Promise<boolean> => {
    if (!unreachable) notices.push(notice);
    return !unreachable;
  };
  const context: Context = {
    table,
    lease: new LeaseStore(table),
    records: createRecords(table),
    limits: new LimitRecords(table),
    arbiter: new ArbiterStore(table),
    members: new MemberStore(table),
    approvals,
    answers: createDecisionClient(
      {
        approvals,
        clock,
        records: createRecords(table),
        chains: createChains(),
        metrics: noMetrics,
        decisionSender: { sendAnswer },
        notify: { send: async () => true },
      },
      whoAmI,
    ),
    clock,
    alertTests: new AlertTests(table),
    fenceTests: new FenceTests(table),
    fenceTester: {
      run: async (request) => {
        if (unreachable) {
          throw new BatonError('CommandFailed', 'no answer', { fix: 'baton doctor' });
        }
        fenceTestRequests.push(request);
        await onFenceTest();
      },
    },
    tableCheck: {
      safety: async (signal) => safety ?? check.safety(signal),
      identity: (signal) => check.identity(signal),
      adoption: (signal) => check.adoption(signal),
      adopt: (next, before) => check.adopt(next, before),
    },
    requests: createRequestClient(whoAmI, () => ({ ...context, notify: { send } })),
    secrets: parameters.secrets(),
    output,
    stackReader: { ...createHealthyStack(), ...stackOverrides },
    chains: createChains(),
    keys: {
      seal: async ({ plaintext }: { plaintext: Buffer }) => ({
        box: plaintext.toString('base64'),
        dataKey: 'a2V5',
      }),
      releaseTo: async ({ node, term, vault }: Parameters<Context['keys']['releaseTo']>[0]) => ({
        node,
        term,
        box: vault.box,
        dataKey: 'a2V5',
        grantToken: 'g',
      }),
      releaseFurther: async ({ vault }: Parameters<Context['keys']['releaseFurther']>[0]) => ({
        box: vault.box,
        dataKey: 'a2V5',
      }),
    } as unknown as Context['keys'],
    kmsKeys: new KmsKeys({ clientFor: () => kms }),
    workflow: {
      start: async ({ name, input }: { name: string; input: Record<string, unknown> }) => {
        if (unreachable) {
          throw new BatonError('WorkflowFailed', 'no answer', { fix: 'Run it again.' });
        }
        started.push(name);
        inputs.push(input);
        await onStart(name, input);
        return true;
      },
      describe: async (name: string) =>
        executions.get(name)?.found ?? {
          status: 'FAILED',
          error: 'Unfenceable',
          cause: 'No proof.',
        },
      fullHistory: async (name: string) => executions.get(name)?.full ?? [],
      list: async () => listed,
      find: async (name: string) => executions.get(name)?.found,
      history: async (name: string) => executions.get(name)?.events ?? [],
      isRunning: async (name: string) => executions.get(name)?.found.status === 'RUNNING',
    } as unknown as Context['workflow'],
    whoAmI,
    confirm: async (_question, expected) =>
      expected === undefined ? onConfirm() : expected === typed.word,
    ask: async () => typed.lines.shift() ?? null,
    async asRole() {
      return this;
    },
    interrupted: () => interrupt.signal,
  };
  return context;
};
const streams = {
  out: (line: string) => {
    text += line;
  },
  err: (line: string) => {
    text += line;
  },
  setExitCode: (code: number) => {
    exitCode = code;
  },
  get terminal() {
    return terminal;
  },
};
/** Simulates Ctrl-C. */
export const interruptNow = (): void => {
  interrupt.abort();
};

/** Runs a command without `--json`. Its output is in `text`. */
export const batonText = async (...args: string[]): Promise<number> => {
  text = '';
  exitCode = 0;
  const makeOutput = (options: Parameters<typeof createOutput>[0]): Output =>
    createOutput(options, streams);
  const program = buildProgram(createTestContext, makeOutput);

  await program.parseAsync(['node', 'baton', ...args]);
  return exitCode;
};
export const baton = async (...args: string[]): Promise<number> => {
  await batonText('--json', ...args);
  printedJson = JSON.parse(text.trim().split('\n').at(-1) ?? '{}') as Record<string, unknown>;
  const command = args.find((arg) => arg in cliJson) as keyof typeof cliJson;
  const parsed =
    cliJson[
      typeof printedJson['error'] === 'object' && printedJson['error'] !== null ? 'error' : command
    ].parse(printedJson);
  expect(parsed, 'what docs/cli.schema.json describes').toEqual(printedJson);
  return exitCode;
};
export const file = (name: string, content: string | Buffer): string => {
  writeFileSync(join(dir, name), content);
  return join(dir, name);
};
/**
 * Configures the harness: the caller, the chain, whether the workflow and the topic are reachable,
 * the table's safety, and what happens while a command waits.
 */
export const set = (options: {
  caller?: string;
  head?: number | null;
  unreachable?: boolean;
  safety?: TableSafety;
  onSleep?: () => Promise<void>;
  onConfirm?: () => Promise<boolean>;
  stack?: Partial<StackReader>;
  kms?: typeof kms;
  terminal?: boolean;
  onStart?: typeof onStart;
  onFenceTest?: typeof onFenceTest;
  onProbe?: typeof onProbe;
}): void => {
  if (options.onProbe !== undefined) onProbe = options.onProbe;
  if (options.onFenceTest !== undefined) onFenceTest = options.onFenceTest;
  if (options.onStart !== undefined) onStart = options.onStart;
  if (options.terminal !== undefined) terminal = options.terminal;
  if (options.onSleep !== undefined) onSleep = options.onSleep;
  if (options.onConfirm !== undefined) onConfirm = options.onConfirm;
  if (options.stack !== undefined) stackOverrides = options.stack;
  if (options.kms !== undefined) kms = options.kms;
  if (options.caller !== undefined) caller = options.caller;
  if (options.head !== undefined) head = options.head;
  if (options.unreachable !== undefined) unreachable = options.unreachable;
  if (options.safety !== undefined) safety = options.safety;
};
export const batonTable = (): { client: DynamoDBClient; table: string } => ({
  client,
  table: 'baton',
});
export const records = (): Records => createRecords(batonTable());
export const leases = (): LeaseStore => new LeaseStore(batonTable());
export const arbiter = (): ArbiterStore => new ArbiterStore(batonTable());
export const members = (): MemberStore => new MemberStore(batonTable());
export const statement = 'I removed every other copy of this key.';
export const writeValidators = (change?: Change, name = 'validators.yaml'): string =>
  file(name, stringify(yaml(change)));
/** Runs `baton seal hub-1` on a key file with this content. */
export const seal = (key: string | Buffer, ...options: string[]): Promise<number> =>
  baton('seal', 'hub-1', '--key-file', file('key', key), ...options);
/** Runs `baton apply` with the statement that an enrolment requires. */
export const applyAttested = (path: string): Promise<number> =>
  baton('apply', path, '--yes', '--attest', statement);
/** Checks fields of the error that the last command printed as JSON. */
export const expectError = (fields: object): void => {
  expect(printedJson).toMatchObject({ error: fields });
};
/** That error as text, for a snapshot. */
export const errorText = (): string => {
  const { code, message, fix } = cliJson.error.parse(printedJson).error;
  return toStableText([`${code}: ${message}`, `next: ${fix}`]);
};

export const enrolled = async (change?: Change): Promise<string> => {
  const path = writeValidators(change);
  // Most tests use public keys without a known secret. test/integration/cli/seal.test.ts seals real
  // keys.
  const config = makeConfig(change);
  const publicKey = getChain(config).getPublicKey(config.chain) ?? undefined;
  await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5', publicKey });
  expect(await applyAttested(path)).toBe(0);
  return path;
};

let sequence = 1;
/** Makes these nodes' guards report whenever the command sleeps. */
export const alive = (nodes: readonly (typeof amber)[]): void => {
  set({
    onSleep: async () => {
      sequence += 1;
      for (const node of nodes) {
        await records().writeReport(
          makeReport({ validator: hub, node, sequence, signing: node === amber }),
        );
      }
    },
  });
};

/** Makes the table unreachable. The next test gets a new table. */
export const stopTable = async (): Promise<void> => {
  memory = undefined;
  await dynamo.close();
  dynamo = await startDynamo();
  client.destroy();
};

/** Replaces the table with one that is restored from its backup. */
export const restoreTable = async (): Promise<void> => {
  if (memory) memory.restore(memory.copy(), new VirtualClock().epochMs());
  else await dynamo.restore(await dynamo.backup(), 'baton');
};

const respondFromMemory = (): void => {
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      async (args) => {
        // As with a network call, other requests can come between.
        await setImmediate();
        if (!memory) return next(args);
        const action = commandName.replace(/Command$/, '');
        const output = memory.handle(action, structuredClone({ ...args.input }), caller, null);
        return { response: {}, output: { ...output, $metadata: {} } };
      },
    { step: 'initialize', priority: 'low' },
  );
};

/**
 * Call it once at the top of a test file.
 * @param inMemory `client` uses the simulator's table instead of `dynamo`. That is much faster for
 * commands that poll, but no other client can reach it.
 */
export const useCli = ({ inMemory = false } = {}): void => {
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'cli-'));
  });
  afterAll(() => {
    rmSync(dir, { recursive: true, force: true });
  });
  beforeEach(async () => {
    dynamo = await startDynamo();
    client = new DynamoDBClient({ ...localCredentials, endpoint: dynamo.endpoint, maxAttempts: 1 });
    memory = inMemory ? new Table(() => undefined) : undefined;
    if (inMemory) respondFromMemory();
    [caller, head, unreachable, answers, started] = [robin, 100, false, [], []];
    [safety, notices] = [undefined, []];
    onSleep = async () => undefined;
    onConfirm = async () => false;
    stackOverrides = {};
    kms = { send: () => Promise.reject(new Error('no KMS')) };
    executions.clear();
    parameters = new ParameterStore();
    [listed.length, inputs.length, typed.word, typed.lines] = [0, 0, '', []];
    onProbe = undefined;
    onStart = async () => undefined;
    onFenceTest = async () => undefined;
    [interrupt, terminal] = [new AbortController(), false];
  });
  afterEach(async () => {
    client.destroy();
    await dynamo.close();
  });
};

/** What a sound guard publishes beside its report. */
export const writeSoundFacts = (node: typeof amber): Promise<void> =>
  records().writeFacts(makeReport({ validator: hub, node }), { kmsRoute: { state: 'proven' } });
