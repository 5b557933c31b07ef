import { describe, expect, test } from 'vitest';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { jo } from '../operators.ts';
import { Prng } from '../prng.ts';
import { ChangingOperator } from './changes.ts';
import { memberModels, models } from './models.ts';
import { drawSetUp } from './obedient/set-ups.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** The simulator runs each set-up that it draws, from the validators.yaml that describes it. */

const pace = { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 };

describe.each(Object.entries({ ...models, ...memberModels }))('%s', (name, model) => {
  test('signs in a drawn set-up, and applying its file changes nothing', () => {
    const seed = name.length;
    const setUp = drawSetUp(model, new Prng(seed));
    const common = { model, seed, pace, attester: 'absent', steps: [], hasSpare: true } as const;
    const plan: Plan = { ...setUp, ...common };
    return withDeployment(plan, async (deployment) => {
      const { world, file, spare } = deployment;
      const operator = new ChangingOperator(deployment);
      if (plan.arrangement) await operator.protect();
      else deployment.boot();
      await settle(deployment);
      expect([deployment.findProblem(), world.violations], JSON.stringify(setUp)).toEqual([
        null,
        [],
      ]);
      expect([deployment.listed.length, spare?.guard ?? null]).toEqual([plan.nodes, null]);

      const readHash = (): unknown =>
        world.table.items.get(itemKeys.config(world.config.id))?.['hash'];
      const before = readHash();
      const path = operator.environment.write('validators.yaml', JSON.stringify(file));
      await operator.environment.type(jo, (context) => apply(context, path, { yes: true }));
      expect(readHash()).toEqual(before);
    });
  });
});
