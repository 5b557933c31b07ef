import { expect, test } from 'vitest';
import { createLaunchSite, type Files } from '../../test/support/guard/launch-host.ts';

const toReply = (value: object): string => JSON.stringify([value]);
const encode = (...words: string[]): string => Buffer.from(words.join('\0')).toString('base64');
const inProject = 'docker ps --all --quiet --filter label=com.docker.compose.project=p';
const byName = 'docker ps --all --quiet --filter name=^/?vc$';

/** In the form that Compose 2 and later print. */
const project = `name: p
services:
  vc:
    entrypoint: [sh, -c, exec client $$A]
    environment: { A: "1", B: null }
    image: img
    network_mode: host
    volumes:
      - { type: volume, source: data, target: /data, volume: {} }
      - { type: bind, source: /keys, target: /data/keys, read_only: true, bind: {} }
volumes:
  data: { name: p_data }`;
const shortProject = `services:
  vc: { image: img, command: "1", network_mode: host, volumes: ["data:/data:rw", "/keys:/data/keys"] }
volumes: { data: null }`;

const existing = (pid: number): Files => ({
  [byName]: 'c0ffee\n',
  'docker container inspect c0ffee': toReply({
    Path: 'client',
    Args: ['1'],
    State: { Pid: pid },
    HostConfig: { NetworkMode: 'host' },
    Config: { Image: 'img', User: 'eth' },
    Mounts: [
      { Name: 'p_data', Source: '/volumes/data', Destination: '/data' },
      { Source: '/keys', Destination: '/data/keys' },
    ],
  }),
});

/** A command fails unless its end is among the replies. */
const createSite = (command: string, extra: Files = {}) => {
  const replies: Files = {
    'docker image inspect img': toReply({
      Config: { Entrypoint: ['client'], Cmd: ['--help'], WorkingDir: '/data', User: 'eth' },
    }),
    'docker volume inspect p_data': toReply({ Mountpoint: '/volumes/data', Options: null }),
    [inProject]: '',
    [byName]: '',
    ...extra,
  };
  const site = createLaunchSite({
    run: async (argv) => {
      const [, stdout] =
        Object.entries(replies).find(([end]) => argv.join(' ').endsWith(end)) ?? [];
      return { exitCode: stdout === undefined ? 1 : 0, stdout: stdout ?? '' };
    },
  });
  site.writeUnit(`ExecStart=${command}`);
  site.write({
    'p/ethd': '#!/bin/bash',
    'p/.env': 'A=1\nCORE=a.yml\nMORE=b.yml\nCOMPOSE_FILE=${CORE}${MORE:+:${MORE}}',
    'p/a.yml': '',
    'p/b.yml': '',
    'p/unused.yml': '',
    'p/entry.sh': '#!/bin/sh\nexec client $A',
  });
  return site;
};

const view = '--net=host -v p_data:/data --mount type=bind,src=/keys,dst=/data/keys';

test.each<[string, Files, string]>([
  [`docker run --rm -itp 1:1 --name vc ${view} img 1`, {}, 'img'],
  [
    `docker container run ${view} -v /T/p:/p --env-file /T/p/.env --entrypoint /p/entry.sh img`,
    {},
    'img',
  ],
  ['docker start -a vc', existing(0), 'img'],
  ['docker compose --profile v up -t 5', { 'docker compose --profile v config': project }, 'vc'],
  ['docker-compose -f /T/p/a.yml up', { 'a.yml config': shortProject }, 'vc'],
  ['/T/p/ethd up', { 'docker compose config': project }, 'vc'],
])('%s', async (command, replies, target) => {
  const { next, running, gaps } = await createSite(command, replies).read();
  const [client] = next;
  expect({ running, gaps }).toEqual({ running: [], gaps: [] });
  expect(client).toMatchObject({
    args: ['client', '1'],
    image: 'img',
    userHome: null,
    hasOwnNetwork: false,
  });
  expect(['/data/db', '/data/keys/k', '/database'].map((path) => client?.locate(path))).toEqual([
    '/volumes/data/db',
    '/keys/k',
    null,
  ]);
  expect(client?.toCommand(['tool', 'export']).slice(-4)).toEqual([
    '--entrypoint',
    'tool',
    target,
    'export',
  ]);
});

test("eth-docker's files are those that its .env selects", async () => {
  const site = createSite('/T/p/ethd up', { 'docker compose config': project });
  expect((await site.read()).files.slice(1).map(site.abbreviate)).toEqual([
    '/T/p/.env',
    '/T/p/a.yml',
    '/T/p/b.yml',
  ]);
});

test.each([
  'services: { vc: { env_file: 1.env } }',
  'services: { vc: { env_file: [missing.env, "${A}.env"], ports: !reset [] } }',
  'services: { vc: { env_file: [{ path: "${UNSET:-1.env}", required: false }] } }',
  'x-base: &base { env_file: ./1.env }\nservices: { vc: { <<: *base } }',
])("a service's variables are among the files: %s", async (text) => {
  const site = createSite('/T/p/ethd up', { 'docker compose config': project });
  site.write({ 'p/b.yml': text, 'p/1.env': '' });
  expect((await site.read()).files).toContain(site.expand('/T/p/1.env'));
});

test('a runtime that hangs is not asked again after the deadline', async () => {
  const deadline = new AbortController();
  const cancelled: unknown[] = [];
  const site = createLaunchSite(
    {
      run: async (argv, signal) => {
        if (argv.includes('config')) return { exitCode: 0, stdout: project };
        deadline.abort();
        cancelled.push(signal?.aborted);
        return { exitCode: 1, stdout: '' };
      },
    },
    deadline.signal,
  );
  site.writeUnit('ExecStart=docker compose up');
  expect((await site.read()).gaps).toHaveLength(1);
  expect(cancelled).toEqual([true]);
});

test('a running container keeps the arguments and volumes that it started with', async () => {
  const { next, running } = await createSite('docker run --name vc img edited', {
    ...existing(70),
    'pid=,ppid=': '70 1\n71 70\n72 1',
    'sh 70 71': `${encode('tini', '--', 'client')}\n${encode('client', 'a b')} ${encode('HOME=/h')} ${encode('/data')} 999`,
  }).read();
  expect(next).toMatchObject([{ args: ['client', 'edited'], hasOwnNetwork: true }]);
  expect(running).toMatchObject([{ args: ['client', 'a b'], userHome: '/h' }]);
  expect(running[0]?.locate('keys')).toBe('/keys');
  expect(running[0]?.toCommand(['tool'])).toContain('--volume=p_data:/data');
});

test("the guard's file names a container that the unit hides", async () => {
  const { next } = await createSite('make up', existing(0)).read({
    launches: { runtime: 'docker', container: 'vc' },
  });
  expect(next[0]?.args).toEqual(['client', '1']);
});

test.each([
  'docker compose up',
  'docker compose run vc',
  'docker start vc',
  'docker run not-pulled',
  'docker run --env-file /T/none img',
  'docker run --name unanswered img',
])('%s is a gap when the runtime cannot explain it', async (command) => {
  expect((await createSite(command).read()).gaps).toHaveLength(1);
});
