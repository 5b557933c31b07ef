import { BatonError } from '../../../core/errors.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { correctOverride, samconfigFile } from '../../io/samconfig.ts';
import { connectAdmin } from '../../operations/nodes/admin.ts';
import { pollUntil, runStep } from '../../operations/nodes/step.ts';
import type { Setup } from './phase.ts';

const readMs = durationMs(10_000);
const updateMs = 1_800_000;

/** A killed run may have left an update under way, which can still be rolled back. */
export const waitForStackUpdate = async ({ context }: Setup): Promise<void> => {
  const { stackReader, clock, output } = context;
  const isUpdating = (): Promise<boolean> => stackReader.isUpdating(clock.timeout(readMs));
  if (!(await isUpdating())) return;
  output.progress(`Waiting for the update of stack ${stackReader.stack}.`);
  if (!(await pollUntil(context, updateMs, isUpdating, (isBusy) => !isBusy))) return;
  const message = `stack ${stackReader.stack} is still being updated after half an hour`;
  throw new BatonError('SetupFailed', message, {
    fix: 'Run this command again when CloudFormation has finished.',
  });
};

/** The file comes first, because a later run skips this once the stack has the value. */
export const setStackParameter = async (
  { context, options }: Setup,
  name: string,
  value: string,
): Promise<void> => {
  const admin = await connectAdmin(context, options);
  if (await correctOverride(admin.ejected.folder, admin.home, { name, value })) {
    context.output.progress(`~ ${samconfigFile}: ${name}=${value}`);
  }
  await runStep(admin, `Deploying ${name}=${value}, which takes a few minutes`, () =>
    admin.at().stacks.setParameter(admin.home.stack, name, value),
  );
};
