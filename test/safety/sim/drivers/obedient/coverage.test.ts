import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { memberModels, models } from '../models.ts';
import { directedRuns, followedKinds, reasons, reportUnfollowed } from './coverage.ts';
import { listPrintedKinds } from './printed.ts';
import { drawRun } from './run.ts';
import { sampleSeeds } from './sample.ts';
import { stories } from './stories/stories.ts';

test('each kind of advice is followed by the random runs, has a directed run, or has a reason', () => {
  const accounted = [
    ...followedKinds,
    ...Object.keys(directedRuns),
    ...Object.values(reasons).flat(),
  ];
  expect(accounted.toSorted()).toEqual(listPrintedKinds());
  expect(Object.values(directedRuns).filter((file) => !existsSync(`${file}.ts`))).toEqual([]);
});

test('the report lists only what no run has followed', () => {
  const followed = new Set(listPrintedKinds().filter((kind) => kind !== 'baton cancel'));
  expect(reportUnfollowed(followed)).toEqual([
    expect.stringContaining(directedRuns['baton cancel']),
  ]);
});

test("CI's sample meets every set-up", () => {
  const draw = (length: number) =>
    Array.from({ length }, (_, index) => drawRun(index + 1, {})).flatMap(({ name, plan }) => [
      `${plan.nodes} nodes with the policy ${plan.policy} and ${plan.hosting === 'unswitched' ? 'no' : 'a'} switch`,
      ...['relinquished', 'stopped', 'powered-off', 'lapsed', 'attested'].map(
        (kind) => `${kind}: ${plan.evidence.includes(kind)}`,
      ),
      ...[name, plan.setup, plan.hosting, plan.arrangement, plan.story?.id].map(String),
    ]);
  // This story fits one driver only. It is left to the 2,000 seeds of `--full`.
  const met = new Set([...draw(sampleSeeds), 'enrol-needed']);
  const names = [...Object.keys({ ...models, ...memberModels }), ...stories.map(({ id }) => id)];
  const possible = new Set([...names, ...draw(4 * sampleSeeds)]);
  expect([...possible].filter((setUp) => !met.has(setUp))).toEqual([]);
});
