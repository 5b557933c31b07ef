// npm runs this after `npm ci`, before `npm pack`, and when it installs Baton from a git URL.
import { execFileSync } from 'node:child_process';

// `npm install -g GIT-URL` passes its -g on to the install that prepares the clone. That install
// brings no build tools, and it replaces the folder into which npm is still unpacking.
if (process.env.npm_config_global === 'true' && process.cwd().includes('git-clone')) {
  process.stderr.write(
    'npm cannot build a package while it installs it globally from a git URL.\n' +
      'next: npm install -g "./$(npm pack --silent GIT-URL)"\n',
  );
  process.exit(1);
}

execFileSync('node', ['--experimental-strip-types', '--no-warnings', 'infra/build/package.ts'], {
  stdio: ['ignore', 2, 2],
});
