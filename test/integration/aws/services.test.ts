import { EC2Client } from '@aws-sdk/client-ec2';
import { KMSClient } from '@aws-sdk/client-kms';
import { SNSClient } from '@aws-sdk/client-sns';
import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { SSMClient } from '@aws-sdk/client-ssm';
import { STSClient } from '@aws-sdk/client-sts';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { getCallerArn } from '../../../adapters/aws/identity.ts';
import { Keys, maxPlaintextBytes } from '../../../adapters/aws/kms/keys.ts';
import { Notify } from '../../../adapters/aws/messaging/notify.ts';
import { Power } from '../../../adapters/aws/fencing/power.ts';
import { Command } from '../../../adapters/aws/fencing/ssm-command.ts';
import { createStackReader } from '../../../cli/operations/stack/stack-reader-aws.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { localEc2 } from '../../../local/aws/ec2.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import { startAwsServer, type AwsServer } from '../../../local/aws/server.ts';
import { localSns, localSts, type Published } from '../../../local/aws/sts-sns.ts';
import { LocalSsm, readDocument } from '../../../local/aws/ssm.ts';
import type { LocalMachine } from '../../../local/machines.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { amber, birch, cedar, t, v } from '../../support/core.ts';
import { wording } from '../../support/message-matchers.ts';
import { hangMs, waitFor } from '../../support/wait.ts';

/** The adapters with real SDK clients, against fake services that enforce AWS's rules. */

const custodian = 'arn:aws:sts::123456789012:assumed-role/custodian/kim';
const nodeArn = (node: string): string => `arn:aws:sts::123456789012:assumed-role/node/${node}`;
const fenceDocument = readDocument(join(root, 'infra', 'documents', 'fence.yaml'));
const moves = ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'];

class TestMachine implements LocalMachine {
  up = true;
  power: 'running' | 'stopped' = 'running';
  runs: Record<string, string>[] = [];
  answer = { exitCode: 0, stdout: 'noise\n{"ok":true}\n', stderr: '' };
  reachable(): boolean {
    return this.up;
  }
  async run(_: string, env: Record<string, string>): Promise<typeof this.answer> {
    this.runs.push(env);
    return this.answer;
  }
  async powerOff(): Promise<void> {
    this.power = 'stopped';
  }
  state(): 'running' | 'stopped' {
    return this.power;
  }
}

let server: AwsServer;
const machines = new Map<string, TestMachine>();
const published: Published[] = [];
const clientOptions = (arn: string) => ({
  region: 'us-east-1',
  endpoint: server.endpoint,
  credentials: server.principal(arn),
  maxAttempts: 1,
});
const createKeys = (arn: string): Keys =>
  new Keys({ client: new KMSClient(clientOptions(arn)), keyId: 'key' });
const eventually = <T>(read: () => Promise<T>, done: (value: T) => boolean): Promise<T> =>
  waitFor(async () => {
    const value = await read();
    expect(value).toSatisfy(done);
    return value;
  }, 10);

/** An instance stays in `stopping` until the test resolves this, however slow the machine is. */
const settled = Promise.withResolvers<void>();

beforeAll(async () => {
  for (const node of [amber, birch, cedar]) machines.set(node, new TestMachine());
  const documents = {
    'baton-fence': fenceDocument,
  };
  server = await startAwsServer([
    new LocalKms({
      clock: systemClock,
      keyId: 'key',
      grantDelayMs: 60_000,
      policy: { [custodian]: ['GenerateDataKey', ...moves] },
    }),
    new LocalSsm({ machines, clock: systemClock, documents, visibleAfterMs: 30 }),
    localEc2({ machines, clock: { ...systemClock, sleep: () => settled.promise }, settleMs: 30 }),
    localSns((item) => published.push(item)),
    localSts(),
  ]);
});
afterAll(() => server.close());

describe('keys', () => {
  const secret = Buffer.from('the key of hub-1, thirty-two byt');
  const sealSecret = () =>
    createKeys(custodian).seal({ validator: v, plaintext: Buffer.from(secret) });
  const release = async (node = birch, term = t(2)) => {
    const vault = await sealSecret();
    return {
      vault,
      sealed: await createKeys(custodian).releaseTo({
        vault,
        validator: v,
        node,
        term,
        principal: nodeArn(node),
      }),
    };
  };
  const openAsBirch = (sealed: Parameters<Keys['open']>[0]['sealed'], validator = v) =>
    createKeys(nodeArn(birch)).open({ sealed, validator });
  test('the node that the key was released to opens it immediately with its grant token', async () => {
    const { vault, sealed } = await release();
    expect((await openAsBirch(sealed)).equals(secret)).toBe(true);
    expect(JSON.stringify([vault, sealed])).not.toContain(secret.toString('base64'));
  });
  test('no other node can open it', async () => {
    const { sealed } = await release();
    await expect(createKeys(nodeArn(amber)).open({ sealed, validator: v })).rejects.toMatchObject({
      code: 'KeyServiceFailed',
      message: expect.stringContaining('AccessDeniedException') as string,
    });
  });
  test('without its token, the grant is not visible yet', async () => {
    const { sealed } = await release(birch, t(9));
    await expect(openAsBirch({ ...sealed, grantToken: 'other' })).rejects.toMatchObject({
      code: 'KeyServiceFailed',
    });
  });
  test('a grant is valid for only one term and one validator', async () => {
    const { sealed } = await release(birch, t(3));
    const next = await release(birch, t(4));
    await expect(
      openAsBirch({ ...next.sealed, grantToken: sealed.grantToken }),
    ).rejects.toMatchObject({ code: 'KeyServiceFailed' });
    await expect(openAsBirch({ ...sealed, term: t(4) })).rejects.toMatchObject({
      code: 'KeyServiceFailed',
    });
    await expect(openAsBirch(sealed, validatorId.parse('hub-2'))).rejects.toMatchObject({
      code: 'KeyServiceFailed',
    });
  });
  test('a standby cannot decrypt the vault, and a node cannot make a grant for itself', async () => {
    const { vault } = await release();
    await expect(
      createKeys(nodeArn(birch)).releaseTo({
        vault,
        validator: v,
        node: birch,
        term: t(5),
        principal: nodeArn(birch),
      }),
    ).rejects.toMatchObject({ code: 'KeyServiceFailed' });
  });
  test('repeating a release returns the same grant', async () => {
    const vault = await sealSecret();
    const input = { vault, validator: v, node: birch, term: t(6), principal: nodeArn(birch) };
    const item = await createKeys(custodian).releaseTo(input);
    const two = await createKeys(custodian).releaseTo(input);
    expect(two.grantToken).toBe(item.grantToken);
  });
  test('a modified box does not open', async () => {
    const { sealed } = await release(birch, t(7));
    const bytes = Buffer.from(sealed.box, 'base64');
    bytes.writeUInt8((bytes[14] ?? 0) ^ 1, 14);
    await expect(openAsBirch({ ...sealed, box: bytes.toString('base64') })).rejects.toMatchObject({
      code: 'KeyInvalid',
    });
  });
  test('an oversized key is refused before KMS is called', async () => {
    await expect(
      createKeys('arn:aws:iam::1:user/nobody').seal({
        validator: v,
        plaintext: Buffer.alloc(maxPlaintextBytes + 1),
      }),
    ).rejects.toMatchObject({
      code: 'KeyTooLarge',
    });
    await expect(
      createKeys('arn:aws:iam::1:user/nobody').seal({ validator: v, plaintext: Buffer.alloc(0) }),
    ).rejects.toMatchObject({
      code: 'KeyTooLarge',
    });
  });
});

describe('the command', () => {
  const command = (): Command =>
    new Command({
      client: new SSMClient(clientOptions(custodian)),
      document: 'baton-fence',
      deliverySeconds: 30,
    });
  const finalResult = (commandId: string, node: typeof amber) =>
    eventually(
      () => command().result({ commandId, node }),
      ({ outcome }) => outcome !== 'pending',
    );
  const send = { node: amber, validator: v, term: t(2), nonce: 'a'.repeat(32) };
  test('is sent once per nonce, with its parameters in the environment', async () => {
    const first = await command().sendOnce(send);
    expect(await command().sendOnce(send)).toBe(first);
    const result = await finalResult(first, amber);
    expect(result).toEqual({ outcome: 'done', output: { ok: true } });
    expect(machines.get(amber)?.runs).toEqual([
      { SSM_Validator: 'hub-1', SSM_Term: '2', SSM_Nonce: 'a'.repeat(32) },
    ]);
  });
  test('is pending until SSM knows it, and unknown to another node', async () => {
    const id = await command().sendOnce({ ...send, nonce: 'b'.repeat(32) });
    expect(await command().result({ commandId: id, node: birch })).toEqual({
      outcome: 'pending',
      failure: 'InvocationDoesNotExist',
    });
  });
  test('stays pending while the node is unreachable', async () => {
    (machines.get(cedar) as TestMachine).up = false;
    const id = await command().sendOnce({ ...send, node: cedar, nonce: 'c'.repeat(32) });
    await systemClock.sleep(durationMs(150));
    expect(await command().result({ commandId: id, node: cedar })).toEqual({
      outcome: 'pending',
      isQueued: true,
    });
    (machines.get(cedar) as TestMachine).up = true;
    expect(await finalResult(id, cedar)).toMatchObject({ outcome: 'done' });
  });
  test.each([
    [
      'a failed script',
      { exitCode: 1, stdout: '{"ok":false}\n', stderr: '' },
      { outcome: 'failed', reason: '{"ok":false}' },
    ],
    [
      'an output that is not JSON',
      { exitCode: 0, stdout: 'all fine\n', stderr: '' },
      { outcome: 'unknown', reason: wording() },
    ],
    [
      'no output',
      { exitCode: 0, stdout: '', stderr: '' },
      { outcome: 'unknown', reason: wording() },
    ],
  ])('%s proves nothing', async (_, result, expected) => {
    const machine = machines.get(birch) as TestMachine;
    machine.answer = result;
    const nonce = Buffer.from(JSON.stringify(expected)).toString('hex').slice(-32);
    const id = await command().sendOnce({ ...send, node: birch, nonce });
    expect(await finalResult(id, birch)).toEqual(expected);
  });
  test('fails if the document refuses a parameter', async () => {
    await expect(command().sendOnce({ ...send, nonce: 'x; reboot' })).rejects.toMatchObject({
      code: 'CommandFailed',
      message: expect.stringContaining('InvalidParameters') as string,
    });
  });
  test('is pending, and names the failure, if the service is down', async () => {
    const unreachable = new Command({
      client: new SSMClient({ ...clientOptions(custodian), endpoint: 'http://127.0.0.1:9' }),
      document: 'baton-fence',
      deliverySeconds: 30,
    });
    expect(await unreachable.result({ commandId: 'x', node: amber })).toEqual({
      outcome: 'pending',
      failure: 'ECONNREFUSED',
    });
  });
});

describe('power', () => {
  const power = (): Power => new Power({ client: new EC2Client(clientOptions(custodian)) });
  test('passes through stopping, and only then is stopped', async () => {
    expect(await power().state(amber)).toBe('running');
    await power().off(amber);
    expect(await power().state(amber)).toBe('stopping');
    settled.resolve();
    expect(
      await eventually(
        () => power().state(amber),
        (state) => state !== 'stopping',
      ),
    ).toBe('stopped');
  });
  test('a machine that EC2 does not know has an unknown state and cannot be stopped', async () => {
    expect(await power().state(cedar)).toBe('unknown');
    await expect(power().off(cedar)).rejects.toMatchObject({ code: 'PowerFailed' });
  });
});

test('operators are notified, and a failure is returned rather than thrown', async () => {
  const notify = new Notify({ client: new SNSClient(clientOptions(custodian)), topic: 'arn:t' });
  expect(
    await notify.send({ kind: 'test', subject: 's'.repeat(200), message: 'm', validator: 'hub-1' }),
  ).toBe(true);
  expect(published).toEqual([
    {
      topic: 'arn:t',
      subject: 's'.repeat(100),
      message: 'm',
      attributes: { kind: 'test', validator: 'hub-1' },
    },
  ]);
  const unreachable = new Notify({
    client: new SNSClient({ ...clientOptions(custodian), endpoint: 'http://127.0.0.1:9' }),
    topic: 'arn:t',
  });
  expect(await unreachable.send({ kind: 'test', subject: 's', message: 'm' })).toBe(false);
});

test("the caller's identity comes from STS", async () => {
  expect(await getCallerArn(new STSClient(clientOptions(custodian)))).toBe(custodian);
  await expect(
    getCallerArn(
      new STSClient({
        ...clientOptions(custodian),
        credentials: { accessKeyId: 'AKNOBODY', secretAccessKey: 'x' },
      }),
    ),
  ).rejects.toMatchObject({ code: 'InputInvalid' });
});

describe("doctor's queries", () => {
  const createReader = () => {
    const options = clientOptions(custodian);
    const clients = {
      ssm: new SSMClient(options),
      kms: new KMSClient(options),
      cloudwatch: new CloudWatchClient(options),
      cloudformation: new CloudFormationClient(options),
      sns: new SNSClient(options),
      scheduler: new SchedulerClient(options),
      lambda: new LambdaClient(options),
      sts: new STSClient(options),
      ec2: new EC2Client(options),
    };
    return createStackReader({
      clients,
      stack: 'baton',
      keyId: 'key',
      topic: undefined,
      clock: systemClock,
    });
  };
  test('get responses over HTTP', async () => {
    const reader = createReader();
    const signal = systemClock.timeout(durationMs(hangMs));
    expect(await reader.document('baton-fence', signal)).toEqual(
      JSON.parse(
        JSON.stringify(fenceDocument).replace('"timeoutSeconds":60', '"timeoutSeconds":"60"'),
      ),
    );
    expect(await reader.agents([amber, cedar], signal)).toEqual({
      [amber]: 'Online',
      [cedar]: 'Online',
    });
    expect(await reader.machines([birch, 'i-0000000000000000' as typeof birch], signal)).toEqual({
      [birch]: { state: expect.any(String) as string, tag: 'baton' },
      'i-0000000000000000': undefined,
    });
  });
  test('report no response for a service that is not available', async () => {
    const reader = createReader();
    const signal = systemClock.timeout(durationMs(hangMs));
    expect(await reader.document('baton-other', signal)).toBeNull();
    const settled = await Promise.allSettled([reader.alarms(signal), reader.schedules(signal)]);
    expect(settled).toEqual(
      Array.from({ length: 2 }, () => ({
        status: 'rejected',
        reason: expect.objectContaining({ code: 'ProbeFailed' }) as Error,
      })),
    );
  });
});
