import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import type { Admin } from '../../../cli/operations/nodes/admin.ts';
import { removeNodes } from '../../../cli/commands/node/remove.ts';
import type { Output } from '../../../cli/io/output.ts';
import { formatDistress } from '../../../core/guard/distress.ts';
import {
  baton,
  createTestContext,
  hub,
  printedJson,
  records,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeReport, type Change } from '../../support/core.ts';
import { toStableText } from '../../support/wording.ts';

/** `baton node remove` in the Prepare stage. On amber, the validator signs with its own key. */

useCli();

const prepare = async (change?: Change): Promise<string> => {
  const path = writeValidators(change);
  expect(await baton('apply', path, '--prepare', '--yes')).toBe(0);
  return path;
};

/** @param lost a node whose SSM agent is offline. */
const remove = async (
  file: string,
  names: readonly string[],
  { lost = '', gone = false, printed = [] as string[] } = {},
) => {
  const jobs: string[] = [];
  const questions: string[] = [];
  const untagged: string[] = [];
  const context = {
    ...createTestContext({ progress: (line: string) => printed.push(line) } as unknown as Output),
    confirm: async (question: string) => questions.push(question) > 0,
  };
  const home = { account: '123456789012', region: 'us-east-1', stack: 'baton', partition: 'aws' };
  const fields = { arch: '', hasNode: true, release: '', config: '', guard: '' };
  const site = {
    ...home,
    stacks: {
      read: async () => undefined,
      deploy: async () => undefined,
      delete: async () => true,
    },
    machines: {
      find: async () => ({ stack: 'baton' }),
      agentVersion: async (node: string) => (node === lost ? undefined : '3.3.2746.0'),
      untag: async (node: string) => untagged.push(node),
    },
    install: {
      sendOnce: async (job: { nonce: string; extraParameters: { Job: string } }) => {
        jobs.push(Buffer.from(job.extraParameters.Job, 'base64url').toString());
        return job.nonce;
      },
      result: async ({ commandId: nonce, node }: { commandId: string; node: string }) => {
        const unit = node === amber ? 'active' : 'inactive';
        const output = { ...fields, nonce, unit, clientVersion: '', clientMark: '' };
        return { outcome: 'done', output };
      },
    },
  };
  const admin = {
    ...context,
    home,
    at: () => site,
    stack: { parameters: {}, outputs: { InstallBucketName: 'bucket' } },
    ejected: { folder: join(root, 'infra') },
  } as unknown as Admin;
  const options = { file, from: '.', gone, all: names.length === 0 };
  const { lines } = await removeNodes(admin, names, options);
  return { lines, jobs, questions, untagged };
};

test('removing every node goes back to Watch, in the table and in the file, and stops nothing', async () => {
  const path = await prepare();
  const { lines, jobs, questions, untagged } = await remove(path, []);
  expect(questions).toMatchSnapshot();
  expect(jobs).toEqual(Array(2).fill(expect.stringContaining('act=uninstall\nstop=no\n')));
  expect(toStableText(lines)).toMatchSnapshot();
  expect(untagged).toEqual([amber, birch]);
  expect(await records().monitored.readPrepared(hub)).toBeUndefined();
  expect(await records().monitored.list()).toEqual([hub]);
  expect(readFileSync(path, 'utf8')).not.toMatch(/nodes|holder/);
  await baton('plan', path);
  expect(printedJson['monitored']).toMatchObject([{ validator: hub, kind: 'unchanged' }]);
});

test('removing a standby leaves it prepared with the other nodes', async () => {
  const path = await prepare();
  await remove(path, ['birch']);
  expect((await records().monitored.readPrepared(hub))?.nodes).toMatchObject([{ id: amber }]);
  await baton('plan', path);
  expect(printedJson['monitored']).toMatchObject([{ kind: 'unchanged', prepared: true }]);
});

test('the machine that signs cannot go before its standbys', async () => {
  await expect(remove(await prepare(), ['amber'])).rejects.toMatchObject({ code: 'StillInUse' });
  expect((await records().monitored.readPrepared(hub))?.nodes).toHaveLength(2);
});

test('a machine keeps its tag while another prepared validator uses it', async () => {
  const chain = { kind: 'cometbft', chainId: 'hub', publicKey: `${'B'.repeat(42)}A=` };
  await prepare({ id: 'other', chain });
  expect((await remove(await prepare(), [])).untagged).toEqual([]);
});

test('a guard that has seen a term is not promised that its validator keeps running', async () => {
  const path = await prepare();
  await records().writeReport(makeReport({ validator: hub, node: birch, signing: false }));
  const { questions } = await remove(path, ['birch']);
  expect(questions).toMatchSnapshot();
});

test('the question sets the node with its own key apart', async () => {
  const path = await prepare();
  const distress = formatDistress({ code: 'OwnKey', message: 'It has a key file.' });
  await records().writeReport(
    makeReport({ validator: hub, node: amber, signing: false, distress }),
  );
  expect((await remove(path, [])).questions).toMatchSnapshot();
});

test('a lost node ends the command with what was done, and with the command that removes it', async () => {
  const path = await prepare();
  const printed: string[] = [];
  await expect(remove(path, [], { lost: birch, printed })).rejects.toMatchObject({
    code: 'SetupFailed',
    fix: expect.stringContaining('baton node remove birch --validator hub-1 --gone') as string,
  });
  expect(printed.filter((line) => line.startsWith('hub-1/amber '))).toHaveLength(1);
  const { jobs, questions, untagged } = await remove(path, ['birch'], { gone: true });
  expect({ jobs, untagged }).toEqual({ jobs: [], untagged: [birch] });
  expect(questions).toMatchSnapshot();
});
