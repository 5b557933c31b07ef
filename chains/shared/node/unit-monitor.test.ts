import { expect, test } from 'vitest';
import { monotonicMs } from '../../../core/safety/time.ts';
import { parseProperties } from '../../../adapters/os/commands.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { UnitMonitor } from './unit-monitor.ts';

const loops = wording('a.service');

// A unit is polled every 5 s. A number is the restart count of an active unit.
test.each<[string, (number | string)[], (string | null)[]]>([
  ['it runs, after old restarts', [7, 7], [null, null]],
  ['it was restarted once', [0, 1, 1], [null, null, null]],
  ['it is active at each poll, and restarted in between', [0, 1, 2], [null, null, loops]],
  ['it has stopped crashing', [0, 2, 2, 2, 2], [null, loops, loops, loops, null]],
  ['its restarts lie far apart', [0, 1, 1, 1, 2], [null, null, null, null, null]],
  ['a start by hand has reset the count', [9, 0, 2], [null, null, loops]],
  ['it is down', ['ActiveState=failed\nNRestarts=5'], [wording('a.service', 'failed')]],
  ['systemd does not respond', ['', 4], [wording('a.service', 'unknown'), null]],
])('check: %s', async (_, polls, expected) => {
  let properties = '';
  let nowMs = 0;
  const systemctl = { properties: async () => parseProperties(properties) };
  const monitor = new UnitMonitor(systemctl, 'a.service', {
    monotonicMs: () => monotonicMs(nowMs),
  });
  const found = [];
  for (const poll of polls) {
    properties = typeof poll === 'string' ? poll : `ActiveState=active\nNRestarts=${poll}`;
    nowMs += 5_000;
    found.push((await monitor.check()).distress);
  }
  expect(found).toEqual(
    expected.map(
      (message) =>
        message && {
          code: 'ValidatorDown',
          kind: message === loops ? 'crash-loop' : 'other',
          message,
        },
    ),
  );
});

test.each(['inactive', 'deactivating'])('a unit that is %s is interrupted', async (state) => {
  const systemctl = { properties: async () => parseProperties(`ActiveState=${state}`) };
  const monitor = new UnitMonitor(systemctl, 'a.service', { monotonicMs: () => monotonicMs(0) });
  expect((await monitor.check()).distress?.kind).toBe('interrupted');
});

const failed = (result: string, status: number): string =>
  `ActiveState=failed\nLoadState=loaded\nResult=${result}\nExecMainStatus=${status}`;
const stopping = 'ActiveState=deactivating\nJob=812';
const times = (exited: number, deactivated: number, started = 1): string =>
  `\nExecMainExitTimestampMonotonic=${exited}\nActiveExitTimestampMonotonic=${deactivated}\nInactiveExitTimestampMonotonic=${started}`;

test.each<[string, string[], boolean]>([
  ['it exits with an error', [failed('exit-code', 1)], true],
  ['it is killed', [failed('signal', 9)], true],
  ['it runs out of memory', [failed('oom-kill', 9)], true],
  ['its children outlive it', ['ActiveState=deactivating\nJob=', failed('core-dump', 11)], true],
  ['it fails after a restart by hand', [stopping, 'ActiveState=active', failed('signal', 9)], true],
  ['it exits with 0 on a stray SIGTERM', [`ActiveState=inactive${times(5, 6)}`], true],
  ['a JVM exits on a stray SIGTERM', [failed('exit-code', 143) + times(5, 6)], true],
  ['its watchdog ends it', [failed('watchdog', 6) + times(6, 5)], true],
  ['it fails before it is active', [failed('exit-code', 1) + times(9, 5, 8)], true],
  ['it exits after the request to stop', [failed('exit-code', 1) + times(6, 5)], false],
  ['its launcher had exited', [`ActiveState=inactive\nRemainAfterExit=yes${times(2, 6)}`], false],
  ['an operator stops it', ['ActiveState=inactive\nResult=success'], false],
  ['the stop times out', [failed('timeout', 9)], false],
  ['the stop makes a JVM exit', [failed('exit-code', 143)], false],
  ['the stop ends with an error', [stopping, failed('exit-code', 1)], false],
  ['a fence masks and kills it', ['ActiveState=failed\nLoadState=masked\nResult=signal'], false],
  ['systemd does not respond', [''], false],
])('hasCrashed: %s', async (_, polls, expected) => {
  const pending = [...polls];
  const systemctl = { properties: async () => parseProperties(pending.shift() ?? '') };
  const monitor = new UnitMonitor(systemctl, 'a.service', { monotonicMs: () => monotonicMs(0) });
  while (pending.length > 1) expect((await monitor.check()).hasCrashed).toBe(false);
  expect((await monitor.check()).hasCrashed).toBe(expected);
  pending.push(...polls.slice(-1));
  expect(await monitor.isDead(true)).toBe(expected);
});

const unit = (active: string, sub: string, restarts: number): string =>
  `ActiveState=${active}\nSubState=${sub}\nNRestarts=${restarts}`;
const waits = (restarts: number): string => unit('activating', 'auto-restart', restarts);
const runs = (restarts: number): string => unit('active', 'running', restarts);

test.each<[string, (string | null)[], boolean[]]>([
  ['systemd has given up', [unit('failed', 'failed', 0), runs(0), null], [true, true, false]],
  ['it dies again', [waits(7), runs(8), waits(8)], [false, false, true]],
  ['it crashes faster than it is polled', [runs(1), runs(3)], [false, true]],
  [
    'its restart waits for the start check',
    [waits(0), `${unit('inactive', 'dead', 1)}\nJob=7${times(5, 6)}`],
    [false, false],
  ],
  ['it starts slowly', [waits(7), runs(8), runs(8)], [false, false, false]],
  ['it came back in between', [waits(0), null, waits(1)], [false, false, false]],
  ['an operator stopped it', [unit('inactive', 'dead', 0)], [false]],
  ['systemd does not respond', ['', waits(4), ''], [false, false, false]],
])('isDead: %s', async (_, polls, expected) => {
  let properties = '';
  const systemctl = { properties: async () => parseProperties(properties) };
  const monitor = new UnitMonitor(systemctl, 'a.service', { monotonicMs: () => monotonicMs(0) });
  const found = [];
  for (const poll of polls) {
    properties = poll ?? '';
    found.push(await monitor.isDead(poll !== null));
  }
  expect(found).toEqual(expected);
});

test.each([
  ['LoadState=masked\nActiveState=inactive', false, wording('a.service')],
  ['LoadState=not-found\nActiveState=inactive', false, wording('a.service')],
  ['LoadState=loaded\nActiveState=inactive', false, undefined],
  ['LoadState=loaded\nActiveState=inactive', true, wording('systemctl start a.service')],
  ['LoadState=loaded\nActiveState=active', true, undefined],
  ['', true, undefined],
])('findStandbyDistress: %j, must run: %s', async (properties, mustRun, message) => {
  const systemctl = { properties: async () => parseProperties(properties) };
  const monitor = new UnitMonitor(systemctl, 'a.service', { monotonicMs: () => monotonicMs(0) });
  expect((await monitor.findStandbyDistress({ mustRun }))?.message).toEqual(message);
});

const endedFirst = 'ExecMainExitTimestampMonotonic=5 ActiveExitTimestampMonotonic=6';
const stoppedFirst = 'ExecMainExitTimestampMonotonic=7 ActiveExitTimestampMonotonic=6';
const skipped = 'ConditionResult=no ConditionTimestampMonotonic=8';

test.each([
  ['running', 'deactivating'],
  ['crashed', `failed Result=exit-code ExecMainStatus=1 ${endedFirst}`],
  ['crashed', `failed Result=signal ExecMainStatus=9 ${endedFirst}`],
  ['crashed', `failed Result=oom-kill ExecMainStatus=0 ${stoppedFirst}`],
  ['crashed', 'activating SubState=auto-restart Result=exit-code ExecMainStatus=2'],
  ['exited', 'activating SubState=auto-restart Result=success'],
  ['exited', `inactive Result=success ExecMainStatus=15 ${endedFirst}`],
  ['exited', `failed Result=exit-code ExecMainStatus=143 ${endedFirst}`],
  ['stopped', `failed Result=timeout ExecMainStatus=9 ${stoppedFirst}`],
  ['stopped', `failed LoadState=masked Result=signal ${endedFirst}`],
  ['stopped', `inactive InactiveExitTimestampMonotonic=0 ${skipped}`],
  ['start-requested', `inactive InactiveExitTimestampMonotonic=1 ${stoppedFirst} ${skipped}`],
])('its run is %s if the unit is %s', async (runState, shown) => {
  const properties = async () => parseProperties(`ActiveState=${shown}`.replaceAll(' ', '\n'));
  const clock = { monotonicMs: () => monotonicMs(0) };
  const status = await new UnitMonitor({ properties }, 'a.service', clock).read();
  expect(status.runState).toBe(runState);
});
