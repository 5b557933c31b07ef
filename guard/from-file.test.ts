import { expect, test } from 'vitest';
import { registry } from '../chains/registry.ts';
import { guardFileOf, guardFiles } from '../test/support/guard-files.ts';
import { guardConfigOf } from './config.ts';

/**
 * The guard takes the file that `baton init` gives for it, in each chain and custody, and so does
 * what it is made from.
 */

test.each(guardFiles)('%s, custody %s', async (...one) => {
  const [, custody] = one;
  const { chain, custody: read } = guardConfigOf(
    await guardFileOf(one, { root: '/x', url: 'http://127.0.0.1:9' }),
    'guard.json',
  );
  expect(read).toBe(custody);
  const known = registry[chain.kind];
  expect(() => [
    known?.getPublicKey(chain),
    known?.arbiter?.(chain),
    known?.guardSigns(chain),
    known?.duty(chain),
    known?.lanes?.(chain).all,
  ]).not.toThrow();
});
