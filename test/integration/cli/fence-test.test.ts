import { expect, test } from 'vitest';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import {
  buildFenceTestRecord,
  listRequiredFences,
  type FenceTestCode,
} from '../../../core/fleet/fence-test.ts';
import {
  baton,
  batonText,
  client,
  enrolled,
  fenceTestRequests,
  hub,
  records,
  set,
  text,
  printedJson,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeConfig, robin } from '../../support/core.ts';
import { makeProviderPower } from '../../support/power/providers.ts';

useCli();

const nowMs = 1_700_000_000_000;
/** Writes what the FenceTest function would record. */
const recordResults = async (
  code: FenceTestCode = 'works',
  atMs = nowMs,
  warning?: string,
): Promise<void> => {
  const fence = listRequiredFences(makeConfig());
  const tested = fence.map((fence) => ({
    ...fence,
    code: fence.kind === 'stopped' ? ('works' as const) : code,
    how: 'So.',
    ...(warning && fence.kind === 'powered-off' ? { warning } : {}),
  }));
  await new FenceTests({ client, table: 'baton' }).write(
    buildFenceTestRecord({
      validator: hub,
      id: '0a1b2c3d4e5f6071',
      by: robin,
      atMs,
      required: fence,
      tested,
      before: undefined,
    }),
  );
};
const recordOnRun = (...options: Parameters<typeof recordResults>): void => {
  fenceTestRequests.length = 0;
  set({ onFenceTest: () => recordResults(...options) });
};

test('has the stack run the test, and prints the results', async () => {
  await enrolled();
  recordOnRun();
  expect(await baton('fence-test')).toBe(0);
  expect(fenceTestRequests).toEqual([{ by: robin }]);
  expect(printedJson).toMatchObject({ ok: true, validators: [{ validator: 'hub-1', ok: true }] });
  expect(await baton('fence-test', 'hub-1', '--node', 'birch')).toBe(0);
  expect(fenceTestRequests[1]).toEqual({ by: robin, validator: 'hub-1', node: 'birch' });
});
test('a failed fence exits with 7 and names the runbook, and status and doctor report it', async () => {
  await enrolled();
  recordOnRun('PowerUnreachable');
  expect(await baton('fence-test', 'hub-1')).toBe(7);
  expect(printedJson).toMatchObject({ ok: false });
  const message = expect.stringContaining(
    'amber powered-off (PowerUnreachable), birch powered-off (PowerUnreachable)',
  ) as string;
  await baton('status');
  expect(printedJson).toMatchObject({ validators: [{ fences: { ok: false, sentence: message } }] });
  await baton('doctor', 'hub-1');
  expect(
    (printedJson['findings'] as { check: string }[]).find(({ check }) => check === 'fences'),
  ).toMatchObject({
    state: 'fail',
    sentence: message,
    next: 'baton fence-test hub-1',
  });
});
test("a switch's warning shows in the test and in doctor, and fails no fence", async () => {
  await enrolled();
  const warning = 'A technician may start it.';
  recordOnRun('works', nowMs, warning);
  await batonText('fence-test', 'hub-1');
  expect(text).toMatchSnapshot();
  expect(await baton('fence-test', 'hub-1')).toBe(0);
  await baton('doctor', 'hub-1');
  const findings = printedJson['findings'] as { check: string }[];
  expect(findings.filter(({ check }) => ['fences', 'switch'].includes(check))).toMatchObject([
    { check: 'fences', state: 'ok' },
    { node: 'amber', state: 'warn', sentence: warning },
    { node: 'birch', state: 'warn', sentence: warning },
  ]);
});
test('an old or missing test is a warning', async () => {
  await enrolled();
  await baton('doctor', 'hub-1');
  const fences = () =>
    (printedJson['findings'] as { check: string; state: string }[]).find(
      ({ check }) => check === 'fences',
    );
  expect(fences()).toMatchSnapshot({ state: 'warn' });
  await recordResults('works', nowMs - 30 * 3_600_000);
  await baton('doctor', 'hub-1');
  expect(fences()).toMatchSnapshot({ state: 'warn' });
  await recordResults();
  await baton('doctor', 'hub-1');
  expect(fences()).toMatchObject({ state: 'ok' });
});
test('a run that recorded nothing new does not count as a new test', async () => {
  await enrolled();
  recordOnRun('works', nowMs - 27 * 3_600_000);
  expect(await baton('fence-test', 'hub-1')).toBe(7);
});
test('refuses --node without a validator, an unknown node and an unknown validator', async () => {
  await enrolled();
  recordOnRun();
  expect(await baton('fence-test', '--node', 'birch')).toBe(2);
  expect(await baton('fence-test', 'hub-1', '--node', 'cedar')).toBe(2);
  expect(await baton('fence-test', 'hub-2')).toBe(2);
  expect(fenceTestRequests).toEqual([]);
});
test('reports that the stack did not respond', async () => {
  await enrolled();
  set({ unreachable: true });
  expect(await baton('fence-test', 'hub-1')).toBe(5);
  expect(text).toContain('no answer');
});

const enrolRented = (): Promise<string> =>
  enrolled((entry) => {
    for (const [index, node] of (entry['nodes'] as Record<string, unknown>[]).entries()) {
      node['power'] = makeProviderPower('latitude', index + 1);
    }
  });

test('--cut-power reaches the stack only for a standby, and after a confirmation', async () => {
  await enrolRented();
  recordOnRun();
  set({ onConfirm: async () => false });
  for (const args of [['--yes'], ['--node', 'amber', '--yes'], ['--node', 'birch']]) {
    expect(await baton('fence-test', 'hub-1', '--cut-power', ...args)).toBe(2);
  }
  expect(await baton('fence-test', 'hub-1', '--node', 'birch', '--cut-power', '--yes')).toBe(0);
  expect(fenceTestRequests).toEqual([
    { by: robin, validator: 'hub-1', node: 'birch', cutPower: true },
  ]);
});

test('status names the command for each unconfirmed switch, although the last test passed', async () => {
  await enrolRented();
  await recordResults();
  for (const [index, [name, id]] of Object.entries({ amber, birch }).entries()) {
    await baton('status', 'hub-1');
    expect(text).toContain(`baton fence-test hub-1 --node ${name} --cut-power`);
    const passed = { isConfirmed: true, by: robin, atMs: nowMs };
    await records().servers.writeConfirmation(id, makeProviderPower('latitude', index + 1), passed);
  }
  await baton('status', 'hub-1');
  expect(printedJson).toMatchObject({ validators: [{ fences: { ok: true } }] });
});
