import { expect, test } from 'vitest';
import type { RunProgram } from '../../chains/shared/node/node.ts';
import { thisMachine, type FileFacts, type Machine } from './machine-facts.ts';
import { createCommandRunner } from './programs.ts';

const unit = 'sol.service';
const files: Record<string, FileFacts> = {
  '/usr/bin/ready': { kind: 'file', mode: 0o755, uid: 0 },
  '/usr/bin/link': { kind: 'link', mode: 0o777, uid: 0 },
  '/home/sol': { kind: 'folder', mode: 0o750, uid: 1_001 },
  '/home/sol/health': { kind: 'file', mode: 0o755, uid: 1_001 },
  '/home/sol/roots': { kind: 'file', mode: 0o755, uid: 0 },
  '/opt/unpacked': { kind: 'file', mode: 0o755, uid: 4_242 },
};
const machine: Machine = {
  ...thisMachine,
  uid: 0,
  path: ['/usr/bin'],
  file: (path) => files[path] ?? null,
  real: (path) => (path === '/usr/bin/link' ? '/home/sol/health' : path),
};

/** @returns the command line that the guard executes for `argv`. */
const commandLine = async (healthCommand: string[], argv: string[], setprivExitCode = 0) => {
  const host: RunProgram = async (args) => {
    if (args[0] !== 'getent') return { exitCode: setprivExitCode, stdout: args.join(' ') };
    return args[2] === '1001'
      ? { exitCode: 0, stdout: 'sol:x:1001:1005::/home/sol:/bin/bash\n' }
      : { exitCode: 2, stdout: '' };
  };
  const chain = {
    kind: 'systemd',
    healthCommand,
    readinessCommand: ['ready'],
    watermarkCommand: null,
    stateCheckCommand: null,
  };
  const run = await createCommandRunner({ chain, unit }, machine, host);
  return (await run(argv, { timeoutMs: 1_000 })).stdout;
};

test.each([
  ['a file of the user', ['/home/sol/health']],
  ["root's file in the user's folder", ['/home/sol/roots']],
  ["root's link to the user's file", ['link']],
  ["the user's script", ['env', 'A=1', '/bin/sh', '/home/sol/health']],
])('%s runs as that user', async (_, command) => {
  expect(await commandLine(command, [...command, '--more'])).toBe(
    `setpriv --reuid=1001 --regid=1005 --init-groups -- env HOME=/home/sol USER=sol LOGNAME=sol ${command.join(' ')} --more`,
  );
});

test("root's command runs unchanged next to a user's", async () => {
  expect(await commandLine(['/home/sol/health'], ['ready'])).toBe('ready');
});

test("an owner without an account gets none of the guard's groups", async () => {
  expect(await commandLine(['/opt/unpacked'], ['/opt/unpacked'])).toContain(
    'setpriv --reuid=4242 --regid=65534 --clear-groups --',
  );
});

test('a guard that cannot become the owner does not start', async () => {
  await expect(commandLine(['/home/sol/health'], ['ready'], 127)).rejects.toMatchObject({
    code: 'PathUnsafe',
    field: 'chain.healthCommand',
  });
});

test("root's admin command runs as the unit's user, and not at all while that is unknown", async () => {
  const replies: Record<string, string> = { systemctl: '', getent: 'sol:x:1001:1005::/home/sol:' };
  const chain = {
    ...{ kind: 'solana', client: 'agave', command: ['ready'], ledger: '/ledger' },
    ...{ identity: '1'.repeat(32), spareIdentity: '2'.repeat(32), spareKeypair: '/spare.json' },
    rpc: 'http://127.0.0.1:1',
  };
  const run = await createCommandRunner({ chain, unit }, machine, async (args) => ({
    exitCode: 0,
    stdout: replies[args[0] ?? ''] ?? args.join(' '),
  }));
  const call = () => run(['ready', 'contact-info'], { timeoutMs: 1_000 });
  expect((await call()).exitCode).toBe(127);
  replies['systemctl'] = 'User=sol\n';
  await expect.poll(async () => (await call()).stdout).toContain('--reuid=1001 --regid=1005');
});
