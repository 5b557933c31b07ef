import { expect, test } from 'vitest';
import { errorNamed, wording } from '../test/support/message-matchers.ts';
import { formatListenAddress, parseListenAddress } from './listen-address.ts';

test.each([
  ['9750', '127.0.0.1:9750'],
  ['0.0.0.0:9750', '0.0.0.0:9750'],
  ['localhost:0', 'localhost:0'],
  ['[::1]:65535', '[::1]:65535'],
])('%s is %s', (text, address) => {
  expect(formatListenAddress(parseListenAddress(text, '--listen'))).toBe(address);
});

test.each(['', ':9750', '65536', '-1', 'localhost', '::1:9750', 'http://localhost:9750', '97 50'])(
  'rejects %j',
  (text) => {
    expect(() => parseListenAddress(text, '--listen')).toThrow(
      errorNamed('InputInvalid', '--listen', text),
    );
  },
);

test('the error names the field, and has the code for an option or a file', () => {
  expect(() => parseListenAddress('x', '--listen')).toThrow(
    expect.objectContaining({
      code: 'InputInvalid',
      field: '--listen',
      fix: wording(),
    }),
  );
  expect(() => parseListenAddress('x', 'metrics', 'ConfigInvalid')).toThrow(
    expect.objectContaining({ code: 'ConfigInvalid', field: 'metrics' }),
  );
});
