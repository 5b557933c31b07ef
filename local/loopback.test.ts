import { createServer } from 'node:http';
import { expect, test } from 'vitest';
import { closeServer, freePort, listen } from './loopback.ts';

test('a free port is not given to another caller, or to a server that lets the kernel choose', async () => {
  const ports = [];
  for (let count = 0; count < 200; count += 1) ports.push(await freePort());
  const servers = Array.from({ length: 200 }, () => createServer());
  for (const server of servers) ports.push(Number(new URL(await listen(server)).port));
  await Promise.all(servers.map(closeServer));
  expect(new Set(ports).size).toBe(400);
});
