import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type {
  AttributeValue,
  GetItemCommandInput,
  UpdateItemCommandInput,
} from '@aws-sdk/client-dynamodb';
import { AlertTests } from '../../../../adapters/aws/stores/alert-test.ts';
import { FenceTests } from '../../../../adapters/aws/stores/fence-tests.ts';
import { createRecords } from '../../../../adapters/aws/stores/records.ts';
import { BatonError } from '../../../../core/errors.ts';
import { Approvals } from '../../../../adapters/aws/stores/approvals.ts';
import { ArbiterStore } from '../../../../adapters/aws/stores/arbiter.ts';
import { LeaseStore } from '../../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../../adapters/aws/stores/members.ts';
import { LimitRecords } from '../../../../adapters/aws/stores/hourly-limit.ts';
import { DecisionSender } from '../../../../adapters/aws/workflow/task-tokens.ts';
import { Workflow } from '../../../../adapters/aws/workflow/workflow.ts';
import { chains } from '../../../../chains/queries/index.ts';
import { unobservable } from '../../../../chains/interface/probe.ts';
import { submitDecision } from '../../../../cli/operations/move/decision.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import { explain } from '../../../../cli/commands/explain/explain.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { pause } from '../../../../cli/operations/pause/pause.ts';
import { status } from '../../../../cli/commands/status/status.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { hashJson } from '../../../../core/canonical.ts';
import { createDecisionClient } from '../../../support/cli/decision-client.ts';
import { alex, makeConfig, makeLease, makeApproval, robin, yaml } from '../../../support/core.ts';
import { noMetrics } from '../../../support/aws/fake-metrics.ts';
import { VirtualClock } from '../../../support/virtual-clock.ts';
import { toItem, fromAttribute, type Item } from '../attributes.ts';
import * as check from '../check.ts';
import { weirdText, type Plain } from '../mutate.ts';
import { ensure, target, type Outcome } from '../target.ts';
import { createRequestClient } from '../../../support/cli/request-client.ts';

/**
 * Fuzzes operator input through the commands and the real adapters. Everything that is written must
 * be readable again.
 */

interface Input {
  readonly command: 'pause' | 'failover' | 'approve' | 'attest' | 'apply' | 'explain' | 'status';
  readonly name: string;
  readonly words: string;
  readonly plan: string;
  readonly to: string;
}

const config = makeConfig();
const stateMachine = 'arn:aws:states:x:1:stateMachine:baton';
const planHash = 'ab'.repeat(32);
const pk = (key: string): { pk: AttributeValue } => ({ pk: { S: key } });

/** Keeps only the requested attributes. */
const project = (
  item: Item | undefined,
  { ProjectionExpression: projection, ExpressionAttributeNames: names = {} }: GetItemCommandInput,
): Item | undefined =>
  item && projection !== undefined
    ? Object.fromEntries(
        Object.values(names).flatMap((name) => (item[name] ? [[name, item[name]] as const] : [])),
      )
    : item;

/**
 * A table for a single client. It ignores conditions, but applies lease updates as DynamoDB does.
 */
class FakeTable {
  readonly items = new Map<string, Item>();
  readonly written: string[] = [];

  async send(command: {
    constructor: { name: string };
    input: Record<string, unknown>;
  }): Promise<Record<string, unknown>> {
    const { input } = command;
    if (command.constructor.name === 'ScanCommand') {
      const values = input['ExpressionAttributeValues'] as Record<':prefix', { S: string }>;
      const keys = [...this.items.keys()].filter((name) => name.startsWith(values[':prefix'].S));
      return { Items: keys.map(pk) };
    }
    const key = ((input['Key'] ?? input['Item']) as { pk: { S: string } }).pk.S;
    if (command.constructor.name === 'GetItemCommand') {
      return { Item: project(this.items.get(key), input as unknown as GetItemCommandInput) };
    }
    this.written.push(key);
    if (command.constructor.name === 'PutItemCommand') this.items.set(key, input['Item'] as Item);
    if (command.constructor.name === 'UpdateItemCommand') {
      return { Attributes: this.#update(key, input as unknown as UpdateItemCommandInput) };
    }
    return {};
  }

  #update(
    key: string,
    {
      UpdateExpression = '',
      ExpressionAttributeNames: names = {},
      ExpressionAttributeValues: values = {},
    }: UpdateItemCommandInput,
  ): Item {
    const item: Item = { ...this.items.get(key), ...pk(key) };
    for (const [, name = '', value = ''] of UpdateExpression.matchAll(/(#\w+) = (:\w+)/g)) {
      item[names[name] ?? ''] = values[value] as AttributeValue;
    }
    item['version'] = { N: String(Number(item['version']?.N ?? 0) + 1) };
    this.items.set(key, item);
    return item;
  }
}

const id = 'a'.repeat(32);
const stored = Object.entries({
  'config#hub-1': { config, hash: hashJson(config) },
  'vault#hub-1': { box: 'Ym94', dataKey: 'a2V5', publicKey: config.chain['publicKey'] },
  fleet: { validators: ['hub-1'] },
  'lease#hub-1': makeLease(),
  'approvals#hub-1': { open: id },
  [`approval#${id}`]: makeApproval({ planHash, expiresAtMs: 1e15 }),
}).map(([key, value]): [string, Item] => [key, { ...toItem(value as Plain), ...pk(key) }]);

let file = '';
let folder = '';

const isPause = check.isShape({
  by: check.isText(0, Infinity),
  reason: check.isText(0, 1_000),
  atMs: check.isInt(0),
  untilMs: check.maybe(check.isInt(0)),
});
const checks: Readonly<Record<string, (value: unknown) => boolean>> = {
  lease: check.isLease,
  approval: check.isApproval,
  pause: (value) => {
    const { atMs, untilMs } = value as { atMs: number; untilMs?: number };
    const lengthMs = (untilMs ?? atMs + 1_000) - atMs;
    return (
      isPause(value) && lengthMs >= 1_000 && lengthMs <= 30 * 86_400_000 && lengthMs % 1_000 === 0
    );
  },
};
const isStart = check.isShape({
  validator: check.isValidatorId,
  kind: check.isOneOf('failover', 'switchover'),
  to: check.maybe(check.isNodeId),
  cause: check.isCause,
});

const createContext = ({
  command,
}: Input): { context: Context; table: FakeTable; started: { name: unknown; input: Plain }[] } => {
  const table = new FakeTable();
  const started: { name: unknown; input: Plain }[] = [];
  for (const [key, item] of stored) table.items.set(key, item);
  if (command === 'apply') table.items.delete('lease#hub-1');
  if (command === 'attest') {
    table.items.set(`approval#${id}`, {
      ...table.items.get(`approval#${id}`),
      purpose: { S: 'attestation' },
    });
  }
  const at = { client: table as never, table: 'baton' };
  const workflow = {
    send: async (sent: { constructor: { name: string }; input: Record<string, string> }) => {
      if (sent.constructor.name === 'StartExecutionCommand') {
        started.push({
          name: sent.input['name'],
          input: JSON.parse(sent.input['input'] ?? '') as Plain,
        });
      }
      return { status: 'RUNNING', events: [] };
    },
  };
  // Sleeps return immediately, and the chain is unobservable.
  const clock = Object.assign(new VirtualClock(), { sleep: async () => undefined });
  const seen: Context['chains'] = {
    ...chains,
    getHead: async () => 100,
    probe: async () => unobservable('Not probed.', null),
  };
  const approvals = new Approvals(at);
  const whoAmI = async (): Promise<string> =>
    command === 'approve' || command === 'attest' ? alex : robin;
  const context: Context = {
    table: at,
    lease: new LeaseStore(at),
    stackReader: {} as Context['stackReader'],
    records: createRecords(at),
    limits: new LimitRecords(at),
    arbiter: new ArbiterStore(at),
    members: new MemberStore(at),
    approvals,
    answers: createDecisionClient(
      {
        approvals,
        clock,
        records: createRecords(at),
        chains: seen,
        metrics: noMetrics,
        decisionSender: new DecisionSender(workflow as never),
        notify: { send: async () => true },
      },
      whoAmI,
    ),
    workflow: new Workflow({ client: workflow as never, stateMachine }),
    alertTests: new AlertTests(at),
    fenceTests: new FenceTests(at),
    fenceTester: {
      run: () =>
        Promise.reject(
          new BatonError(
            'CommandFailed',
            'the FenceTest function is not available in this context',
            { fix: 'baton doctor' },
          ),
        ),
    },
    tableCheck: {
      safety: async () => ({ state: 'safe', sentence: 'It lies in one Region.' }),
      identity: async () => ({ id: 'table-1', restored: null }),
      adoption: async () => undefined,
      adopt: async () => true,
    },
    requests: createRequestClient(whoAmI, () => ({
      ...context,
      notify: { send: async () => true },
    })),
    secrets: {} as Context['secrets'],
    chains: seen,
    keys: {
      releaseTo: async ({ node, term }: Plain) => ({
        node,
        term,
        box: 'Ym94',
        dataKey: 'a2V5',
        grantToken: 'g',
      }),
    } as unknown as Context['keys'],
    kmsKeys: {} as Context['kmsKeys'],
    clock,
    output: {
      result: () => undefined,
      failure: () => undefined,
      progress: () => undefined,
      show: () => undefined,
    },
    whoAmI,
    confirm: async () => false,
    ask: async () => null,
    async asRole() {
      return this;
    },
    interrupted: () => new AbortController().signal,
  };
  return { context, table, started };
};

const call = (context: Context, { command, name, words, plan, to }: Input): Promise<unknown> => {
  if (command === 'pause') {
    return pause(context, [name], { reason: words, ...(to === '' ? {} : { for: to }) });
  }
  if (command === 'failover') {
    return failover(context, name, {
      kind: 'failover',
      reason: words,
      wait: false,
      ...(to === '' ? {} : { to }),
    });
  }
  if (command === 'explain') return explain(context, name);
  if (command === 'status') return status(context, name);
  if (command === 'apply') return apply(context, file, { yes: true, attest: words });
  if (command === 'approve') {
    return submitDecision(context, name, { answer: 'approve', purpose: 'approval', plan });
  }
  return submitDecision(context, name, {
    answer: 'approve',
    purpose: 'attestation',
    statement: words,
  });
};

export const cli = target<Input>({
  name: 'cli-arguments',
  about:
    'the commands in cli/: names, reasons, statements and plan digits, up to what is written and started',
  open: () => {
    folder = mkdtempSync(join(tmpdir(), 'fuzz-'));
    file = join(folder, 'validators.yaml');
    writeFileSync(file, JSON.stringify(yaml()));
  },
  close: () => {
    rmSync(folder, { recursive: true, force: true });
  },
  make: (random, valid) => {
    const command = random.once(50)
      ? 'apply'
      : random.pick(['pause', 'failover', 'approve', 'attest', 'explain', 'status'] as const);
    const odd = (good: string): string =>
      valid || random.once(3)
        ? good
        : random.once(3)
          ? `${good}${weirdText(random)}`
          : weirdText(random);
    return {
      command,
      name: odd('hub-1'),
      words:
        valid || random.once(2)
          ? 'I pulled the power of the machine. Chain not seen.'
          : weirdText(random),
      plan: odd(planHash.slice(0, random.between(8, 64))),
      to: random.once(2)
        ? ''
        : odd(
            command === 'pause'
              ? `${random.between(1, 30)}${random.pick(['s', 'm', 'h', 'd'])}`
              : 'birch',
          ),
    };
  },
  run: async (input): Promise<Outcome> => {
    const { context, table, started } = createContext(input);
    let failed: Error | null = null;
    try {
      await call(context, input);
    } catch (error) {
      failed = error as Error;
    }
    for (const key of table.written) {
      const { pk: _pk, ...item } = table.items.get(key) ?? {};
      const valid = checks[key.split('#')[0] ?? ''];
      if (valid) {
        check.assertValid(
          valid,
          fromAttribute({ M: item })?.plain,
          `what ${input.command} wrote under ${key}`,
        );
      }
    }
    for (const item of started) {
      check.assertValid(check.isExecution, item.name, 'the name of an execution');
      check.assertValid(isStart, item.input, 'the input of an execution');
    }
    if (failed !== null) throw failed;
    ensure(input.command === 'apply' || input.name.length <= 80, 'a name of any length was taken');
    return 'accepted';
  },
});
