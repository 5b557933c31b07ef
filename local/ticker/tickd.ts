import { sign } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { z } from 'zod';
import {
  formatFailure,
  logFailure,
  setFailureLog,
  throttleFailures,
} from '../../adapters/os/failure-log.ts';
import { durationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { toPrivateKey, getRawPublicKey } from '../../adapters/os/ed25519.ts';
import { dutyMessage } from './ledger.ts';

/**
 * The ticker chain's validator daemon. It signs each new height above its starting watermark, and
 * saves that height to disk first.
 */

const settings = z
  .object({
    TICK_URL: z.url(),
    TICK_NODE: z.string(),
    TICK_KEY_DIR: z.string(),
    TICK_DIR: z.string(),
  })
  .parse(process.env);
const slotFile = join(settings.TICK_DIR, 'slot');
const readyFile = join(settings.TICK_DIR, 'ready');
const pollMs = durationMs(40);
const head = z.object({ height: z.number().int() });
setFailureLog(
  throttleFailures(systemClock, (failure) => {
    process.stderr.write(`${formatFailure(failure)}\n`);
  }),
);

if (existsSync(join(settings.TICK_DIR, 'broken'))) {
  process.stderr.write('tickd is broken\n');
  process.exit(1);
}

const seed = Buffer.from(readFileSync(join(settings.TICK_KEY_DIR, 'key'), 'utf8').trim(), 'base64');
const key = toPrivateKey(seed);
const publicKey = getRawPublicKey(key).toString('base64');
const floorFile = join(settings.TICK_KEY_DIR, 'watermark.json');
const floor = existsSync(floorFile)
  ? z.object({ slot: z.number() }).parse(JSON.parse(readFileSync(floorFile, 'utf8'))).slot
  : 0;
const stored = existsSync(slotFile) ? Number(readFileSync(slotFile, 'utf8')) : 0;
let slot = Math.max(floor, stored);

const saveSlot = (height: number): void => {
  const fd = openSync(`${slotFile}.tmp`, 'w');
  writeSync(fd, String(height));
  fsyncSync(fd);
  closeSync(fd);
  renameSync(`${slotFile}.tmp`, slotFile);
  slot = height;
};

/** Not `fetch`, which takes several times the CPU time, and a local cloud runs dozens of these. */
const callLedger = async (path: string, body?: string): Promise<string> => {
  const method = body === undefined ? 'GET' : 'POST';
  const call = request(`${settings.TICK_URL}${path}`, { method }).end(body);
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  // After the response has begun, its stream reports a lost connection.
  call.on('error', () => undefined);
  return text(response);
};

saveSlot(slot);
writeFileSync(readyFile, String(process.pid));
for (;;) {
  try {
    const { height } = head.parse(JSON.parse(await callLedger(`/head-above/${slot}`)));
    if (height > slot) {
      saveSlot(height);
      const signature = sign(null, dutyMessage({ height, node: settings.TICK_NODE }), key).toString(
        'base64',
      );
      const duty = { height, node: settings.TICK_NODE, publicKey, signature };
      await callLedger('/duty', JSON.stringify(duty));
    }
  } catch (error) {
    // The ledger did not respond. The next poll retries.
    logFailure('Reaching the ledger', error);
  }
  await systemClock.sleep(pollMs);
}
