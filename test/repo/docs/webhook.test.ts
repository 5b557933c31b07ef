import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { toAlert } from '../../../adapters/alerts/alert.ts';
import { bindDestination, publicHosts, type Destination } from '../../../adapters/alerts/index.ts';
import { hookSecret, oldHookSecret } from '../../support/alerts/relay.ts';
import { makeSnsMessage } from '../../support/aws/sns.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';
import { read } from './extract-commands.ts';

/** Runs the example receiver from docs/guides/alerts.md, unchanged, against requests from the relay. */

type IsFromBaton = (
  secret: string,
  headers: Readonly<Record<string, string>>,
  body: string,
  seconds: number,
) => boolean;

const dir = tempDirForFile('baton-webhook-');
const text = read('docs/guides/alerts.md');
let isFromBaton: IsFromBaton;

beforeAll(async () => {
  const [, code = ''] = /```js\n([\s\S]*?)```/.exec(text) ?? [];
  const file = join(dir, 'receiver.mjs');
  writeFileSync(file, code);
  ({ isFromBaton } = (await import(pathToFileURL(file).href)) as { isFromBaton: IsFromBaton });
});

const nowSeconds = 1_764_302_400;
const alert = toAlert(
  makeSnsMessage(
    { message: 'ünï < 😀' },
    {
      kind: 'waiting',
      validator: 'hub-1',
      execution: 'hub-1.t7.0a1b2c3d',
      page: '5d41402abc4b2a76b9719d911017c592',
    },
  ),
  'baton',
);
const buildRequest = (secrets: string[]) => {
  const destination: Destination = {
    name: 'hook',
    kind: 'webhook',
    url: 'https://hooks.example.com/baton',
    secrets,
  };
  return bindDestination(destination).buildRequest(alert, { hosts: publicHosts, nowSeconds });
};

describe('a receiver', () => {
  test.each([
    ['one secret', [hookSecret]],
    ['two, the new one first', [hookSecret, oldHookSecret]],
    ['two, the new one last', [oldHookSecret, hookSecret]],
  ])('accepts a request signed with %s', (_, secrets) => {
    const { headers, body } = buildRequest(secrets);
    expect(isFromBaton(hookSecret, headers, body, nowSeconds)).toBe(true);
  });
  test.each([
    [-301, false],
    [-300, true],
    [300, true],
    [301, false],
  ])('whose clock is off by %i seconds accepts it: %s', (off, accepted) => {
    const { headers, body } = buildRequest([hookSecret]);
    expect(isFromBaton(hookSecret, headers, body, nowSeconds + off)).toBe(accepted);
  });
  const { headers, body } = buildRequest([hookSecret]);
  test.each<[string, Record<string, string>, string, string]>([
    ['with another secret', headers, body, oldHookSecret],
    ['with another body', headers, `${body} `, hookSecret],
    ['with another id', { ...headers, 'webhook-id': 'msg_other' }, body, hookSecret],
    [
      'with another timestamp',
      { ...headers, 'webhook-timestamp': String(nowSeconds + 1) },
      body,
      hookSecret,
    ],
    ['with an invalid timestamp', { ...headers, 'webhook-timestamp': 'now' }, body, hookSecret],
    [
      'by another scheme',
      { ...headers, 'webhook-signature': (headers['webhook-signature'] ?? '').replace('v1', 'v2') },
      body,
      hookSecret,
    ],
    [
      'with half a signature',
      { ...headers, 'webhook-signature': (headers['webhook-signature'] ?? '').slice(0, 20) },
      body,
      hookSecret,
    ],
    ['without headers', {}, body, hookSecret],
  ])('rejects it %s', (_, given, text_, secret) => {
    expect(isFromBaton(secret, given, text_, nowSeconds)).toBe(false);
  });
});

test("the page's example body has the fields of a real body", () => {
  const [, shown = ''] = /```json\n(\{\n {2}"type": "baton\.waiting"[\s\S]*?)```/.exec(text) ?? [];
  const real = JSON.parse(buildRequest([hookSecret]).body) as { data: Record<string, unknown> };
  const example = JSON.parse(shown) as { data: Record<string, unknown> };
  expect([Object.keys(example), Object.keys(example.data), example.data['key']]).toEqual([
    Object.keys(real),
    Object.keys(real.data),
    real.data['key'],
  ]);
});
