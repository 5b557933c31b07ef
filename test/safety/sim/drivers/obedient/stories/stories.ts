import { advance } from '../../../unattended.ts';
import { validator } from '../../../enrolment.ts';
import { returnKey } from './key-return.ts';
import { machineStories } from './machines.ts';
import { enrolNeeded } from './needed.ts';
import { complete } from './persist.ts';
import { rename } from './rename.ts';
import { restore } from './restore.ts';
import { retirementStories } from './retirement.ts';
import type { Story } from './story.ts';

const switchover: Story = {
  id: 'switchover',
  fits: ({ arrangement }) => arrangement !== 'active-active',
  run: async (operator) => {
    await operator.follow((await operator.type(`baton switchover ${validator}`)).text);
  },
};

/** The operator forgets to resume. */
const pause: Story = {
  id: 'pause',
  fits: () => true,
  run: async (operator) => {
    const { world } = operator.deployment;
    await operator.type(`baton pause ${validator}`);
    await advance(world, world.random.between(0, 120_000));
  },
};

/** An operator freezes the fleet by hand, and leaves it to Baton to say how that ends. */
const freeze: Story = {
  id: 'freeze',
  fits: () => true,
  run: (operator) => complete(operator, 'baton breaker --trip --reason "A suspected copy."'),
};

export const stories: readonly Story[] = [
  switchover,
  pause,
  freeze,
  ...machineStories,
  ...retirementStories,
  restore,
  rename,
  returnKey,
  enrolNeeded,
];
