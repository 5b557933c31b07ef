import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { FrameReader } from '../../../chains/cometbft/node/privval/frames.ts';
import { delimited } from '../../../chains/cometbft/node/privval/write.ts';
import { bytesField, int64Field, readFields } from '../../../chains/cometbft/protocol/protobuf.ts';
import { UnappliedBlock } from '../../../chains/cometbft/node/unapplied-block.ts';
import { getJson } from '../../../chains/shared/rpc/http.ts';
import { chains } from '../../../chains/queries/index.ts';
import { freePort } from '../../../local/loopback.ts';
import { cometbftBinary } from '../../../local/testnet/binary.ts';
import { editToml } from '../../../local/testnet/testnet.ts';
import { makeConfig } from '../../support/core.ts';

/**
 * A real CometBFT node whose application refuses a block, as the Cosmos SDK's does at an upgrade
 * height. The application is a fake; the SDK itself is not run.
 */

const upgradeHeight = 4;
const never = new AbortController().signal;
const empty = new Uint8Array();

const message = (field: number, bytes: Uint8Array): Uint8Array =>
  new BinaryWriter().tag(field, WireType.LengthDelimited).bytes(bytes).finish();
const number = (field: number, value: number): Uint8Array =>
  new BinaryWriter().tag(field, WireType.Varint).int64(value).finish();
const readNumber = (bytes: Uint8Array, field: number): number => {
  let found = 0;
  readFields(bytes, { [field]: int64Field((value) => (found = Number(value))) });
  return found;
};

/** ABCI 2.0 over a socket. Each handler is keyed by the field number of its request. */
const createApp = () => {
  const app = { isUpgraded: false, applied: 0 };
  const plan = message(1, Buffer.concat([message(1, Buffer.from('v2')), number(3, upgradeHeight)]));
  const handlers: Record<number, (request: Uint8Array) => Uint8Array> = {
    2: () => message(3, empty),
    3: () => message(4, number(4, app.applied)),
    5: () => message(6, empty),
    6: (request) => {
      const isPlanQuery = Buffer.from(request).includes(
        '/cosmos.upgrade.v1beta1.Query/CurrentPlan',
      );
      const isPending = (readNumber(request, 3) || app.applied) < upgradeHeight;
      return message(7, isPlanQuery && isPending ? message(7, plan) : empty);
    },
    11: () => {
      app.applied += 1;
      return message(12, empty);
    },
    16: () => message(17, empty),
    17: () => message(18, number(1, 1)),
    // An error would close the socket and end the node. A result for a transaction that does not
    // exist fails the block in the same place as the error of an application in the node's process.
    20: (request) => {
      const isRefused = readNumber(request, 5) === upgradeHeight && !app.isUpgraded;
      return message(21, isRefused ? message(2, empty) : empty);
    },
  };
  const server = createServer((socket) => {
    const frames = new FrameReader();
    const fields = Object.fromEntries(
      Object.entries(handlers).map(([field, handle]) => [
        field,
        bytesField((request) => socket.write(delimited(handle(request)))),
      ]),
    );
    socket.setNoDelay().on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      for (const frame of frames.push(chunk)) readFields(frame, fields);
    });
  });
  return { app, server };
};

test('an old binary looks synced at the upgrade height, and probe and guard see through it', async () => {
  const binary = await cometbftBinary(() => undefined);
  const home = mkdtempSync(join(tmpdir(), 'baton-upgrade-'));
  const { app, server } = createApp();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const [rpcPort, peerPort] = await Promise.all([freePort(), freePort()]);
  const rpc = `http://127.0.0.1:${rpcPort}`;
  execFileSync(binary, ['init', '--home', home]);
  const file = join(home, 'config', 'config.toml');
  writeFileSync(
    file,
    editToml(readFileSync(file, 'utf8'), [
      ['', 'proxy_app', `"tcp://127.0.0.1:${(server.address() as AddressInfo).port}"`],
      ['rpc', 'laddr', `"tcp://127.0.0.1:${rpcPort}"`],
      ['p2p', 'laddr', `"tcp://127.0.0.1:${peerPort}"`],
      ['p2p', 'pex', 'false'],
      ['consensus', 'timeout_commit', '"100ms"'],
    ]),
  );
  let log = '';
  const start = (): ChildProcess => {
    const child = spawn(binary, ['start', '--home', home], { stdio: ['ignore', 'pipe', 'ignore'] });
    child.stdout.on('data', (chunk: Buffer) => (log += chunk.toString()));
    return child;
  };
  let node = start();
  const stop = async (): Promise<void> => {
    if (node.exitCode === null && node.kill('SIGKILL')) await once(node, 'exit');
  };
  onTestFinished(async () => {
    await stop();
    server.close();
    rmSync(home, { recursive: true });
  });
  const { chain_id: chainId, validators } = JSON.parse(
    readFileSync(join(home, 'config', 'genesis.json'), 'utf8'),
  ) as { chain_id: string; validators: [{ pub_key: { value: string } }] };
  const config = makeConfig({
    chain: { kind: 'cometbft', chainId, publicKey: validators[0].pub_key.value },
    vantages: [{ name: 'east', url: rpc }],
    policy: { verdict: { vantages: 1 } },
  });
  const patience = { timeout: 60_000 };

  await expect.poll(() => log, patience).toContain('CONSENSUS FAILURE');
  expect(await getJson(rpc, '/status', never)).toMatchObject({
    result: { sync_info: { latest_block_height: String(upgradeHeight), catching_up: false } },
  });
  const guard = new UnappliedBlock({ clock: systemClock, rpc, fetchJson: getJson });
  await expect
    .poll(() => guard.check(upgradeHeight, never), patience)
    .toMatchObject({ code: 'BlockNotApplied' });
  const { memory } = await chains.probe(config, 'east', null, never);
  expect(
    (await chains.probe(config, 'east', { memory, agoMs: 60_000 }, never)).result,
  ).toMatchObject({ observation: 'halted', head: upgradeHeight, upgrade: true });

  await stop();
  app.isUpgraded = true;
  node = start();
  await expect.poll(() => chains.getHead(config, never), patience).toBeGreaterThan(upgradeHeight);
  await expect.poll(() => guard.check(upgradeHeight, never), patience).toBe(null);
  expect(await chains.isUpgradeHeight?.(config, upgradeHeight, never)).toBe(true);
  expect(await chains.isUpgradeHeight?.(config, upgradeHeight - 1, never)).toBe(false);
});
