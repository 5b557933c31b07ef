import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { UnknownOutcome } from '../../../core/safety/arbiter.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { consensusState, voterAddresses } from '../../../test/support/chains/cometbft-round.ts';
import { amber, v } from '../../../test/support/core.ts';
import { dir, publicKey, seed, useFolder, vote } from '../../../test/support/chains/privval.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { CometbftMemberDriver, type CometbftMemberOptions } from './member-driver.ts';
import type { ConnectionOptions } from './privval/connection.ts';

useFolder();

const status = { result: { sync_info: { latest_block_height: '7', catching_up: false } } };
const never = new AbortController().signal;

const setUp = (claim: () => Promise<UnknownOutcome>, node: Partial<CometbftMemberOptions> = {}) => {
  const dialled: ConnectionOptions[] = [];
  const state = new StateFile(join(dir, 'w.json'));
  const driver = new CometbftMemberDriver({
    config: {
      validator: v,
      node: amber,
      chain: {
        kind: 'cometbft',
        chainId: 'c',
        publicKey: publicKey.toString('base64'),
        socket: 'unix:///run/x.sock',
        rpc: 'http://127.0.0.1:1',
      },
      paths: { stateDir: dir },
    },
    state,
    clock: new VirtualClock(),
    maySign: () => true,
    claim,
    dial: (options) => {
      dialled.push(options);
      return { connected: true, run: async () => undefined };
    },
    fetchJson: async () => status,
    ...node,
  });
  return { driver, dialled, state };
};
const silent = async (): Promise<UnknownOutcome> => ({ outcome: 'unknown', cause: new Error('x') });

test('dials the socket, signs while active, and reports an unresponsive arbiter', async () => {
  const { driver, dialled } = setUp(silent);
  await driver.run(never);
  expect(dialled[0]?.path).toBe('/run/x.sock');
  const sign = async (height: bigint) => dialled[0]?.signer.sign(vote({ height }), 'c');
  expect(await sign(5n)).toMatchObject({ ok: false, code: 1 });
  await driver.activate(Buffer.from(seed));
  expect(await driver.health(true, never)).toEqual({ synced: true, height: 7, distress: null });
  expect(await sign(5n)).toMatchObject({ ok: false, code: 5 });
  expect((await driver.health(true, never)).distress?.code).toBe('ArbiterSilent');
  expect((await driver.health(false, never)).distress).toBe(null);
  driver.closeGate();
  expect(await sign(6n)).toMatchObject({ ok: false, code: 1 });
});

test('a disk failure is reported as a stopped signer, which can be activated again', async () => {
  const { driver, dialled, state } = setUp(silent);
  await driver.run(never);
  await driver.activate(Buffer.from(seed));
  const save = state.save.bind(state);
  state.save = () => {
    throw new Error('ENOSPC');
  };
  expect(await dialled[0]?.signer.sign(vote(), 'c')).toMatchObject({ ok: false, code: 4 });
  expect(await driver.health(true, never)).toMatchObject({
    stalled: true,
    distress: { code: 'SignerStopped' },
  });
  state.save = save;
  await driver.activate(Buffer.from(seed));
  expect((await driver.health(true, never)).stalled).toBe(undefined);
});

test('demotion waits for a request in progress, which releases nothing', async () => {
  let release: () => void = () => undefined;
  const { driver, dialled } = setUp(
    () =>
      new Promise((resolve) => {
        release = () => {
          resolve({ outcome: 'unknown', cause: new Error('late') });
        };
      }),
  );
  await driver.run(never);
  await driver.activate(Buffer.from(seed));
  let ended = false;
  const pending = dialled[0]?.signer.sign(vote(), 'c');
  await new Promise((resolve) => setImmediate(resolve));
  const demoted = driver.demote().then(() => (ended = true));
  await new Promise((resolve) => setImmediate(resolve));
  expect(ended).toBe(false);
  release();
  await new Promise((resolve) => setImmediate(resolve));
  release();
  await demoted;
  expect(await pending).toMatchObject({ ok: false });
});

test('a vote that the arbiter did not decide is replayed when the chain waits for it', async () => {
  const clock = new VirtualClock();
  const starts: number[] = [];
  const { driver } = setUp(silent, {
    clock,
    fetchJson: async (_, path) =>
      path === '/status'
        ? status
        : consensusState({ height: 8, step: 4, prevotes: voterAddresses }),
    restart: async () => starts.push(clock.monotonicMs()),
  });
  await driver.run(never);
  await driver.activate(Buffer.from(seed));
  const checkHealth = async (): Promise<void> => {
    while (clock.monotonicMs() < 20_000) {
      await driver.health(true, never);
      await clock.sleep(durationMs(500));
    }
  };
  await clock.run(checkHealth());
  expect(starts).toEqual([6_000]);
});

test('refuses the key of another validator and signs nothing with it', async () => {
  let claims = 0;
  const { driver, dialled } = setUp(() => {
    claims += 1;
    return silent();
  });
  await driver.run(never);
  await expect(driver.activate(Buffer.alloc(32, 0xee))).rejects.toThrow(
    wording('KeyInvalid', publicKey.toString('base64')),
  );
  expect(await dialled[0]?.signer.sign(vote({ height: 5n }), 'c')).toMatchObject({ ok: false });
  expect(claims).toBe(0);
});
