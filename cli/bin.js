#!/usr/bin/env node
// The installed command. Every Node version can parse this file, so an old one prints a clear
// message.
const minNodeVersion = 22;

if (Number.parseInt(process.versions.node, 10) < minNodeVersion) {
  process.stderr.write(
    `Baton needs Node ${minNodeVersion} or later, and this is Node ${process.versions.node}.\n  next: install it from https://nodejs.org\n`,
  );
  process.exitCode = 2;
} else {
  import('../dist/package/cli/baton.js').then(({ main }) => main());
}
