import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { durationMs } from '../core/safety/time.ts';
import { closeServer, listen } from '../local/loopback.ts';
import { systemClock as clock } from '../adapters/os/clock.ts';
import { root } from '../adapters/os/installation.ts';
import { makeLargeFleet } from '../test/support/large-fleet.ts';

/** Times the built `baton status` from start to exit, against a table that takes 20 ms per call. */

const callMs = durationMs(20);
const runs = 5;

interface DynamoRequest {
  readonly Key?: { readonly pk: { readonly S: string } };
  readonly RequestItems?: {
    readonly baton: { readonly Keys: readonly NonNullable<DynamoRequest['Key']>[] };
  };
}

let items = makeLargeFleet(0, 0);
const counts = { calls: 0, keys: 0 };

const respondTo = ({ Key, RequestItems }: DynamoRequest): object => {
  const keys = Key ? [Key] : (RequestItems?.baton.Keys ?? []);
  counts.calls += 1;
  counts.keys += keys.length;
  const found = keys.map(({ pk }) => items.get(pk.S)).filter((item) => item !== undefined);
  if (Key) return { Item: found[0] };
  return RequestItems
    ? { Responses: { baton: found } }
    : { Table: { TableName: 'baton', TableId: 'one' } };
};

const server = createServer((request, response) => {
  void Promise.all([json(request), clock.sleep(callMs)]).then(([body]) =>
    response.end(JSON.stringify(respondTo(body as DynamoRequest))),
  );
});
const env = {
  AWS_ENDPOINT_URL: await listen(server),
  AWS_REGION: 'us-east-1',
  AWS_ACCESS_KEY_ID: 'bench',
  AWS_SECRET_ACCESS_KEY: 'bench',
  AWS_EC2_METADATA_DISABLED: 'true',
  BATON_TABLE: 'baton',
  BATON_KMS_KEY: 'unused',
  BATON_STATE_MACHINE: 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
};

const medianMs = async (count: number): Promise<number> => {
  const times: number[] = [];
  for (let run = 0; run < runs; run += 1) {
    items = makeLargeFleet(count, clock.epochMs());
    Object.assign(counts, { calls: 0, keys: 0 });
    const startedMs = clock.monotonicMs();
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [join(root, 'cli', 'bin.js'), 'status'],
      { env },
    );
    times.push(clock.monotonicMs() - startedMs);
    if (!stdout.startsWith(count === 1 ? 'hub-1 is down' : `12 of ${count}`)) {
      throw new Error(stdout);
    }
  }
  return Math.round(times.sort((a, b) => a - b)[(runs - 1) / 2] ?? 0);
};

const singleMs = await medianMs(1);
const fleetMs = await medianMs(500);
process.stdout.write(
  `1 validator: ${singleMs} ms. 500 validators: ${fleetMs} ms, ${(fleetMs / singleMs).toFixed(1)} times as long; ${counts.keys} keys in ${counts.calls} calls.\n`,
);
await closeServer(server);
