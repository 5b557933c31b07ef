import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';
import { exceptCiRecord } from './bundle-guard.ts';
import { readManifest } from './manifest.ts';
import { sbomFile } from './sbom.ts';
import { writeTarball } from './tarball.ts';

/** Builds dist/release: the tarball, its SBOM and SHA256SUMS. The folder is complete or absent. */

const dist = join(root, 'dist');
const release = join(dist, 'release');
const staging = join(dist, 'staging');

const isCleanCommit = (): boolean => {
  const { status, stdout } = spawnSync('git', ['status', '--porcelain', exceptCiRecord], {
    cwd: root,
  });
  return status === 0 && stdout.length === 0;
};

const formatSums = (folder: string, names: readonly string[]): string =>
  names
    .map((name) => {
      const content = readFileSync(join(folder, name));
      return `${createHash('sha256').update(content).digest('hex')}  ${name}\n`;
    })
    .join('');

for (const folder of [release, staging]) rmSync(folder, { recursive: true, force: true });
execFileSync(process.execPath, [join(import.meta.dirname, 'package.ts')], { stdio: 'inherit' });

const manifest = readManifest();
const tarball = `${manifest.name}-${manifest.version}.tgz`;
const sbom = `${manifest.name}-${manifest.version}.cdx.json`;
const out = join(staging, 'release');
mkdirSync(out, { recursive: true });
await writeTarball(join(out, tarball), {
  checkout: root,
  manifest,
  staging: join(staging, 'tarball'),
});
cpSync(join(dist, 'package', sbomFile), join(out, sbom));
const sums = formatSums(out, [tarball, sbom]);
writeFileSync(join(out, 'SHA256SUMS'), sums);
renameSync(out, release);
rmSync(staging, { recursive: true });

process.stdout.write(`baton: the release is in dist/release\n${sums}`);
if (!isCleanCommit()) {
  process.stderr.write(
    'baton: this is not a clean checkout of a commit, so others cannot reproduce these sums. See git status.\n',
  );
}
