// npm runs this after `npm ci`, before `npm pack`, and when it installs Baton from a git URL.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const { env } = process;
const run = (program, args) => execFileSync(program, args, { stdio: ['ignore', 2, 2] });

// `npm install -g GIT-URL` hands its -g on to the install that prepares the clone. That install
// then brings no build tools, and links the clone, which is about to be deleted, into the place of
// the package. Both are put right here.
if (env.npm_config_global === 'true' && process.cwd().includes('git-clone')) {
  // npm runs this twice. The second run comes after that install.
  if (env._PACOTE_NO_PREPARE_ !== undefined) process.exit();
  const place = join(env.npm_config_global_prefix, 'lib', 'node_modules', env.npm_package_name);
  if (existsSync(place) && realpathSync(place) === process.cwd()) {
    unlinkSync(place);
    mkdirSync(place);
  }
  run('npm', ['ci', '--global=false', '--include=dev', '--ignore-scripts', '--prefix', '.']);
}

run('node', ['--experimental-strip-types', '--no-warnings', 'local/package/build.ts']);
