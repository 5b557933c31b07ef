import { edit, test, type Bug } from '../bug.ts';

/** The web console. */
export const consoleBugs: readonly Bug[] = [
  {
    name: 'console-silent-guard-stays-alive',
    story: 'A guard whose report once advanced counts as alive forever.',
    edits: [
      edit(
        'functions/cache/heartbeat.ts',
        'previous.increasedMs !== null && elapsedMs(previous.increasedMs, atMs) < this.#withinMs',
        'previous.increasedMs !== null',
      ),
    ],
    catchers: [test('functions/cache/heartbeat.test.ts')],
  },
  {
    name: 'console-shows-the-task-token',
    story: 'An unfinished state is shown as its raw event, which contains the task token.',
    edits: [
      edit(
        'core/view/steps.ts',
        "sentence: '',\n        output: undefined",
        'sentence: JSON.stringify(event),\n        output: undefined',
      ),
    ],
    catchers: [test('functions/operators/console.test.ts')],
  },
  {
    name: 'console-reason-as-markup',
    story: 'Values are not escaped, although a pause reason is free text.',
    edits: [
      edit(
        'functions/console/html.ts',
        'return escapeText(String(value));',
        'return String(value);',
      ),
    ],
    catchers: [test('functions/console/page.test.ts')],
  },
  {
    name: 'console-accepts-any-host',
    story: 'The local console ignores the Host header, which allows DNS rebinding.',
    edits: [edit('cli/shared/page-server.ts', '!isOwnHost(host) ||', "isOwnHost('') ||")],
    catchers: [test('cli/local/web/server.slow.test.ts')],
  },
];
