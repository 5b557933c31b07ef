import { recover } from '../../operations/recover/recover.ts';
import type { Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { listLines } from '../../io/output.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { nodePrincipal, type operatorArns } from '../../../local/cloud.ts';
import { ids, validator, validatorsFilePath } from '../../operations/sandbox/enrol.ts';
import { until } from '../../../local/until.ts';
import type { World } from '../../operations/sandbox/world.ts';

/**
 * Cold recovery by two operators: a custodian adds the new machine and applies it, and a requester
 * starts the failover.
 */

const readyMs = 60_000;

const buildRecoverOptions = (world: World) => ({
  to: 'birch',
  id: ids.birch,
  principal: nodePrincipal(ids.birch),
  power: true,
  file: validatorsFilePath(world.dir),
  reason: 'amber is lost',
  yes: true,
  wait: false,
});

/** @throws BatonError DrillFailed if the custodian alone could start the failover. */
export const recoverCold = async (
  world: World,
  clock: Clock,
  report: (message: string) => void,
): Promise<void> => {
  const createReportingContext = (role: keyof typeof operatorArns, name: string): Context => {
    const context = world.getContext(role);
    const progress = (line: string): void => {
      report(`${name}: ${line.trim()}`);
    };
    return { ...context, output: { ...context.output, progress } };
  };
  const first = await recover(
    createReportingContext('custodian', 'kim (custodian)'),
    validator,
    buildRecoverOptions(world),
  );
  report(`kim (custodian): ${listLines(first).join(' ')}`);
  if (first.exitCode !== exitCodes.handedOver || world.cloud.states.executions().length > 0) {
    throw new BatonError(
      'DrillFailed',
      'the custodian was able to start a failover without a requester',
      {
        fix: 'Run the drill again with --keep.',
      },
    );
  }
  // A guard on a loaded machine may report late, so the command is retried.
  const second = await until(clock, readyMs, 'the start of the recovery', () =>
    recover(
      createReportingContext('requester', 'robin (requester)'),
      validator,
      buildRecoverOptions(world),
    ),
  );
  report(`robin (requester): ${listLines(second).join(' ')}`);
};
