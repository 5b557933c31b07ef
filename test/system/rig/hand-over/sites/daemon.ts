import { join } from 'node:path';
import { build } from 'esbuild';
import { systemClock } from '../../../../../adapters/os/clock.ts';
import { root } from '../../../../../adapters/os/installation.ts';
import { createTickerView } from '../../../../../cli/operations/sandbox/chain-ticker.ts';
import {
  formatUnit,
  paths,
  readFile,
  toMachineUrl,
  unitFile,
  type Site,
  type SiteOptions,
} from '../site.ts';

/** Kind `systemd`, with the daemon of the drills. */

const folder = '/srv/tick';
const keyFile = `${folder}/keys/key`;

export const createDaemonSite = async ({ dir }: SiteOptions): Promise<Site> => {
  const { view, ledger, url } = await createTickerView(systemClock);
  const outfile = join(dir, 'tickd.mjs');
  const entryPoints = [join(root, 'local', 'ticker', 'tickd.ts')];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm' });
  const ledgerUrl = toMachineUrl(url);
  return {
    programs: [[outfile, '/opt/tickd.mjs']],
    settings: {
      [unitFile]: formatUnit(
        `Environment=TICK_URL=${ledgerUrl} TICK_DIR=${folder}`,
        'EnvironmentFile=/etc/tick.env',
        'ExecStart=/usr/bin/node /opt/tickd.mjs',
      ),
    },
    edits: {},
    handOverFlags: `--key-file ${keyFile}`,
    keyFiles: [keyFile],
    key: view.keyFile,
    signState: /\/slot$/,
    scratch: /\/(ready|slot\.tmp)$/,
    setUp: async (node) => {
      const keyDir = node.name === 'amber' ? `${folder}/keys` : paths.keyDir;
      node.write('/etc/tick.env', `TICK_NODE=${node.name}\nTICK_KEY_DIR=${keyDir}\n`);
      node.write(`${folder}/slot`, '0');
      if (node.name === 'amber') node.write(keyFile, view.keyFile, 0o440);
    },
    getGuardChain: () => ({
      kind: 'systemd',
      healthCommand: ['sh', '-c', `curl -sf ${ledgerUrl}/head | sed 's/{/{"synced":true,/'`],
      readinessCommand: ['sh', '-c', `kill -0 "$(cat ${folder}/ready)"`],
      watermarkCommand: ['cat', `${folder}/slot`],
      stateCheckCommand: null,
    }),
    readHead: () => view.head(),
    listDuties: ({ name }) =>
      [
        ...ledger.landed.filter(({ node }) => node === name),
        ...ledger.equivocations.filter(({ nodes }) => nodes[1] === name),
      ].map(({ height }) => String(height)),
    readSignState: (node) => Number(readFile(node, `${folder}/slot`)),
  };
};
