import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { generateIdentity } from 'age-encryption';
import { beforeEach, describe, expect, test } from 'vitest';
import { protectJson } from '../../../cli/commands/protect/json.ts';
import { Hosts } from '../../../cli/commands/protect/hosts.ts';
import type { ProtectOptions, Setup } from '../../../cli/commands/protect/phase.ts';
import { protect } from '../../../cli/commands/protect/protect.ts';
import { prepareStandbys } from '../../../cli/commands/protect/standby-clients.ts';
import { activeActiveTradeOff } from '../../../cli/operations/draft/custody.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import type { BatonError } from '../../../core/errors.ts';
import { durationMs } from '../../../core/safety/time.ts';
import * as cli from '../../support/cli/cli-harness.ts';
import {
  createContext,
  path,
  world,
  writeKeyFiles,
  recordFenceTest,
} from '../../support/cli/hand-over-world.ts';
import {
  connect,
  createProtectContext,
  editFile,
  getKeptFile,
  inFolder,
  installer,
  openRecoveryCopy,
  useProtectWorld,
} from '../../support/cli/protect-world.ts';
import {
  amber,
  birch,
  hubKey,
  makeReport,
  makeConfig,
  makeKeyFromSeed,
} from '../../support/core.ts';

/** What `baton protect` asks and refuses. test/system/rig runs all of its phases on real machines. */

cli.useCli({ inMemory: true });
useProtectWorld();

const { hub, records } = cli;

const run = async (confirm: string[], options: Partial<ProtectOptions> = {}) => {
  const answers = cli.file('answers.json', JSON.stringify({ statement: cli.statement, confirm }));
  const result = await protect(
    createProtectContext(),
    hub,
    { file: path, answers, ...options },
    connect,
  );
  const { phases, next } = protectJson.parse(result.json);
  return { exitCode: result.exitCode, phase: phases.find(({ done }) => !done)?.name, next };
};

beforeEach(() => {
  cli.set({ stack: { parameters: async () => ({ DryRun: 'true' }) } });
});

test('it seals the key, and stops nothing without consent', async () => {
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'hand-over' });
  expect(await records().readVault(hub)).toMatchObject({ publicKey: hubKey.publicKey });
  expect(installer.handOvers).toBe(0);
  expect(await cli.leases().read(hub)).toBeUndefined();
});

test('a second run continues with the hand-over, and enables no move without consent', async () => {
  await run([]);
  const copy = readFileSync(inFolder('hub-1.key.age'), 'utf8');
  expect(await run(['stop'])).toMatchObject({ exitCode: 10, phase: 'moves' });
  expect(installer.handOvers).toBe(1);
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

test('a hand-over that is refused enrols nothing, and claims no outage', async () => {
  installer.refuses = 'hand-over';
  await expect(run(['stop'])).rejects.toMatchObject({ code: 'SetupFailed', fix: 'Correct it.' });
  expect(await cli.leases().read(hub)).toBeUndefined();
});

test('a wrong setting of the client shows before the question', async () => {
  installer.refuses = 'check-over';
  expect(await run([])).toMatchObject({ exitCode: 7, phase: 'hand-over' });
  expect(world.lines.join()).toContain('Correct it.');
});

test('a colleague without any file finishes a hand-over that has failed halfway', async () => {
  installer.failsHalfway = true;
  await expect(run(['stop'])).rejects.toMatchObject({
    fix: expect.stringContaining('--hand-back') as string,
  });
  for (const file of [path, inFolder('hub-1.key.age'), inFolder('hub-1.identity.txt')])
    rmSync(file);
  // Before the stop, an old test of the fences would be an obstacle.
  await recordFenceTest(0);
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'moves' });
  expect(await cli.leases().read(hub)).toMatchObject({ holder: amber, term: 1 });
});

test.each<[string, () => unknown]>([
  ['another signer', () => (world.hasOtherSigner = true)],
  ['a standby with the key', () => writeKeyFiles(birch, { inventory: { state: 'own' } })],
])('after the stop, %s still prevents the enrolment', async (_, cause) => {
  installer.failsHalfway = true;
  await expect(run(['stop'])).rejects.toMatchObject({ code: 'SetupFailed' });
  await cause();
  const context = createProtectContext();
  const clock = { ...context.clock, sleep: () => context.clock.sleep(durationMs(60_000)) };
  const again = protect(
    { ...context, clock, confirm: async () => true },
    hub,
    { file: path },
    connect,
  );
  await expect(again).rejects.toMatchObject({ code: 'SetupFailed' });
  expect(await cli.leases().read(hub)).toBeUndefined();
});

test('a script enrols without proof of silence only if its answers allow that', async () => {
  world.halts = true;
  const { exitCode, next } = await run(['stop']);
  expect([exitCode, next]).toEqual([10, expect.stringContaining('"statement-alone"')]);
  expect(await cli.leases().read(hub)).toBeUndefined();
  await run(['stop', 'statement-alone']);
  expect(await cli.leases().read(hub)).toMatchObject({ holder: amber, term: 1 });
});

test('a wrong key is not sealed, and one that was is replaced', async () => {
  const other = makeKeyFromSeed(Buffer.alloc(32, 2));
  const keyFile = cli.file('other.json', other.file);
  await expect(run([], { keyFile })).rejects.toMatchObject({ code: 'KeyInvalid' });
  expect(await records().readVault(hub)).toBeUndefined();
  await cli.seal(other.file);
  await run([]);
  expect(await records().readVault(hub)).toMatchObject({ publicKey: hubKey.publicKey });
});

describe('git', () => {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: cli.dir, encoding: 'utf8' });
  const listStaged = () => git('add', '--all', '--dry-run');

  test('never picks up the identity, also after an earlier release wrote it', async () => {
    await run([]);
    git('init', '--quiet');
    expect(listStaged()).not.toContain('identity');
    cli.file('.gitignore', 'answers.json');
    expect(listStaged()).toContain('identity');
    await run([]);
    expect(listStaged()).not.toMatch(/identity|answers/);
  });

  test('ignores an identity under any name, and one that it tracks stops the command', async () => {
    git('init', '--quiet');
    const identity = cli.file('my [age].txt', await generateIdentity());
    await run([], { identity });
    expect(listStaged()).not.toContain('[age]');
    git('--literal-pathspecs', 'add', '--force', identity);
    expect((await run(['stop'], { identity })).next).toContain('git rm --cached');
    expect(installer.handOvers).toBe(0);
  });
});

test('a failed check keeps the validator running', async () => {
  await writeKeyFiles(birch, { files: [{ path: '/root/key.bak', role: 'copy' }] });
  expect(await run(['stop'])).toMatchObject({ exitCode: 7, phase: 'hand-over' });
  expect(installer.handOvers).toBe(0);
});

test('the consent to stop does not accept a halt of the chain', async () => {
  world.power = 40;
  expect(await run(['stop'])).toMatchObject({ exitCode: 4, phase: 'hand-over' });
  expect(installer.handOvers).toBe(0);
});

test('with custody gate in the file, no consent stops a validator that the chain has come to need', async () => {
  editFile(([entry]) => (entry.custody = 'gate'));
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'hand-over' });
  expect(world.lines.join()).toContain(activeActiveTradeOff);
  world.power = 40;
  expect(await run(['stop', 'statement-alone'])).toMatchObject({ exitCode: 7, phase: 'hand-over' });
  expect(installer.handOvers).toBe(0);
});

test('answers that ask for another custody than the file stop nothing', async () => {
  const given = { custody: 'gate', statement: cli.statement, confirm: ['stop'] };
  const answers = cli.file('gate.json', JSON.stringify(given));
  await expect(run([], { answers })).rejects.toMatchObject({
    code: 'InputInvalid',
    field: 'custody',
  });
  expect(installer.handOvers).toBe(0);
});

test('a destination that leads to another machine gives no key', async () => {
  writeFileSync(inFolder('etc/baton/hub-1.json'), JSON.stringify({ node: birch }));
  expect(await run(['stop'])).toMatchObject({ exitCode: 10, phase: 'seal' });
  expect(await records().readVault(hub)).toBeUndefined();
});

test('a recovery copy that is already there is kept', async () => {
  cli.file('hub-1.key.age', 'another key');
  await run([]);
  const copies = readdirSync(cli.dir).filter((name) => name.startsWith('hub-1.key.age.'));
  expect(copies.map((name) => readFileSync(inFolder(name), 'utf8'))).toEqual(['another key']);
});

const damages: [string, () => unknown][] = [
  ['the identity is gone', () => rmSync(inFolder('hub-1.identity.txt'))],
  ['the identity is empty', () => cli.file('hub-1.identity.txt', '')],
  [
    'the identity is another one',
    async () => cli.file('hub-1.identity.txt', await generateIdentity()),
  ],
  ['the copy is gone', () => rmSync(inFolder('hub-1.key.age'))],
  ['the copy is damaged', () => cli.file('hub-1.key.age', 'cut short')],
];

test.each(damages)('if %s, the copy is written again before the stop', async (_, damage) => {
  await run([]);
  await damage();
  expect(await run([])).toMatchObject({ exitCode: 10, phase: 'hand-over' });
  expect(await openRecoveryCopy()).toBe(hubKey.file);
});

test('other entries of the file are not applied', async () => {
  const publicKey = Buffer.alloc(32, 9).toString('base64');
  editFile((validators) => {
    const [{ chain, vantages }] = validators;
    validators.push({ id: 'hub-2', chain: { ...chain, publicKey }, vantages });
  });
  expect(await run(['stop'])).toMatchObject({ phase: 'moves' });
  expect(await records().monitored.list()).toEqual([]);
});

test('once it is enrolled, the identity may be offline', async () => {
  await run(['stop']);
  rmSync(inFolder('hub-1.identity.txt'));
  expect(await run([])).toMatchObject({ phase: 'moves' });
});

test('a later edit of an enrolled validator is not applied', async () => {
  await run(['stop']);
  const stored = await records().readConfig(hub);
  editFile(([entry]) => (entry.timing = { probeMs: 4_000 }));
  expect(await run(['stop'])).toMatchObject({ phase: 'moves' });
  expect(await records().readConfig(hub)).toEqual(stored);
});

const inventories = {
  none: { state: 'none' },
  unbound: { state: 'none' },
  own: { state: 'own' },
  unknown: { state: 'unknown', cause: 'a start script', fix: 'Name the folder.' },
} as const;

test.each([
  ['ethereum', 'own', 'none', ['systemctl start']],
  ['ethereum', 'own', 'own', []],
  ['ethereum', 'own', 'unknown', []],
  ['cometbft', 'own', 'none', []],
  ['solana', 'own', 'unbound', ['--hand-over']],
  ['near', 'own', 'unbound', ['--hand-over']],
  ['solana', 'unknown', 'unbound', []],
  ['solana', 'unbound', 'own', ['Pause']],
] as const)(
  'on %s, with the keys %s on the holder and %s on the standby, the standby gets %j',
  async (kind, ofHolder, ofStandby, expected) => {
    for (const [node, keys] of [
      [amber, ofHolder],
      [birch, ofStandby],
    ] as const) {
      await writeKeyFiles(node, { inventory: inventories[keys] });
      const distress = keys === 'unbound' ? 'NotHandedOver: it runs without its guard' : null;
      await records().writeReport(makeReport({ node, distress, sequence: world.nowMs + 1 }));
    }
    const events: string[] = [];
    const record = (destination: string): SshHost => ({
      destination,
      run: async (script) => {
        expect(destination).toBe('birch');
        events.push(/systemctl start|--hand-over/.exec(script)?.[0] ?? script);
        return Buffer.from('0');
      },
    });
    const hosts = new Hosts(record, []);
    const setup = {
      context: createProtectContext(),
      validator: hub,
      options: { file: path },
      hosts,
    };
    await prepareStandbys(setup as Setup, { ...makeConfig(), chain: { kind } }).catch(
      ({ name }: Error) => events.push(name),
    );
    expect(events).toEqual(expected);
  },
);

test('a standby that an earlier run had to leave alone is handed over by the next', async () => {
  await run([]);
  await writeKeyFiles(amber, { inventory: inventories.own });
  const distress = 'NotHandedOver: it runs without its guard';
  await records().writeReport(makeReport({ node: birch, distress, sequence: world.nowMs + 1 }));
  // SSH leads to amber's folder, so the attempt on birch ends with the command for that node.
  expect(await run(['stop'])).toMatchObject({
    phase: 'prepare',
    next: expect.stringContaining('--hand-over') as string,
  });
});

test('a key that its guard has not found leads to the command that names it', async () => {
  await writeKeyFiles(amber, { inventory: inventories.unknown });
  const hosts = () => ({ destination: 'amber', run: async () => Buffer.from('') });
  const { json } = await protect(createContext(), hub, { file: path }, hosts);
  expect(json.next).toMatch(/install\.sh .* --key-file PATH/);
});

describe('after the hand-over of a single node', () => {
  beforeEach(async () => {
    editFile(([{ nodes }]) => nodes?.pop());
    cli.set({ stack: {} });
    expect(await run(['stop'])).toMatchObject({ exitCode: 10, phase: 'remove-key' });
    expect(existsSync(getKeptFile())).toBe(true);
  });

  test.each(damages)(
    'if %s, the plain key stays until a new copy can be stored',
    async (_, damage) => {
      await damage();
      expect(await run(['remove-key'])).toMatchObject({ exitCode: 10, phase: 'remove-key' });
      expect(existsSync(getKeptFile())).toBe(true);
      expect(await run(['remove-key'])).toMatchObject({ phase: undefined });
      expect(existsSync(getKeptFile())).toBe(false);
      expect(await openRecoveryCopy()).toBe(hubKey.file);
    },
  );

  test('a key that Baton cannot compare is left to the operator, and asked for only once', async () => {
    const { box, dataKey } = (await records().readVault(hub)) ?? expect.fail();
    await records().writeVault(hub, { box, dataKey });
    expect(await run(['remove-key'])).toMatchObject({ exitCode: 10, phase: 'remove-key' });
    rmSync(getKeptFile());
    expect(await run(['remove-key'])).toMatchObject({ phase: undefined });
  });

  test('the last screen shows what the doctor finds, and claims no switchover', async () => {
    await run(['remove-key']);
    await writeKeyFiles(amber, { files: [{ path: '/root/key.bak', role: 'copy' }] });
    cli.set({ stack: { subscriptions: async () => ({ confirmed: 0, pending: 1 }) } });
    const { lines, json, exitCode } = await protect(createContext(), hub, { file: path }, connect);
    expect(lines.join()).toContain('/root/key.bak');
    expect(json.phases.filter(({ skipped }) => skipped)).toMatchObject([{ name: 'switchover' }]);
    expect(exitCode).toBe(7);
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
