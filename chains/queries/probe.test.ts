import { createServer, type Server, type ServerResponse } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { makeConfig } from '../../test/support/core.ts';
import { after, unsearched } from '../../test/support/chains/probe.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { closeServer, listen } from '../../local/loopback.ts';
import { toAddress } from '../cometbft/protocol/identity.ts';
import { chains } from './index.ts';
import type { PreviousProbe, ProbeReading } from '../interface/probe.ts';
import { resolvePointer } from '../systemd/observe/probe.ts';

/** Probes against a real HTTP server that can respond correctly, not at all, or with garbage. */

const publicKey = 'YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=';
const ownAddress = toAddress(publicKey);
const signal = new AbortController().signal;
const world = {
  head: 10,
  catchingUp: false,
  network: 'hub',
  signed: new Set<number>(),
  flag: 2,
  inSet: true,
  progress: 10,
  answer: null as ((response: ServerResponse) => void) | null,
  evidence: null as unknown, // in the block of height 9
};
let server: Server;
let config: ValidatorConfig;

const emptyHash = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855';
const reply = (path: string, query: URLSearchParams): unknown => {
  const height = Number(query.get('height'));
  if (path === '/status') {
    return {
      result: {
        node_info: { network: world.network },
        sync_info: { latest_block_height: String(world.head), catching_up: world.catchingUp },
      },
    };
  }
  if (path === '/commit') {
    const mine = world.signed.has(height)
      ? [{ block_id_flag: world.flag, validator_address: ownAddress }]
      : [{ block_id_flag: 1, validator_address: '' }];
    return {
      result: {
        signed_header: {
          header: {
            height: String(height),
            evidence_hash: height === 9 && world.evidence !== null ? 'AB' : emptyHash,
          },
          commit: { signatures: [{ block_id_flag: 2, validator_address: 'OTHER' }, ...mine] },
        },
      },
    };
  }
  if (path === '/block') return { result: { block: { evidence: { evidence: world.evidence } } } };
  if (path === '/validators') {
    return {
      result: {
        validators: [{ address: 'OTHER' }, ...(world.inSet ? [{ address: ownAddress }] : [])],
        total: '2',
      },
    };
  }
  if (path === '/head') return { height: world.head };
  return { deep: { 'a/b': world.progress } };
};
const respondWith = (respond: (response: ServerResponse) => void) => () => {
  world.answer = respond;
};

beforeAll(async () => {
  server = createServer((request, response) => {
    if (world.answer) {
      world.answer(response);
      return;
    }
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://x');
    response
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify(reply(pathname, searchParams)));
  });
  const url = await listen(server);
  config = makeConfig((item) => {
    item['vantages'] = [
      { name: 'east', url },
      { name: 'west', url: `${url}/` },
      { name: 'gone', url: 'http://127.0.0.1:9' },
    ];
  });
});
afterAll(() => closeServer(server));
beforeEach(() => {
  Object.assign(world, {
    head: 10,
    catchingUp: false,
    network: 'hub',
    signed: new Set([8, 9]),
    flag: 2,
    inSet: true,
    progress: 10,
    answer: null,
    evidence: null,
  });
});
const probe = (
  options: ValidatorConfig,
  previous: PreviousProbe | null = null,
  vantage = 'east',
): Promise<ProbeReading> => chains.probe(options, vantage, previous, signal);

test('the address matches CometBFT’s', () => {
  expect(ownAddress).toMatch(/^[0-9A-F]{40}$/);
  expect(toAddress(Buffer.alloc(32).toString('base64'))).toBe(
    '66687AADF862BD776C8FC18B8E9F8E2008971485',
  );
});

describe('cometbft', () => {
  test('a signature in a final commit means signing, even for nil', async () => {
    expect((await probe(config)).result).toMatchObject({
      observation: 'signing',
      head: 10,
      lastSigned: 9,
    });
    world.flag = 3;
    expect((await probe(config)).result.observation).toBe('signing');
  });
  test('no signature in the new commits means failing', async () => {
    const first = await probe(config);
    world.head = 12;
    expect((await probe(config, after(first))).result).toMatchObject({
      observation: 'failing',
      sentence: wording('10', '11'),
      lastSigned: 9,
    });
  });
  test('one signature among the new commits is enough', async () => {
    const first = await probe(config);
    Object.assign(world, { head: 13, signed: new Set([9, 12]) });
    expect((await probe(config, after(first))).result).toMatchObject({
      observation: 'signing',
      lastSigned: 12,
    });
  });
  test('a validator outside the set has no duty', async () => {
    Object.assign(world, { signed: new Set(), inSet: false });
    expect((await probe(config)).result).toMatchObject({
      observation: 'unobservable',
      noDuty: 'inactive',
      head: 10,
      sentence: wording(ownAddress),
    });
  });
  const voted = (validator_address: string): unknown[] => [
    {
      type: 'tendermint/DuplicateVoteEvidence',
      value: { vote_a: { validator_address }, vote_b: { validator_address } },
    },
  ];
  test('evidence of a double signature is reported, whether or not it is signing', async () => {
    world.evidence = voted(ownAddress);
    const slashed = wording(ownAddress);
    expect((await probe(config)).result).toMatchObject({ observation: 'signing', slashed });
    world.signed = new Set();
    expect((await probe(config)).result).toMatchObject({ observation: 'failing', slashed });
    world.inSet = false;
    expect((await probe(config)).result).toMatchObject({ observation: 'unobservable', slashed });
    world.evidence = [
      {
        type: 'tendermint/LightClientAttackEvidence',
        value: { byzantine_validators: [{ address: ownAddress }] },
      },
    ];
    expect((await probe(config)).result).toMatchObject({ slashed });
  });
  test('evidence against others is ignored, and so is unreadable evidence', async () => {
    world.evidence = voted('OTHER');
    expect((await probe(config)).result).not.toHaveProperty('slashed');
    world.evidence = 'nonsense';
    const { result } = await probe(config);
    expect(result).not.toHaveProperty('slashed');
    expect(result.sentence).toEqual(wording());
  });
  test('a stalled head is a halt only after the timeout', async () => {
    const first = await probe(config);
    const second = await probe(config, after(first, 30_000));
    expect(second.result.observation).toBe('signing');
    expect((await probe(config, after(second, 29_999))).result.observation).toBe('signing');
    expect((await probe(config, after(second, 30_000))).result.observation).toBe('halted');
  });
  test('a missing signature is not counted again without a new block', async () => {
    world.signed = new Set();
    const first = await probe(config);
    expect(first.result.observation).toBe('failing');
    expect((await probe(config, after(first))).result.observation).toBe('unobservable');
  });
  test.each<[string, () => void]>([
    [
      'catching up',
      () => {
        world.catchingUp = true;
      },
    ],
    [
      'on another chain',
      () => {
        world.network = 'other';
      },
    ],
    ['answering 500', respondWith((response) => response.writeHead(500).end())],
    ['answering nonsense', respondWith((response) => response.end('<html>'))],
    ['answering JSON of another shape', respondWith((response) => response.end('{"result":null}'))],
    [
      'returning an invalid height',
      () => {
        world.head = Number.NaN;
      },
    ],
    [
      'redirecting',
      respondWith((response) => response.writeHead(302, { location: 'http://127.0.0.1:9/' }).end()),
    ],
    [
      'answering without end',
      respondWith((response) => {
        for (let count = 0; count < 40; count += 1) response.write('x'.repeat(100_000));
      }),
    ],
    ['hanging up', respondWith((response) => response.destroy())],
  ])('a vantage that is %s is unobservable', async (_, change) => {
    change();
    expect((await probe(config)).result.observation).toBe('unobservable');
  });
  test('a slow, unreachable or unknown vantage is unobservable', async () => {
    world.answer = () => undefined;
    expect((await probe(config)).result.observation).toBe('unobservable');
    expect((await probe(config, null, 'gone')).result.observation).toBe('unobservable');
    expect((await probe(config, null, 'nowhere')).result.observation).toBe('unobservable');
  });
  test('hasSignedAbove needs one vantage for yes, and a majority with a complete search for no', async () => {
    expect(await chains.hasSignedAbove(config, 8, signal)).toBe(true);
    expect(await chains.hasSignedAbove(config, 9, signal)).toBe(false);
    expect(
      await chains.hasSignedAbove({ ...config, vantages: config.vantages.slice(1) }, 9, signal),
    ).toBe(null);
    // The last five commits are read: 6 to 10.
    world.signed = new Set();
    expect(await chains.hasSignedAbove(config, 5, signal)).toBe(false);
    expect(await chains.hasSignedAbove(config, 4, signal)).toBe(null);
  });
  test('findSignature counts only signatures above the baseline, including the head’s', async () => {
    expect(await chains.findSignature(config, 'east', 9, signal)).toEqual({
      signed: false,
      head: 10,
      whole: true,
    });
    world.signed = new Set([10]);
    expect(await chains.findSignature(config, 'east', 9, signal)).toEqual({
      signed: true,
      head: 10,
      whole: true,
    });
    expect(await chains.findSignature(config, 'gone', 9, signal)).toEqual(unsearched);
  });
  test('the head needs a majority of vantages', async () => {
    expect(await chains.getHead(config, signal)).toBe(10);
    expect(await chains.getHead({ ...config, vantages: config.vantages.slice(1) }, signal)).toBe(
      null,
    );
  });
});

describe('systemd', () => {
  const daemon = (): ValidatorConfig => ({
    ...config,
    chain: {
      kind: 'systemd',
      progressPath: '/progress',
      progressPointer: '/deep/a~1b',
      headPath: '/head',
      headPointer: '/height',
    },
  });
  test('progress means signing, a head that advances alone means failing, and a stalled head is neither', async () => {
    const first = await probe(daemon());
    expect(first.result).toMatchObject({ observation: 'signing', head: 10, lastSigned: 10 });
    world.head = 11;
    expect((await probe(daemon(), after(first))).result.observation).toBe('failing');
    world.progress = 11;
    expect((await probe(daemon(), after(first))).result.observation).toBe('signing');
    world.head = 10;
    expect((await probe(daemon(), after(first))).result.observation).toBe('signing');
    expect((await probe(daemon(), after(first, 60_000))).result.observation).toBe('halted');
  });
  test('a block that the daemon had before the vantage is no miss, but the next one can be', async () => {
    const first = await probe(daemon());
    world.progress = 11;
    const ahead = await probe(daemon(), after(first));
    world.head = 11;
    const level = await probe(daemon(), after(ahead));
    expect(level.result).toMatchObject({ observation: 'signing', duties: [{ missed: 0 }] });
    world.head = 12;
    expect((await probe(daemon(), after(level))).result.observation).toBe('failing');
  });
  test.each([
    ['text', '"12"'],
    ['a fraction', '1.5'],
    ['negative', '-1'],
    ['nothing', 'null'],
  ])('progress that is %s is unobservable', async (_, text) => {
    world.answer = (response) => {
      response.end(`{"height":10,"deep":{"a/b":${text}}}`);
    };
    expect((await probe(daemon())).result.observation).toBe('unobservable');
  });
  test('hasSignedAbove finds a duty above the height', async () => {
    expect(await chains.hasSignedAbove(daemon(), 9, signal)).toBe(true);
    expect(await chains.hasSignedAbove(daemon(), 10, signal)).toBe(false);
  });
  test('findSignature finds a duty above the baseline', async () => {
    expect(await chains.findSignature(daemon(), 'east', 9, signal)).toEqual({
      signed: true,
      head: 10,
      whole: true,
    });
    expect(await chains.findSignature(daemon(), 'east', 10, signal)).toEqual({
      signed: false,
      head: 10,
      whole: true,
    });
  });
  test.each([
    ['/a/b', { a: { b: 1 } }, 1],
    ['/a~1b', { 'a/b': 2 }, 2],
    ['/a~0b', { 'a~b': 3 }, 3],
    ['/0', [4], 4],
    ['/x', {}, undefined],
    ['/toString', {}, undefined],
    ['/a/b', { a: 'text' }, undefined],
  ])('pointer %s of %j is %s', (pointer, document, expected) => {
    expect(resolvePointer(document, pointer)).toBe(expected);
  });
});
