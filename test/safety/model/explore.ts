import { parseArgs } from 'node:util';
import { durationMs } from '../../../core/safety/time.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { explore, formatCounterexample, type ExploreResult } from './explorer.ts';
import type { Scope } from './base-scopes.ts';
import { controls } from './controls.ts';
import { healsWithin, quickScopes, scopes as fullScopes } from './scopes.ts';

/**
 * `npm run explore`: explores every scope to completion, then every control. The last line of
 * output is a JSON object.
 */

const { values } = parseArgs({
  options: {
    scope: { type: 'string', multiple: true },
    control: { type: 'string', multiple: true },
    quick: { type: 'boolean', default: false },
    most: { type: 'string' },
    /** Checks only for safety violations, not for states from which no node signs again. */
    safety: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

const scopes = values.quick ? quickScopes : fullScopes;

if (values.help) {
  console.log(
    'npm run explore -- [--scope NAME …] [--control NAME …] [--quick] [--safety] [--most STATES]\n',
  );
  for (const { name, about } of scopes) console.log(`scope    ${name.padEnd(24)} ${about}`);
  for (const { name, about } of controls) {
    console.log(`control  ${name.padEnd(24)} ${about}: two signers must be found`);
  }
  process.exit(0);
}

const refuse = (option: string, value: string, expected: string): never => {
  console.error(`--${option} is "${value}": expected ${expected}. Next: npm run explore -- --help`);
  process.exit(2);
};

for (const [option, list] of [
  ['scope', scopes],
  ['control', controls],
] as const) {
  const known = list.map(({ name }) => name);
  const unknown = values[option]?.find((name) => !known.includes(name));
  if (unknown !== undefined) refuse(option, unknown, `one of ${known.join(', ')}`);
}
if (values.most !== undefined && !/^[1-9]\d*$/.test(values.most)) {
  refuse('most', values.most, 'a number of states');
}

/** Liveness is checked from each of the first states, and after that from a sample. */
const livenessFirstStates = 10_000;
const livenessSampleEvery = 25;

interface LivenessStats {
  checked: number;
  maxRounds: number;
  stuck: number;
}

const formatSeconds = (ms: number): string => (ms / 1_000).toFixed(1);

const exploreScope = (
  scope: Scope,
  maxStates: number,
): { result: ExploreResult; healed: LivenessStats; tookMs: number } => {
  const startedMs = systemClock.monotonicMs();
  const healed: LivenessStats = { checked: 0, maxRounds: 0, stuck: 0 };
  let healMs = 0;
  const checkLiveness = (state: unknown, index: number): void => {
    if (
      values.safety ||
      !scope.heal ||
      (index >= livenessFirstStates && index % livenessSampleEvery !== 0)
    )
      return;
    const checkStartedMs = systemClock.monotonicMs();
    const rounds = scope.heal(state);
    healMs += systemClock.monotonicMs() - checkStartedMs;
    healed.checked += 1;
    if (rounds === null) healed.stuck += 1;
    else healed.maxRounds = Math.max(healed.maxRounds, rounds);
  };
  const result = explore(scope.model(), { maxStates }, checkLiveness);
  return { result, healed, tookMs: durationMs(systemClock.monotonicMs() - startedMs - healMs) };
};

const totals = {
  states: 0,
  transitions: 0,
  violations: 0,
  scopes: 0,
  cutOff: 0,
  healed: 0,
  stuck: 0,
  mostRounds: 0,
  controls: 0,
  controlsCaught: 0,
};
let exploredMs = 0;
const startedMs = systemClock.monotonicMs();
const chosen = values.scope ?? (values.control ? [] : scopes.map(({ name }) => name));
for (const scope of scopes.filter(({ name }) => chosen.includes(name))) {
  const maxStates = values.most === undefined ? scope.maxStates : Number(values.most);
  const { result, healed, tookMs } = exploreScope(scope, maxStates);
  exploredMs += tookMs;
  totals.scopes += 1;
  totals.states += result.states;
  totals.transitions += result.transitions;
  totals.healed += healed.checked;
  totals.stuck += healed.stuck;
  totals.mostRounds = Math.max(totals.mostRounds, healed.maxRounds);
  if (!result.complete) totals.cutOff += 1;
  const livenessSummary =
    scope.heal && !values.safety
      ? `; heals within ${healed.maxRounds} of ${healsWithin} rounds from each of ${healed.checked} looked at`
      : '';
  const extent = result.complete ? 'complete' : 'cut off';
  console.log(
    `${scope.name.padEnd(22)} ${String(result.states).padStart(9)} states, ${extent}, depth ${result.depth}, ${formatSeconds(tookMs)} s${livenessSummary}`,
  );
  if (result.counterexample) {
    totals.violations += 1;
    console.log(
      `\nVIOLATION in ${scope.name} (npm run explore -- --scope ${scope.name}):\n${formatCounterexample(result.counterexample)}\n`,
    );
  }
  if (healed.stuck > 0) {
    console.log(
      `STUCK: from ${healed.stuck} states of ${scope.name} nobody signs again within ${healsWithin} rounds.`,
    );
  }
}
const chosenControls = values.control ?? (values.scope ? [] : controls.map(({ name }) => name));
for (const control of controls.filter(({ name }) => chosenControls.includes(name))) {
  const result = explore(control.model(), { maxStates: control.maxStates });
  totals.controls += 1;
  if (!result.counterexample) {
    console.log(`CONTROL ${control.name} found nothing, though ${control.about}.`);
    continue;
  }
  totals.controlsCaught += 1;
  console.log(
    `control ${control.name}: ${control.about}: found in ${result.counterexample.steps.length} steps, ${result.states} states`,
  );
  if (values.control) console.log(formatCounterexample(result.counterexample));
}
const tookMs = systemClock.monotonicMs() - startedMs;
// A scope that was cut off proves nothing, unless the caller asked for a partial search.
const incomplete = totals.cutOff > 0 && !values.quick && values.most === undefined;
const failed =
  totals.violations > 0 ||
  totals.stuck > 0 ||
  totals.controlsCaught < totals.controls ||
  incomplete;
console.log(
  JSON.stringify({
    ...totals,
    exploreSeconds: Number(formatSeconds(exploredMs)),
    seconds: Number(formatSeconds(tookMs)),
    statesPerSecond: Math.round(totals.states / (exploredMs / 1_000)),
  }),
);
process.exitCode = failed ? 1 : 0;
