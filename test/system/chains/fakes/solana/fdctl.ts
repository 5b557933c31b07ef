import { existsSync, readFileSync } from 'node:fs';
import { callAdmin, asProgram } from './admin-client.ts';
import { readPair } from './pair.ts';

/**
 * A fake `fdctl set-identity` (firedancer src/app/shared/commands/set_identity.c): flags anywhere,
 * and exactly one keypair or `-`. An interrupted change leaves a lock, which only --force
 * overrides. FD_LOG_ERR exits with 1.
 */

const fail = (message: string): never => {
  throw new Error(message);
};

/** @throws Error on wrong usage, or if the validator refuses. */
export const fdctl = async (
  [command, ...args]: readonly string[],
  input: string,
  call = callAdmin,
): Promise<string> => {
  if (command !== 'set-identity' && command !== 'get-identity')
    fail(`unknown action \`${String(command)}\``);
  const take = (flag: string): boolean => {
    const at = args.indexOf(flag);
    if (at >= 0) args.splice(at, 1);
    return at >= 0;
  };
  const at = args.indexOf('--config');
  const [, configFile = ''] = at < 0 ? [] : args.splice(at, 2);
  if (!existsSync(configFile)) fail('could not read configuration file');
  const [, ledger] =
    /^\s*\[ledger\]\s+path = "([^"]+)"/m.exec(readFileSync(configFile, 'utf8')) ?? [];
  if (command === 'get-identity') {
    const { id } = (await call(ledger ?? '', 'contactInfo', [])) as { id: string };
    return `${id}\n`;
  }
  const requireHistory = !take('--do-not-require-vote-history');
  const force = take('--force');
  const requireTower = take('--require-tower');
  const [path] = args;
  if (args.length !== 1 || path === undefined || path.startsWith('--')) {
    fail('Usage: fdctl set-identity <keypair> [--require-tower]');
  }
  const pair = readPair(path === '-' ? input : readFileSync(String(path), 'utf8'));
  if ((await call(ledger ?? '', 'isLocked', [])) === true && !force) {
    fail('Cannot set-identity because Firedancer is already in the process of switching keys');
  }
  await call(ledger ?? '', 'setIdentityFromBytes', [
    JSON.parse(pair.text),
    requireTower,
    requireHistory,
  ]);
  return '';
};

if (import.meta.main) void asProgram(fdctl);
