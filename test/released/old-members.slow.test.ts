import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FrameReader } from '../../chains/cometbft/node/privval/frames.ts';
import { delimited } from '../../chains/cometbft/node/privval/write.ts';
import { validatorId, type NodeId } from '../../core/safety/ids.ts';
import { rootArn, type AwsServer } from '../../local/aws/server.ts';
import { buildEndpoints } from '../../local/cloud.ts';
import { drillTiming, ids } from '../../cli/operations/sandbox/enrol.ts';
import { until } from '../../local/until.ts';
import { NodeSandbox } from '../../local/node/sandbox.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { getGuardUnit } from '../../core/guard/installed-facts.ts';
import { client, dir, dynamo, records, useCli } from '../support/cli/cli-harness.ts';
import { makeStatus } from '../support/chains/cometbft-rpc.ts';
import { FakeRpc } from '../support/chains/fake-rpc.ts';
import { startStack, type StoredKeys } from './stack.ts';
import { restoreItems, sample } from './stored.ts';
import { releasedTree, releases } from './tree.ts';
import { hangMs } from '../support/wait.ts';
import { builtGuard, patientTimers } from '../support/built-stack.ts';

/**
 * Active-active signing during an upgrade. A release's guard, with the membership that the release
 * stored, runs next to a current guard that the current command line adds.
 */

useCli();

const hub = validatorId.parse('hub');
/** The samples' arbiter opened just above height 100. */
const head = 110;

const precommitRequest = (height: number, block: number): Buffer => {
  const { LengthDelimited, Varint } = WireType;
  const writer = new BinaryWriter();
  writer.tag(3, LengthDelimited).fork().tag(1, LengthDelimited).fork();
  writer.tag(1, Varint).int32(2).tag(2, Varint).int64(height);
  writer.tag(4, LengthDelimited).fork().tag(1, LengthDelimited).bytes(Buffer.alloc(32, block));
  writer.join().join().tag(2, LengthDelimited).string('hub');
  return delimited(writer.join().finish());
};

/** Field 2 of a SignedVoteResponse is its error. */
const isSigned = (response: Uint8Array): boolean => {
  const outer = new BinaryReader(response);
  outer.tag();
  const fields = new BinaryReader(outer.bytes());
  while (fields.pos < fields.len) {
    const [field, wire] = fields.tag();
    if (field === 2) return false;
    fields.skip(wire, field);
  }
  return true;
};

/**
 * Starts a guard, and plays the role of its CometBFT node.
 * @returns whether the guard signs a precommit.
 */
const startMember = async (
  node: NodeId,
  { main, aws, keyId, rpc }: { main: string; aws: AwsServer; keyId: string; rpc: string },
): Promise<(height: number, block: number) => Promise<boolean>> => {
  const root = mkdtempSync(join(dir, 'node-'));
  const { accessKeyId, secretAccessKey } = aws.principal(rootArn);
  const sandbox = new NodeSandbox({
    root,
    clock: systemClock,
    endpoints: buildEndpoints(dynamo.endpoint, aws),
    env: {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_REGION: 'us-east-1',
    },
  });
  const socketPath = join(root, 'privval');
  const server = createServer().listen(socketPath);
  const connected = once(server, 'connection') as Promise<[Socket]>;
  onTestFinished(async () => {
    await sandbox.close();
    server.close();
  });
  await sandbox.prepare();
  await sandbox.powerOn();
  const paths = { keyDir: join(root, 'run/baton/hub'), stateDir: join(root, 'var/lib/baton/hub') };
  for (const folder of Object.values(paths)) mkdirSync(folder, { recursive: true, mode: 0o700 });
  const stored = await records().readConfig(hub);
  const config = {
    validator: hub,
    node,
    table: 'baton',
    keyId,
    custody: 'gate',
    chain: { ...stored?.config.chain, socket: `unix://${socketPath}`, rpc },
    unit: 'cometbft.service',
    timing: { ...drillTiming, leaseMs: 60_000 },
    build: 'test',
    paths,
  };
  const file = sandbox.write('etc/baton/hub.json', JSON.stringify(config), 0o600);
  sandbox.unit(getGuardUnit({ validator: hub }), {
    argv: [process.execPath, '--import', patientTimers, main, '--config', file],
    restart: 'always',
    stopMs: 4_000,
  });
  await sandbox.systemctl('start', getGuardUnit({ validator: hub }));

  // The guard reconnects when its node has been idle for a long time.
  let [socket] = await connected;
  server.on('connection', (next) => (socket = next));
  return async (height, block) => {
    const frames = new FrameReader();
    socket.write(precommitRequest(height, block));
    for (;;) {
      const [chunk] = (await once(socket, 'data')) as [Buffer];
      const [response] = frames.push(chunk);
      if (response) return isSigned(response);
    }
  };
};

const waitForSigning = (node: NodeId, signing: boolean): Promise<unknown> =>
  until(systemClock, hangMs, `signing ${signing} on ${node}`, async () => {
    return (await records().readReport(hub, node))?.signing === signing;
  });

test.each(releases)(
  'a member of %s keeps signing, and never conflicts with a new one',
  async (release) => {
    const keys = sample<StoredKeys>(release, 'keys.json');
    await restoreItems(client, release);
    const { aws, baton } = await startStack(keys);
    const rpc = new FakeRpc();
    await rpc.open();
    onTestFinished(() => rpc.close());
    rpc.pages['/status'] = { result: makeStatus({ head }) };
    const shared = { aws, keyId: keys.keyId, rpc: rpc.url };
    const [oldSigns, newSigns] = await Promise.all([
      startMember(ids.birch, { ...shared, main: join(releasedTree(release), 'guard', 'main.ts') }),
      startMember(ids.amber, { ...shared, main: builtGuard }),
    ]);
    const gate = async (subcommand: string, node: string): Promise<void> => {
      const { exitCode, text } = await baton('gate', subcommand, hub, node, '--yes');
      expect(exitCode, text).toBe(0);
    };

    await waitForSigning(ids.birch, true);
    await waitForSigning(ids.amber, false);
    expect(await oldSigns(head - 4, 1)).toBe(true);

    await gate('add', 'amber');
    await waitForSigning(ids.amber, true);
    expect([await oldSigns(head - 3, 1), await newSigns(head - 3, 2)]).toEqual([true, false]);
    expect([await newSigns(head - 2, 1), await oldSigns(head - 2, 2)]).toEqual([true, false]);
    expect([await newSigns(head - 1, 1), await oldSigns(head - 1, 1)]).toEqual([true, true]);

    // It also reads the memberships that the current command line writes.
    await gate('remove', 'birch');
    await waitForSigning(ids.birch, false);
    expect(await oldSigns(head, 1)).toBe(false);
    await gate('add', 'birch');
    await waitForSigning(ids.birch, true);
    expect(await oldSigns(head + 1, 1)).toBe(true);
  },
);
