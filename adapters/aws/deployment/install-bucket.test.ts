import { S3Client } from '@aws-sdk/client-s3';
import { describe, expect, test } from 'vitest';
import { createWire } from '../../../test/support/chains/wire.ts';
import { InstallBucket, sha256Hex } from './install-bucket.ts';

/** Responds to commands, because the wire does not record the path of a REST request. */
const bucketWith = (...responses: object[]) => {
  const sent: unknown[] = [];
  const client = new S3Client(createWire(() => new Error('unreachable')).options);
  const send = async (command: { input: object }) => {
    sent.push([command.constructor.name, command.input]);
    const response = responses.shift() ?? new Error('unexpected request');
    if (response instanceof Error) throw response;
    return response;
  };
  return { sent, bucket: new InstallBucket(Object.assign(client, { send }), 'installs') };
};
const abcSum = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
const put = (text: string) => [
  'PutObjectCommand',
  { Bucket: 'installs', Key: sha256Hex(text), Body: Buffer.from(text) },
];

describe('publishing a file', () => {
  test('stores it under its checksum, and signs a download link for fifteen minutes', async () => {
    const { sent, bucket } = bucketWith({});
    const { url, sum } = await bucket.publish(Buffer.from('abc'));
    expect([sum, sent]).toEqual([abcSum, [put('abc')]]);
    expect(url).toMatch(new RegExp(`/installs\\b.*/${abcSum}\\?.*X-Amz-Signature=`));
    expect(Object.fromEntries(new URL(url).searchParams)).toMatchObject({
      'X-Amz-Expires': '900',
      'x-id': 'GetObject',
    });
  });
  test('uploads the same content only once', async () => {
    const { sent, bucket } = bucketWith({}, {});
    for (const text of ['abc', 'other', 'abc']) await bucket.publish(Buffer.from(text));
    expect(sent).toEqual([put('abc'), put('other')]);
  });
  test('uploads it again after a failure', async () => {
    const { sent, bucket } = bucketWith(new Error('socket hang up'), {});
    await expect(bucket.publish(Buffer.from('abc'))).rejects.toThrow('socket hang up');
    await bucket.publish(Buffer.from('abc'));
    expect(sent).toEqual([put('abc'), put('abc')]);
  });
});
