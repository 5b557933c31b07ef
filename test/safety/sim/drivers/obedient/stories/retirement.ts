import { validator } from '../../../enrolment.ts';
import { advance } from '../../../unattended.ts';
import type { Plan } from '../../plan.ts';
import type { ObedientOperator } from '../operator.ts';
import { complete, persist } from './persist.ts';
import type { Story } from './story.ts';

/** docs/operations/keys.md#leave-baton. */

const hasLease = ({ arrangement }: Plan): boolean => arrangement !== 'active-active';

/** The operator changes their mind, and so does not remove the nodes as `retire` advises. */
const retireAndUndo = (id: string, command: string): Story => ({
  id,
  fits: hasLease,
  run: async (operator) => {
    const { world } = operator.deployment;
    const retire = () => persist(operator, command);
    operator.declined = /^baton node remove --all/;
    await (command.includes('--stop') ? operator.planStop(retire) : retire());
    await advance(world, world.random.between(0, world.random.pick([10_000, 600_000])));
    await complete(operator, `baton undo ${validator}`);
    operator.declined = undefined;
  },
});

const retire: Story = {
  id: 'retire',
  fits: () => true,
  run: (operator) =>
    operator.planStop(async () => {
      const { world } = operator.deployment;
      await persist(operator, `baton retire ${validator}${world.random.pick(['', ' --stop'])}`);
      await removeNodes(operator);
    }),
  findProblem: async ({ environment }) => {
    const [signer] = await environment.findSigners();
    return signer === undefined ? null : `${signer} still signs`;
  },
};

const formats: Readonly<Record<string, string>> = { cometbft: 'cometbft', ethereum: 'eip3076' };
/** Long enough for a failover and its approval. */
const otherSignerMs = 10 * 60_000;

/** The operator has not read the manual, and starts another signer as soon as they have a state. */
const exportState: Story = {
  id: 'export-state',
  fits: ({ model }) => model.kind in formats,
  run: (operator) =>
    operator.planStop(async () => {
      const { world, model, machines } = operator.deployment;
      await persist(operator, `baton export-state ${validator} --format ${formats[model.kind]}`);
      // The fake signer reads no state, so the chain must pass the last duty.
      await advance(world, 2 * model.dutyMs);
      await operator.environment.signTwice(machines[0]?.name ?? '');
      await advance(world, otherSignerMs);
    }),
  findProblem: async ({ deployment: { network }, environment }) => {
    const missed = network.countMissed?.();
    const [signer] = await environment.findSigners();
    if (signer !== undefined) return `${signer} signs beside the other signer`;
    return network.countMissed?.() === missed ? null : 'the other signer misses duties';
  },
};

/** docs/operations/machines.md#remove-a-node. */
export const removeNodes = async (operator: ObedientOperator): Promise<void> => {
  await persist(operator, `baton node remove --all --validator ${validator}`);
};

export const retirementStories: readonly Story[] = [
  retireAndUndo('retire-undo', `baton retire ${validator}`),
  retireAndUndo('stop-undo', `baton retire ${validator} --stop`),
  retire,
  exportState,
];
