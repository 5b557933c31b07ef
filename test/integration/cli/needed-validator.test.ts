import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { checkChain } from '../../../cli/operations/hand-over/check-chain.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { chains } from '../../../chains/queries/index.ts';
import { createCosmosChain } from '../../support/chains/cosmos/chain.ts';
import { getInitialTokens } from '../../support/chains/cosmos/ledger.ts';
import { chainSignedBy, fileFor, run, sealKey } from '../../support/cli/admission-harness.ts';
import {
  arbiter,
  hub,
  records,
  set,
  statement,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { hubKey, makeConfig } from '../../support/core.ts';

/** A validator without which its chain halts gets no arbiter, because nothing lowers one. */

useCli({ inMemory: true });

const seats = 12;
const total = Array.from({ length: seats }, (_, index) => getInitialTokens(index)).reduce(
  (sum, tokens) => sum + tokens,
);
const getShare = (rank: number): number => getInitialTokens(rank) / total;

/** @param rank of hub-1 by its stake, from 0. */
const serveChain = async (rank: number, offline: readonly number[]) => {
  const keys = Array.from({ length: rank + 1 }, (_, index) =>
    index === rank ? hubKey.publicKey : Buffer.alloc(32, index + 1).toString('base64'),
  );
  const missRate = (validator: number) => Number(offline.includes(validator));
  const options = { chainId: 'hub', kind: 'plain', seats, candidates: seats, window: 100 } as const;
  const chain = createCosmosChain({ ...options, keys, missRate, minSigned: 0 });
  const serve = async (name: string) => {
    const server = createServer((request, response) => {
      const reply = chain.respond({ path: request.url ?? '' }, 0);
      response.writeHead(reply.status).end(reply.text);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    return { name, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  };
  return Promise.all(['east', 'west'].map(serve));
};

const enrol = async (fields: object, ...options: string[]) => {
  const path = fileFor(hub, hubKey, fields);
  await sealKey(hub, hubKey, path);
  return run('apply', path, '--yes', '--attest', statement, ...options);
};

test('the cases below have the shares that they need', () => {
  expect([getShare(0) > 1 / 3, getShare(1) < 1 / 3]).toEqual([true, true]);
  expect(getShare(2) + getShare(3)).toBeLessThan(1 / 3);
  expect(getShare(1) + getShare(2) + getShare(3)).toBeGreaterThan(1 / 3);
});

describe.each([
  ['has over a third of the power', 0, []],
  ['has less, while others are offline', 1, [2, 3]],
])('a validator that %s', (_, rank, offline) => {
  test('is neither planned, prepared nor enrolled with custody gate', async () => {
    const fields = { custody: 'gate', vantages: await serveChain(rank, offline) };
    chainSignedBy();
    expect(await run('plan', fileFor(hub, hubKey, fields))).toBe('ConfigInvalid');
    expect(await enrol(fields, '--prepare')).toBe('ConfigInvalid');
    expect(await enrol(fields)).toBe('ConfigInvalid');
    expect(text).not.toContain('lower-floor');
    expect([await arbiter().read(hub), await records().readConfig(hub)]).toEqual([
      undefined,
      undefined,
    ]);
    const { diagnosis } = await checkChain({ chains, clock }, makeConfig(fields));
    expect(diagnosis.state).toBe('fail');
    expect(JSON.stringify(diagnosis)).not.toContain('lower-floor');
  });

  test('is enrolled with a lease', async () => {
    const vantages = await serveChain(rank, offline);
    chainSignedBy();
    expect(await enrol({ vantages }), text).toBe('ok');
  });
});

test('a smaller validator gets an arbiter while its chain advances, and none once it has halted', async () => {
  const fields = { custody: 'gate', vantages: await serveChain(1, [11]) };
  const seen = { observation: 'halted', head: 100, lastSigned: null } as const;
  set({
    onProbe: async () => ({
      result: { ...seen, sentence: 'x' },
      memory: { ...seen, stillMs: 60_000 },
    }),
  });
  expect(await enrol(fields)).toBe('ConfigInvalid');
  expect(await arbiter().read(hub)).toBe(undefined);
  chainSignedBy();
  expect(await enrol(fields), text).toBe('ok');
});
