import { Tree } from './inputs.ts';
import { allParts, type CiPart } from './parts.ts';
import { readRecord, updateRecord, type PartRecord } from './record.ts';
import { getSpanMs, type FinishedJob } from './runner.ts';

/** When a recorded result still counts, and when a new one may be recorded. */

export type PartState = 'current' | 'stale' | 'failed' | 'not run';

export const getState = (part: CiPart, tree: Tree, entry: PartRecord | undefined): PartState => {
  if (!entry) return 'not run';
  if (entry.result !== 'passed') return 'failed';
  return entry.inputs === tree.hashInputs(part) ? 'current' : 'stale';
};

/** Any other variable of Baton may select fewer cases, or another build. */
const harmlessVariables = /^BATON_(CI_NPM_SECONDS|REPLIES|RIG_TRANSCRIPT|SLOT_SECONDS)$/;

const describeResult = (part: CiPart, jobs: readonly FinishedJob[]): string => {
  const errors = jobs.flatMap((job) => job.errors);
  if (errors.length === 0) return 'passed';
  const verdicts = part.jobs[0]?.verdicts;
  if (!verdicts || jobs.length < part.jobs.length) return 'failed';
  return verdicts
    .map((name) => `${name} ${errors.includes(`${name} failed`) ? 'failed' : 'passed'}`)
    .join(', ');
};

const listClients = (jobs: readonly FinishedJob[]): string[] => {
  const named = jobs.flatMap(({ output }) => output.match(/(?<=^Real client: )[\w .+-]+/gm) ?? []);
  return [...new Set(named)].sort();
};

/**
 * @param before the files when the run began.
 * @returns why the result was not recorded, or null.
 */
export const recordResult = (
  part: CiPart,
  jobs: readonly FinishedJob[],
  before: Tree,
): string | null => {
  const root = process.cwd();
  const inputs = before.hashInputs(part);
  if (inputs === null) return 'this is no git checkout';
  const variable = Object.keys(process.env).find(
    (name) => name.startsWith('BATON_') && !harmlessVariables.test(name),
  );
  if (variable !== undefined) return `${variable} is set`;
  const after = new Tree(root);
  if (after.hashInputs(part) !== inputs) return 'its inputs have changed during the run';

  const result = describeResult(part, jobs);
  const last = readRecord(root).get(part.name);
  // A pass that is known leaves the checkout clean.
  const isKnown = getState(part, after, last) === 'current' && !last?.commit.endsWith('+changes');
  if (isKnown && result === 'passed') return null;
  const entry = {
    part: part.name,
    inputs,
    commit: after.describeCommit(part),
    clients: listClients(jobs),
    result,
    seconds: Math.round(getSpanMs(jobs) / 1_000),
  };
  updateRecord(
    root,
    entry,
    allParts.map(({ name }) => name),
  );
  return null;
};
