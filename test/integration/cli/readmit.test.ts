import { expect, test } from 'vitest';
import {
  baton,
  enrolled,
  hub,
  records,
  printedJson,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { birch, robin, t } from '../../support/core.ts';

useCli();

const record = { term: t(2), kind: 'stopped' as const, atMs: 1 };

test('an operator readmits a fenced node, and the operator and reason are recorded', async () => {
  await enrolled();
  expect(await baton('readmit', 'hub-1', 'birch')).toBe(0);
  expect(printedJson).toMatchObject({ readmitted: false });
  await records().writeQuarantine(hub, birch, record);
  expect(await baton('status', 'hub-1')).toBe(0);
  expect(printedJson).toMatchObject({
    validators: [
      {
        nodes: [
          { name: 'amber', quarantined: false },
          { name: 'birch', quarantined: true },
        ],
      },
    ],
  });
  expect(await baton('readmit', 'hub-1', 'birch', '--reason', 'Its disk was replaced.')).toBe(0);
  expect(printedJson).toEqual({ validator: 'hub-1', node: birch, readmitted: true });
  expect(await records().readQuarantine(hub, birch)).toEqual({
    ...record,
    ended: { by: robin, reason: 'Its disk was replaced.', atMs: 1_700_000_000_000 },
  });
  expect(await baton('readmit', 'hub-1', 'cedar')).toBe(2);
});
test('an older record never overwrites a newer fence', async () => {
  await enrolled();
  expect(await records().writeQuarantine(hub, birch, { ...record, term: t(3) })).toBe(true);
  expect(await records().writeQuarantine(hub, birch, record)).toBe(false);
  expect(await records().readQuarantine(hub, birch)).toMatchObject({ term: 3 });
});
