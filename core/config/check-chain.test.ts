import { describe, expect, test } from 'vitest';
import { cometbft } from '../../chains/cometbft/index.ts';
import { makeConfig } from '../../test/support/core.ts';
import type { ChainRules } from './chain-rules.ts';
import { checkMonitored, checkValidator } from './check.ts';

describe("a chain's own check", () => {
  const strict = (found: ReturnType<NonNullable<ChainRules['check']>>) => ({
    cometbft: { ...cometbft, check: () => found },
  });
  test('reports a problem with its field', () => {
    const chains = strict({
      field: 'chain.mode',
      message: 'mode is not for this policy',
      fix: 'Take another.',
    });
    expect(() => checkValidator(makeConfig(), chains)).toThrow(
      expect.objectContaining({
        code: 'ConfigInvalid',
        field: 'hub-1.chain.mode',
        message: 'hub-1: mode is not for this policy',
        fix: 'Take another.',
      }),
    );
  });
  test('also applies to a validator without nodes', () => {
    const chains = strict({ field: 'chain.mode', message: 'mode is wrong', fix: 'Take another.' });
    expect(() => checkMonitored(makeConfig(), chains)).toThrow('hub-1: mode is wrong');
  });
  test('can accept the configuration', () => {
    const config = makeConfig();
    expect(checkValidator(config, strict(null))).toBe(config);
  });
});
