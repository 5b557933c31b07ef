import type { ValidatorConfig } from '../../../core/config/config.ts';
import { endDryRunCommand } from '../../../core/problems/obstacles/kinds.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Context } from '../context.ts';
import { diagnose, ok, type Diagnosis, type Finding } from './finding.ts';
import type { Observed } from '../../../core/observed.ts';
import { observe } from './read.ts';

const readMs = durationMs(10_000);

const diagnoseDryRun = (dryRun: Observed<string | undefined>): Diagnosis => {
  // The roles of the first release may not read the stack.
  if (!('value' in dryRun) || dryRun.value === undefined) {
    return diagnose(
      'unchecked',
      'CloudFormation did not report the parameter DryRun. While it is true, nothing moves.',
      'Check the parameter in the CloudFormation console.',
    );
  }
  return dryRun.value === 'true'
    ? diagnose(
        'warn',
        'The stack has DryRun=true, so nothing will move: a validator that fails stays down.',
        endDryRunCommand,
      )
    : ok('DryRun is false, so failovers are real.');
};

/** Empty unless a validator has a key that Baton could move. */
export const checkDryRun = async (
  { stackReader, clock }: Pick<Context, 'stackReader' | 'clock'>,
  enrolled: readonly ValidatorConfig[],
): Promise<Finding[]> => {
  if (!enrolled.some(({ custody }) => custody === 'release')) return [];
  const dryRun = await observe(
    stackReader.parameters(clock.timeout(readMs)).then((parameters) => parameters['DryRun']),
  );
  return [{ check: 'dry-run', validator: null, node: null, ...diagnoseDryRun(dryRun) }];
};
