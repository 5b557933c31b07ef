import { existsSync } from 'node:fs';
import { registry } from '../../../chains/registries/chains.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { parseDraftFile } from '../../../core/config/validators-file.ts';
import { BatonError } from '../../../core/errors.ts';
import { readValidatorsText, readYaml } from '../../io/yaml.ts';

/** The validators to watch. Their nodes play no part, so a draft is as good as a complete file. */

export const defaultFile = 'validators.yaml';

/**
 * Keeps the order of the file.
 * @throws BatonError as `apply` would.
 */
export const parseFleet = (value: unknown): MonitoredConfig[] => {
  const { validators, monitored = [] } = parseDraftFile(value, registry);
  const entries = (value as { validators: unknown[] }).validators;
  const order = new Map(entries.filter(isRecord).map(({ id }, index) => [id, index]));
  return [...validators.map(toMonitored), ...monitored].sort(
    (left, right) => (order.get(left.id) ?? 0) - (order.get(right.id) ?? 0),
  );
};

const nothingToWatch = (cause: string): BatonError =>
  new BatonError('InputInvalid', `nothing to watch: ${cause}`, {
    field: 'FILE',
    fix: 'baton watch --rpc URL --validator ADDRESS-OR-NAME',
  });

/** @throws BatonError InputInvalid or ConfigInvalid. */
export const readFleet = async (file = defaultFile): Promise<MonitoredConfig[]> => {
  if (!existsSync(file)) {
    // The text is not repeated, because a URL may contain a token.
    throw nothingToWatch(
      file.includes('://') ? 'a URL belongs after --rpc' : `there is no file ${file}`,
    );
  }
  return readYaml(await readValidatorsText(file), file, (value) => {
    if (value === null) throw nothingToWatch(`${file} is empty`);
    return parseFleet(value);
  });
};
