import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { registry } from '../../chains/registries/chains.ts';
import { parseValidatorsFile } from './validators-file.ts';
import {
  getEndpointId,
  listDistinct,
  listReferences,
  listVantageWarnings,
  redactUrl,
  redactUrls,
  toBaseUrl,
} from './vantage.ts';

const parse = (...vantages: object[]): string | null => {
  const chain = {
    kind: 'cometbft',
    chainId: 'hub',
    publicKey: Buffer.alloc(32, 1).toString('base64'),
  };
  const named = vantages.map((vantage, index) => ({ name: `v${index}`, ...vantage }));
  try {
    parseValidatorsFile(
      { version: 1, validators: [{ id: 'hub-1', chain, vantages: named }] },
      registry,
    );
    return null;
  } catch (error) {
    return (error as Error).message;
  }
};

test.each([
  'https://rpc.example.com/hub/',
  'https://RPC.example.com./hub',
  'https://rpc.example.com:443//hub',
  'http://rpc.example.com/h%75b#x',
  'https://ops:SECRET@rpc.example.com/hub?key=SECRET',
])('%s is not a second vantage', (url) => {
  expect(parse({ url: 'https://rpc.example.com/hub' }, { url })).toEqual(
    wording('hub-1', 'v0', 'v1', 'https://rpc.example.com'),
  );
});

test.each(['https://rpc.example.com:8443/hub', 'https://rpc.example.com/other'])(
  '%s is one',
  (url) => {
    expect(parse({ url: 'https://rpc.example.com/hub' }, { url })).toBeNull();
  },
);

test.each<[object, string]>([
  [{ auth: { headers: { 'x-auth': 'SECRET' } } }, wording()],
  [{ auth: { basic: 'ops:SECRET' } }, wording()],
  [{ auth: { basic: {} } }, wording()],
  [{ auth: 'SECRET' }, wording()],
  [{ auth: { path: { env: 'SECRET-1' } } }, wording()],
  [{ auth: { path: { parameter: '../SECRET' } } }, wording()],
  [{ auth: { headers: { Host: { env: 'A' } } } }, 'auth.headers.Host'],
  [{ url: 'wss://ops:SECRET@a.example' }, wording()],
  [{ url: 'a.example/v1/SECRET' }, wording()],
  [{ url: 'a.example:26657' }, wording('"a.example:26657"')],
])('%j is refused without showing a secret', (fields, expected) => {
  const message = parse({ url: 'https://a.example', ...fields });
  expect(message).toEqual(wording(expected));
  expect(message).not.toContain('SECRET');
});

test.each([
  ['https://a.example:26657/', 'https://a.example:26657/', undefined],
  ['https://a.example/cosmoshub-4', 'https://a.example/***', undefined],
  ['https://ops:pw@a.example', 'https://***@a.example', 'auth.basic'],
  ['https://ops@a.example', 'https://***@a.example', 'auth.basic'],
  ['https://:pw@a.example', 'https://***@a.example', 'auth.basic'],
  ['https://a.example/#k', 'https://a.example?***', undefined],
  ['https://a.example/?key=k', 'https://a.example?***', 'auth.query'],
  ['https://a.example/v1/made-up-token', 'https://a.example/***', 'auth.path'],
  ['https://a.example/0f3a9c1b7d5e4f60a2b8c9d1/', 'https://a.example/***', 'auth.path'],
])('%s is shown as %s, with advice to use %s', (url, shown, field) => {
  expect(redactUrl(url)).toBe(shown);
  const [warning] = listVantageWarnings({ vantages: [{ name: 'a', url }] });
  expect(warning && /auth\.\w+/.exec(warning)?.[0]).toBe(field);
});

test('a warning names the vantage, and only a vantage with a secret has one', () => {
  const vantages = [
    { name: 'a', url: 'https://a.example' },
    { name: 'b', url: 'https://b.example?k' },
  ];
  expect(listVantageWarnings({ vantages })).toEqual([wording()]);
});

test.each(['a.example/SECRET', 'ops:SECRET@a.example'])('%s has no host to show', (url) => {
  expect(redactUrl(url)).toEqual(wording());
  expect(redactUrl(url)).not.toContain('SECRET');
});

test('a copy of nodes or vantages has their URLs redacted', () => {
  const entries = [{ name: 'a', url: 'https://a.example/SECRET' }, { name: 'b' }];
  expect(redactUrls(entries)).toStrictEqual([
    { name: 'a', url: 'https://a.example/***' },
    { name: 'b' },
  ]);
});

test.each([
  ['https://a.example', 'https://a.example'],
  ['https://ops:pw@a.example:8443/hub', 'https://a.example:8443/hub'],
  ['https://a.example/hub?key=k', 'https://a.example/hub'],
  ['https://a.example/hub#k', 'https://a.example/hub'],
])('the base of %s is %s', (url, base) => {
  expect(toBaseUrl(url)).toBe(base);
});

test.each([
  ['https://RPC.example.com.//a//%62/', 'rpc.example.com/a/b'],
  ['https://a.example/%C3%A9', 'a.example/%C3%A9'],
  ['http://localhost:26657', '127.0.0.1:26657'],
  ['http://[::1]:26657', '127.0.0.1:26657'],
  ['http://localhost.example', 'localhost.example'],
  ['http://my.localhost', 'my.localhost'],
])('%s is the endpoint %s', (url, id) => {
  expect(getEndpointId(url)).toBe(id);
});

test('of several spellings of one endpoint, the first is kept', () => {
  const [a, b] = [{ url: 'https://a.example' }, { url: 'https://b.example' }];
  expect(listDistinct([a, { url: 'http://A.example/' }, b])).toEqual([a, b]);
});

test('every secret that a vantage refers to is listed', () => {
  const [a, b, c, d] = [{ env: 'A' }, { env: 'B' }, { env: 'C' }, { parameter: 'd' }];
  expect(listReferences({ headers: { a }, basic: b, query: { c }, path: d })).toEqual([a, b, c, d]);
  expect(listReferences(undefined)).toEqual([]);
});

test.each([
  ['x-host', true],
  ['hostname', true],
  ['Content-Length', false],
])('the header %s may carry a secret: %s', (name, isAllowed) => {
  const result = parse({ url: 'https://a.example', auth: { headers: { [name]: { env: 'A' } } } });
  expect(result === null).toBe(isAllowed);
});
