import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity } from 'age-encryption';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { protectJson } from '../../../cli/commands/protect/json.ts';
import { Hosts } from '../../../cli/commands/protect/hosts.ts';
import type { ProtectOptions } from '../../../cli/commands/protect/phase.ts';
import { protect } from '../../../cli/commands/protect/protect.ts';
import { startStandbyClients } from '../../../cli/commands/protect/standby-clients.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import { BatonError } from '../../../core/errors.ts';
import * as cli from '../../support/cli/cli-harness.ts';
import {
  createContext,
  path,
  useHandOverWorld,
  world,
  writeKeyFiles,
} from '../../support/cli/hand-over-world.ts';
import { amber, birch, hubKey, makeReport } from '../../support/core.ts';
import { openLocalHost } from '../../support/ssh.ts';

/** What `baton protect` asks and refuses. test/system/rig runs all of its phases on real machines. */

cli.useCli({ inMemory: true });
useHandOverWorld({ isSealed: false });

interface Entry {
  id: string;
  chain: object;
  vantages: unknown;
  timing?: object;
}

const { hub, records } = cli;
const inFolder = (...names: string[]): string => join(cli.dir, ...names);
const readFile = () => parse(readFileSync(path, 'utf8')) as { validators: [Entry, ...Entry[]] };
let handOvers = 0;
let handOverError: BatonError | undefined;

/** The shell is real, but the installer is not. */
const connect = (destination: string): SshHost => {
  const host = openLocalHost({ destination });
  return {
    destination,
    run: async (script, options) => {
      const [check = '', ...rest] = script.replace('/etc/baton/', inFolder('etc/')).split('\n');
      if (!script.endsWith('--hand-over')) return host.run([check, ...rest].join('\n'), options);
      await host.run(check, options);
      if (handOverError) throw handOverError;
      handOvers += 1;
      world.stoppedMs = Math.min(world.stoppedMs, world.nowMs);
      return Buffer.from('Handed over.\n');
    },
  };
};

const run = async (confirm: string[], options: Partial<ProtectOptions> = {}) => {
  const answers = cli.file('answers.json', JSON.stringify({ statement: cli.statement, confirm }));
  const result = await protect(createContext(), hub, { file: path, answers, ...options }, connect);
  const { phases, next } = protectJson.parse(result.json);
  return { exitCode: result.exitCode, phase: phases.find(({ done }) => !done)?.name, next };
};

beforeEach(async () => {
  handOvers = 0;
  handOverError = undefined;
  for (const name of readdirSync(cli.dir).filter((entry) => entry.startsWith('hub-1.'))) {
    rmSync(inFolder(name));
  }
  const { chain } = readFile().validators[0];
  for (const folder of ['etc', 'guards/amber', 'guards/birch']) {
    mkdirSync(inFolder(folder), { recursive: true });
    const guard = { validator: hub, node: amber, unit: 'gaiad.service', chain };
    writeFileSync(inFolder(folder, 'hub-1.json'), JSON.stringify(guard));
  }
  const keyFile = cli.file('priv_validator_key.json', hubKey.file);
  await writeKeyFiles(amber, { handOver: 'pending', files: [{ path: keyFile, role: 'loaded' }] });
  cli.set({ stack: { parameters: async () => ({ DryRun: 'true' }) } });
});

test('it seals the key, and stops nothing without consent', async () => {
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'hand-over' });
  expect(await records().readVault(hub)).toMatchObject({ publicKey: hubKey.publicKey });
  expect(handOvers).toBe(0);
  expect(await cli.leases().read(hub)).toBeUndefined();
});

test('a second run continues with the hand-over, and enables no move without consent', async () => {
  await run([]);
  const copy = readFileSync(inFolder('hub-1.key.age'), 'utf8');
  expect(await run(['stop'])).toMatchObject({ exitCode: 10, phase: 'moves' });
  expect(handOvers).toBe(1);
  expect(await cli.leases().read(hub)).toMatchObject({ holder: amber, term: 1 });
  expect(readFileSync(inFolder('hub-1.key.age'), 'utf8')).toBe(copy);
});

test('it waits for an update of the stack, which may be rolled back', async () => {
  await run(['stop']);
  let pollsLeft = 3;
  const stack = {
    isUpdating: async () => (pollsLeft -= 1) > 0,
    parameters: async () => ({ DryRun: pollsLeft > 0 ? 'false' : 'true' }),
  };
  cli.set({ stack });
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'moves' });
});

test('a hand-over that fails enrols nothing', async () => {
  handOverError = new BatonError('SetupFailed', 'the unit is unknown', { fix: 'Correct it.' });
  await expect(run(['stop'])).rejects.toBe(handOverError);
  expect(await cli.leases().read(hub)).toBeUndefined();
});

test('a failed check keeps the validator running', async () => {
  await writeKeyFiles(birch, { files: [{ path: '/root/key.bak', role: 'copy' }] });
  expect(await run(['stop'])).toMatchObject({ exitCode: 7, phase: 'hand-over' });
  expect(handOvers).toBe(0);
});

test('the consent to stop does not accept a halt of the chain', async () => {
  world.power = 40;
  expect(await run(['stop'])).toMatchObject({ exitCode: 4, phase: 'hand-over' });
  expect(handOvers).toBe(0);
});

test('a destination that leads to another machine gives no key', async () => {
  writeFileSync(inFolder('etc/hub-1.json'), JSON.stringify({ node: birch }));
  expect(await run(['stop'])).toMatchObject({ exitCode: 10, phase: 'seal' });
  expect(await records().readVault(hub)).toBeUndefined();
});

test('a recovery copy that is already there is kept', async () => {
  cli.file('hub-1.key.age', 'another key');
  await run([]);
  const copies = readdirSync(cli.dir).filter((name) => name.startsWith('hub-1.key.age.'));
  expect(copies.map((name) => readFileSync(inFolder(name), 'utf8'))).toEqual(['another key']);
});

test.each<[string, () => unknown, number]>([
  ['is gone', () => rmSync(inFolder('hub-1.identity.txt')), 10],
  ['is another one', async () => cli.file('hub-1.identity.txt', await generateIdentity()), 7],
])('nothing stops if the identity %s', async (_, damage, exitCode) => {
  await run([]);
  await damage();
  expect(await run(['stop'])).toMatchObject({ exitCode, phase: 'hand-over' });
  expect(handOvers).toBe(0);
});

test('other entries of the file are not applied', async () => {
  const file = readFile();
  const [{ chain, vantages }] = file.validators;
  const publicKey = Buffer.alloc(32, 9).toString('base64');
  file.validators.push({ id: 'hub-2', chain: { ...chain, publicKey }, vantages });
  writeFileSync(path, stringify(file));
  expect(await run(['stop'])).toMatchObject({ phase: 'moves' });
  expect(await records().monitored.list()).toEqual([]);
});

test('once it is enrolled, the identity may be offline', async () => {
  await run(['stop']);
  rmSync(inFolder('hub-1.identity.txt'));
  expect(await run([])).toMatchObject({ phase: 'moves' });
});

test('a later edit of an enrolled validator is not applied without a question', async () => {
  await run(['stop']);
  const stored = await records().readConfig(hub);
  const file = readFile();
  file.validators[0].timing = { probeMs: 4_000 };
  writeFileSync(path, stringify(file));
  expect(await run(['stop'])).toMatchObject({ exitCode: 4, phase: 'hand-over' });
  expect(await records().readConfig(hub)).toEqual(stored);
});

const ethereum = {
  kind: 'ethereum',
  mode: 'signer',
  genesisValidatorsRoot: `0x${'11'.repeat(32)}`,
  publicKeys: [
    '0xa99a76ed7796f7be22d5b7e85deeb7c5677e88e511e0b337618f8c4eb61349b4bf2d153f649f7b53359fe8b94a38e44c',
  ],
};

test.each([
  ['Ethereum', { state: 'none' }, ['birch']],
  ['Ethereum', { state: 'own' }, []],
  ['Ethereum', { state: 'unknown', cause: 'a start script', fix: 'Name the folder.' }, []],
  ['CometBFT', { state: 'none' }, []],
] as const)(
  'on %s with the keys %o, it starts the clients of %j',
  async (chain, keys, expected) => {
    const file = readFile();
    if (chain === 'Ethereum') file.validators[0].chain = ethereum;
    writeFileSync(path, stringify(file));
    for (const node of [amber, birch]) {
      await writeKeyFiles(node, { inventory: keys });
      await records().writeReport(makeReport({ node, sequence: world.nowMs + 1 }));
    }
    const started: string[] = [];
    const record = (destination: string): SshHost => ({
      destination,
      run: async () => Buffer.from(String(started.push(destination))),
    });
    const setup = { context: createContext(), validator: hub, options: { file: path } };
    await startStandbyClients({ ...setup, answers: undefined, hosts: new Hosts(record, []) });
    expect(started).toEqual(expected);
  },
);

describe('after the switchover', () => {
  const kept = (): string => inFolder('hand-over', '1-priv_validator_key.json');

  beforeEach(async () => {
    await run(['stop']);
    cli.set({ stack: {} });
    mkdirSync(inFolder('hand-over'), { recursive: true });
    writeFileSync(kept(), hubKey.file);
    await writeKeyFiles(amber, { handOver: 'reversible', files: [{ path: kept(), role: 'kept' }] });
    await records().writeReport(makeReport({ node: amber, sequence: world.nowMs + 1 }));
    await records().addHistory(hub, { execution: 'hub-1.t1.by-hand-0a1b2c3d', atMs: 1 });
  });

  const runMoved = async (confirm: string[]) => {
    const context = createContext();
    const lease = { ...(await cli.leases().read(hub)), holder: birch, term: 2 };
    Object.assign(context.lease, { read: async () => lease });
    const answers = cli.file('answers.json', JSON.stringify({ confirm }));
    const { exitCode, json } = await protect(context, hub, { file: path, answers }, connect);
    return { exitCode, phase: json.phases.find(({ done }) => !done)?.name };
  };

  test.each([
    ['without consent', [], () => undefined],
    ['without the identity', ['remove-key'], () => rmSync(inFolder('hub-1.identity.txt'))],
    ['with a damaged copy', ['remove-key'], () => cli.file('hub-1.key.age', 'cut short')],
  ])('the plain key stays %s', async (_, confirm, damage) => {
    damage();
    expect(await runMoved(confirm)).toEqual({ exitCode: 10, phase: 'remove-key' });
    expect(existsSync(kept())).toBe(true);
  });

  test('nothing is left to do once the guard reports no key', async () => {
    await writeKeyFiles(amber, {});
    expect(await runMoved([])).toEqual({ exitCode: undefined, phase: undefined });
  });
});

test.each<[string, Partial<ProtectOptions>, string[]]>([
  ['--ssh', { ssh: ['amber'] }, []],
  ['--ssh', { ssh: ['amber=-oProxyCommand=true'] }, []],
  ['confirm', {}, ['everything']],
])('bad input in %s changes nothing', async (field, options, confirm) => {
  const error = await run(confirm, options).catch((caught: BatonError) => caught);
  expect(error).toMatchObject({
    code: 'InputInvalid',
    message: expect.stringContaining(field) as string,
  });
  expect(await records().readVault(hub)).toBeUndefined();
});
