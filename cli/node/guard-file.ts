import * as z from 'zod';
import { getChain } from '../../chains/registry.ts';
import { BatonError } from '../../core/errors.ts';
import { parseFields } from '../../core/config/parse-fields.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';
import { unit } from '../init/answers.ts';
import { guardFilePath, listPlaceholders } from '../init/next-steps.ts';
import { readYaml } from '../shared/yaml.ts';
import type { NodeEntry } from './entries.ts';

export type GuardFile = Readonly<Record<string, unknown>> & { readonly unit: string };

/**
 * Reads the guard configuration that `baton init` wrote. The guard validates the rest on its node.
 * @throws BatonError ConfigInvalid if it is missing, or still contains a placeholder.
 */
export const readGuardFile = (validatorsFile: string, { config, node }: NodeEntry): GuardFile => {
  const file = guardFilePath(validatorsFile, config.id, node.name);
  const text = readTextFile(file, {
    field: 'guards',
    maxBytes: 16_000_000,
    code: 'ConfigInvalid',
    fix: 'Copy the file of another node, or write it as docs/add-a-node.md shows.',
  });
  return readYaml(text, file, (value) => {
    const unfilled = listPlaceholders(config, node, value);
    if (unfilled.length > 0) {
      throw new BatonError('ConfigInvalid', `${file} still holds ${unfilled.join(', ')}`, {
        field: 'guards',
        fix: 'Replace each word in CAPITALS, then run it again.',
      });
    }
    parseFields(
      z.looseObject({ validator: z.literal(config.id), unit, chain: getChain(config).node }),
      value,
      { what: file, code: 'ConfigInvalid' },
    );
    return value as GuardFile;
  });
};
