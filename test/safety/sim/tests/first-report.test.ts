import { expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { readWriterId } from '../cloud/documents.ts';
import { advance, startUnattended } from '../unattended.ts';

test('a holder whose guard dies between its first report and the reply is fenced by SSM', async () => {
  const world = await startUnattended({
    mode: 'auto',
    configure: (config) => ({ ...config, policy: { ...config.policy, evidence: ['stopped'] } }),
  });
  const { holder, validator } = world.lease();
  const machine = world.machine(holder);
  const readWriter = (): string | undefined =>
    world.table.items.get(itemKeys.node(validator, holder))?.['writer']?.S;
  const before = readWriter();
  machine.killGuard();
  await advance(world, 30_000, () => readWriter() !== before);
  machine.guardMasked = true;
  machine.killGuard();
  expect(readWriterId(machine)).toBe(before);

  await advance(world, 120_000, () => world.lease().holder !== holder);
  expect([world.violations, world.lease().evidence]).toMatchObject([
    [],
    { kind: 'stopped', node: holder, term: 2 },
  ]);
});
