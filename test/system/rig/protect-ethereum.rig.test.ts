import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { decryptSecret } from '../../../chains/ethereum/keys/keystore.ts';
import { interopSecret } from '../ethereum/keys.ts';
import { findConflicts } from '../ethereum/prysm/conflicts.ts';
import { indices } from './ethereum-files.ts';
import { EthereumSite, type MachineName } from './ethereum-site.ts';
import { Operators } from './operators.ts';
import { Workstation } from './workstation.ts';

/**
 * One operator protects four keys in mode signer with `baton protect`, as docs/guides/ethereum.md
 * says: on real Prysm and geth, on machines that boot systemd, and with IAM and key policies
 * enforced. The tests run in order.
 */
vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 1_800_000 });

/** A busy machine needs longer slots. */
const secondsPerSlot = Number(process.env['BATON_SLOT_SECONDS'] ?? 4);
const maxCommands = 8;
const notFitCode = 7;
const pausedCode = 10;
const unitFile = '/etc/systemd/system/prysm-validator.service';
const standbyHeading = "Set up the standby's client";
const names: readonly MachineName[] = ['amber', 'birch'];

const station = new Workstation();
const operators = new Operators(station);
let site: EthereumSite;
let broken = false;

const readUnit = (name: MachineName, heading: string): string =>
  site.getGuide(name).file(unitFile, heading);

const typeOverSsh = (name: MachineName, command: string, input = ''): void => {
  operators.commands.push(`ssh ${name} ${command}`);
  execFileSync(join(station.dir, 'bin', 'ssh'), [name, command], { input });
};

beforeAll(async () => {
  await station.open();
  site = await EthereumSite.create(station, secondsPerSlot);
  await site.start();
});

beforeEach(({ onTestFailed }) => {
  if (broken) throw new Error('an earlier step failed');
  onTestFailed(async () => {
    broken = true;
    await station.dump();
  });
});

afterAll(async () => {
  await station.close();
  await site.close({ keepLogs: broken });
});

test('the stack is deployed while Prysm attests with its own wallet', async () => {
  await operators.deploy({ 'RPC endpoint': site.vantages[0] ?? '', Validator: '0-3' });
  for (const name of names) {
    await site.boot(name);
    await station.allowSsh(name);
  }
  await site.writeFile('amber', unitFile, readUnit('amber', 'Set up the machines'));
  await site.startWithWallet('amber');
  await site.writeFile('birch', unitFile, readUnit('birch', standbyHeading));
  await site.run('birch', site.getGuide('birch').step(standbyHeading).script);
  await site.waitForVotes('amber');
});

// The machines share one loopback, so their signers need two ports, which no question asks for.
test('a first run, with answers, installs the guards', async () => {
  const guards = names.map((name) => {
    const file = site.getGuide(name).file('guards/pool-1.json');
    const { signerPort } = (JSON.parse(file) as { chain: { signerPort: number } }).chain;
    return [name, { signerPort }] as const;
  });
  const answers = {
    nodes: names.map((name) => ({ name })),
    vantages: site.vantages,
    mode: 'signer',
    singleOperator: true,
    guards: Object.fromEntries(guards),
  };
  writeFileSync(join(station.cwd, 'answers.json'), JSON.stringify(answers));
  const command = `baton protect ${operators.validator} --answers answers.json`;
  expect(await operators.type(command, { exitCode: pausedCode })).toContain('"single-operator"');
});

test('at the terminal, it names the new settings, and then leads to a switchover within eight commands', async () => {
  const command = `baton protect ${operators.validator}`;
  expect(await operators.type(command, { exitCode: notFitCode })).toContain('client-settings');
  typeOverSsh('amber', `sudo tee ${unitFile}`, readUnit('amber', standbyHeading));
  await operators.type(command);
  const { commands } = operators;
  process.stderr.write(`${commands.length} commands:\n${commands.join('\n')}\n`);
  expect(commands.length).toBeLessThanOrEqual(maxCommands);
  expect([...station.aws.court.refused]).toEqual([]);
});

test('birch attests, amber is silent, and no key has signed twice', async () => {
  const { published } = site.getRecorder('amber');
  const before = published.length;
  await site.waitForVotes('birch');
  expect(published).toHaveLength(before);
  expect(findConflicts(site.listPublished())).toEqual([]);
  expect(site.getRecorder('amber').unknown + site.getRecorder('birch').unknown).toBe(0);
});

test('the recovery copy holds every key, and no other copy is left', async () => {
  const { keystores, passwords } = JSON.parse(await operators.openRecoveryCopy()) as Record<
    'keystores' | 'passwords',
    string[]
  >;
  const recovered = await Promise.all(
    keystores.map((keystore, index) => decryptSecret(keystore, passwords[index] ?? '')),
  );
  const secrets = indices.map((index) => Buffer.from(interopSecret(index), 'hex'));
  expect(new Set(recovered)).toEqual(new Set(secrets));
  for (const name of names) {
    expect(await station.on(name, `grep -rl '"crypto"' /var/lib /etc /root /home /tmp`)).toBe('');
  }
  expect(secrets.flatMap((secret) => operators.findLeaks(secret))).toEqual([]);
});
