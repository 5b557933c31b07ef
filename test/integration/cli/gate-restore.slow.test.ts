import { DeleteTableCommand } from '@aws-sdk/client-dynamodb';
import { KMSClient } from '@aws-sdk/client-kms';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { Keys } from '../../../adapters/aws/kms/keys.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { Recorder } from '../../../bench/gate/recorder.ts';
import { delimited } from '../../../chains/cometbft/node/privval/write.ts';
import { adoptTable } from '../../../cli/commands/adopt-table/adopt-table.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import { gate } from '../../../cli/operations/gate/gate.ts';
import type { Context } from '../../../cli/operations/context.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { loadLocalDeployment } from '../../../infra/build/artifacts.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import { startAwsServer } from '../../../local/aws/server.ts';
import { localSts } from '../../../local/aws/sts-sns.ts';
import { buildEndpoints, operatorArns } from '../../../local/cloud.ts';
import { drillTiming, createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import {
  client,
  createTestContext,
  dir,
  dynamo,
  hub,
  set,
  statement,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import { makeStatus } from '../../support/chains/cometbft-rpc.ts';
import { amber, birch, hubKey } from '../../support/core.ts';

/**
 * Runs two real guard processes of an active-active validator through a restore of the table. The
 * test plays their CometBFT nodes, and requests conflicting prevotes.
 */

useCli();

const clock = systemClock;
const region = 'us-east-1';
const guardUnit = `baton-guard@${hub}.service`;
const waitOptions = { timeout: 60_000, interval: 100 };

beforeAll(() => bundleGuard({ outdir: join(dir, 'guard') }), 120_000);

const prevoteRequest = (height: number, block: number): Buffer => {
  const writer = new BinaryWriter();
  writer.tag(3, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.Varint).int32(1).tag(2, WireType.Varint).int64(height);
  writer.tag(4, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.LengthDelimited).bytes(Buffer.alloc(32, block)).join();
  writer.join().tag(2, WireType.LengthDelimited).string('hub');
  return delimited(writer.join().finish());
};

const startFixture = async (label: string) => {
  const keyId = loadLocalDeployment().custodyKey;
  const policy = {
    [operatorArns.custodian]: ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant', 'GenerateDataKey'],
  };
  const kms = new LocalKms({ clock, keyId, policy, grantDelayMs: 0 });
  const aws = await startAwsServer([kms, localSts()]);
  const recorder = new Recorder(clock);
  // Close enough to every height used below: a guard signs at most 5 heights ahead of its node.
  const status = JSON.stringify({ result: makeStatus({ head: 105 }) });
  const rpc = createHttpServer((_, response) => response.end(status)).listen(0, '127.0.0.1');
  await once(rpc, 'listening');
  onTestFinished(async () => {
    rpc.close();
    await recorder.close();
    await aws.close();
  });
  const credentials = aws.principal(operatorArns.custodian);
  const keys = new Keys({
    client: new KMSClient({ region, credentials, endpoint: aws.endpoint }),
    keyId,
  });

  const operatorOn = (name: string): Context => {
    const table = { client, table: name };
    return {
      ...createTestContext(createSilentOutput(() => undefined)),
      keys,
      table,
      records: createRecords(table),
      arbiter: new ArbiterStore(table),
      members: new MemberStore(table),
      tableCheck: new TableCheck(table),
    };
  };

  const startMember = async (name: string, node: NodeId) => {
    const root = join(dir, label, name);
    const role = aws.principal(`arn:aws:sts::123456789012:assumed-role/node/${node}`);
    const env = {
      AWS_ACCESS_KEY_ID: role.accessKeyId,
      AWS_SECRET_ACCESS_KEY: role.secretAccessKey,
      AWS_REGION: region,
    };
    const endpoints = buildEndpoints(dynamo.endpoint, aws);
    const sandbox = new NodeSandbox({ root, clock, endpoints, env });
    await sandbox.prepare();
    await sandbox.powerOn();
    const paths = { keyDir: join(root, 'run', 'baton'), stateDir: join(root, 'state') };
    for (const folder of Object.values(paths)) mkdirSync(folder, { recursive: true, mode: 0o700 });
    const [near, far] = [join(root, 'near'), join(root, 'far')];
    let socket: Socket | undefined;
    const server = createServer((accepted) => (socket = accepted.resume())).listen(far);
    await once(server, 'listening');
    recorder.stand({ name, near, far });
    onTestFinished(async () => {
      await sandbox.close();
      server.close();
    });
    const chain = {
      kind: 'cometbft',
      chainId: 'hub',
      publicKey: hubKey.publicKey,
      socket: `unix://${near}`,
      rpc: `http://127.0.0.1:${(rpc.address() as AddressInfo).port}`,
    };
    const settings = { validator: hub, node, keyId, custody: 'gate', chain, paths, build: 'test' };
    const config = sandbox.write(
      'etc/baton/hub-1.json',
      JSON.stringify({ ...settings, table: 'baton', unit: 'node.service', timing: drillTiming }),
      0o600,
    );
    sandbox.unit(guardUnit, {
      argv: [process.execPath, join(dir, 'guard', 'guard.mjs'), '--config', config],
      restart: 'always',
    });
    await sandbox.systemctl('start', guardUnit);
    return {
      sandbox,
      moveTo: async (table: string) => {
        await sandbox.systemctl('stop', guardUnit);
        const stored = JSON.parse(readFileSync(config, 'utf8')) as object;
        writeFileSync(config, JSON.stringify({ ...stored, table }));
        await sandbox.systemctl('start', guardUnit);
      },
      /** Whether the guard signs this prevote. */
      signs: async (height: number, block: number): Promise<boolean> => {
        await vi.waitUntil(() => socket?.writable, waitOptions);
        const count = recorder.answers.length;
        socket?.write(prevoteRequest(height, block));
        const response = await vi.waitUntil(() => recorder.answers[count], waitOptions);
        return response.signature !== null;
      },
    };
  };

  const operator = operatorOn('baton');
  const validators = writeValidators({ custody: 'gate' });
  const vault = await keys.seal({ validator: hub, plaintext: Buffer.from(hubKey.seed) });
  await operator.records.writeVault(hub, { ...vault, publicKey: hubKey.publicKey });
  await apply(operator, validators, { yes: true, attest: statement });
  const members = await Promise.all([startMember('amber', amber), startMember('birch', birch)]);
  for (const name of ['amber', 'birch']) await add(operator, name);
  for (const node of [amber, birch]) await untilSigning(operator, node);
  return { recorder, operatorOn, validators, members };
};

const add = (operator: Context, node: string) =>
  gate(operator, { subcommand: 'add', validator: hub, node }, { yes: true });

const untilSigning = ({ records }: Context, node: NodeId) =>
  vi.waitUntil(async () => (await records.readReport(hub, node))?.signing, waitOptions);

/** Waits until the guard has written a new report that names this table. */
const untilSettled = async ({ records, tableCheck }: Context, node: NodeId, sinceSequence = 0) => {
  const table = await tableCheck.identity();
  return vi.waitUntil(async () => {
    const report = await records.readPlaced(hub, node);
    const isNew = report?.rest?.table === table?.id && (report?.sequence ?? 0) > sinceSequence;
    return isNew && (report?.signing === true || report?.distress?.startsWith('Table')) && report;
  }, waitOptions);
};

test('no prevote is signed twice while members are split between a table and its copy', async () => {
  const { recorder, operatorOn, validators, members } = await startFixture('split');
  const [first, second] = members;
  const [original, copy] = [operatorOn('baton'), operatorOn('copy')];
  expect(await first.signs(103, 1)).toBe(true);
  await dynamo.restore(await dynamo.backup(), 'copy');
  // Later writes put the members' count of arbiter writes ahead of the copy.
  for (const height of [104, 105, 106]) expect(await first.signs(height, 1)).toBe(true);

  await second.moveTo('copy');
  const report = await untilSettled(copy, birch);
  expect(await second.signs(104, 2)).toBe(false);
  expect(report.distress).toMatch(/^TableReplaced: .*baton adopt-table/);
  await expect(add(copy, 'birch')).rejects.toMatchObject({ code: 'TableReplaced' });
  expect(await adoptTable(copy, validators, { yes: true })).toMatchObject({ exitCode: 4 });
  await expect(add(copy, 'birch')).rejects.toMatchObject({ code: 'TableReplaced' });
  expect(await first.signs(107, 1)).toBe(true);

  await first.moveTo('copy');
  await untilSettled(copy, amber);
  set({ head: 106 });
  await adoptTable(copy, validators, { yes: true, chainNotSeen: true });
  for (const name of ['amber', 'birch']) await add(copy, name);
  for (const node of [amber, birch]) await untilSigning(copy, node);
  expect(await second.signs(107, 2)).toBe(false);
  expect(await second.signs(109, 2)).toBe(true);
  expect(await first.signs(109, 1)).toBe(false);

  // The previous table still lists amber as a member.
  const { sequence = 0 } = (await original.records.readReport(hub, amber)) ?? {};
  await first.moveTo('baton');
  await untilSettled(original, amber, sequence);
  expect(await first.signs(109, 1)).toBe(false);
  expect(recorder.conflicts()).toBe(0);
}, 240_000);

test('members stop when the table is restored under them, and sign again after adoption', async () => {
  const { recorder, operatorOn, validators, members } = await startFixture('in-place');
  const [first, second] = members;
  const operator = operatorOn('baton');
  const backup = await dynamo.backup();
  for (const height of [103, 104, 105]) expect(await first.signs(height, 1)).toBe(true);

  // A real restore takes minutes, during which the table is missing.
  await client.send(new DeleteTableCommand({ TableName: 'baton' }));
  await clock.sleep(durationMs(6 * drillTiming.pollMs));
  for (const { sandbox } of members) sandbox.cut();
  await dynamo.restore(backup, 'baton');
  for (const { sandbox } of members) sandbox.heal();
  expect(await second.signs(103, 2)).toBe(false);
  for (const node of [amber, birch]) await untilSettled(operator, node);
  expect(await second.signs(104, 2)).toBe(false);

  set({ head: 105 });
  await adoptTable(operator, validators, { yes: true, chainNotSeen: true });
  await add(operator, 'amber');
  await untilSigning(operator, amber);
  expect(await first.signs(108, 1)).toBe(true);
  expect(await second.signs(109, 2)).toBe(false);
  expect(recorder.conflicts()).toBe(0);
}, 240_000);
