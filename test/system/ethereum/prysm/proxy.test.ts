import { createServer } from 'node:http';
import { describe, expect, test } from 'vitest';
import { closeServer, listen } from '../../../../local/loopback.ts';
import { RecordingProxy } from './proxy.ts';

const data = {
  slot: '19',
  index: '0',
  beacon_block_root: '0x01',
  source: { epoch: '1', root: '0x' },
  target: { epoch: '2', root: '0x' },
};

describe('the recorder', () => {
  test('forwards everything, and records whose votes and blocks are published', async () => {
    const requests: string[] = [];
    const node = createServer((request, response) => {
      requests.push(`${request.method} ${request.url}`);
      response.setHeader('content-type', 'application/json').end(JSON.stringify({ data: 'ok' }));
    });
    const proxy = new RecordingProxy({
      name: 'amber',
      target: await listen(node),
    });
    const url = await proxy.start();
    const post = async (path: string, body: unknown): Promise<unknown> =>
      (
        await fetch(url + path, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(body),
        })
      ).json();
    expect(await (await fetch(`${url}/eth/v1/node/version?x=1`)).json()).toEqual({ data: 'ok' });
    expect(await post('/eth/v2/beacon/pool/attestations', [{ attester_index: '8', data }])).toEqual(
      { data: 'ok' },
    );
    await post('/eth/v1/beacon/pool/attestations', [{ aggregation_bits: '0x11', data }]);
    const block = Buffer.from(BigUint64Array.of(20n, 8n).buffer);
    const offsets = Buffer.from(Uint32Array.of(12, 128, 128, 100).buffer);
    await fetch(`${url}/eth/v2/beacon/blocks`, {
      method: 'POST',
      headers: { 'content-type': 'application/octet-stream' },
      body: Buffer.concat([offsets, Buffer.alloc(96), block]),
    });
    await post('/eth/v1/beacon/pool/sync_committees', []);
    expect(proxy.published).toEqual([
      {
        kind: 'vote',
        by: 'amber',
        validator: 8,
        slot: 19,
        source: 1,
        target: 2,
        data: JSON.stringify(data),
      },
      {
        kind: 'block',
        by: 'amber',
        validator: 8,
        slot: 20,
        data: block.toString('base64'),
      },
    ]);
    expect(proxy.unknown).toBe(1);
    expect(requests).toHaveLength(5);
    await proxy.stop();
    await closeServer(node);
    expect((await fetch(url).catch(() => null)) === null).toBe(true);
  });
});
