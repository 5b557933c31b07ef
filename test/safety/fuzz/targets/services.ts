import { createCipheriv } from 'node:crypto';
import { Keys } from '../../../../adapters/aws/kms/keys.ts';
import { Power } from '../../../../adapters/aws/fencing/power.ts';
import { Workflow } from '../../../../adapters/aws/workflow/workflow.ts';
import { buildSteps } from '../../../../cli/commands/explain/explain.ts';
import { countDecision } from '../../../../core/approvals/count-decision.ts';
import type { ApprovalRecord } from '../../../../core/safety/approval.ts';
import { executionName, nodeId, term, validatorId } from '../../../../core/safety/ids.ts';
import { provePoweredOff } from '../../../../core/safety/power-proof.ts';
import { ec2Switch } from '../../../../adapters/power/ec2.ts';
import { CometbftDriver, type CometbftOptions } from '../../../../chains/cometbft/node/driver.ts';
import { fencing, makeApproval, robin } from '../../../support/core.ts';
import { VirtualClock } from '../../../support/virtual-clock.ts';
import * as check from '../check.ts';
import { amber, validator } from '../examples.ts';
import { mutate, mutateBytes, mutateText, weirdText, type Plain } from '../mutate.ts';
import { fetchJson, stubFetch, restoreFetch } from '../replies.ts';
import { ensure, ensureEqual, target, type Outcome, type Target } from '../target.ts';
import { findHead } from './cometbft-probe.ts';

/** Fuzzes responses from AWS services and the node's own RPC, and caller identities. */

const node = nodeId.parse(amber);
const lease = fencing();

const clock = new VirtualClock();
interface Ec2Responses {
  shown: unknown;
  stopResponse: unknown;
}
interface Ec2Instance {
  InstanceId?: unknown;
  State?: { Name?: unknown };
  CurrentState?: { Name?: unknown };
  HibernationOptions?: { Configured?: unknown };
}
const power = target<Ec2Responses>({
  name: 'ec2-state',
  about:
    'adapters/aws/fencing/power.ts, adapters/power/ec2.ts, core/safety/power-proof.ts provePoweredOff',
  make: (random, valid) => {
    const [name, current] = [0, 1].map(() =>
      random.pick(
        valid
          ? ['stopped']
          : ['stopped', 'stopping', 'running', 'Stopped', 'unknown', 'terminated'],
      ),
    );
    const hibernates = !valid && random.once(4);
    const machine = {
      InstanceId: amber,
      State: { Name: name, Code: 80 },
      HibernationOptions: { Configured: hibernates },
    };
    const shown = { Reservations: [{ Instances: [machine] }] };
    const stopResponse = {
      StoppingInstances: [
        {
          InstanceId: amber,
          PreviousState: { Name: current, Code: 80 },
          CurrentState: { Name: current, Code: 80 },
        },
      ],
    };
    return {
      shown: valid || random.once(3) ? shown : mutate(random, shown),
      stopResponse: valid || random.once(3) ? stopResponse : mutate(random, stopResponse),
    };
  },
  run: async ({ shown, stopResponse }) => {
    const client = {
      send: async (command: object) =>
        command.constructor.name.startsWith('Stop') ? stopResponse : shown,
    };
    const powerSwitch = ec2Switch(new Power({ client: client as never }), clock);
    const request = {
      validator: lease.validator,
      node,
      term: lease.term,
      power: { kind: 'ec2' },
    } as const;
    const { signal } = new AbortController();
    const proof = provePoweredOff(lease, {
      request,
      ordered: await powerSwitch.off(request, signal),
      reading: await powerSwitch.state(request, signal),
      atMs: 1,
    });
    if (proof.outcome === 'none') return 'refused';
    const own = (list: Ec2Instance[]): Ec2Instance[] =>
      list.filter(({ InstanceId }) => InstanceId === amber);
    const [machine, ...more] = own(
      (shown as { Reservations: { Instances?: Ec2Instance[] }[] }).Reservations.flatMap(
        ({ Instances = [] }) => Instances,
      ),
    );
    ensure(
      more.length === 0 && ['stopped', 'terminated'].includes(machine?.State?.Name as string),
      'proof of a power-off that EC2 does not show',
    );
    if (machine?.State?.Name === 'stopped') {
      const stopping = own(
        (stopResponse as { StoppingInstances: Ec2Instance[] }).StoppingInstances,
      );
      ensure(
        stopping.length === 1 && stopping[0]?.CurrentState?.Name === 'stopped',
        'proof of a power-off that the response to the stop request contradicts',
      );
      ensure(
        machine.HibernationOptions?.Configured !== true,
        'proof of a power-off that kept the memory',
      );
    }
    check.assertValid(check.isEvidence, proof.evidence, 'evidence');
    return 'accepted';
  },
});

const types = [
  'TaskStateEntered',
  'TaskStateExited',
  'LambdaFunctionFailed',
  'ExecutionStarted',
  'ExecutionFailed',
  '',
];
const workflow = target<{ events: Plain[]; output: string }>({
  name: 'workflow-history',
  about:
    'adapters/aws/workflow/workflow.ts describe and history, cli/commands/explain/explain.ts stepsOf',
  make: (random, valid) => ({
    output: valid
      ? '{"sentence":"x"}'
      : random.once(2)
        ? weirdText(random)
        : mutateText(random, '{"sentence":{"toString":1,"valueOf":2}}'),
    events: Array.from({ length: random.below(6) }, (_, index) => {
      const output = JSON.stringify({ sentence: 'Done.' });
      const event = {
        id: index,
        type: random.pick(types),
        timestamp: new Date(index * 1_000),
        stateEnteredEventDetails: { name: 'Fence' },
        stateExitedEventDetails: {
          name: 'Fence',
          output: valid ? output : random.once(2) ? weirdText(random) : mutateText(random, output),
        },
        ...(random.once(4)
          ? { taskFailedEventDetails: { error: 'E', cause: valid ? 'c' : weirdText(random) } }
          : {}),
      };
      return event;
    }),
  }),
  run: async ({ events, output }): Promise<Outcome> => {
    const client = { send: async () => ({ status: 'SUCCEEDED', output, events }) } as never;
    const found = new Workflow({ client, stateMachine: 'arn:aws:states:x:1:stateMachine:baton' });
    const name = executionName.parse('one');
    const { sentence } = await found.describe(name);
    ensure(
      sentence === undefined || output.includes('sentence'),
      'a message that is not in the output',
    );
    const steps = buildSteps(await found.history(name));
    ensure(
      steps.length <= events.length &&
        steps.every((step) => typeof step.sentence === 'string' && Number.isFinite(step.tookMs)),
      'a broken step',
    );
    return 'accepted';
  },
});

const dataKey = Buffer.alloc(32, 5);
const encrypt = (plaintext: Buffer): Buffer => {
  const nonce = Buffer.alloc(12, 1);
  const cipher = createCipheriv('aes-256-gcm', dataKey, nonce).setAAD(Buffer.from(validator));
  return Buffer.concat([nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
};
const secret = Buffer.from('a secret of thirty-two bytes ...');

const sealedKey = target<{ box: string }>({
  name: 'sealed-key',
  about: 'adapters/aws/kms/keys.ts open',
  make: (random, valid) => {
    const box = encrypt(secret);
    if (valid || random.once(8)) return { box: box.toString('base64') };
    return {
      box: random.once(8)
        ? weirdText(random)
        : (random.once(6) ? random.bytes(random.below(60)) : mutateBytes(random, box)).toString(
            'base64',
          ),
    };
  },
  run: async ({ box }): Promise<Outcome> => {
    const keys = new Keys({
      client: { send: async () => ({ Plaintext: new Uint8Array(dataKey) }) } as never,
      keyId: 'k',
    });
    const sealed = { node, term: term.parse(2), box, dataKey: 'a2V5', grantToken: 'g' };
    const opened = await keys.open({ sealed, validator: validatorId.parse(validator) });
    ensure(opened.equals(secret), 'something else was opened');
    return 'accepted';
  },
});

const approvers = [
  'role/approver',
  'user/team/pat',
  'arn:aws:iam::123456789012:role/other',
  'boss/kim',
];
/** The oracle: matches an ARN against the approvers by splitting it. */
const isApprover = (arn: string, account = /^[0-9]{12}$/): boolean => {
  if (approvers.includes(arn)) return true;
  const [start, partition = '', service, region, number = '', ...rest] = arn.split(':');
  const [kind, ...path] = rest.join(':').split('/');
  if (start !== 'arn' || partition === '' || region !== '' || !account.test(number)) return false;
  if (service === 'sts' && kind === 'assumed-role' && path.length === 2) {
    return (
      path[0] === 'approver' ||
      (path[0] === 'other' && number === '123456789012') ||
      path.join('/') === 'boss/kim'
    );
  }
  return (
    service === 'iam' &&
    ((kind === 'user' && path.join('/') === 'team/pat') ||
      (kind === 'role' && path.join('/') === 'approver'))
  );
};

const approver = target<{ by: string; requester: string; statement: string }>({
  name: 'approver-arn',
  about:
    'core/safety/approval.ts countDecision: a caller’s identity, from the ARN that STS returns',
  make: (random, valid) => {
    const good = random.pick([
      'arn:aws:sts::123456789012:assumed-role/approver/alex',
      'arn:aws:sts::123456789012:assumed-role/other/kim',
      'arn:aws-cn:iam::123456789012:user/team/pat',
      'arn:aws:sts::000000000000:assumed-role/boss/kim',
    ]);
    const long = (text: string): string => text.repeat(random.between(1, 600));
    const odd = random.pick([
      () => mutateText(random, good),
      () => `arn:aws:sts::123456789012:assumed-role/${long('approver')}/${long('a.')}!`,
      () => `arn:${long('aws-')}:iam::123456789012:user/${long('team/')}`,
      () =>
        `arn:aws:sts::123456789012:assumed-role/requester/${random.pick(['approver/alex', 'robin'])}`,
      () => weirdText(random),
    ]);
    return { by: valid ? good : odd(), requester: robin, statement: 'I pulled its plug.' };
  },
  run: ({ by, requester, statement }) => {
    const record: ApprovalRecord = makeApproval({ purpose: 'attestation', approvers, requester });
    const outcome = countDecision(record, { by, answer: 'approve', statement, atMs: 1 });
    if (outcome.outcome === 'refused') return 'refused';
    ensure(isApprover(by), `${by} was taken for an approver`);
    ensure(by.split('/').at(-1) !== 'robin', 'the requester approved their own request');
    ensureEqual(outcome.record.decisions.length, 1, 'the decisions');
    return 'accepted';
  },
});

const rpc = target<{ status: string; http: number }>({
  name: 'guard-status',
  about: 'chains/cometbft/node/driver.ts health',
  make: (random, valid) => {
    const value = {
      result: {
        node_info: { network: 'hub' },
        sync_info: {
          latest_block_height: String(random.below(1e9)),
          catching_up: !valid && random.once(4),
        },
      },
    };
    const changed = valid ? value : mutate(random, value);
    const text = JSON.stringify(changed) ?? '';
    return {
      status: valid || random.once(2) ? text : mutateText(random, text),
      http: valid || !random.once(10) ? 200 : 500,
    };
  },
  run: async ({ status, http }) => {
    stubFetch(() => ({ status: http, body: status }));
    const chain = {
      kind: 'cometbft',
      chainId: 'hub',
      publicKey: Buffer.alloc(32, 1).toString('base64'),
      rpc: 'http://127.0.0.1:1',
    };
    const config = { chain } as unknown as CometbftOptions['config'];
    const driver = new CometbftDriver({
      config,
      state: {} as CometbftOptions['state'],
      clock,
      maySign: () => false,
      fetchJson,
    });
    const found = await driver.health(false, new AbortController().signal);
    check.assertValid(check.orNull(check.isInt(0)), found.height, 'a height');
    if (found.synced) {
      const body = JSON.parse(status) as { result: Plain };
      const named = JSON.stringify({ result: { ...body.result, node_info: { network: 'hub' } } });
      ensureEqual(found.height, findHead(named, http, 'hub'), 'the height');
    }
    return found.synced ? 'accepted' : 'refused';
  },
  close: restoreFetch,
});

export const serviceTargets: readonly Target[] = [power, workflow, sealedKey, approver, rpc];
