import { bugsOf, type Bug } from '../bug.ts';

/** Failovers that start by themselves, and a person's stop of all. */

const starting = 'functions/watch/hourly-limit.ts';
const rules = 'core/failover/hourly-limit.ts';
const tests = 'functions/watch/hourly-limit.test.ts';

const of = bugsOf('functions');

export const stormBugs: readonly Bug[] = [
  of(
    'limit-is-only-told',
    'Two vantages agree that the validator is down, so it is moved; that all of the chain seem down is something for people to read.',
    [
      {
        file: starting,
        find: "  if (place === null) return { by: 'limit', sentence: '' };\n",
        replace: '  if (place === null) return start();\n',
      },
    ],
    tests,
    'about 300 validators move five of them, and people are told once',
  ),
  of(
    'limit-that-cannot-be-read-is-not-reached',
    'The count is an extra, and an extra that is down must not keep a failover away.',
    [
      {
        file: starting,
        find: 'await limits.count(chain, { execution: name, nowMs }, signal);\n  if (place',
        replace:
          'await limits.count(chain, { execution: name, nowMs }, signal).catch(() => ({ isNew: true, atMs: 0 }));\n  if (place',
      },
    ],
    tests,
    'that cannot be written starts nothing either',
  ),
  of(
    'limit-holds-watchers-of-this-release-alone',
    'Whoever starts a failover has counted it; a stack of a vantage that is updated a week later is not thought of.',
    [
      {
        file: 'functions/failover/assess.ts',
        find: 'const held = await overLimit(deps, asked, signal);',
        replace: 'const held = null as string | null;',
      },
    ],
    tests,
    'counts what a watcher of an earlier release started',
  ),
  of(
    'limit-holds-a-person-up',
    'Every failover is one more move of the chain, whoever asks for it.',
    [
      {
        file: starting,
        find: "cause.kind !== 'operator' && cause.kind !== 'drill'",
        replace: "cause.kind !== 'drill'",
      },
    ],
    tests,
    'never holds up a person',
  ),
  of(
    'refused-failovers-use-the-hour-up',
    'It was started, so it counts; that five false alarms of a minute then keep the real failover away is not seen.',
    [
      {
        file: 'functions/failover/assess.ts',
        find: '    await giveBack(deps, asked, assessment.code, signal);\n',
        replace: '',
      },
    ],
    tests,
    'gives the place back when it refuses',
  ),
  of(
    'places-of-an-hour-are-counted-by-the-clock-hour',
    'A counter for each hour of the day is simpler than a list; five at 01:59 and five at 02:00 are ten within a minute.',
    [
      {
        file: rules,
        find: 'Math.abs(nowMs - thenMs) < hourMs',
        replace: 'Math.floor(nowMs / hourMs) === Math.floor(thenMs / hourMs)',
      },
    ],
    'core/failover/hourly-limit.test.ts',
    'are never more than allowed within any hour, whatever is asked and when',
  ),
  of(
    'two-tell-of-one-storm',
    'An item that is stored as it was to be written was written by this very call, whose reply was lost; another watcher may have written the same.',
    [
      {
        file: rules,
        find: 'told: { ...one, atMs: now.nowMs }',
        replace: "told: { ...one, id: 'told', atMs: now.nowMs }",
      },
    ],
    'adapters/aws/hourly-limit.test.ts',
    'of two who would tell people at the same moment one does',
  ),
  of(
    'watch-starts-while-all-is-stopped',
    'Assess refuses whatever starts while the fleet is frozen, so the watch need not ask; 300 refusals call a person 300 times, and nothing starts afterwards.',
    [
      {
        file: starting,
        find: "  if (frozen) return { by: 'freeze', sentence: frozen.sentence };\n",
        replace: '',
      },
    ],
    tests,
    'nothing starts, people are told once for the chain, and the rest follows when it is over',
  ),
  of(
    'a-stop-that-the-release-before-cannot-read',
    'A stop by hand is no slashing, so it gets a kind of its own; a stack that is rolled back takes the record for broken, and nobody can clear it there.',
    [
      {
        file: 'core/failover/breaker.ts',
        find: "  kind: 'slashed',\n  validator: validatorId.parse(",
        replace: "  kind: 'stopped' as 'slashed',\n  validator: validatorId.parse(",
      },
    ],
    'core/failover/breaker-trip.test.ts',
    'reads a stop, obeys it, and clears it',
  ),
];
