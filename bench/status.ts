import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { parseArgs, promisify } from 'node:util';
import { durationMs } from '../core/safety/time.ts';
import { closeServer, listen } from '../local/loopback.ts';
import { systemClock as clock } from '../adapters/os/clock.ts';
import { root } from '../adapters/os/installation.ts';
import { makeLargeFleet } from '../test/support/cli/large-fleet.ts';
import { getRange } from './figures.ts';

/**
 * Times the built `baton status` against a table that takes 20 ms per call. `--node FILE` runs it on
 * another Node.
 */

const callMs = durationMs(20);
const runs = 7;
const { node = process.execPath } = parseArgs({ options: { node: { type: 'string' } } }).values;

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

interface Timing {
  readonly wallMs: number;
  /** User and system time of all threads. Other load on the machine changes it little. */
  readonly cpuMs: number;
}

const timeNode = async (args: readonly string[], expected: string): Promise<Timing> => {
  const { stdout, stderr } = await promisify(execFile)(
    '/bin/bash',
    ['--norc', '-c', 'TIMEFORMAT="%3R %3U %3S"; time "$@"', 'bash', node, ...args],
    { env },
  );
  const times = /^(\S+) (\S+) (\S+)\n$/.exec(stderr)?.slice(1);
  if (!times || !stdout.startsWith(expected)) throw new Error(stdout + stderr);
  const [wallMs = 0, userMs = 0, systemMs = 0] = times.map((seconds) => Number(seconds) * 1_000);
  return { wallMs, cpuMs: userMs + systemMs };
};

const timeStatus = (count: number): Promise<Timing> => {
  items = makeLargeFleet(count, clock.epochMs());
  Object.assign(counts, { calls: 0, keys: 0 });
  const expected = count === 1 ? 'hub-1 is down' : `12 of ${count}`;
  return timeNode([join(root, 'cli', 'bin.js'), 'status'], expected);
};

const median = (timings: readonly Timing[], field: keyof Timing): number =>
  Math.round(getRange(timings.map((timing) => timing[field]))?.median ?? 0);

const bare: Timing[] = [];
const single: Timing[] = [];
const fleet: Timing[] = [];
for (let run = 0; run < runs; run += 1) {
  bare.push(await timeNode(['--eval', ''], ''));
  single.push(await timeStatus(1));
  fleet.push(await timeStatus(500));
}
for (const [name, timings] of Object.entries({
  'Node alone': bare,
  '1 validator': single,
  '500 validators': fleet,
})) {
  const cpuMs = median(timings, 'cpuMs');
  const ratio = (cpuMs / median(bare, 'cpuMs')).toFixed(1);
  process.stdout.write(
    `${name}: ${cpuMs} ms of CPU, ${ratio} times Node alone; ${median(timings, 'wallMs')} ms from start to exit.\n`,
  );
}
process.stdout.write(`500 validators read ${counts.keys} keys in ${counts.calls} calls.\n`);
await closeServer(server);
