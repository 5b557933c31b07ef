import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { phaseNames, protectJson } from '../../../cli/commands/protect/json.ts';
import { until } from '../../../local/until.ts';
import { CometbftSite } from './cometbft-site.ts';
import { Operators } from './operators.ts';
import { Workstation } from './workstation.ts';

/**
 * Two operators protect a CometBFT validator on machines outside EC2, with an answers file and
 * `--json`. `baton protect` gets SIGKILL in each of its phases, and is run again. The tests run in
 * order, and each continues from what the killed run has left.
 */
vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 900_000 });

const maxCommands = 12;
const killedCode = 137;
const pausedCode = 10;
const machineIds = { amber: 'mi-0a11ce00000000001', birch: 'mi-0b0b0000000000002' };

const station = new Workstation();
const operators = new Operators(station);
const pidFile = join(station.dir, 'protect.pid');
const resultFile = join(station.dir, 'result.json');
let site: CometbftSite;
let broken = false;
/** The phase that each killed run had begun last. */
const killedIn: (string | undefined)[] = [];

type Printed = (text: string) => Promise<unknown>;

interface Kill {
  readonly phase: (typeof phaseNames)[number];
  readonly moment: string;
  /** Called when the phase begins, and resolves at the moment of the kill. */
  readonly reached: (printed: Printed) => Promise<unknown>;
}

const waitFor = (description: string, isTrue: () => boolean): Promise<unknown> =>
  until(clock, 600_000, description, async () => isTrue());
const waitOnAmber = (condition: string): Promise<string> =>
  station.on('amber', `until ${condition}; do sleep 0.05; done`);
const hasFile = (ending: string): boolean =>
  existsSync(join(station.cwd, `${operators.validator}.${ending}`));
const hasCopy = (): boolean => hasFile('key.age');
const atOnce = (): Promise<void> => Promise.resolve();
const waitForSsm = (): Promise<unknown> => {
  const { length } = station.jobs;
  return waitFor('an SSM command', () => station.jobs.length > length);
};

const killsBeforeApproval: readonly Kill[] = [
  { phase: 'describe', moment: 'as it begins', reached: atOnce },
  {
    phase: 'add',
    moment: 'when only amber is registered',
    reached: () => waitFor('amber', () => station.aws.inventory.records.has(machineIds.amber)),
  },
  { phase: 'add', moment: 'while a guard is installed', reached: waitForSsm },
  { phase: 'prepare', moment: 'as it begins', reached: atOnce },
  { phase: 'fences', moment: 'while a fence is tested', reached: waitForSsm },
  {
    phase: 'seal',
    moment: 'when the identity exists',
    reached: () => waitFor('the identity', () => hasFile('identity.txt')),
  },
  { phase: 'seal', moment: 'when the copy exists', reached: () => waitFor('the copy', hasCopy) },
  {
    phase: 'hand-over',
    moment: 'when the validator has stopped',
    reached: async (printed) => {
      await printed('NOT signing');
      await waitOnAmber('! systemctl is-active --quiet gaiad');
    },
  },
  {
    phase: 'hand-over',
    moment: 'when it is enrolled',
    reached: (printed) => printed('Waiting for the first signature'),
  },
  { phase: 'moves', moment: 'during the deployment', reached: (printed) => printed('Deploying') },
  { phase: 'switchover', moment: 'when it is requested', reached: (printed) => printed('Started') },
];

const killsAfterApproval: readonly Kill[] = [
  { phase: 'remove-key', moment: 'as it begins', reached: atOnce },
];

/** The shell records its pid and becomes Baton, so the signal reaches Baton and not its terminal. */
const formatCommand = (): string =>
  `sh -c 'echo $$ >${pidFile}; exec baton protect ${operators.validator} --answers answers.json --json >${resultFile}'; exit $?`;

const protect = async (exitCode: number) => {
  await operators.type(formatCommand(), { exitCode });
  return protectJson.parse(JSON.parse(readFileSync(resultFile, 'utf8')));
};

const protectUntilKilled = async ({ phase, reached }: Kill): Promise<void> => {
  const heading = `[${phaseNames.indexOf(phase) + 1}/${phaseNames.length}]`;
  const awaited = new Map<string, () => void>();
  const printed: Printed = (text) => new Promise<void>((resolve) => awaited.set(text, resolve));
  let killing: Promise<unknown> | undefined;
  const output = await operators.type(formatCommand(), {
    exitCode: killedCode,
    onOutput: (transcript) => {
      const [, sinceHeading] = transcript.split(heading);
      if (sinceHeading === undefined) return;
      killing ??= reached(printed).then(() =>
        process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGKILL'),
      );
      for (const [text, resolve] of awaited) if (sinceHeading.includes(text)) resolve();
    },
  });
  const [, last] = /.*\[(\d)\/\d]/s.exec(output) ?? [];
  killedIn.push(phaseNames[Number(last) - 1]);
};

const expectRecoveryCopy = async (): Promise<void> => {
  expect(JSON.parse(await operators.openRecoveryCopy())).toEqual(JSON.parse(site.net.key));
};

const killAndCheck = async (kill: Kill): Promise<void> => {
  await protectUntilKilled(kill);
  if (hasCopy()) await expectRecoveryCopy();
  else expect(await site.findPlainKeys('amber')).toHaveLength(1);
  expect(await site.findPlainKeys('birch')).toEqual([]);
  expect(operators.findLeaks(site.secret)).toEqual([]);
};

beforeAll(async () => {
  await station.open();
  site = await CometbftSite.start(station);
});

beforeEach(({ onTestFailed }) => {
  if (broken) throw new Error('an earlier step failed');
  onTestFailed(async () => {
    broken = true;
    await station.dump();
  });
});

afterAll(() => Promise.all([station.close(), site.net.close()]));

test('the stack is deployed while amber signs with its own key', async () => {
  await operators.deploy({ 'RPC endpoint': site.net.getRpcUrl(1), Validator: site.net.address });
  await Promise.all([site.boot('amber', machineIds.amber), site.boot('birch', machineIds.birch)]);
  await site.waitForSignature();
  const answers = {
    nodes: [{ name: 'amber' }, { name: 'birch' }],
    vantages: [site.net.getRpcUrl(1), site.net.getRpcUrl(2)],
    statement: 'Only on amber, and it was never copied.',
    confirm: ['stop', 'moves', 'remove-key'],
  };
  writeFileSync(join(station.cwd, 'answers.json'), JSON.stringify(answers));
});

test.each(killsBeforeApproval)('a kill in $phase, $moment, loses no key', killAndCheck);

test('the next run stops for an approval, which only the second operator can give', async () => {
  const { done, next } = await protect(pausedCode);
  expect(done).toBe(false);
  const [approve = ''] = /baton approve .*/.exec(next ?? '') ?? [];
  station.signIn('alex');
  await operators.type(approve);
  station.signIn('robin');
});

test.each(killsAfterApproval)('a kill in $phase, $moment, loses no key', killAndCheck);

test('the last run finishes, within twelve commands besides the killed runs', async () => {
  expect(await protect(0)).toMatchObject({ done: true, next: null });
  // Alex is no administrator, and was added to each group with a command of the AWS CLI.
  const groups = station.aws.people.users.get('alex')?.groups.size ?? 0;
  const count = operators.commands.length - killedIn.length + groups;
  process.stderr.write(`${count} commands, and ${killedIn.length} killed runs.\n`);
  expect(count).toBeLessThanOrEqual(maxCommands);
  expect([...new Set(killedIn)]).toEqual(phaseNames);
  expect([...station.aws.court.refused]).toEqual([]);
});

test('the recovery copy holds the key, and no plain copy is left', async () => {
  await expectRecoveryCopy();
  expect(await site.findPlainKeys('amber')).toEqual([]);
  expect(await site.findPlainKeys('birch')).toEqual([]);
  expect(operators.findLeaks(site.secret)).toEqual([]);
});

test('birch signs alone, and nothing was signed twice', async () => {
  await station.on('amber', 'systemctl stop gaiad');
  await site.net.waitHeight((await site.net.head()) + 2);
  expect(await site.net.evidence(1, await site.waitForSignature())).toBe(0);
});
