import type { MonitoredConfig } from '../../../core/config/config.ts';
import { listVantageWarnings } from '../../../core/config/vantage.ts';
import type { Context } from '../context.ts';
import { listUnreachable } from '../stack/vantage-reach.ts';
import { diagnose, type Finding } from './finding.ts';

/**
 * Reports vantages that the stack cannot reach, and credentials that it stores in clear text. These
 * are warnings, because a name may resolve differently here. `chain` fails if the watch is blind.
 */
export const checkEndpoints = async (
  { network }: Pick<Context, 'network'>,
  configs: readonly MonitoredConfig[],
): Promise<Finding[]> => {
  const next = 'See docs/reference/validators.md, section Vantages.';
  const findings = await Promise.all(
    configs.map(async (config) =>
      [...(await listUnreachable(network, config)), ...listVantageWarnings(config)].map(
        (warning) => ({
          check: 'endpoints',
          validator: config.id,
          node: null,
          ...diagnose('warn', warning, next),
        }),
      ),
    ),
  );
  return findings.flat();
};
