import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import type { Finding } from '../../../cli/operations/checks/finding.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  buildFenceTestRecord,
  listRequiredFences,
  type FenceTestCode,
} from '../../../core/fleet/fence-test.ts';
import {
  alive,
  applyAttested,
  baton,
  batonTable,
  batonText,
  enrolled,
  expectError,
  file,
  hub,
  printedJson,
  records,
  seal,
  set,
  text,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import {
  amber,
  birch,
  hubKey,
  makeConfig,
  makeReport,
  robin,
  run,
  yaml,
} from '../../support/core.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** The stage and the next command that `baton doctor` shows along the manual's path. */

useCli({ inMemory: true });

const nowMs = new VirtualClock().epochMs();
const [hubEntry] = (yaml() as { validators: [Record<string, unknown>] }).validators;
const watchedEntry = { id: hub, chain: hubEntry['chain'], vantages: hubEntry['vantages'] };
const writeFile = (...validators: readonly object[]): string =>
  file('validators.yaml', stringify({ version: 1, validators }));

const recordFenceTest = (code: FenceTestCode): Promise<void> => {
  const required = listRequiredFences(makeConfig());
  const tested = required.map((fence) => ({ ...fence, code, how: 'So.' }));
  const record = { validator: hub, id: '0a1b2c3d4e5f6071', by: robin, atMs: nowMs };
  return new FenceTests(batonTable()).write(
    buildFenceTestRecord({ ...record, required, tested, before: undefined }),
  );
};

let sequence = 0;
/** Null once the validator is handed over to its guard. */
let ownKeyDistress: string | null = 'OwnKey: the validator still has its own key.';
const reportBesideOwnKey = async (): Promise<void> => {
  sequence += 1;
  for (const node of [amber, birch]) {
    const distress = node === amber ? ownKeyDistress : null;
    const report = makeReport({ validator: hub, node, sequence, signing: false, distress });
    await records().writeReport(report);
  }
};

test('names the next command at each step from an empty stack to a drilled validator', async () => {
  const path = writeFile(watchedEntry);
  const expectStage = async (
    exitCode: number,
    stage: string,
    step: string,
    next: string | null,
  ) => {
    const code = await baton('doctor', '--file', path);
    expect(printedJson['stages']).toEqual([
      { validator: hub, stage, step, next: next && (expect.stringContaining(next) as string) },
    ]);
    expect(code, step).toBe(exitCode);
  };
  await batonText('doctor');
  expect(text.split('\n\n').at(-1)).toMatchSnapshot();
  await expectStage(7, 'none', 'not-stored', `baton apply ${path}`);
  await baton('apply', path, '--yes');
  await expectStage(0, 'watch', 'watched', 'baton protect hub-1');
  writeFile({ ...hubEntry, nodes: [{ name: 'amber', id: amber }, { name: 'birch' }] });
  await expectStage(0, 'watch', 'nodes-not-added', 'baton node add amber birch');
  writeValidators();
  await reportBesideOwnKey();
  set({ onSleep: reportBesideOwnKey });
  await expectStage(0, 'watch', 'nodes-not-stored', '--prepare');
  await baton('apply', path, '--prepare', '--yes');
  await expectStage(0, 'prepare', 'fences-untested', 'baton fence-test hub-1');
  await recordFenceTest('CommandNotRun');
  await expectStage(7, 'prepare', 'fences-failed', 'baton fence-test hub-1');
  await recordFenceTest('works');
  await expectStage(0, 'prepare', 'ready-to-seal', 'baton seal hub-1');
  await seal(hubKey.file);
  await expectStage(0, 'prepare', 'ready-to-enrol', '--wait');
  ownKeyDistress = null;
  await reportBesideOwnKey();
  expect(await applyAttested(path), text).toBe(0);
  set({ onSleep: async () => undefined });
  await expectStage(7, 'protect', 'check-failed', 'systemctl start baton-guard');
  set({
    onSleep: async () => {
      sequence += 1;
      for (const node of [amber, birch]) {
        await records().writeReport(
          makeReport({ validator: hub, node, sequence, signing: node === amber }),
        );
      }
    },
    stack: { parameters: async () => ({ DryRun: 'true' }) },
  });
  await expectStage(7, 'protect', 'dry-run', 'DryRun=false');
  await batonText('doctor');
  expect(linesWith(text, 'DryRun=true')).toMatchSnapshot();
  set({ stack: {} });
  await expectStage(0, 'protect', 'not-drilled', 'baton switchover hub-1');
  await records().addHistory(hub, { execution: run('drill'), atMs: nowMs });
  await expectStage(0, 'protect', 'done', null);
  await baton('retire', hub, '--yes');
  await expectStage(7, 'retired', 'retired', 'baton node remove --all --validator hub-1');
});

test('a prepared validator gets the checks that need no lease, and a silent guard fails', async () => {
  await baton('apply', writeValidators(), '--prepare', '--yes');
  expect(await baton('doctor', hub)).toBe(7);
  const checks = (printedJson['findings'] as Finding[]).map(({ check }) => check);
  const expected = 'guard agent machine principals vantages approvers fences timing monitoring';
  expect(checks).toEqual(expect.arrayContaining(expected.split(' ')));
  expect(checks.filter((check) => ['lease', 'key', 'drill', 'dry-run'].includes(check))).toEqual(
    [],
  );
  expect(printedJson['stages']).toMatchObject([{ stage: 'prepare', step: 'check-failed' }]);
});

test('validators at the same step share two lines', async () => {
  const entries = Array.from({ length: 30 }, (_, index) => ({
    ...watchedEntry,
    id: `solo-${index}`,
    chain: { kind: 'cometbft', chainId: `chain-${index}`, publicKey: hubKey.publicKey },
  }));
  await baton('apply', writeFile(...entries), '--yes');
  expect(await batonText('doctor')).toBe(0);
  expect(text).toMatch(/\n\nsolo-0, .*\n.*baton protect solo-0.*\n$/);
  expect(text.split('\n').at(-3)).toMatchSnapshot();
});

test('a stack that cannot be read is not reported as live', async () => {
  await enrolled();
  alive([amber, birch]);
  const denied = new BatonError('ProbeFailed', 'denied', { fix: 'Ask.' });
  set({ stack: { parameters: () => Promise.reject(denied) } });
  await baton('doctor');
  expect(printedJson['findings']).toContainEqual(
    expect.objectContaining({ check: 'dry-run', state: 'unchecked' }),
  );
});

test('a named file must be valid', async () => {
  await baton('doctor', '--file', file('broken.yaml', 'version: 2'));
  expectError({ code: 'ConfigInvalid' });
});
