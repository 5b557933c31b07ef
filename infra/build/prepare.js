// npm runs this after `npm ci`, before `npm pack`, and when it installs Baton from a git URL. It is
// JavaScript, so that it can report a problem on any Node.
import { spawnSync } from 'node:child_process';
import { openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

const { env } = process;
const isClone = process.cwd().includes('git-clone');
const prepareLine = '    "prepare": "node infra/build/prepare.js",\n';

const editManifest = (edit) => {
  writeFileSync('.package.json', edit(readFileSync('package.json', 'utf8')));
  renameSync('.package.json', 'package.json');
};

/** npm hides a script's output while it installs from a git URL, so that goes to the terminal. */
const openProgress = () => {
  if (!isClone || process.stderr.isTTY || env.npm_command === 'pack') return 2;
  try {
    return openSync('/dev/tty', 'w');
  } catch {
    // There is no terminal.
    return 2;
  }
};

const prepare = () => {
  // `npm install -g GIT-URL` passes its -g on to the install that prepares the clone. That install
  // brings no build tools, and it replaces the folder into which npm is still unpacking.
  if (isClone && env.npm_config_global === 'true') {
    process.stderr.write(
      'npm cannot build a package while it installs it globally from a git URL.\n' +
        'next: npm install -g "./$(npm pack --silent GIT-URL)"\n',
    );
    process.exit(1);
  }
  // npm runs this twice in a clone: after it has installed the build tools, and before it packs.
  if (isClone && env._PACOTE_NO_PREPARE_ && !env.npm_package_resolved) return;

  const build = ['--experimental-strip-types', '--no-warnings', 'infra/build/package.ts'];
  const { status, error } = spawnSync('node', build, { stdio: ['ignore', openProgress(), 2] });
  if (error) throw error;
  if (status !== 0) process.exit(1);
  // npm warns about this script to everyone who installs the tarball, although it does not run it.
  if (env.npm_command === 'pack') editManifest((text) => text.replace(prepareLine, ''));
};

if (env.npm_lifecycle_event === 'postpack') {
  editManifest((text) =>
    text.replace(prepareLine, '').replace(/"scripts": \{\n/, `$&${prepareLine}`),
  );
} else {
  prepare();
}
