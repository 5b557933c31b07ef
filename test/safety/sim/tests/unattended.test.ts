import { expect, test } from 'vitest';
import { amber, birch } from '../../../support/core.ts';
import { runUnattended } from '../unattended.ts';

test('a validator that nothing happens to has no downtime', async () => {
  const result = await runUnattended({ mode: 'auto', begin: () => undefined }, 60_000);
  expect(result).toMatchObject({ downtimeMs: 0, isSigning: true });
  expect(result.world.states.executions.size).toBe(0);
});

test('Watch replaces a holder whose machine is lost', async () => {
  const { world, downtimeMs, isSigning } = await runUnattended(
    { mode: 'auto', begin: (world) => world.injectFault(amber, 'crash', 0) },
    90_000,
  );
  expect(world.lease().holder).toBe(birch);
  expect(isSigning).toBe(true);
  expect(downtimeMs).toBeGreaterThan(10_000);
  expect(world.checker.violations).toEqual([]);
});

test.each(['lambda', 'sfn', 'kms'] as const)('no key moves while %s is down', async (service) => {
  const { world, isSigning } = await runUnattended(
    {
      mode: 'auto',
      begin: (world) => {
        world.injectFault(amber, 'crash', 0);
        world.beforeState('Fence', () => world.takeAway(service, 90_000));
      },
    },
    90_000,
  );
  expect(world.lease()).toMatchObject({ holder: amber, term: 2 });
  expect(isSigning).toBe(false);
});

test('a guard whose credentials have expired gets no key until they are renewed', async () => {
  const { downtimeMs, isSigning } = await runUnattended(
    {
      mode: 'approve',
      begin: (world) => {
        const holder = world.machine(amber);
        holder.credentials = { kind: 'file', renewedAtMs: world.scheduler.nowMs + 20_000 };
        holder.killGuard();
      },
    },
    40_000,
  );
  expect(isSigning).toBe(true);
  expect(downtimeMs).toBeGreaterThan(17_000);
  expect(downtimeMs).toBeLessThan(25_000);
});
