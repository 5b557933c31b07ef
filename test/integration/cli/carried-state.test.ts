import { expect, test } from 'vitest';
import * as cli from '../../support/cli/cli-harness.ts';
import { amber, hubKey } from '../../support/core.ts';

/** Only the enrolment's watermark binds the nodes that never saw the old client's record. */

cli.useCli();

const { baton, file, hub } = cli;
const seal = (...more: string[]) =>
  baton('seal', hub, '--key-file', file('key', hubKey.file), ...more);
const enrol = (custody: string, ...more: string[]) =>
  baton('apply', cli.writeValidators({ custody }), '--yes', '--attest', cli.statement, ...more);
const reportLastDuty = (height: number) =>
  cli.records().writeKeyFiles(
    { validator: hub, node: amber },
    {
      handOver: 'none',
      inventory: { state: 'none' },
      unit: 'gaiad.service',
      files: [],
      searched: [],
      isComplete: true,
      lastDuty: { kind: 'consensus', height, round: 0, step: 3 },
    },
  );

test.each([
  ['release', cli.leases],
  ['gate', cli.arbiter],
])('custody %s starts above what a hand-over has carried', async (custody, store) => {
  await seal();
  await reportLastDuty(400);
  expect(await enrol(custody)).toBe(0);
  expect((await store().read(hub))?.watermark).toMatchObject({ height: 400 });
});

test('a state far above the head must be sealed and accepted', async () => {
  await seal();
  await reportLastDuty(90_000);
  await enrol('release');
  cli.expectError({ code: 'WatermarkUnknown' });
  expect(await cli.leases().read(hub)).toBeUndefined();
  await seal('--replace', '--state', file('state.json', '{"height":"90000","round":0,"step":3}'));
  expect(await enrol('release', '--accept-floor', '90000')).toBe(0);
});
