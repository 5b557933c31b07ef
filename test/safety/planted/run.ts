import { parseArgs } from 'node:util';
import { systemClock } from '../../../adapters/os/clock.ts';
import type { Property } from '../sim/checks/violations.ts';
import { applyEdits, formatCommand, plant, type Bug, type Catcher } from './bug.ts';
import { killChildren, runCatcher, type CatcherResult } from './catch.ts';
import { newCopy, removeCopies } from './copy.ts';
import { bugs } from './catalog.ts';
import { findSyntaxError } from './syntax.ts';

/**
 * npm run planted -- [--bug NAME]… [--part 1/3] [--list] [--workers N]
 * Plants each bug in a scratch copy. One of its catchers must fail there, and the run that failed
 * must pass without the bug. The last line is one JSON object.
 */

const { values } = parseArgs({
  options: {
    bug: { type: 'string', multiple: true },
    /** 1/3 selects every third bug, starting with the first. */
    part: { type: 'string', default: '1/1' },
    list: { type: 'boolean', default: false },
    workers: { type: 'string', default: '2' },
  },
});

const [part = 0, parts = 0] = values.part.split('/').map(Number);
const named =
  values.bug === undefined ? bugs : bugs.filter(({ name }) => values.bug?.includes(name));
const chosen = named.filter((_, index) => index % parts === part - 1);
const unknown = values.bug?.find((name) => !bugs.some((bug) => bug.name === name));
const workers = Number(values.workers);

const refuse = (message: string): never => {
  console.error(`${message} Next: npm run planted -- --list`);
  process.exit(2);
};
if (unknown !== undefined) refuse(`--bug is "${unknown}": there is no bug of this name.`);
if (!/^\d{1,2}\/\d{1,2}$/.test(values.part) || part < 1 || part > parts) {
  refuse(`--part is "${values.part}": expected 1/3, 2/3 or the like.`);
}
if (!Number.isInteger(workers) || workers < 1 || workers > 16) {
  refuse(`--workers is "${values.workers}": expected 1 to 16.`);
}

if (values.list) {
  for (const { name, area, story } of bugs) {
    console.log(`${area.padEnd(10)} ${name.padEnd(36)} ${story}`);
  }
  process.exit(0);
}

/** Each catcher's result without any bug. It runs only once. */
const baselines = new Map<string, Promise<CatcherResult>>();

const getBaseline = (
  catcher: Catcher,
  cleanCopy: string,
  property: Property,
): Promise<CatcherResult> => {
  const key = JSON.stringify([catcher, property]);
  const baseline = baselines.get(key) ?? runCatcher(catcher, cleanCopy, property);
  baselines.set(key, baseline);
  return baseline;
};

/** Returns the first catcher that catches the bug, and prints why each earlier one did not. */
const findCatcher = async (
  bug: Bug,
  copy: string,
): Promise<{ catcher: Catcher; detail: string } | null> => {
  const note = (line: string): void => console.log(`        ${bug.name}: ${line}`);
  const syntaxErrors = applyEdits(bug.edits, copy).flatMap(
    ({ file, after }) => findSyntaxError(file, after) ?? [],
  );
  syntaxErrors.forEach(note);
  if (syntaxErrors.length > 0) return null;
  const { violates = 'safety' } = bug;
  for (const search of bug.catchers) {
    const revert = plant(bug.edits, copy);
    const result = await runCatcher(search, copy, violates).finally(revert);
    if (result.outcome !== 'caught') {
      note(
        `${formatCommand(search)}: ${result.outcome === 'passed' ? `passes on ${violates}` : result.detail}`,
      );
      continue;
    }
    const catcher = result.replay ?? search;
    const baseline = await getBaseline(catcher, copy, violates);
    if (baseline.outcome === 'passed') return { catcher, detail: result.detail };
    note(`${formatCommand(catcher)} does not pass without the bug: ${baseline.detail}`);
  }
  return null;
};

const startedMs = systemClock.monotonicMs();
const queue = [...chosen];
const caught: Catcher['kind'][] = [];

const work = async (): Promise<void> => {
  const copy = newCopy();
  for (let bug = queue.shift(); bug; bug = queue.shift()) {
    const found = await findCatcher(bug, copy);
    if (found) caught.push(found.catcher.kind);
    console.log(
      found
        ? `caught  ${bug.name.padEnd(36)} ${formatCommand(found.catcher)} → ${found.detail}`
        : `MISSED  ${bug.name}`,
    );
  }
};

const cleanUp = (): void => {
  killChildren();
  removeCopies();
};
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  process.once(signal, () => {
    cleanUp();
    process.exit(code);
  });
}

try {
  await Promise.all(Array.from({ length: Math.min(workers, chosen.length) }, work));
} finally {
  cleanUp();
}
const countCaughtBy = (kind: Catcher['kind']): number =>
  caught.filter((other) => other === kind).length;
console.log(
  JSON.stringify({
    planted: chosen.length,
    caught: caught.length,
    explorer: countCaughtBy('explore'),
    simulator: countCaughtBy('sim'),
    seconds: Math.round((systemClock.monotonicMs() - startedMs) / 1_000),
  }),
);
process.exitCode = caught.length === chosen.length ? 0 : 1;
