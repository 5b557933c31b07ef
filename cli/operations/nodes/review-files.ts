import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { formatFileOption } from '../draft/next-steps.ts';
import type { NodeEntry } from './entries.ts';
import { parseGuardFile, readGuardFile } from './guard-file.ts';
import {
  deriveSettings,
  findLayer,
  listFields,
  readLayers,
  subtractSettings,
} from './guard-layers.ts';
import { listMissingPeers } from './peer-list.ts';

/** Warns of each of a node's files that contradicts the configuration, or is invalid with it. */
export const reviewNodeFiles = (validatorsFile: string, entry: NodeEntry): string[] => {
  const { config } = entry;
  const command = `baton node add --all --validator ${config.id}${formatFileOption(validatorsFile)}`;
  try {
    const { layers, isComplete } = readLayers(validatorsFile, entry);
    if (layers.length === 0) return [];
    const guard = parseGuardFile(readGuardFile(validatorsFile, entry), entry);
    const fields = listFields(subtractSettings(deriveSettings(config), guard));
    const fix = isComplete ? 'Write the same values there' : 'Remove those fields there';
    const warnings = [
      ...Map.groupBy(fields, (field) => findLayer(layers, field.split('.'))?.file),
    ].map(
      ([file, names]) =>
        `! ${file} differs from ${validatorsFile} in ${names.join(', ')}. ${fix}, then run: ${command}`,
    );
    const missing = listMissingPeers(guard, entry).join(', ');
    if (missing === '') return warnings;
    return [
      ...warnings,
      `! ${findLayer(layers, ['peers', 'nodes'])?.file} lacks ${missing} in peers.nodes, so an outage of AWS could stop ${config.id}. Add the address and the public key there, then run: ${command}`,
    ];
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    return [`! ${endWithPeriod(error.message)} Correct that, then run: ${command}`];
  }
};

/** Silent where the operator keeps no guards' files beside validators.yaml. */
export const reviewGuardFiles = (
  validatorsFile: string,
  configs: readonly ValidatorConfig[],
): string[] => [
  ...new Set(
    configs.flatMap((config) =>
      config.nodes.flatMap((node) => reviewNodeFiles(validatorsFile, { config, node })),
    ),
  ),
];
