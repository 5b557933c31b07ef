/** The function behind `baton doctor --self-test`. */
import { sub, type Resources } from '../helpers/cloudformation.ts';
import { lambda } from '../helpers/lambda.ts';
import { approvalsUrl } from './approvals.ts';
import { exerciseFailover } from './self-test-failover.ts';
import { checkMonitoring } from './self-test-monitoring.ts';

export const selfTest = {
  ...lambda('SelfTest', {
    condition: 'Home',
    entry: 'self-test/self-test.ts',
    description: 'Tests the deployed stack with a throwaway validator and key.',
    timeoutSeconds: 110,
    memoryMb: 512,
    errorMetric: null,
    namedRole: true,
    probes: true,
    variables: { BATON_APPROVALS_URL: sub(approvalsUrl) },
    statements: [...exerciseFailover, ...checkMonitoring],
  }),
} satisfies Resources;
