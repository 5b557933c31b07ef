import { bugsOf, type Bug } from '../bug.ts';

/** What a person is shown. */

const of = bugsOf('console');
const rows = 'core/view/status.ts';
const rowTests = 'core/view/status.test.ts';

export const consoleBugs: readonly Bug[] = [
  of(
    'console-old-verdict-is-shown',
    'The watch stores nothing while all is well, so nothing stored is healthy; that the watch itself has been dead for an hour is not thought of.',
    [
      {
        file: rows,
        find: "if (!watchAlive) return unknown('The watch is not running.');",
        replace: '',
      },
    ],
    rowTests,
    'what is not known is never called well',
  ),
  of(
    'console-unseen-is-healthy',
    'The table gave no answer for one validator, and the page must not fail for that: what was not read is taken as it usually is.',
    [
      {
        file: rows,
        find: "  if (trouble.unseen) return unknown('DynamoDB or Step Functions did not answer.');\n",
        replace: '',
      },
    ],
    rowTests,
    'what is not known is never called well',
  ),
  of(
    'console-silent-guard-signs',
    'The report says that the gate is open, so the page says who signs; that its guard has been dead since Tuesday is in another column.',
    [
      {
        file: 'core/view/nodes.ts',
        find: "if (guard === 'silent') {",
        replace: "if (guard === 'silent' && !report.signing) {",
      },
    ],
    rowTests,
    'that may be old is not shown as the present',
  ),
  of(
    'console-who-rose-once-lives',
    'A report that rose shows that its guard lives; how long ago that was is not asked, so on a page that stays open nobody ever dies.',
    [
      {
        file: 'functions/cache/pulse.ts',
        find: 'known.roseMs !== null && elapsedMs(known.roseMs, atMs) < this.#withinMs',
        replace: 'known.roseMs !== null',
      },
    ],
    'functions/cache/pulse.test.ts',
    'until it is long ago',
  ),
  of(
    'console-shows-the-task-token',
    'A state that is not left yet has said nothing, so its event is shown as it is; the input of a task that waits holds its token.',
    [
      {
        file: 'core/view/steps.ts',
        find: "startedMs: event.atMs, sentence: '' };",
        replace: 'startedMs: event.atMs, sentence: JSON.stringify(event) };',
      },
    ],
    'functions/operators/console.test.ts',
    'a task token, a grant, or a box: failover',
  ),
  of(
    'console-reason-as-markup',
    'Names are checked when they are applied, so they are safe to show; the reason of a pause is whatever somebody typed.',
    [
      {
        file: 'functions/console/html.ts',
        find: 'return escaped(String(value));',
        replace: 'return String(value);',
      },
    ],
    'functions/console/page.test.ts',
    'on the page of a fleet stay words',
  ),
  of(
    'console-answers-any-name',
    'It listens on loopback alone, so only this machine can ask; a page of elsewhere whose name leads to 127.0.0.1 asks from this machine.',
    [
      {
        file: 'cli/local/web/server.ts',
        find: 'return host === own && ',
        replace: 'return host !== undefined && ',
      },
    ],
    'cli/local/web/server.slow.test.ts',
    'another name of this machine',
  ),
];
