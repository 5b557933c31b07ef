import { Option } from 'commander';
import type { Program, RunOffline } from '../../operations/action.ts';
import { BatonError } from '../../../core/errors.ts';
import { monitoringLevels } from './monitoring.ts';

const maxBlockMs = 600_000;

/** @throws BatonError InputInvalid. */
const parseBlockMs = (text: string | undefined): number | undefined => {
  if (text === undefined) return undefined;
  const seconds = Number(text);
  if (text.trim() !== '' && seconds > 0 && seconds * 1_000 <= maxBlockMs) {
    return seconds * 1_000;
  }
  throw new BatonError(
    'InputInvalid',
    `--block-seconds is "${text}": expected a number above 0, at most 600`,
    {
      field: 'block-seconds',
      fix: 'baton cost validators.yaml --block-seconds 6',
    },
  );
};

/** `baton cost`: runs on this machine, without AWS. */
export const registerCost = (program: Program, runOffline: RunOffline): void => {
  program
    .command('cost <file>')
    .description('estimate the monthly cost of a file’s validators and their stack, offline')
    .option(
      '--block-seconds <n>',
      'for active-active validators: seconds per block or slot (default: as on mainnet)',
    )
    .addOption(
      new Option('--monitoring <level>', 'the value of the stack parameter Monitoring to itemize')
        .choices(monitoringLevels)
        .default('essential' as const),
    )
    .action(
      runOffline(async (_output, file, { blockSeconds, monitoring }) => {
        const { estimateFileCost } = await import('./estimate.ts');
        return estimateFileCost(file, { monitoring, blockMs: parseBlockMs(blockSeconds) });
      }),
    );
};
