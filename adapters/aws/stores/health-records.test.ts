import { deflateRawSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { v } from '../../../test/support/core.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { HealthRecords } from './health-records.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new HealthRecords(table), signal: someSignal() };
};
const containing = (text: string): unknown => expect.stringContaining(text);

describe('a health record', () => {
  const pk = 'watch#hub-1#health#home';
  const health = {
    record: { conditions: [], recent: '', duties: {} },
    savedMs: 5,
    chain: 'abcd1234',
  };
  const json = JSON.stringify(health);
  const deflated = (text: string) => ({
    Item: { pk: { S: pk }, deflated: { B: deflateRawSync(text).toString('base64') } },
  });

  test('is written compressed', async () => {
    const { sent, records, signal } = setUp({});
    await records.write(v, health, signal);
    expect(sent).toEqual([
      { action: 'PutItem', input: { TableName: 'baton', ...deflated(json) }, signal },
    ]);
  });
  test.each([
    ['may inflate to a megabyte', deflated(json.padEnd(1_000_000)), health],
    ['may be missing', {}, undefined],
  ])('%s', async (_, response, expected) => {
    const { sent, records, signal } = setUp(response);
    expect(await records.read(v, signal)).toEqual(expected);
    expect(sent).toEqual([get(pk, signal)]);
  });
  test.each([
    ['has no content', stored(pk, {}), { code: 'Z_BUF_ERROR' }],
    ['exceeds a megabyte', deflated(json.padEnd(1_000_001)), { code: 'ERR_BUFFER_TOO_LARGE' }],
    ['is not JSON', deflated('{'), { name: 'SyntaxError' }],
    ['lacks a field', deflated('{}'), { code: 'LeaseInvalid', message: containing(pk) }],
  ])('is refused if it %s', async (_, response, cause) => {
    await expect(setUp(response).records.read(v)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: wording(pk),
      cause,
    });
  });
  test('does not count as invalid when the table is down', async () => {
    await expect(setUp(new Error('socket hang up')).records.read(v)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: containing(`read ${pk}`),
    });
  });
});
