import { parseFile } from '../../validators-file.ts';
import { waitUntil } from './persist.ts';
import type { Story } from './story.ts';

/** docs/guides/protect.md, for a validator that is meant to be active-active. */
export const enrolNeeded: Story = {
  id: 'enrol-needed',
  fits: ({ arrangement, model }) => arrangement === 'active-active' && model.kind === 'cometbft',
  protect: async (operator) => {
    const { deployment, environment } = operator;
    await environment.watch();
    deployment.network.requireValidator?.();
    const { text } = await operator.type('baton apply validators.yaml --prepare');
    if (text.includes('Set custody: release')) {
      deployment.file.validators[0]['custody'] = 'release';
      deployment.world.replaceFirst(parseFile(deployment.file));
      for (const machine of deployment.machines) {
        machine.guardFile = { ...machine.guardFile };
        machine.restartGuard();
      }
    }
    await environment.handOver();
    await waitUntil(operator, () => deployment.findProblem() === null);
  },
  run: async () => undefined,
};
