import { correctOverride } from '../../io/samconfig.ts';

interface UpgradedStack {
  readonly stack: string;
  readonly region: string;
  readonly parameters: Readonly<Record<string, string | undefined>>;
}

/**
 * `baton eject` works offline, and takes every new folder for a new stack. If the folder is for a
 * stack with full monitoring, its next plain `sam deploy` would delete alarms and the dashboard.
 * @returns whether it corrected the folder's samconfig.toml.
 */
export const keepFullMonitoring = async (
  folder: string,
  { stack, region, parameters }: UpgradedStack,
): Promise<boolean> => {
  if (parameters['Monitoring'] === 'essential') return false;
  return correctOverride(folder, { stack, region }, { name: 'Monitoring', value: 'full' });
};
