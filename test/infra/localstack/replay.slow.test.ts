import { beforeAll, expect, test } from 'vitest';
import { tempDirForFile } from '../../support/temp-dir.ts';
import { definition, text, type RecordedExecution } from '../asl/harness.ts';
import { ensureLocalStack } from './install.ts';
import { runOffline } from './offline.ts';
import { recordExecutions, replay, toRequest, toTrace, type Trace } from './traces.ts';

/** Each is planted only in the workflow that LocalStack gets, and must show in that part of a trace. */
const plants = [
  { part: 'states', from: '"Next": "Settle"', to: '"Next": "Rejoin"' },
  { part: 'arguments', from: '"term": "{% $term %}"', to: '"term": "{% $term + 1 %}"' },
  { part: 'end', from: '"sentence": "{% $told %}"', to: '"sentence": "{% $uppercase($told) %}"' },
] as const;

/** The key of the workflow's own page follows from the clock. */
const withoutTime = (trace: Trace | undefined): unknown =>
  JSON.parse(JSON.stringify(trace).replaceAll(/\b0{25}\d{7}\b/g, 'PAGE'));

const folder = tempDirForFile('baton-replay-');
const executions = await recordExecutions(folder);
let completed: RecordedExecution;
let traces: Trace[];
let plantedTraces: Trace[];

beforeAll(async () => {
  ensureLocalStack();
  const [shortest] = executions
    .filter((execution) =>
      ['Verify', 'Done'].every((state) => toTrace(execution).states.includes(state)),
    )
    .sort((a, b) => a.history.length - b.history.length);
  if (!shortest) throw new Error('No recorded execution completes a move.');
  completed = shortest;
  const requests = [
    ...executions.map((execution) => toRequest(execution, text)),
    ...plants.map(({ from, to }) => toRequest(completed, text.replaceAll(from, to))),
  ];
  const replayed = await replay(requests, folder);
  expect(replayed).toHaveLength(requests.length);
  traces = replayed.slice(0, executions.length);
  plantedTraces = replayed.slice(executions.length);
});

for (const [index, execution] of executions.entries()) {
  test(`execution ${index + 1} is the same on LocalStack: ${execution.test}`, () => {
    expect(withoutTime(traces[index])).toEqual(withoutTime(toTrace(execution)));
  });
}

test('the executions enter every state on LocalStack', () => {
  const entered = new Set(traces.flatMap(({ states }) => states));
  expect(entered).toEqual(new Set(Object.keys(definition.States)));
});

for (const [index, { part }] of plants.entries()) {
  test(`control: a planted difference shows in the ${part}`, () => {
    expect(plantedTraces[index]?.[part]).not.toEqual(toTrace(completed)[part]);
  });
}

test('LocalStack has no network but loopback', async () => {
  const links = await runOffline(['ip', '-json', 'link', 'show', 'up'], folder);
  expect(links).toMatchObject([{ ifname: 'lo' }]);
});
