import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clientCheck as cometbft } from '../../chains/cometbft/node/client-check.ts';
import { clientCheck as ethereum } from '../../chains/ethereum/node/client-check.ts';
import { checkClients } from '../../cli/operations/checks/check-client.ts';
import type { ClientInfo } from '../../core/guard/client.ts';
import { amber, makeConfig } from '../../test/support/core.ts';
import { tempDirForFile } from '../../test/support/temp-dir.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { inspectLaunch, watchClient } from './client-watch.ts';

const folder = tempDirForFile('baton-client-');
const saved = (name: string, text: string): string => {
  mkdirSync(join(folder, name, '..'), { recursive: true });
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const home = (name: string, text: string): string =>
  join(saved(`${name}/config/config.toml`, text), '..', '..');

const launch = (start: string, environment = '', running: string[] = []) =>
  inspectLaunch(
    {
      properties: async () =>
        new Map([
          ['ExecStart', `{ path=/x ; argv[]=${start} ; ignore_errors=no ; pid=0 }`],
          ['Environment', environment],
        ]),
      commandLines: async () => running,
    },
    'a.service',
  );

const pipe = join(folder, 'pipe');
execFileSync('mkfifo', [pipe]);

test.each<[string, string, string?, string[]?]>([
  ['on', 'validator --enable-doppelganger --web'],
  ['off', 'validator --enable-doppelganger=false'],
  ['on', 'lighthouse vc --enable-doppelganger-protection'],
  ['on', 'lodestar validator --doppelgangerProtection true'],
  ['off', 'teku vc --doppelganger-detection-enabled false'],
  ['on', 'teku vc --network=hoodi', 'A=1 TEKU_DOPPELGANGER_DETECTION_ENABLED=true'],
  ['on', `teku --config-file=${saved('teku.yaml', 'doppelganger-detection-enabled: true\r\n')}`],
  ['off', `validator --config-file ${saved('off.yaml', '# enable-doppelganger: true\n')}`],
  ['on', `lodestar --rcConfig ${saved('rc.json', '{"a": 1, "doppelgangerProtection": true}')}`],
  ['on', `teku vc -c ${saved('short.yml', 'doppelganger-detection-enabled: true')}`],
  ['off', '/bin/sh -c start', '', ['validator --web']],
  ['on', '/usr/bin/nimbus_validator_client --data-dir=/d'],
  ['off', '/usr/bin/nimbus_validator_client --doppelganger-detection=off'],
  ['off', `nimbus_beacon_node --config-file=${saved('n.toml', 'doppelganger-detection = false')}`],
  ['on', '/opt/start.sh', '', ['validator --web --enable-doppelganger']],
  ['unknown', '/opt/start.sh'],
  ['unknown', `validator --config-file=${pipe}`],
])('doppelganger detection is %s in %s', async (state, start, environment, running) => {
  expect(ethereum.setting?.(await launch(start, environment, running)).state).toBe(state);
});

test.each<[string, string, string?]>([
  ['on', `gaiad start --home ${home('a', '[consensus]\ndouble_sign_check_height = 10\n')}`],
  [
    'off',
    `gaiad start --home=${home('b', '# double_sign_check_height = 9\ndouble_sign_check_height = 0')}`,
  ],
  ['on', 'cosmovisor run start', `DAEMON_NAME=gaiad DAEMON_HOME=${join(folder, 'a')}`],
  ['on', `gaiad start --home ${join(folder, 'b')} --consensus.double_sign_check_height=5`],
  ['unknown', 'gaiad start'],
  ['unknown', `gaiad start --home ${join(folder, 'none')}`],
])('double_sign_check_height is %s in %s', async (state, start, environment) => {
  expect(cometbft.setting?.(await launch(start, environment)).state).toBe(state);
});

test("the guard writes each change once, retries after a refusal, and keeps an unresponsive client's version", async () => {
  const versions = [null, '1', '1', '1', null, '2'];
  const stop = new AbortController();
  const written: ClientInfo['release'][] = [];
  await watchClient(
    {
      chain: { kind: 'near' },
      check: {
        release: async () => {
          const version = versions.shift();
          if (!version) throw new Error('no answer');
          return { name: 'n', version };
        },
      },
      launch: () => launch(''),
      write: async ({ release }) => {
        if (written.push(release) === 2) throw new Error('refused');
      },
      clock: {
        sleep: async () => {
          if (versions.length === 0) stop.abort();
        },
      },
    },
    stop.signal,
  );
  expect(written.map((release) => release?.version)).toEqual([undefined, '1', '1', '2']);
});

test('doctor fails with the fix when the node cannot prove a stop, and passes once it can', async () => {
  const obstacles = [
    { cause: 'x.service runs tmux, which may start anything', fix: 'set launches' },
    null,
  ];
  const findings: unknown[] = [];
  const stop = new AbortController();
  const config = { ...makeConfig(), chain: { kind: 'systemd' } };
  await watchClient(
    {
      chain: config.chain,
      check: undefined,
      audit: async () => obstacles.shift() ?? null,
      launch: () => launch(''),
      write: async (value) => {
        findings.push(checkClients(config, { [amber]: { value } }));
      },
      clock: {
        sleep: async () => {
          if (obstacles.length === 0) stop.abort();
        },
      },
    },
    stop.signal,
  );
  expect(findings).toMatchObject([
    [
      {
        check: 'stop-proof',
        node: 'amber',
        state: 'fail',
        sentence: wording('tmux'),
        next: wording('launches'),
      },
    ],
    [],
  ]);
});
