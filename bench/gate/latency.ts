import { once } from 'node:events';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { Site } from './cluster.ts';

/** Proxies on loopback that add a network's latency. Each function returns its proxy's port. */

/** Passes each chunk on, in order, at the time that `getDueMs` gives when it arrives. */
const forward = (clock: Clock, from: Socket, to: Socket, getDueMs: () => number): void => {
  let sent = Promise.resolve();
  const send = async (chunk: Buffer, dueMs: number): Promise<void> => {
    const waitMs = Math.round(dueMs - clock.monotonicMs());
    if (waitMs > 0) await clock.sleep(durationMs(waitMs));
    to.write(chunk);
  };
  from.on('data', (chunk: Buffer) => {
    const dueMs = getDueMs();
    sent = sent.then(() => send(chunk, dueMs));
  });
  from.on('error', () => to.destroy());
  from.on('close', () => void sent.then(() => to.end()));
};

const startProxy = async (
  { cleanups }: Site,
  port: number,
  connect: (client: Socket, server: Socket) => void,
): Promise<number> => {
  const proxy = createServer({ noDelay: true }, (client) => {
    connect(client, createConnection({ host: '127.0.0.1', port, noDelay: true }));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(async () => void proxy.close());
  return (proxy.address() as AddressInfo).port;
};

export const delayLink = (site: Site, port: number, roundTripMs: number): Promise<number> =>
  startProxy(site, port, (client, server) => {
    const getDueMs = (): number => site.clock.monotonicMs() + roundTripMs / 2;
    forward(site.clock, client, server, getDueMs);
    forward(site.clock, server, client, getDueMs);
  });

/** For a stand-in of a service, whose own time is part of the assumed latency. */
export const delayResponses = (site: Site, port: number, latencyMs: number): Promise<number> =>
  startProxy(site, port, (client, server) => {
    let requestedMs = 0;
    forward(site.clock, client, server, () => {
      requestedMs = site.clock.monotonicMs();
      return requestedMs;
    });
    forward(site.clock, server, client, () => requestedMs + latencyMs);
  });
