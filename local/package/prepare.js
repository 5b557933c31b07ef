// npm runs this after `npm ci`, before `npm pack`, and when it installs Baton from a git URL.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const { env } = process;
const run = (program, args) => execFileSync(program, args, { stdio: ['ignore', 2, 2] });
const install = (folder, which) =>
  run('npm', ['ci', '--global=false', '--ignore-scripts', which, '--prefix', folder]);

// `npm install -g GIT-URL` hands its -g on to the install that prepares the clone. That install
// brings no build tools. It also replaces the half-installed package and its dependencies with a
// link to the clone, which npm then deletes. This puts both right.
if (env.npm_config_global === 'true' && process.cwd().includes('git-clone')) {
  // npm runs this script twice: within that install, and after it.
  if (env._PACOTE_NO_PREPARE_ !== undefined) process.exit();
  const place = join(env.npm_config_global_prefix, 'lib', 'node_modules', env.npm_package_name);
  const isLinked = existsSync(place) && realpathSync(place) === process.cwd();
  // First of all: npm may still be unpacking through the link.
  if (isLinked) unlinkSync(place);
  install('.', '--include=dev');
  if (isLinked) {
    mkdirSync(place, { recursive: true });
    for (const file of ['package.json', 'package-lock.json']) copyFileSync(file, join(place, file));
    install(place, '--omit=dev');
  }
}

run('node', ['--experimental-strip-types', '--no-warnings', 'local/package/build.ts']);
