import { expect, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runDrill } from '../../../cli/commands/drill/run.ts';
import { ids } from '../../../cli/operations/sandbox/enrol.ts';

test('a drill follows the failover of its own fault, and not one that a slow table has caused', async () => {
  const started = Promise.withResolvers<void>();
  const messages: string[] = [];
  let isStalled = false;
  const result = await runDrill(
    {
      clock: systemClock,
      chain: 'ticker',
      scenario: 'switchover',
      guarded: true,
      keep: false,
      built: null,
      ask: null,
      report: (message) => void messages.push(message),
      onCall: async ({ caller, action }) => {
        if (action === 'StartExecution') started.resolve();
        if (isStalled && caller.arn.includes(ids.amber)) await started.promise;
      },
      web: {
        open: () => undefined,
        healthy: () => {
          isStalled = true;
          return started.promise;
        },
        stay: () => Promise.resolve(),
      },
    },
    () => undefined,
  );
  expect(result, messages.join('\n')).toMatchObject({ ok: true, end: 'SUCCEEDED' });
});
