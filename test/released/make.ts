import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { releasedTree, releases } from './tree.ts';

/**
 * `node test/released/make.ts COMMIT` runs that release and stores a sample of everything that it
 * persists, in the folder named COMMIT. That folder must contain a validators.yaml.
 */

const release = releases.find((commit) => commit === process.argv[2]);
if (release === undefined) throw new Error(`expected a release: ${releases.join(' or ')}`);
const tree = releasedTree(release);
const scripts = join(tree, 'test', 'released');
const out = join(import.meta.dirname, release);
mkdirSync(scripts, { recursive: true });
for (const script of readdirSync(import.meta.dirname).filter((name) => name.endsWith('.mjs'))) {
  copyFileSync(join(import.meta.dirname, script), join(scripts, script));
}
for (const script of ['offers.mjs', 'leaves.mjs']) {
  execFileSync(process.execPath, [join(scripts, script), out], {
    cwd: tree,
    stdio: 'inherit',
    env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' },
  });
}
