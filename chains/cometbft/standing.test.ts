import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  consensusState,
  voterAddresses,
  type RoundShown,
} from '../../test/support/cometbft-round.ts';
import { configOf } from '../../test/support/core.ts';
import { chains } from '../index.ts';
import type { ProbeResult } from '../probe.ts';
import { toAddress } from './probe.ts';

/** A head that stands still, from a vantage that shows the round in progress. */

const own = toAddress('YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=');
const never = new AbortController().signal;
let server: Server;
let config: ValidatorConfig;
let shown: RoundShown | null = null;
let asked = 0;
let inSet = true;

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
          result: { validators: inSet ? [{ address: own }] : [], total: inSet ? '1' : '0' },
        }),
      );
      return;
    }
    if (isRound) asked += 1;
    if (isRound && shown === null) response.writeHead(404).end();
    else response.end(JSON.stringify(isRound && shown !== null ? consensusState(shown) : status));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  config = configOf((one) => {
    one['vantages'] = [
      { name: 'east', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` },
    ];
    one['policy'] = { verdict: { vantages: 1 }, haltAfterMs: 30_000 };
  });
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});
beforeEach(() => {
  asked = 0;
  inSet = true;
});

/** What a look tells after the head has stood so long; the validator signed the last block. */
const afterStanding = async (stillMs: number, round: RoundShown | null): Promise<ProbeResult> => {
  shown = round;
  const memory = { head: 15, lastSigned: 15, stillMs: 0, observation: 'signing' } as const;
  return (await chains.probe(config, 'east', { memory, agoMs: stillMs }, never)).result;
};
const waits = { height: 16, step: 4, prevotes: voterAddresses };

describe('a head that stands still', () => {
  test('while the round has the votes of others and waits for this one: the validator fails', async () => {
    expect(await afterStanding(5_000, waits)).toMatchObject({
      observation: 'failing',
      waitsFor: 'validator',
      sentence:
        "The head stands at 15 since 5 s: the round in progress waits for this validator's vote.",
    });
  });
  test('is not looked into before any vote could be late', async () => {
    expect(await afterStanding(4_999, waits)).toMatchObject({ observation: 'signing' });
    expect(asked).toBe(0);
  });
  test('while the round has this vote: it waits for others, and is a halt after its time', async () => {
    const others = { ...waits, prevotes: [own] };
    expect(await afterStanding(29_999, others)).toMatchObject({
      observation: 'signing',
      waitsFor: 'others',
    });
    expect(await afterStanding(30_000, others)).toMatchObject({
      observation: 'halted',
      waitsFor: 'others',
    });
  });
  test('while the validator is jailed or not bonded: nothing is awaited of it', async () => {
    inSet = false;
    expect((await afterStanding(30_000, waits)).observation).toBe('halted');
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
  });
  test('tells the duty that the round waits for', async () => {
    shown = waits;
    expect(await chains.findAwaitedDuty(config, never)).toEqual({
      kind: 'consensus',
      height: 16,
      round: 0,
      step: 2,
    });
    shown = { ...waits, height: 15 };
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
    shown = null;
    expect(await chains.findAwaitedDuty(config, never)).toBe(null);
  });
  test.each<[string, RoundShown | null]>([
    [
      'sees too few votes of others: it may be cut off',
      { ...waits, prevotes: voterAddresses.slice(0, 1) },
    ],
    ['does not tell the round', null],
    ['tells a round of another height', { ...waits, height: 15 }],
  ])('is a halt and nothing more where the vantage %s', async (_, round) => {
    const found = await afterStanding(30_000, round);
    expect(found.observation).toBe('halted');
    expect(found).not.toHaveProperty('waitsFor');
  });
});
