import { bugsOf, quick, type Bug } from '../bug.ts';

/**
 * A lease table that was restored, or a lease that was put back, while somebody still rests on what
 * was before.
 */

const file = 'core/safety/table-identity.ts';
const tests = 'core/safety/table-identity.test.ts';
const homeTests = 'guard/table-file.test.ts';
const writer = 'core/safety/sole-writer.ts';

const [ofLease, ofGuard, ofEvidence, ofFunctions] = [
  bugsOf('lease'),
  bugsOf('guard'),
  bugsOf('evidence'),
  bugsOf('functions'),
];

export const tableBugs: readonly Bug[] = [
  ofLease(
    'restored-table-is-the-same',
    'The table has the name that it always had, so who rests on it is not asked.',
    [
      {
        file,
        find: "if (report?.rest) return report.rest.table === id ? 'here' : 'elsewhere';",
        replace: "if (report?.rest) return 'here';",
      },
    ],
    tests,
    'releases nobody while a guard names another one',
    [quick('table')],
  ),
  ofLease(
    'silent-guard-rests-here',
    'A guard that names no table is an older one, and those were always well.',
    [
      {
        file,
        find: "return restored ? 'unknown' : 'here';",
        replace: "return report || !restored ? 'here' : 'unknown';",
      },
    ],
    tests,
    'nobody while a node names none',
  ),
  ofLease(
    'adoption-is-copied-too',
    'Somebody has adopted a restored table before, and the item says so: that it was another table is not looked at.',
    [
      {
        file,
        find: 'found?.table === id ? found : undefined',
        replace: 'id === undefined ? undefined : found',
      },
    ],
    tests,
    'nobody before it was adopted for this validator',
  ),
  ofLease(
    'any-fence-frees-the-holder',
    'The recorded active is proven fenced, so it does not matter which table its guard reads; started again, it signs by the one before.',
    [
      {
        file,
        find: "relinquishes && id === lease?.holder && report !== undefined && place === 'unknown'",
        replace: 'id === lease.holder',
      },
    ],
    tests,
    'instead of the recorded active too',
    [quick('table')],
  ),
  ofLease(
    'put-back-lease-is-believed',
    'The lease says who holds; that another node held a later term is old news.',
    [{ file, find: 'if (newer !== null)', replace: 'if (newer !== null && table.restored)' }],
    tests,
    'while a node holds a term that it does not know',
  ),
  ofLease(
    'term-after-a-copy-is-used-twice',
    'Each term is one more than the last: what nodes have seen in the table before is not in the lease.',
    [
      {
        file,
        find: 'nextTerm(Math.max(term, ...seen.filter((one) => one <= term + mostAhead)) as Term)',
        replace: 'nextTerm((seen.length < 0 ? mostAhead : term) as Term)',
      },
    ],
    tests,
    'and the next term is above all that were seen',
  ),
  ofEvidence(
    'lapse-by-another-table',
    'The guard was armed and the time has passed; that it reads the lease of another table, and never saw this term, is forgotten.',
    [
      {
        file,
        find: "return placeOf(report, table) === 'here' ? null :",
        replace: "return placeOf(report, table) !== 'nowhere' ? null :",
      },
    ],
    tests,
    'time proves nothing of a guard that does not read this table',
  ),
  ofGuard(
    'goes-on-in-the-copy',
    'The disk goes on from what the table holds, so the guard opens the term that the copy gives it.',
    [
      {
        file,
        find: 'if (!moved && (lease === undefined || lease.term >= seen)) return 0;',
        replace: 'if (!moved || lease !== undefined) return 0;',
      },
    ],
    homeTests,
    'never opens the term that the copy gives it',
    [quick('table')],
  ),
  ofGuard(
    'put-back-table-is-a-copied-machine',
    'Another report stands there, so another guard must have written it: people look for a machine that does not exist.',
    [
      {
        file: writer,
        find: 'const wentBack = isOlder(state, found);',
        replace: 'const wentBack = isOlder(state, found) && false;',
      },
    ],
    homeTests,
    'to an older report closes it, and ends it',
  ),
  ofGuard(
    'new-table-is-never-kept',
    'Which table it is can be asked each time, so nothing of it is kept: after each restart the guard gives up its term once more.',
    [{ file: 'guard/report.ts', find: '    void this.#home?.settle();\n', replace: '' }],
    homeTests,
    'never opens the term that the copy gives it',
  ),
  ofFunctions(
    'releases-without-a-look-at-the-table',
    'Assess has looked who rests on the table; between that and the release nothing is restored.',
    [
      {
        file: 'functions/failover/release-key.ts',
        find: '  await needHere(',
        replace: '  void (() => needHere)(',
      },
    ],
    'functions/failover/table-identity.test.ts',
    'ReleaseKey releases nobody',
  ),
];
