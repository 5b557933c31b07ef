import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { realClients, rowNames, rows } from '../../support/life-cycle/rows.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { ensureVenv } from '../../infra/deploy/tools.ts';
import { runIsolated } from './isolate.ts';
import { rigRows } from './life-cycle/rows.ts';
import { findMissingRequirement, rigPackages, rootfs } from './rootfs.ts';

/**
 * The life cycle of every set-up, with the installed package, on machines that boot systemd.
 * BATON_ROW selects one row, and BATON_RIG_PREFIX names npm's prefix of a package that is installed.
 */

const rowMs = 90 * 60_000;
vi.setConfig({ testTimeout: 2 * rowMs });

const installPackage = (): string => {
  const prefix = tempDirForTest('baton-installed-');
  // Lightning's machines run its example scripts.
  chmodSync(prefix, 0o755);
  const install = 'npm run release && npm install -g --prefix "$0" ./dist/release/*.tgz';
  execFileSync('sh', ['-c', install, prefix], { cwd: root, stdio: 'pipe' });
  return prefix;
};

const selected = rowNames.filter((name) => name === (process.env['BATON_ROW'] ?? name));

const lives = selected.flatMap((name) => {
  const { changesFrom } = rigRows[name];
  return [
    { title: name, row: name, change: false },
    ...(changesFrom ? [{ title: `${name}-by-change`, row: changesFrom, change: true }] : []),
  ];
});

test.each(lives)('the life of $title', async ({ title, row, change }) => {
  expect(findMissingRequirement()).toBeNull();
  const { build, runsContainers } = rigRows[row];
  const installation = process.env['BATON_RIG_PREFIX'] ?? installPackage();
  const version = await build(installation);
  const client = realClients[rows[row].chain];
  expect(version === null, 'whether the client is a fake').toBe(client === null);
  // CI records this line.
  if (client !== null) process.stdout.write(`Real client: ${client} ${version}\n`);
  await ensureVenv(root, console.error);
  const packages = [...rigPackages, ...(runsContainers ? ['docker.io', 'busybox-static'] : [])];
  const logFolder = join(root, '.cache/rig/logs/life-cycle', title);
  const faults = await runIsolated<string[]>({
    program: join(import.meta.dirname, 'life-cycle', 'child.ts'),
    flags: { row, change, installation, rootfs: rootfs(packages) },
    timeoutMs: rowMs,
    logFolder,
  }).catch((error: unknown) => [String(error)]);
  expect(faults, `see ${logFolder}`).toEqual([]);
});
