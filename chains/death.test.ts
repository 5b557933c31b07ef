import { expect, test } from 'vitest';
import { readProperties } from '../adapters/os/commands.ts';
import { Death } from './death.ts';

const unit = (active: string, sub: string, restarts: number): string =>
  `ActiveState=${active}\nSubState=${sub}\nNRestarts=${restarts}`;
const waits = (restarts: number): string => unit('activating', 'auto-restart', restarts);
const runs = (restarts: number): string => unit('active', 'running', restarts);

test.each<[string, (string | null)[], boolean[]]>([
  ['systemd has given up', [unit('failed', 'failed', 0), runs(0), null], [true, true, false]],
  ['it dies again', [waits(7), runs(8), waits(8)], [false, false, true]],
  ['it dies faster than it is looked at', [runs(1), runs(3)], [false, true]],
  ['it starts slowly', [waits(7), runs(8), runs(8)], [false, false, false]],
  ['it came back in between', [waits(0), null, waits(1)], [false, false, false]],
  ['a person stopped it', [unit('inactive', 'dead', 0)], [false]],
  ['systemd gives no answer', ['', waits(4), ''], [false, false, false]],
])('%s', async (_, looks, expected) => {
  let told = '';
  const death = new Death({ properties: async () => readProperties(told) }, 'a.service');
  const found = [];
  for (const look of looks) {
    told = look ?? '';
    found.push(await death.check(look !== null));
  }
  expect(found).toEqual(expected);
});
