import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import * as fc from 'fast-check';
import { sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { toPrivateKey } from '../../../adapters/os/ed25519.ts';
import { durationMs } from '../../../core/safety/time.ts';
import {
  dir,
  driverConfig,
  hex,
  proposal,
  seed,
  useFolder,
  vote,
} from '../../../test/support/chains/privval.ts';
import { amber, v } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import type { MemberKey } from '../../interface/node/member-driver.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { CometbftDriver } from './driver.ts';
import { CometbftMemberDriver } from './member-driver.ts';
import { FrameReader } from './privval/frames.ts';
import { delimited, extensionBytes, refusalCodes, signBytes } from './privval/write.ts';
import { bytesField, int32Field, readFields } from '../protocol/protobuf.ts';

/** Requests beyond votes and proposals, sent to both drivers over a real socket. */

useFolder();

const encode = (fields: Record<number, string | Uint8Array>): Uint8Array => {
  const writer = new BinaryWriter();
  for (const [field, value] of Object.entries(fields)) {
    writer.tag(Number(field), WireType.LengthDelimited).bytes(Buffer.from(value));
  }
  return writer.finish();
};
const frame = (field: number, fields: Parameters<typeof encode>[0]): Buffer =>
  delimited(encode({ [field]: encode(fields) }));
const compactBlock = (payload: string | Uint8Array = 'abc', chainId = 'c'): Buffer =>
  frame(9, { 1: chainId, 2: payload, 3: 'compactBlock' });
const signWithSeed = (message: Uint8Array): Buffer => sign(null, message, toPrivateKey(seed));

const readRawResponse = (chunk: Buffer): { signature?: string; code?: number } => {
  const response: ReturnType<typeof readRawResponse> = {};
  const error = { 1: int32Field((code) => (response.code = code)) };
  const fields = {
    1: bytesField((signature) => (response.signature = hex(signature))),
    2: bytesField((bytes) => readFields(bytes, error)),
  };
  for (const message of new FrameReader().push(chunk)) {
    readFields(message, { 10: bytesField((bytes) => readFields(bytes, fields)) });
  }
  return response;
};

const connect = async (custody: string, maySign = (): boolean => true) => {
  const path = join(dir, 's');
  const server = createServer().listen(path);
  const config = driverConfig();
  let height = 7;
  const options = {
    config: {
      ...config,
      validator: v,
      node: amber,
      chain: { ...config.chain, socket: `unix://${path}` },
    },
    state: new StateFile(join(dir, 'watermark.json')),
    clock: new VirtualClock(),
    maySign,
    claim: () => Promise.reject(new Error('nothing here is a duty')),
    fetchJson: async () => ({
      result: { sync_info: { latest_block_height: String((height += 1)), catching_up: false } },
    }),
  };
  const driver =
    custody === 'gate' ? new CometbftMemberDriver(options) : new CometbftDriver(options);
  const stop = new AbortController();
  const running = driver.run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    server.close();
    await running;
  });
  const [socket] = (await once(server, 'connection')) as [Socket];
  const floor = { kind: 'consensus', height: 3, round: 0, step: 3 } as const;
  return {
    ...options,
    driver,
    activate: (key: MemberKey = seed) =>
      driver instanceof CometbftDriver
        ? driver.activate({ key: seed, floor })
        : driver.activate(key),
    readDistress: async (isHolder = true) => (await driver.health(isHolder, stop.signal)).distress,
    send: async (request: Buffer) => {
      socket.write(request);
      const [chunk] = (await Promise.race([once(socket, 'data'), once(socket, 'end')])) as Buffer[];
      return readRawResponse(chunk ?? Buffer.alloc(0));
    },
  };
};

describe.each(['release', 'gate'])('with custody %s', (custody) => {
  test("Celestia's raw bytes are signed under their prefix, and leave the watermark alone", async () => {
    const { activate, send, state, readDistress } = await connect(custody);
    await activate();
    const before = state.load();
    const expected = 'COMET::RAW_BYTES::SIGN\x16\x0a\x01c\x12\x03abc\x1a\x0ccompactBlock';
    expect(await send(compactBlock())).toEqual({
      signature: hex(signWithSeed(Buffer.from(expected))),
    });
    // The largest compact block that Celestia's nodes relay.
    expect(await send(compactBlock(Buffer.alloc(512 * 1_024)))).toHaveProperty('signature');
    expect(state.load()).toEqual(before);
    expect(await readDistress()).toBe(null);
  });

  test('a vote for another chain is reported only until the node asks for the right one', async () => {
    const { activate, send, readDistress } = await connect(custody, () => false);
    const prevote = Buffer.from('08011008', 'hex');
    await activate();
    await send(frame(3, { 1: prevote, 2: 'old' }));
    expect((await readDistress())?.code).toBe('WrongChain');
    await send(frame(3, { 1: prevote, 2: 'c' }));
    expect(await readDistress()).toBe(null);
  });

  test('a chain below the last vote is reported, unless it catches up', async () => {
    const { activate, state, clock, readDistress } = await connect(custody);
    state.save({ watermark: { kind: 'consensus', height: 90, round: 0, step: 3 }, detail: null });
    await activate();
    expect(await readDistress()).toBe(null);
    await clock.run(clock.sleep(durationMs(30_000)));
    expect((await readDistress())?.code).toBe('DutiesRefused');
    expect(await readDistress(false)).toBe(null);
  });

  test('raw bytes are refused, without an alert, whenever the node may not sign', async () => {
    let answers: boolean[] = [];
    const { activate, send, driver, readDistress } = await connect(
      custody,
      () => answers.shift() ?? true,
    );
    const refused = { code: refusalCodes.notHolder };
    expect(await send(compactBlock())).toEqual(refused);
    await activate();
    for (answers of [[false], [true, false]]) expect(await send(compactBlock())).toEqual(refused);
    expect(await readDistress()).toBe(null);
    driver.closeGate();
    expect(await send(compactBlock())).toEqual(refused);
  });

  test.each([
    ['a vote as SignBytes of CometBFT 1.x', frame(9, { 1: signBytes(vote(), 'c') })],
    ['raw bytes without a purpose', frame(9, { 1: 'c', 2: 'abc' })],
    ['raw bytes with a further field', frame(9, { 1: 'c', 2: 'abc', 3: 'x', 4: 'y' })],
    ['raw bytes for another chain', compactBlock('abc', 'other')],
    ['a vote of an unknown type', frame(3, { 1: Buffer.from('08031007', 'hex'), 2: 'c' })],
    ['an unknown request', frame(11, {})],
    ['a message that is no request', frame(12, {})],
    ['an oversized frame', Buffer.alloc(5, 0xff)],
  ])('%s is refused and reported', async (_, request) => {
    const { activate, send, readDistress } = await connect(custody);
    await activate();
    expect(await send(request)).not.toHaveProperty('signature');
    expect(await readDistress()).toMatchObject({ code: 'RequestUnsupported' });
  });

  test('a standby does not report an unknown request, and a signer does for an hour', async () => {
    const { activate, send, readDistress, clock } = await connect(custody);
    await send(frame(11, {}));
    expect(await readDistress(false)).toBe(null);
    await activate();
    await clock.run(clock.sleep(durationMs(3_599_000)));
    expect(await send(compactBlock())).toHaveProperty('signature');
    expect(await readDistress()).toEqual({ code: 'RequestUnsupported', message: wording(11) });
    await clock.run(clock.sleep(durationMs(1_000)));
    expect(await readDistress()).toBe(null);
  });
});

test('no vote, proposal or extension begins like the prefix of raw bytes', async () => {
  const fields = fc.record({
    height: fc.bigInt(1n, 2n ** 53n),
    round: fc.nat(),
    extension: fc.uint8Array({ maxLength: 80, size: 'max' }),
  });
  await fc.assert(
    fc.property(
      fields,
      fc.string({ minLength: 1, maxLength: 50, size: 'max' }),
      (duty, chainId) => {
        const messages = [
          signBytes(vote(duty), chainId),
          signBytes(proposal(duty), chainId),
          extensionBytes(vote(duty), chainId),
        ];
        // A first byte below 0x80, such as "C", is the whole length.
        for (const [length = 0, tag] of messages) {
          if (length < 0x80) expect([0x08, 0x0a, 0x11]).toContain(tag);
        }
      },
    ),
  );
});

describe('with the key in KMS', () => {
  test('a failure is reported as unsupported only for a message above the limit', async () => {
    const { activate, send, readDistress } = await connect('gate');
    await activate({ sign: () => Promise.reject(new Error('refused')) });
    expect(await send(compactBlock())).toEqual({ code: refusalCodes.key });
    expect(await readDistress()).toBe(null);
    expect(await send(compactBlock(Buffer.alloc(4_096)))).toEqual({
      code: refusalCodes.unsupported,
    });
    expect(await readDistress()).toMatchObject({ code: 'RequestUnsupported' });
  });
});
