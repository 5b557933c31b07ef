import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { released, releasedTree } from './tree.ts';

/**
 * `node test/released/make.ts` runs the release and stores a sample of each thing that it leaves
 * behind, in the folder of its name.
 */

const tree = releasedTree();
const there = join(tree, 'test', 'released');
const out = join(import.meta.dirname, released);
mkdirSync(join(there, released), { recursive: true });
copyFileSync(join(out, 'validators.yaml'), join(there, released, 'validators.yaml'));
for (const script of ['offers.mjs', 'leaves.mjs']) {
  copyFileSync(join(import.meta.dirname, script), join(there, script));
  execFileSync(process.execPath, [join(there, script), out], { cwd: tree, stdio: 'inherit' });
}
