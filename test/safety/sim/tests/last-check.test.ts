import { expect, test } from 'vitest';
import { amber, birch, run } from '../../../support/core.ts';
import { listAttempts } from '../on-call.ts';
import { robin } from '../operators.ts';
import { runUnattended } from '../unattended.ts';
import type { World } from '../world.ts';

const requestSwitchover = (world: World): void => {
  const cause = { kind: 'operator', by: robin, reason: 'Maintenance.' };
  const input = { validator: 'hub-1', kind: 'switchover', cause };
  void world.operators.createContext(robin).workflow.start({ name: run('hub-1.t1.move'), input });
};

test.each<[string, (world: World) => void]>([
  [
    'WatermarkUnknown',
    (world) => world.takeAway(`vantage ${world.config.vantages[0]?.name}`, 90_000),
  ],
  ['KeyServiceFailed', (world) => world.takeAway('kms', 90_000)],
  ['CandidateNotReady', (world) => world.injectFault(birch, 'crash', 0)],
])('a planned move that ends with %s costs no signature', async (code, fault) => {
  const begin = (world: World): void => {
    world.beforeState('CheckRelease', () => fault(world));
    requestSwitchover(world);
  };
  const { world, downtimeMs } = await runUnattended({ mode: 'auto', begin }, 60_000);
  expect(listAttempts(world)).toMatchObject([
    { end: { name: 'Refused', code, next: 'baton doctor hub-1' } },
  ]);
  expect(world.lease()).toMatchObject({ holder: amber, term: 1, phase: 'HELD' });
  expect(downtimeMs).toBe(0);
});

test('a node that Rejoin could not reach becomes a standby once it is back', async () => {
  const begin = (world: World): void => {
    world.beforeState('Rejoin', () => world.takeAway('ssm', 60_000, 'errors'));
    requestSwitchover(world);
  };
  const { world } = await runUnattended({ mode: 'auto', begin }, 200_000);
  expect(listAttempts(world)[0]?.end?.what).toContain('baton readmit hub-1 amber');
  expect(listAttempts(world)[0]?.end?.what).toMatchSnapshot();
  expect(world.table.items.get(`quarantine#hub-1#${amber}`)).toMatchObject({
    ended: { M: { by: { S: 'rejoin' } } },
  });
});
