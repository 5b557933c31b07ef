import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { cometbft } from '../../chains/cometbft/index.ts';
import { getChainRules, applyChainDefaults, type ChainRules } from './chain-rules.ts';

const risky: ChainRules = {
  ...cometbft,
  kind: 'risky',
  risk: { ...cometbft.risk, policy: { mode: 'auto', maxLag: 9 }, timing: { coolDownMs: 7_000 } },
};
const chains = { risky };
const applyRules = (overrides: Record<string, unknown>): unknown =>
  applyChainDefaults({ id: 'a', chain: { kind: 'risky' }, ...overrides }, chains);

test("the chain's defaults apply where the file sets no value", () => {
  expect(applyRules({})).toStrictEqual({
    id: 'a',
    chain: { kind: 'risky' },
    policy: { mode: 'auto', maxLag: 9 },
    timing: { coolDownMs: 7_000 },
  });
});

test('values in the file are kept', () => {
  expect(
    applyRules({ policy: { mode: 'watch', quorum: 2 }, timing: { coolDownMs: 1, probeMs: 2 } }),
  ).toStrictEqual({
    id: 'a',
    chain: { kind: 'risky' },
    policy: { mode: 'watch', maxLag: 9, quorum: 2 },
    timing: { coolDownMs: 1, probeMs: 2 },
  });
});

test.each<[string, unknown]>([
  ['no object', 3],
  ['a list', []],
  ['nothing', null],
  ['no chain', { policy: {} }],
  ['a chain that is a string', { chain: 'risky' }],
  ['a chain without a kind', { chain: {} }],
  ['a kind that is not a string', { chain: { kind: 3 } }],
  ['a kind that is a list', { chain: { kind: ['risky'] } }],
  ['a kind that is not known', { chain: { kind: 'calm' } }],
  ['a name that every object has', { chain: { kind: 'toString' } }],
])('%s is left for the schema to refuse', (_, value) => {
  expect(applyChainDefaults(value, chains)).toBe(value);
});

test('a policy of another shape is left for the schema to refuse', () => {
  expect(applyRules({ policy: 'strict', timing: [] })).toStrictEqual({
    id: 'a',
    chain: { kind: 'risky' },
    policy: 'strict',
    timing: [],
  });
});

test('getChainRules returns the rules, or an error that lists the known chains', () => {
  expect(getChainRules({ id: 'a', chain: { kind: 'risky' } }, chains)).toBe(risky);
  expect(() =>
    getChainRules({ id: 'a', chain: { kind: 'toString' } }, { risky, cometbft }),
  ).toThrow(
    expect.objectContaining({
      code: 'ChainUnknown',
      field: 'chain.kind',
      message: wording('toString', 'risky', 'cometbft'),
      fix: wording(),
    }),
  );
});
