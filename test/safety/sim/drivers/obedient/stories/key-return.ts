import assert from 'node:assert/strict';
import { eip3076 } from '../../../../../../core/safety/watermark.ts';
import { validator } from '../../../enrolment.ts';
import { advance } from '../../../unattended.ts';
import type { ObedientOperator } from '../operator.ts';
import { complete, persist } from './persist.ts';
import type { Story } from './story.ts';

/** Stop the other client this long before its key comes. */
const silentEpochs = 2;

const addKey = async (
  operator: ObedientOperator,
  { secret, publicKey }: { readonly secret: string; readonly publicKey: string },
  history?: string,
): Promise<void> => {
  const { environment } = operator;
  const state = history && ` --state ${environment.write('history.json', history)}`;
  const keyFile = environment.write('added-key', secret);
  operator.editKeys(publicKey);
  await persist(operator, `baton seal ${validator} --add --key-file ${keyFile}${state ?? ''}`);
  const statement = `"No client outside Baton has ${publicKey}."`;
  await complete(operator, `baton apply validators.yaml --attest ${statement}`);
};

/** docs/operations/keys.md: a key joins the set, leaves, votes elsewhere, and returns. */
export const returnKey: Story = {
  id: 'key-return',
  fits: ({ model }) => model.kind === 'ethereum',
  needs: { hasCustomers: true },
  run: async (operator) => {
    const { world, network, model } = operator.deployment;
    const { customers } = network;
    const key = customers?.keys.at(-1);
    assert(customers && key && model.keyDutyMs);
    await addKey(operator, key);
    operator.editKeys(key.publicKey);
    await complete(operator, 'baton apply validators.yaml');
    const command = `baton export-state ${validator} --format eip3076 --key ${key.publicKey}`;
    const { json } = await persist(operator, command);
    const { target } = eip3076.parse((json as { watermark: unknown }).watermark);
    customers.signElsewhere(key.publicKey, target);
    await advance(world, world.random.between(0, 3 * model.keyDutyMs));
    const history = customers.stopElsewhere(key.publicKey, world.random.pick([0, 5]));
    await advance(world, silentEpochs * model.keyDutyMs);
    await addKey(operator, key, history);
  },
};
