import { expect, test } from 'vitest';
import { steadyMs } from '../core/safety/time.ts';
import { readProperties } from '../adapters/os/commands.ts';
import { UnitTrouble } from './unit-monitor.ts';

const loops = 'keeps restarting';

// A unit is looked at every 5 s. A number is the count of restarts of a unit that is active.
test.each<[string, (number | string)[], (string | null)[]]>([
  ['it runs, after old restarts', [7, 7], [null, null]],
  ['it was restarted once', [0, 1, 1], [null, null, null]],
  ['it is active at each look, and restarted in between', [0, 1, 2], [null, null, loops]],
  ['it has stopped crashing', [0, 2, 2, 2, 2], [null, loops, loops, loops, null]],
  ['its restarts lie far apart', [0, 1, 1, 1, 2], [null, null, null, null, null]],
  ['a start by hand has reset the count', [9, 0, 2], [null, null, loops]],
  ['it is down', ['ActiveState=failed\nNRestarts=5'], ['is failed']],
  ['systemd gives no answer', ['', 4], ['is unknown', null]],
])('%s', async (_, looks, expected) => {
  let told = '';
  let nowMs = 0;
  const systemctl = { properties: async () => readProperties(told) };
  const trouble = new UnitTrouble(systemctl, 'a.service', { steadyMs: () => steadyMs(nowMs) });
  const found = [];
  for (const look of looks) {
    told = typeof look === 'string' ? look : `ActiveState=active\nNRestarts=${look}`;
    nowMs += 5_000;
    found.push(await trouble.check());
  }
  expect(found).toEqual(expected.map((why) => why && `ValidatorDown: a.service ${why}.`));
});
