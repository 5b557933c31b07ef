#!/usr/bin/env node
// The installed command. Node 12 can parse this file, so an old version prints a clear message.
const [major, minor] = process.versions.node.split('.').map(Number);

if (major >= 22 || (major === 20 && minor >= 19)) {
  void import('../dist/package/lib/cli-baton.js').then(({ main }) => main());
} else {
  process.stderr.write(
    `Baton needs Node 20.19, or 22 or later, and this is Node ${process.versions.node}.\n  next: install it from https://nodejs.org\n`,
  );
  process.exitCode = 2;
}
