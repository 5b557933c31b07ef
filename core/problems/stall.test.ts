import { expect, test } from 'vitest';
import { makeSnapshot, type SnapshotOverrides } from '../../test/support/console.ts';
import {
  amber,
  birch,
  fencing,
  makeReport,
  withOneNode,
  makeConfig,
} from '../../test/support/core.ts';
import { endClaim } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { buildValidatorStatus } from '../view/status.ts';
import { startClient, startMachine } from './repair-words.ts';

/** A validator that is down and cannot fail over: its title names the harm, and its action the repair. */

const reporting = (holder: Partial<NodeReport>, standby: Partial<NodeReport> = {}) => ({
  reports: {
    [amber]: makeReport(holder),
    [birch]: makeReport({ node: birch, signing: false, ...standby }),
  },
});
const crashed = { distress: 'ValidatorDown: the node has not responded for 15 s.' };
const broken = {
  quarantined: [birch],
  rejoins: { [birch]: { obstacle: 'its daemon failed', needsOperator: true, isStarted: true } },
};

test.each<[string, SnapshotOverrides, string[], string | null]>([
  ['both machines are off', { silent: [amber, birch] }, ['amber', 'birch'], null],
  [
    'the client has crashed, and the standby is off',
    { ...reporting(crashed), silent: [birch] },
    [startClient('amber'), startMachine('birch')],
    null,
  ],
  [
    'both clients have crashed',
    reporting(crashed, crashed),
    [startClient('amber'), startClient('birch')],
    'baton doctor hub-1',
  ],
  [
    'the holder is off, and the standby is broken',
    { ...broken, silent: [amber] },
    [startMachine('amber'), 'birch'],
    'baton readmit hub-1 birch',
  ],
  [
    "the standby's disk is full",
    reporting({}, { diskFreeBytes: 1 }),
    ['disk', 'birch'],
    'baton doctor hub-1',
  ],
  [
    'the standby is drained',
    { drains: { [birch]: 'drained' } },
    ['birch'],
    'baton drain birch --undo',
  ],
  [
    'the only node is off',
    { config: makeConfig(withOneNode), silent: [amber] },
    ['amber'],
    'baton recover --help',
  ],
])('if %s', (_, change, repairs, command) => {
  const [problem] = buildValidatorStatus(makeSnapshot({ verdict: 'failing', ...change })).remarks;
  expect(problem).toMatchObject({ code: 'Down', command });
  for (const repair of repairs) expect(problem?.action).toContain(repair);
  const { title, happened, outlook, action } = problem ?? {};
  expect({ title, happened, outlook, action }).toMatchSnapshot();
});

const masked = { distress: 'ValidatorDown: a.service is masked, as after a fence.' };
const rejoining = {
  quarantined: [birch],
  rejoins: { [birch]: { needsOperator: false, isStarted: true } },
};

// A client with keys of its own signs as soon as it runs.
test.each<[string, SnapshotOverrides, string]>([
  ["the holder's unit is masked", { ...reporting(masked), silent: [birch] }, 'amber'],
  ["the standby's unit is masked", reporting({}, masked), 'birch'],
  ['a masked standby rejoins', { ...reporting({}, masked), ...rejoining }, 'birch'],
  [
    'the lease has ended',
    {
      ...reporting({ ...crashed, signing: false }),
      config: makeConfig(withOneNode),
      lease: fencing({ phase: 'FENCED', claim: endClaim }),
      claimRunning: false,
    },
    'amber',
  ],
])('nobody is told to start a client if %s', (_, change, name) => {
  const { remarks } = buildValidatorStatus(makeSnapshot({ verdict: 'failing', ...change }));
  expect(remarks[0]).toMatchObject({ code: 'Down' });
  expect(remarks.map(({ action }) => action).join(' ')).not.toContain(startClient(name));
});
