import { createServer, type Server } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  consensusState,
  voterAddresses,
  type RoundFixture,
} from '../../../test/support/chains/cometbft-round.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { chains } from '../../queries/index.ts';
import type { ProbeResult } from '../../interface/probe.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { toAddress } from '../protocol/identity.ts';

/** A stalled head, as seen from a vantage that shows the current round. */

const own = toAddress('YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=');
const never = new AbortController().signal;
let server: Server;
let config: ValidatorConfig;
let servedRound: RoundFixture | null = null;
let requests = 0;
let inSet = true;
let power = '10';
let planReply: object = {};

const status = {
  result: {
    node_info: { network: 'hub' },
    sync_info: { latest_block_height: '15', catching_up: false },
  },
};

beforeAll(async () => {
  server = createServer((request, response) => {
    const isRound = request.url === '/consensus_state';
    if (request.url?.startsWith('/validators') === true) {
      response.end(
        JSON.stringify({
          result: {
            validators: inSet ? [{ address: own, voting_power: power }] : [],
            total: inSet ? '1' : '0',
          },
        }),
      );
      return;
    }
    if (request.url?.startsWith('/abci_query') === true) {
      const isBeforeHead = request.url.endsWith('&height=14');
      response.end(JSON.stringify({ result: { response: isBeforeHead ? planReply : {} } }));
      return;
    }
    if (isRound) requests += 1;
    if (isRound && servedRound === null) response.writeHead(404).end();
    else
      response.end(
        JSON.stringify(isRound && servedRound !== null ? consensusState(servedRound) : status),
      );
  });
  const url = await listen(server);
  config = makeConfig({
    vantages: [{ name: 'east', url }],
    policy: { verdict: { vantages: 1 }, haltAfterMs: 30_000 },
  });
});
afterAll(() => closeServer(server));
beforeEach(() => {
  requests = 0;
  inSet = true;
  power = '10';
  planReply = { code: 0, value: null };
});

/** The probe's result after the head has stalled this long. The validator signed the last block. */
const probeAfterStall = async (
  stillMs: number,
  round: RoundFixture | null,
): Promise<ProbeResult> => {
  servedRound = round;
  const memory = { head: 15, lastSigned: 15, stillMs: 0, observation: 'signing' } as const;
  return (await chains.probe(config, 'east', { memory, agoMs: stillMs }, never)).result;
};
const waits = { height: 16, step: 4, prevotes: voterAddresses };

describe('a stalled head', () => {
  test('is failing if the round has other votes and lacks this validator’s', async () => {
    expect(await probeAfterStall(5_000, waits)).toMatchObject({
      observation: 'failing',
      waitsFor: 'validator',
      sentence: wording('15'),
    });
  });
  test('is not inspected before a vote could be late', async () => {
    expect(await probeAfterStall(4_999, waits)).toMatchObject({ observation: 'signing' });
    expect(requests).toBe(0);
  });
  test('is waiting for others if the round has this vote, and becomes a halt after the timeout', async () => {
    const others = { ...waits, prevotes: [own] };
    expect(await probeAfterStall(29_999, others)).toMatchObject({
      observation: 'signing',
      waitsFor: 'others',
    });
    expect(await probeAfterStall(30_000, others)).toMatchObject({
      observation: 'halted',
      waitsFor: 'others',
    });
  });
  test('is not waiting for a jailed or unbonded validator', async () => {
    inSet = false;
    expect((await probeAfterStall(30_000, waits)).observation).toBe('halted');
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
  });
  test.each([
    ['7', true],
    ['6', false],
  ])('with 20 of 40 votes, a power of %s is decisive: %s', async (given, decisive) => {
    power = given;
    expect(await probeAfterStall(5_000, waits)).toMatchObject({ observation: 'failing', decisive });
  });
  const plan = (height: number) => ({
    value: Buffer.from([0x0a, 6, 0x0a, 2, 0x76, 0x32, 0x18, height]).toString('base64'),
  });
  test.each<[string, object, RoundFixture, true | undefined]>([
    ['has a plan for it', plan(15), waits, true],
    ['is stuck committing it', {}, { ...waits, height: 15, step: 8 }, true],
    ['has a plan for a later height', plan(16), waits, undefined],
    ['has no upgrade module', { code: 6, log: 'unknown query path' }, waits, undefined],
    ['returns a truncated plan', { value: 'CgYK' }, waits, undefined],
  ])('is an upgrade height or not, if the vantage %s', async (_, reply, round, upgrade) => {
    planReply = reply;
    expect((await probeAfterStall(5_000, round)).upgrade).toBe(upgrade);
  });
  test('is no halt if only the status is stale, as behind a cache', async () => {
    expect(await probeAfterStall(30_000, { ...waits, height: 40 })).toMatchObject({
      observation: 'unobservable',
      head: null,
    });
  });
  test('reports the duty that the round is waiting for', async () => {
    servedRound = waits;
    expect(await chains.findAwaitedDuty(config, never)).toEqual({
      kind: 'consensus',
      height: 16,
      round: 0,
      step: 2,
    });
    servedRound = { ...waits, height: 15 };
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
    servedRound = null;
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
  });
  test.each<[string, RoundFixture | null]>([
    [
      'sees too few votes of others: it may be cut off',
      { ...waits, prevotes: voterAddresses.slice(0, 1) },
    ],
    ['does not report the round', null],
    ['reports a round of another height', { ...waits, height: 15 }],
  ])('is only a halt if the vantage %s', async (_, round) => {
    const found = await probeAfterStall(30_000, round);
    expect(found.observation).toBe('halted');
    expect(found).not.toHaveProperty('waitsFor');
  });
});
