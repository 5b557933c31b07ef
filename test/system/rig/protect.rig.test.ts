import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { findMissingLines } from '../../support/guide.ts';
import { CometbftSite } from './cometbft-site.ts';
import { Operators } from './operators.ts';
import { findSecret } from './secrets.ts';
import { Workstation } from './workstation.ts';

/**
 * One operator signs in through Identity Center, and follows docs/guides/protect.md at a terminal:
 * with the real SAM CLI and OpenSSH, on EC2 machines that boot systemd, for a validator of a real
 * CometBFT chain, with IAM and key policies enforced. The tests run in order.
 */
vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 900_000 });

const maxCommands = 8;
const maxQuestions = 12;
const maxLines = 140;

const station = new Workstation();
const operators = new Operators(station);
let site: CometbftSite;
let broken = false;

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
  await operators.deploy(
    { 'RPC endpoint': site.net.getRpcUrl(1), Validator: site.net.address },
    'alone',
  );
  await Promise.all([
    site.boot('amber', 'i-0a11ce0000000001'),
    site.boot('birch', 'i-0b0b000000000002'),
  ]);
  await site.waitForSignature();
  const [, , ...others] = operators.guide.step('Deploy the stack').commands;
  for (const command of others) await operators.type(command);
  expect(await site.findPlainKeys('amber')).toHaveLength(1);
});

test('baton protect leads to a switchover within eight commands', async () => {
  const step = operators.guide.step('Protect the validator');
  const output = await operators.type(step.script.trim(), {
    answers: {
      'Second RPC endpoint': site.net.getRpcUrl(2),
      'Names of the nodes': 'birch amber',
      'Who approves': 'one',
    },
  });
  expect(findMissingLines(step.output ?? '', output)).toEqual([]);
  const { commands, questions } = operators;
  const lines = output.split('\n').length;
  process.stderr.write(
    `${commands.length} commands, ${questions.length} questions, ${lines} lines.\n`,
  );
  expect(questions.length).toBeLessThanOrEqual(maxQuestions);
  expect(lines).toBeLessThanOrEqual(maxLines);
  expect(commands.length).toBeLessThanOrEqual(maxCommands);
  expect([...station.aws.court.refused]).toEqual([]);
});

test('the recovery copy holds the key, and no plain copy is left', async () => {
  expect(JSON.parse(await operators.openRecoveryCopy())).toEqual(JSON.parse(site.net.key));
  expect(await site.findPlainKeys('amber')).toEqual([]);
  expect(await site.findPlainKeys('birch')).toEqual([]);
  expect(operators.findLeaks(site.secret)).toEqual([]);
  // The control: the same search finds the key where the chain was generated.
  expect(findSecret(join(station.dir, 'chain/node0'), site.secret)).toHaveLength(1);
});

test('another run finds nothing to do', async () => {
  const { jobs } = station;
  const before = { jobs: jobs.length, questions: operators.questions.length };
  expect(await operators.type(`baton protect ${operators.validator}`)).not.toMatch(/\[\d\/9]/);
  expect({ jobs: jobs.length, questions: operators.questions.length }).toEqual(before);
});

test('birch signs alone, and nothing was signed twice', async () => {
  await station.on('amber', 'systemctl stop gaiad');
  await site.net.waitHeight((await site.net.head()) + 2);
  expect(await site.net.evidence(1, await site.waitForSignature())).toBe(0);
});
