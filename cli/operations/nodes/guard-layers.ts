import { existsSync } from 'node:fs';
import * as z from 'zod';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import { getChain } from '../../../chains/registries/chains.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { FieldPath } from '../../../core/config/field-error.ts';
import { parseFields } from '../../../core/config/parse-fields.ts';
import { hashSetting, pickGuardTiming } from '../../../core/guard/setting-hashes.ts';
import { readYaml } from '../../io/yaml.ts';
import { mergeSettings, type GuardSettings } from '../draft/guard-settings.ts';
import { guardFilePath, sharedGuardFilePath } from '../draft/next-steps.ts';
import type { NodeEntry } from './entries.ts';

/**
 * A guard's settings come from validators.yaml, guards/VALIDATOR.json and guards/NODE/VALIDATOR.json.
 * Each overrides the one before, except that a node's file with `validator` is complete by itself.
 */

export interface Layer {
  readonly file: string;
  readonly text: string;
  readonly settings: GuardSettings;
}

export interface Layers {
  /** The node's own file is last. Empty if there is no file. */
  readonly layers: readonly Layer[];
  readonly isComplete: boolean;
  readonly settings: GuardSettings;
}

/** What a guard shares with validators.yaml. */
export const deriveSettings = (config: ValidatorConfig): GuardSettings => {
  const { config: schema, node } = getChain(config);
  const chain = Object.entries(schema.parse(config.chain)).filter(([field]) => field in node.shape);
  return {
    validator: config.id,
    custody: config.custody,
    chain: Object.fromEntries(chain),
    timing: pickGuardTiming(config.timing),
    onControlPlaneLoss: config.policy.onControlPlaneLoss,
  };
};

/** @throws BatonError ConfigInvalid if the file exists, but holds no object. */
export const readLayer = (file: string): Layer | undefined => {
  if (!existsSync(file)) return undefined;
  const text = readTextFile(file, {
    field: 'guards',
    maxBytes: 16_000_000,
    code: 'ConfigInvalid',
    fix: 'Write it as docs/reference/guard-file.md shows.',
  });
  const settings = readYaml(text, file, (value) =>
    parseFields(z.looseObject({}), value, { what: file, code: 'ConfigInvalid' }),
  );
  return { file, text, settings };
};

/** @throws BatonError ConfigInvalid. */
export const readLayers = (validatorsFile: string, { config, node }: NodeEntry): Layers => {
  const own = readLayer(guardFilePath(validatorsFile, config.id, node.name));
  if (own && 'validator' in own.settings) {
    return { layers: [own], isComplete: true, settings: own.settings };
  }
  const shared = readLayer(sharedGuardFilePath(validatorsFile, config.id));
  const layers = [shared, own].filter((layer) => layer !== undefined);
  const settings = layers.reduce(
    (merged, layer) => mergeSettings(merged, layer.settings),
    deriveSettings(config),
  );
  return { layers, isComplete: false, settings };
};

export const getSetting = (settings: unknown, path: FieldPath): unknown =>
  path.reduce((value, key) => (isRecord(value) ? value[String(key)] : undefined), settings);

/** The file that sets a field, or else its closest parent. */
export const findLayer = (layers: readonly Layer[], path: FieldPath): Layer | undefined =>
  layers.findLast(({ settings }) => getSetting(settings, path) !== undefined) ??
  (path.length > 0 ? findLayer(layers, path.slice(0, -1)) : undefined);

/** The part of `settings` that `base` lacks, or has with another value. */
export const subtractSettings = (settings: GuardSettings, base: GuardSettings): GuardSettings =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([field, value]): [string, unknown][] => {
      const other = base[field];
      if (isRecord(value) && isRecord(other)) {
        const rest = subtractSettings(value, other);
        return Object.keys(rest).length === 0 ? [] : [[field, rest]];
      }
      const isSame = field in base && hashSetting(field, value) === hashSetting(field, other);
      return isSame ? [] : [[field, value]];
    }),
  );

/** Names such as `timing.leaseMs`. */
export const listFields = (settings: GuardSettings): string[] =>
  Object.entries(settings).flatMap(([field, value]) =>
    isRecord(value) && Object.keys(value).length > 0
      ? listFields(value).map((name) => `${field}.${name}`)
      : field,
  );
