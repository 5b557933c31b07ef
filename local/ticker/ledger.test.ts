import { sign } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { toPrivateKey, getRawPublicKey } from '../../adapters/os/ed25519.ts';
import { dutyMessage, Ledger } from './ledger.ts';

/** The default drill's detector must really detect double signing. */

const seed = Buffer.alloc(32, 8);
const key = toPrivateKey(seed);
const publicKey = getRawPublicKey(key).toString('base64');
let ledger: Ledger;
let url = '';
const duty = async (
  height: number,
  node: string,
  signed = dutyMessage({ height, node }),
): Promise<number> =>
  (
    await fetch(`${url}/duty`, {
      method: 'POST',
      body: JSON.stringify({
        height,
        node,
        publicKey,
        signature: sign(null, signed, key).toString('base64'),
      }),
    })
  ).status;
const progress = async (): Promise<unknown> =>
  (await fetch(`${url}/progress/${Buffer.from(publicKey, 'base64').toString('hex')}`)).json();

beforeEach(async () => {
  ledger = new Ledger({ clock: systemClock });
  [url = ''] = await ledger.start(1, 600_000);
});
afterEach(() => ledger.close());

describe('the ledger', () => {
  test('holds a request for a higher head until the chain has one', async () => {
    const running = new Ledger({ clock: systemClock });
    const [base = ''] = await running.start(1, 100);
    const known = running.height;
    const { height } = (await (await fetch(`${base}/head-above/${known}`)).json()) as Ledger;
    await running.close();
    expect(height).toBeGreaterThan(known);
    expect(await (await fetch(`${url}/head-above/0`)).json()).toEqual({ height: 1 });
  });

  test('accepts one duty per height, and publishes it', async () => {
    expect(await progress()).toEqual({ lastSigned: 0 });
    expect(await duty(1, 'amber')).toBe(200);
    expect(await progress()).toEqual({ lastSigned: 1 });
    expect(ledger.equivocations).toEqual([]);
  });
  test('does not count a repeated message as double signing', async () => {
    await duty(1, 'amber');
    expect(await duty(1, 'amber')).toBe(200);
    expect(ledger.equivocations).toEqual([]);
  });
  test('counts two different messages at one height as double signing', async () => {
    await duty(1, 'amber');
    expect(await duty(1, 'birch')).toBe(200);
    expect(ledger.equivocations).toEqual([{ height: 1, nodes: ['amber', 'birch'] }]);
  });
  test('refuses forged, late, early and malformed duties', async () => {
    expect(await duty(1, 'amber', Buffer.from('other'))).toBe(403);
    expect(await duty(2, 'amber')).toBe(409);
    expect((await fetch(`${url}/duty`, { method: 'POST', body: '{"height":1}' })).status).toBe(400);
    expect((await fetch(`${url}/nothing`)).status).toBe(404);
    expect(await progress()).toEqual({ lastSigned: 0 });
  });
});
