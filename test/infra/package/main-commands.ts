import { Decrypter, armor, generateIdentity, identityToRecipient } from 'age-encryption';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { bundledBlstNames } from '../../../adapters/os/native-libraries.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import { cliJson } from '../../../cli/program/json.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { PlainCometbft } from '../../support/chains/plain-cometbft.ts';
import type { Shell } from './installed.ts';

/** What every installation must be able to do, on every version of Node. */

export const drillSucceeded =
  /fenced \(relinquished\).*The drill passed.*No double signing in \d+ blocks/s;
export const longPoll = { timeout: 120_000, interval: 2_000 };

const nodeWarning = /\(node:\d+\)/;
/** The public key of the BLS secret key 1 is the curve's generator. */
const blsSecret = '1'.padStart(64, '0');
const blsPublicKey =
  '0x97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb';

/** Starts a `baton local` line in a terminal of its own, and waits until it is up. */
export const startLocal = async ({ cwd, env }: Shell, line: string): Promise<string> => {
  const child = spawn('bash', ['--norc', '-c', `exec ${line} 2>&1`], { cwd, env });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGINT');
    await ended;
  });
  let output = '';
  child.stdout.on('data', (piece) => (output += String(piece)));
  await vi.waitFor(() => expect(output).toContain('Ctrl-C ends everything'), longPoll);
  return output;
};

/** Runs `baton`, which must succeed without a warning from Node. */
const runBaton = async (shell: Shell, words: string, prefix = ''): Promise<string> => {
  const output = await shell.runOrThrow(`${prefix}baton ${words}`);
  expect(output).not.toMatch(nodeWarning);
  return output;
};

const useLocal = 'eval "$(baton local env)"; ';

const sealEthereumKey = async (shell: Shell): Promise<void> => {
  const identity = await generateIdentity();
  writeFileSync(join(shell.cwd, 'bls.key'), `${blsSecret}\n`, { mode: 0o600 });
  const options = `--key-file bls.key --recovery ${await identityToRecipient(identity)}`;
  expect(await runBaton(shell, `seal pool-1 ${options} --profile kim`, useLocal)).toContain(
    hashKeySet([blsPublicKey]),
  );
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  const copy = armor.decode(readFileSync(join(shell.cwd, 'pool-1.key.age'), 'utf8'));
  expect(await decrypter.decrypt(copy, 'text')).toContain(blsSecret);
};

/** These need nothing from Linux. */
export const testLaptopCommands = (getShell: () => Shell): void => {
  test('watch finds a validator', async () => {
    const chain = new PlainCometbft(systemClock);
    const server = createServer(chain.handle);
    onTestFinished(() => closeServer(server));
    const target = `--rpc ${await listen(server)} --validator ${chain.members[0]?.address}`;
    expect(await runBaton(getShell(), `watch ${target} --once`)).toMatch(/ ok +healthy +active /);
  });

  test('eject fills a new repository, and replaces no file', async () => {
    const shell = getShell();
    await shell.runOrThrow('git init -q repository; mkdir taken; echo mine >taken/template.yaml');
    await runBaton(shell, 'eject repository');
    expect(existsSync(join(shell.cwd, 'repository/template.yaml'))).toBe(true);
    const { code, output } = await shell.run('baton eject taken');
    expect([code, output]).toEqual([2, expect.stringContaining('taken/template.yaml')]);
    expect(await shell.runOrThrow('cat taken/*')).toBe('mine\n');
  });
};

export const testMainCommands = (getShell: () => Shell): void => {
  testLaptopCommands(getShell);

  test('the drill ends as a success, and gives no advice about its broken node', async () => {
    const output = await runBaton(getShell(), 'drill');
    expect(output).toMatch(drillSucceeded);
    expect(output).not.toMatch(/FAILED|baton readmit/);
  });

  test('local fences a frozen machine and takes it back, and seals an Ethereum key', async () => {
    const shell = getShell();
    expect(await startLocal(shell, 'baton local')).not.toMatch(nodeWarning);
    const baton = (words: string): Promise<string> => runBaton(shell, words, useLocal);
    const shows = (words: string, text: string): Promise<void> =>
      vi.waitFor(async () => expect(await baton(words)).toContain(text), longPoll);
    await baton('local break amber --how freeze');
    await sealEthereumKey(shell);
    await shows('approve hub-1 --profile alex', 'Approved');
    await shows('history hub-1', 'SUCCEEDED');
    await baton('local mend amber');
    await baton('readmit hub-1 amber');
    await shows('status hub-1', 'amber (i-00000001): gate closed');
    const status = cliJson.local.options[0].parse(JSON.parse(await baton('local status --json')));
    expect(status.validators.map(({ doubleSigned }) => doubleSigned)).toEqual([0, 0]);
    expect(await (await fetch(status.page)).text()).toContain('hub-2');
    expect((await fetch(status.slack)).status).toBe(200);
    await baton('local stop');
    expect(existsSync(status.folder)).toBe(false);
  });

  test("eject writes a stack with its licence notices and the guard's BLS library", async () => {
    const shell = getShell();
    await runBaton(shell, 'eject ejected');
    expect(await runBaton(shell, 'cost ejected/validators.example.yaml')).toContain('Together $');
    expect(await shell.runOrThrow('cat ejected/THIRD-PARTY-NOTICES.txt')).toMatch(
      /^zod \S+ \(MIT\)/m,
    );
    const script = `const blst = { exports: {} };
      process.dlopen(blst, "ejected/guard/${bundledBlstNames[process.arch]}");
      blst.exports.SecretKey.fromHex("${blsSecret}").toPublicKey().toHex()`;
    expect(await shell.runOrThrow(`node -p '${script}'`)).toContain(blsPublicKey);
  });
};
