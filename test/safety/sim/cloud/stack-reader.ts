import {
  createStackReader,
  type ReaderClients,
} from '../../../../cli/operations/stack/stack-reader-aws.ts';
import type { StackReader } from '../../../../cli/operations/stack/stack-reader.ts';
import { createHealthyStack } from '../../../support/cli/healthy-stack.ts';
import { epochAtStartMs, type Proc } from '../node/proc.ts';
import type { World } from '../world.ts';
import type { Clients } from './clients.ts';
import { topic } from './lambda.ts';

/**
 * What an operator reads about the simulated stack. SSM, EC2, KMS and SNS respond through the real
 * reader, with their outages. The other services have no outage here, and respond at once. No alarm
 * fires, because checks/alarms.ts evaluates them only after a run.
 */

export type StackState = Pick<World, 'scheduler' | 'lambda' | 'keyId' | 'stoppedSchedules'>;

const schedules = ['Watch', 'Survey', 'Rejoin', 'FenceTest', 'Rehearsal', 'Prune'];

export const createSimStackReader = (
  { scheduler, lambda, keyId, stoppedSchedules }: StackState,
  clients: Clients,
  { clock }: Proc,
): StackReader => {
  const healthy = createHealthyStack();
  const { stack } = healthy;
  const stopped: ReadonlySet<string> = stoppedSchedules;
  return {
    ...createStackReader({
      clients: clients as Clients & ReaderClients,
      stack,
      keyId,
      topic,
      clock,
    }),
    alarms: (signal) => healthy.alarms(signal),
    concurrency: (signal) => healthy.concurrency(signal),
    isUpdating: async () => false,
    parameters: async () => ({
      DryRun: String(lambda.settings.dryRun),
      ApprovalRequired: String(lambda.settings.approvalRequired),
      SingleOperator: 'false',
    }),
    schedules: async () =>
      schedules.map((name) => ({
        name: `${stack}-${name}Schedule-1`,
        state: stopped.has(name) ? 'DISABLED' : 'ENABLED',
      })),
    clockAheadMs: async () => clock.epochMs() - (epochAtStartMs + scheduler.wallMs),
  };
};
