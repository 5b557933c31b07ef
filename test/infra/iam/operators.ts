import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { LambdaClient } from '@aws-sdk/client-lambda';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { ApprovalsEndpoint } from '../../../adapters/aws/workflow/approvals-endpoint.ts';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { FenceTester } from '../../../adapters/aws/fencing/fence-tester.ts';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { LimitRecords } from '../../../adapters/aws/stores/hourly-limit.ts';
import { itemKeys, toItem } from '../../../adapters/aws/stores/items.ts';
import { Keys } from '../../../adapters/aws/kms/keys.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { StackSecrets } from '../../../adapters/aws/secrets/secrets.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import { unobservable } from '../../../chains/interface/probe.ts';
import { adoptTable } from '../../../cli/commands/adopt-table/adopt-table.ts';
import { alertTest } from '../../../cli/commands/alert-test/alert-test.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { breaker } from '../../../cli/commands/breaker/breaker.ts';
import { bundle } from '../../../cli/commands/bundle/bundle.ts';
import { doctor } from '../../../cli/commands/doctor/doctor.ts';
import { explain } from '../../../cli/commands/explain/explain.ts';
import { explainPolicy } from '../../../cli/commands/explain/policy.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import { fenceTest } from '../../../cli/operations/fence-test/fence-test.ts';
import { history } from '../../../cli/commands/history/history.ts';
import { pause, resume } from '../../../cli/operations/pause/pause.ts';
import { cancel } from '../../../cli/commands/cancel/cancel.ts';
import { readmit } from '../../../cli/commands/readmit/readmit.ts';
import { recover } from '../../../cli/operations/recover/recover.ts';
import { report } from '../../../cli/commands/report/report.ts';
import { retire } from '../../../cli/commands/retire/retire.ts';
import { seal } from '../../../cli/operations/seal/seal.ts';
import { drain } from '../../../cli/commands/drain/drain.ts';
import { addDrain, noDrains } from '../../../core/drain/record.ts';
import { createBatch } from '../../../core/failover/requests/batch.ts';
import { batchId, nodeId } from '../../../core/safety/ids.ts';
import { status } from '../../../cli/commands/status/status.ts';
import { plan } from '../../../cli/commands/plan/plan.ts';
import { explainsSignatures } from '../../../cli/operations/admission/own-signer.ts';
import { undo } from '../../../cli/commands/undo/undo.ts';
import type { Context } from '../../../cli/operations/context.ts';
import {
  createStackReader,
  type ReaderClients,
} from '../../../cli/operations/stack/stack-reader-aws.ts';
import { ServiceError } from '../../../local/aws/server.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import {
  createClients,
  observeServices,
  type OnCall,
  type Services,
} from '../../safety/sim/cloud/clients.ts';
import { validator, seed } from '../../safety/sim/enrolment.ts';
import { keyId, tableName } from '../../safety/sim/node/guard-run.ts';
import { stateMachine, topic } from '../../safety/sim/cloud/lambda.ts';
import { createRequestsAs } from '../../safety/sim/operators.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { namedError, connected, type Wire } from '../../safety/sim/cloud/network.ts';
import { World } from '../../safety/sim/world.ts';
import {
  alex,
  makeApproval,
  makeReport,
  robin,
  yaml,
  makeKeyFromSeed,
} from '../../support/core.ts';
import { appendProtocols } from '../../../core/guard/builds.ts';
import { digestSettings } from '../../../core/guard/settings-digest.ts';

/** Runs the operators' commands against the simulated services, each under its intended role. */

const custodian = 'arn:aws:sts::123456789012:assumed-role/custodian/dana';

/** Requests arrive immediately, and errors have the form that the SDK gives them. */
export const directWire = {
  call: async (_caller: unknown, request: { effect: (staleMs: number) => unknown }) => {
    try {
      return request.effect(0);
    } catch (error) {
      throw error instanceof ServiceError ? namedError(error.code, error.message) : error;
    }
  },
} as unknown as Wire;

/** Writes an item straight into the simulated table, so that no call is recorded. */
export const storeItem = (world: World, pk: string, value: object): void => {
  world.table.items.set(pk, toItem({ ...value, pk }));
};

const blob = Buffer.from('blob');

/** A restored table, so that every command checks whether it was adopted. */
const restoredTable = {
  Table: {
    TableName: tableName,
    TableId: 'table-1',
    RestoreSummary: { RestoreDateTime: new Date(1) },
  },
};

/** Responses that the simulator lacks because its own runs do not need them. */
const extraResponses: Readonly<Record<string, unknown>> = {
  GenerateDataKey: { Plaintext: Buffer.alloc(32, 1), CiphertextBlob: blob },
  ReEncrypt: { CiphertextBlob: blob },
  CreateGrant: { GrantToken: 'grant' },
  GetExecutionHistory: {
    events: [
      {
        id: 1,
        type: 'ExecutionStarted',
        executionStartedEventDetails: {
          input: JSON.stringify({ validator, approvalId: 'a'.repeat(32) }),
        },
      },
    ],
  },
  ListExecutions: { executions: [{ name: 'hub-1.t1.by-hand-1', status: 'SUCCEEDED' }] },
  DescribeExecution: { status: 'SUCCEEDED' },
  DescribeKey: { KeyMetadata: { KeyState: 'Enabled' } },
  ListSubscriptionsByTopic: { Subscriptions: [] },
  DescribeParameters: { Parameters: [] },
  GetDocument: { Content: '{}' },
  DescribeInstanceInformation: { InstanceInformationList: [] },
};
const empty = (): unknown => ({});

/** A running drain of a machine that holds nothing, so that views read its list. */
export const storeRunningDrain = (world: World): void => {
  const machine = { id: nodeId.parse('i-0d0d0d0d'), name: 'dogwood' };
  const base = { id: batchId.parse('0123456789ab'), kind: 'drain', reason: 'Kernel.' } as const;
  const batch = createBatch({
    ...base,
    machines: [machine.id],
    requester: robin,
    moves: [],
    nowMs: 1,
  });
  const entry = { ...base, machines: [machine], by: robin, atMs: 1, started: 0, advancedAtMs: 1 };
  storeItem(world, itemKeys.batch(base.id), batch);
  storeItem(world, itemKeys.drains(), { ...addDrain(noDrains, entry), version: 1 });
};

export const buildServices = (world: World): Services => ({
  ...world.services,
  dynamo: (action, input, caller, staleMs) =>
    action === 'DescribeTable'
      ? restoredTable
      : world.services.dynamo(action, input, caller, staleMs),
  kms: (action) => extraResponses[action],
  sns: (action, input, caller, staleMs) =>
    extraResponses[action] ?? world.services.sns(action, input, caller, staleMs),
  ssm: (action, input, caller, staleMs) =>
    extraResponses[action] ?? world.services.ssm(action, input, caller, staleMs),
  sfn: (action, input, caller, staleMs) =>
    extraResponses[action] ?? world.services.sfn(action, input, caller, staleMs),
});

export const nobody = {
  proc: undefined as never,
  actor: 'cli',
  arn: 'nobody',
  timeoutMs: 1,
  line: () => connected,
};

/** The clients of a function under its own role. Every call is reported to `onCall`. */
export const clientsOfFunction = (
  name: string,
  services: Services,
  onCall: OnCall,
): ReturnType<typeof createClients> =>
  createClients(directWire, observeServices(services, onCall), {
    ...nobody,
    actor: name,
    arn: `arn:aws:sts::123456789012:assumed-role/baton-${name}/lambda`,
  });

/** A fake approvals endpoint that reports the decision as counted. */
const endpoint = async (
  onRequest: (method: string, path: string) => void,
): Promise<{ url: string; close: () => void }> => {
  const counted = { state: 'approved', counted: 1, quorum: 1, execution: 'one', validator };
  const server = createServer((request, response) => {
    onRequest(request.method ?? '', request.url ?? '');
    response.end(JSON.stringify(request.url === '/answers' ? counted : { by: robin }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => server.close(),
  };
};

export const buildContext = (world: World, onCall: OnCall, arn: string): Context => {
  const { scheduler } = world;
  const { clock } = world.operators.createContext(arn);
  const caller = { ...nobody, arn };
  const served = {
    ...buildServices(world),
    cloudformation: empty,
    cloudwatch: empty,
    scheduler: empty,
    sts: empty,
    lambda: empty,
  };
  const clients = createClients(
    directWire,
    observeServices(served, onCall),
    caller,
  ) as unknown as ReaderClients & ReturnType<typeof createClients> & { lambda: LambdaClient };
  const table = { client: clients.dynamo, table: tableName };
  return {
    stackReader: createStackReader({ clients, stack: 'baton', keyId, topic, clock: systemClock }),
    table,
    lease: new LeaseStore(table),
    records: createRecords(table),
    limits: new LimitRecords(table),
    arbiter: new ArbiterStore(table),
    members: new MemberStore(table),
    approvals: new Approvals(table),
    answers: { submit: () => Promise.reject(new Error('only an approver answers')) },
    alertTests: new AlertTests(table),
    fenceTests: new FenceTests(table),
    fenceTester: new FenceTester({
      client: clients.lambda,
      clock,
      name: 'baton-fence-test',
    }),
    tableCheck: new TableCheck(table),
    requests: createRequestsAs(
      createClients(directWire, observeServices(served, onCall), {
        ...caller,
        actor: 'TakeRequest',
      }),
      arn,
      systemClock,
    ),
    secrets: new StackSecrets({ ...clients, stack: 'baton', clock }),
    chains: {
      getHead: async () => 100,
      probe: async () => unobservable('Nobody looks.', null),
    } as unknown as Context['chains'],
    keys: new Keys({ client: clients.kms, keyId }),
    kmsKeys: {} as Context['kmsKeys'],
    workflow: new Workflow({ client: clients.sfn, stateMachine }),
    clock: {
      ...clock,
      sleep: async () => undefined,
      epochMs: () => scheduler.nowMs,
      timeout: () => new AbortController().signal,
    } as unknown as Context['clock'],
    output: { progress: () => undefined } as unknown as Context['output'],
    whoAmI: async () => arn,
    async asRole() {
      return this;
    },
    confirm: async () => true,
    ask: async () => null,
    interrupted: () => new AbortController().signal,
  };
};

const runBundle = async (context: Context): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-people-'));
  try {
    await bundle(context, 'hub-1.t1.by-hand-1', { out: join(folder, 'one'), force: false });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

/** No guard runs here, so the test writes the guard's report. */
const runEndLease = async (context: Context, world: World): Promise<void> => {
  const node = (await context.lease.read(validator))?.holder;
  if (node === undefined) throw new Error('the validator is not enrolled');
  const watermark = { kind: 'consensus', height: 1, round: 0, step: 2 } as const;
  const pk = itemKeys.node(validator, node);
  const relinquish = (term: number): void => {
    const relinquished = { term, watermark };
    storeItem(world, pk, { ...makeReport({ node, signing: false }), relinquished });
  };
  // A holder with an open gate is asked for its last duty.
  let sequence = 0;
  const report = async (): Promise<void> => {
    sequence += 1;
    storeItem(world, pk, makeReport({ node, sequence }));
  };
  await report();
  await explainsSignatures(
    { ...context, clock: { ...context.clock, sleep: report } },
    world.config,
  );
  relinquish(1);
  const table = (await context.tableCheck.identity())?.id;
  for (const { id } of world.config.nodes) {
    if (id !== node)
      storeItem(world, itemKeys.node(validator, id), {
        ...makeReport({ node: id, signing: false }),
        armedTerm: undefined,
      });
    storeItem(world, itemKeys.rest(validator, id), { table, term: 1 });
  }
  const clock = { ...context.clock, sleep: async () => relinquish(2) };
  await retire({ ...context, clock }, validator, { yes: true, stop: true });
  await undo(context, validator, { yes: true, chainNotSeen: true });
};

type WriteFile = (name: string, text: string) => string;

/** Another validator, from `--prepare` to the note that its key is sealed. */
const runPrepare = async (world: World, onCall: OnCall, write: WriteFile): Promise<void> => {
  const key = makeKeyFromSeed(Buffer.alloc(32, 9));
  const chain = { ...world.config.chain, publicKey: key.publicKey };
  const path = write('prepared.yaml', stringify(yaml({ id: 'hub-2', chain })));
  const context = buildContext(world, onCall, custodian);
  await apply(context, path, { yes: true, prepare: true });
  await apply(context, path, { yes: true });
  const requester = buildContext(world, onCall, robin);
  await plan(requester, path, {});
  await seal(context, 'hub-2', write('other-key', key.file), {});
  await fenceTest(requester, 'hub-2', {});
  await status(requester, 'hub-2');
  await doctor(requester, 'hub-2', { file: path });
};

/** The standbys report an earlier chain id, so `apply` publishes the current one. */
const runPublish = async (context: Context, world: World, file: string): Promise<void> => {
  const chain = { ...world.config.chain, chainId: 'earlier' };
  const digest = digestSettings({
    chain,
    custody: 'release',
    onControlPlaneLoss: 'stop',
    keyId: '',
  });
  const build = appendProtocols('test', digest, { follows: true });
  for (const { id: node } of world.config.nodes.slice(1)) {
    storeItem(world, itemKeys.node(validator, node), makeReport({ node, build, signing: false }));
  }
  await apply(context, file, { yes: true });
};

const runSeal = async (world: World, onCall: OnCall): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-people-'));
  try {
    const file = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    for (const key of [itemKeys.lease(validator), itemKeys.fleet()]) world.table.items.delete(key);
    const context = buildContext(world, onCall, custodian);
    await seal(context, validator, file('key', makeKeyFromSeed(seed).file), { replace: true });
    const validators = file('validators.yaml', stringify(yaml({ chain: world.config.chain })));
    // Adopt the table first, then the validators that were enrolled after the backup, and then the
    // table again.
    await adoptTable(context, validators, { yes: true, chainNotSeen: true });
    await apply(context, validators, {
      yes: true,
      attest: 'I removed every other copy of this key.',
    });
    await adoptTable(context, validators, { yes: true, chainNotSeen: true });
    await status(context, undefined);
    await doctor(context, undefined, { vault: true });
    await explainPolicy(context, validator);
    await runPublish(context, world, validators);
    await runEndLease(context, world);
    await runPrepare(world, onCall, file);
  } finally {
    rmSync(folder, { recursive: true });
  }
};

/** Recovers to a node whose guard does not run here, so no execution starts. */
const runRecover = async (context: Context, world: World): Promise<void> => {
  const to = String(world.config.nodes[1]?.name);
  try {
    await recover(context, validator, {
      to,
      reason: 'Lost.',
      file: 'validators.yaml',
      power: false,
      yes: true,
      wait: false,
    });
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'CandidateNotReady') throw error;
  }
};

/** Runs each command once, with an approval pending. */
export const recordOperatorCalls = async (
  onCall: OnCall,
  onRequest: (method: string, path: string) => void,
): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  await runSeal(new World({ seed: 2, scenario: getScenario('switchover') }), onCall);
  const record = makeApproval({ validator, expiresAtMs: 1e12 });
  storeItem(world, itemKeys.approval(record.id), record);
  storeItem(world, itemKeys.approvals(validator), { open: record.id });
  storeItem(world, itemKeys.history(validator), {
    failovers: [{ execution: 'hub-1.t1.by-hand-1', atMs: 1 }],
  });
  const found = [{ number: 1, kind: 'slashed', validator, what: 'x', by: 'survey', atMs: 1 }];
  storeItem(world, itemKeys.breaker('suspicions'), { last: 1, found });
  const requester = buildContext(world, onCall, robin);
  const [node] = world.config.nodes.map(({ id }) => id);
  storeItem(world, itemKeys.quarantine(validator, String(node)), {
    term: 1,
    kind: 'stopped',
    atMs: 1,
  });
  await readmit(requester, validator, String(node), { reason: 'Mended.' });
  await breaker(requester, { clear: '1', reason: 'Looked into it.' });
  await breaker(requester, { trip: true });
  await breaker(requester, { clear: '2', reason: 'The view was right.' });
  await breaker(requester, { lift: validator, reason: 'The view was right.' });
  storeRunningDrain(world);
  await status(requester, undefined);
  await status(requester, validator);
  await drain(requester, [String(node)], { reason: 'Kernel.', dryRun: true, wait: true });
  await pause(requester, [validator], { reason: 'Upgrade.', for: '2h' });
  await resume(requester, [validator], {});
  await pause(requester, [], { all: true, reason: 'Upgrade.' });
  await resume(requester, [], { all: true });
  // Both as requester and as custodian. The command recognises the role by the name that the stack
  // gives it.
  const dana: Context = {
    ...buildContext(world, onCall, custodian),
    whoAmI: async () => 'arn:aws:sts::123456789012:assumed-role/baton-custodian/dana',
  };
  for (const context of [dana, requester]) await runRecover(context, world);
  await failover(requester, validator, { kind: 'switchover', reason: 'Upgrade.', wait: false });
  await failover(requester, validator, {
    kind: 'switchover',
    reason: 'Upgrade.',
    wait: false,
    at: '02:00',
  });
  await cancel(requester, (await requester.records.readPlanned(validator))?.execution ?? '');
  await explain(requester, 'hub-1.t1.by-hand-1');
  await alertTest(requester, {});
  await fenceTest(requester, validator, {});
  const { url, close } = await endpoint(onRequest);
  const credentials = async () => ({ accessKeyId: 'a', secretAccessKey: 'b' });
  const answers = new ApprovalsEndpoint({
    url,
    region: 'us-east-1',
    clock: systemClock,
    credentials,
  });
  const approver: Context = { ...buildContext(world, onCall, alex), answers };
  await submitDecision(approver, validator, { answer: 'approve', purpose: 'approval' });
  await answers.request({ want: 'tell-stop' });
  close();
  for (const context of [approver, buildContext(world, onCall, custodian)]) {
    await status(context, undefined);
    await status(context, validator);
  }
  for (const context of [approver, requester]) {
    await doctor(context, validator, { vault: false });
    await history(context, validator, { last: '1' });
    await report(context, validator, { days: '30', objective: '45' });
    await runBundle(context);
    await explainPolicy(context, validator);
  }
  await explain(approver, 'hub-1.t1.by-hand-1');
  const sent = await new AlertTests({
    client: createClients(directWire, world.services, nobody).dynamo,
    table: tableName,
  }).read();
  for (const context of [approver, requester]) await alertTest(context, { ack: sent?.code ?? '' });
};
