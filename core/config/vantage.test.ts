import { expect, test } from 'vitest';
import { registry } from '../../chains/registry.ts';
import { parseValidatorsFile } from './validators-file.ts';
import { listVantageWarnings, redactUrl } from './vantage.ts';

const parse = (...vantages: object[]): string => {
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
    return 'accepted';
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
  expect(parse({ url: 'https://rpc.example.com/hub' }, { url })).toBe(
    'hub-1: vantages v0 and v1 are the same endpoint, https://rpc.example.com/***',
  );
});

test.each(['https://rpc.example.com:8443/hub', 'https://rpc.example.com/other'])(
  '%s is one',
  (url) => {
    expect(parse({ url: 'https://rpc.example.com/hub' }, { url })).toBe('accepted');
  },
);

test.each<[object, string]>([
  [{ auth: { headers: { 'x-auth': 'SECRET' } } }, 'expected a reference'],
  [{ auth: { basic: 'ops:SECRET' } }, 'expected a reference'],
  [{ auth: { basic: {} } }, 'expected a reference'],
  [{ auth: 'SECRET' }, 'auth is (not shown)'],
  [{ auth: { path: { env: 'SECRET-1' } } }, 'expected the name of an environment variable'],
  [{ auth: { path: { parameter: '../SECRET' } } }, 'expected the NAME in /STACK/vantage/NAME'],
  [{ auth: { headers: { Host: { env: 'A' } } } }, 'auth.headers.Host'],
  [{ url: 'wss://ops:SECRET@a.example' }, 'url is (not shown)'],
  [{ url: 'a.example/v1/SECRET' }, 'url is (not shown)'],
  [{ url: 'a.example:26657' }, 'url is "a.example:26657"'],
])('%j is refused without showing a secret', (fields, expected) => {
  const message = parse({ url: 'https://a.example', ...fields });
  expect(message).toContain(expected);
  expect(message).not.toContain('SECRET');
});

test.each([
  ['https://a.example:26657/', 'https://a.example:26657/', undefined],
  ['https://a.example/cosmoshub-4', 'https://a.example/***', undefined],
  ['https://ops:pw@a.example', 'https://***@a.example', 'auth.basic'],
  ['https://a.example/?key=k', 'https://a.example?***', 'auth.query'],
  ['https://a.example/v1/made-up-token', 'https://a.example/***', 'auth.path'],
  ['https://a.example/0f3a9c1b7d5e4f60a2b8c9d1/', 'https://a.example/***', 'auth.path'],
])('%s is shown as %s, with advice to use %s', (url, shown, field) => {
  expect(redactUrl(url)).toBe(shown);
  const [warning] = listVantageWarnings({ vantages: [{ name: 'a', url }] });
  expect(warning && /auth\.\w+/.exec(warning)?.[0]).toBe(field);
});
