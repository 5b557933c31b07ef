import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { limitMs, root, setUp, sh, tearDown, write } from './container-machine.ts';

/** What a guard sees when an operator ends its client's container, with real systemd and docker. */

vi.setConfig({ testTimeout: limitMs });

const run = '--name NAME --network none localhost/client /client';
const detached = 'Type=oneshot\nRemainAfterExit=yes';
const compose = '/usr/bin/docker-compose -f /compose.yml -p NAME';
const units = {
  attached: `ExecStart=/usr/bin/docker run ${run}`,
  detached: `${detached}\nExecStart=/usr/bin/docker run -d ${run}`,
  compose: `${detached}\nExecStart=${compose} up -d`,
};

beforeAll(async () => {
  await setUp();
  await build({
    entryPoints: [join(import.meta.dirname, 'container-runs-child.ts')],
    outfile: join(root, 'follow.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
  });
  write('image/client', "#!/bin/sh\ntrap 'exit 0' TERM\nwhile :; do sleep 0.5; done\n", 0o755);
  const client = { image: 'localhost/client', command: ['/client'], network_mode: 'none' };
  write('compose.yml', JSON.stringify({ services: { client } }));
  await sh(`mkdir /image/bin; for name in sh sleep; do cp /bin/busybox /image/bin/$name; done
    tar -C /image -c . | docker import - localhost/client`);
}, 900_000);

afterAll(tearDown);

let count = 0;

test.each([
  ['attached', 'docker stop NAME', 'exited'],
  ['attached', 'docker kill NAME', 'crashed'],
  ['attached', 'docker kill NAME; sleep 2; systemctl stop NAME', 'stopped'],
  ['attached', 'systemctl disable --now NAME', 'stopped'],
  ['detached', 'systemctl daemon-reload', 'running'],
  ['detached', 'docker stop NAME', 'exited'],
  ['detached', 'docker restart NAME', 'a new run'],
  ['compose', `${compose} down`, 'exited'],
] as const)('%s, after %s: %s', async (kind, command, expected) => {
  const name = `client${(count += 1)}`;
  const expand = (text: string): string => text.replaceAll('NAME', name);
  write(`etc/systemd/system/${name}.service`, expand(`[Service]\n${units[kind]}\n`));
  await sh(`systemctl start ${name}; until docker ps | grep -q ${name}; do sleep 0.2; done`);
  expect(await sh(`node /follow.mjs ${name}.service '${expand(command)}'`)).toBe(expected);
});
