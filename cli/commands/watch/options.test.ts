import { expect, test } from 'vitest';
import { parseOptions, parseRpcTimeout } from './options.ts';

const invalid: unknown = expect.objectContaining({ code: 'InputInvalid' });

test.each(['20', '0s', '31s', '5m'])('--rpc-timeout %s is refused', (text) => {
  expect(() => parseRpcTimeout(text)).toThrow(invalid);
});

test('--rpc-timeout applies only to --rpc', () => {
  const options = { rpcTimeout: '30s', json: false, verbose: false };
  expect(parseRpcTimeout(options.rpcTimeout)).toBe(30_000);
  expect(() => parseOptions('validators.yaml', options)).toThrow(invalid);
});
