import { expect, test } from 'vitest';
import { registry } from '../../chains/registries/chains.ts';
import { makeConfig } from '../../test/support/core.ts';
import { errorNamed } from '../../test/support/message-matchers.ts';
import { checkValidator } from './check.ts';

test('policy ask needs promises that last until the next round', () => {
  const config = makeConfig({
    policy: { approvers: ['role/approver'], onControlPlaneLoss: 'ask' },
    timing: { promiseMs: 8_000 },
  });
  expect(() => checkValidator(config, registry)).toThrow(
    errorNamed('TimingUnsafe', '3000', '2000', '7000 ms', '10000 ms', '8000 ms', '2238 ms'),
  );
});
