import { advance } from '../../../unattended.ts';
import { validator } from '../../../enrolment.ts';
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

export const stories: readonly Story[] = [switchover, pause];
