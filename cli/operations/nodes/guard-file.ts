import * as z from 'zod';
import { getChain } from '../../../chains/registries/chains.ts';
import { formatPosition } from '../../../core/config/field-error.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseFields } from '../../../core/config/parse-fields.ts';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import { validateGuardConfig } from '../../../guard/config/config.ts';
import { unit } from '../draft/answers.ts';
import { guardFilePath, listPlaceholders } from '../draft/next-steps.ts';
import { readYaml } from '../../io/yaml.ts';
import type { NodeEntry } from './entries.ts';

export type GuardFile = Readonly<Record<string, unknown>> & { readonly unit: string };

/** `baton node add` replaces these fields, so their values in the file do not matter. */
const stackSettings = { region: 'us-east-1', table: 'table', keyId: 'key', build: 'build' };

/**
 * Reads the guard configuration that `baton init` wrote, and validates it as its guard will.
 * @throws BatonError ConfigInvalid if it is missing, invalid, or still contains a placeholder.
 */
export const readGuardFile = (validatorsFile: string, { config, node }: NodeEntry): GuardFile => {
  const file = guardFilePath(validatorsFile, config.id, node.name);
  const text = readTextFile(file, {
    field: 'guards',
    maxBytes: 16_000_000,
    code: 'ConfigInvalid',
    fix: 'Copy the file of another node, or write it as docs/reference/guard-file.md shows.',
  });
  return readYaml(text, file, (value) => {
    const unfilled = listPlaceholders(config, node, value);
    const [first] = unfilled;
    if (first !== undefined) {
      const position = formatPosition(file, text, Math.max(0, text.indexOf(first)));
      throw new BatonError(
        'ConfigInvalid',
        `${position}: it still contains the placeholder ${unfilled.join(', ')}`,
        {
          field: 'guards',
          fix: 'Replace each word in CAPITALS, then run it again.',
        },
      );
    }
    parseFields(
      z.looseObject({ validator: z.literal(config.id), unit, chain: getChain(config).node }),
      value,
      { what: file, code: 'ConfigInvalid' },
    );
    validateGuardConfig({ ...(value as GuardFile), ...stackSettings, node: node.id }, file);
    return value as GuardFile;
  });
};
