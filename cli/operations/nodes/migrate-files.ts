import { lstatSync } from 'node:fs';
import * as z from 'zod';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { pickGuardTiming } from '../../../core/guard/setting-hashes.ts';
import { writeAtomically } from '../../io/files.ts';
import {
  formatSettings,
  mergeSettings,
  omitSettings,
  type GuardSettings,
} from '../draft/guard-settings.ts';
import { sharedGuardFilePath } from '../draft/next-steps.ts';
import type { NodeEntry } from './entries.ts';
import { generatedFields, parseGuardFile, readGuardFile } from './guard-file.ts';
import {
  deriveSettings,
  listFields,
  readLayer,
  readLayers,
  subtractSettings,
  type Layer,
} from './guard-layers.ts';

/**
 * Splits complete guard files into a shared file and each node's differences. A complete file ignores
 * the shared one, which is written first, so no interruption changes a node's settings.
 */

interface NodeFile {
  /** Absent if the file is not complete. */
  readonly complete: Layer | undefined;
  /** Without what `node add` sets, and with the defaults that validators.yaml would now replace. */
  readonly settings: GuardSettings;
}

const readNodeFile = (validatorsFile: string, entry: NodeEntry): NodeFile[] => {
  const { layers, isComplete } = readLayers(validatorsFile, entry);
  if (layers.length === 0) return [];
  const guard = readGuardFile(validatorsFile, entry);
  const { chain, custody, timing, onControlPlaneLoss } = parseGuardFile(guard, entry);
  const derived = Object.keys(deriveSettings(entry.config)['chain'] ?? {});
  const settings = mergeSettings(omitSettings(guard, generatedFields), {
    chain: Object.fromEntries(derived.map((field) => [field, chain[field]])),
    custody,
    timing: pickGuardTiming(timing),
    onControlPlaneLoss,
  });
  return [{ complete: isComplete ? layers[0] : undefined, settings }];
};

const findShared = (config: ValidatorConfig, files: readonly NodeFile[]): GuardSettings => {
  const common = files
    .map(({ settings }) => settings)
    .reduce((kept, other) => subtractSettings(kept, subtractSettings(kept, other)));
  // A later node must not inherit these from a single one.
  const own = ['spareIdentity', ...(hasDistinctKeys(config) ? ['sessionKeys', 'babeKey'] : [])];
  const shared = {
    ...omitSettings(common, ['role', 'peers']),
    chain: omitSettings(common['chain'], own),
  };
  return subtractSettings(shared, deriveSettings(config));
};

/** Rewriting would drop comments, or change the other users of a link's target. */
const isPlainJson = ({ file, text }: Layer): boolean =>
  lstatSync(file).isFile() && Boolean(tryParseJson(z.looseObject({}), text));

const migrate = async (
  validatorsFile: string,
  config: ValidatorConfig,
  report: (line: string) => void,
): Promise<void> => {
  const files = config.nodes.flatMap((node) => readNodeFile(validatorsFile, { config, node }));
  const sharedFile = sharedGuardFilePath(validatorsFile, config.id);
  let shared = readLayer(sharedFile)?.settings;
  for (const { complete, settings } of files) {
    if (!complete) continue;
    const { file, text } = complete;
    const keep = (reason: string): void =>
      report(
        `! ${file} stays complete, because ${reason}. To make it follow validators.yaml and ${sharedFile}, remove "validator" and the fields that it repeats.`,
      );
    if (!isPlainJson(complete)) {
      keep('it is a link or not plain JSON');
      continue;
    }
    if (!shared) {
      shared = findShared(config, files);
      const mode = lstatSync(file).mode & 0o777;
      await writeAtomically(formatSettings(shared), sharedFile, { exactly: null }, mode);
      report(`~ ${sharedFile} now has the settings that the guards share. Edit them there.`);
    }
    const base = mergeSettings(deriveSettings(config), shared);
    const own = subtractSettings(settings, base);
    const gained = listFields(subtractSettings(mergeSettings(base, own), settings));
    if (gained.length > 0) {
      keep(`it would gain ${gained.join(', ')}`);
      continue;
    }
    await writeAtomically(formatSettings(own), file, { exactly: text });
    const kept = listFields(own);
    if (kept.length > 0) report(`~ ${file} keeps its own ${kept.join(', ')}.`);
  }
};

/**
 * A failure is only a warning, because complete files keep working.
 * @returns the lines to print.
 */
export const migrateGuardFiles = async (
  validatorsFile: string,
  config: ValidatorConfig,
): Promise<string[]> => {
  const lines: string[] = [];
  try {
    await migrate(validatorsFile, config, (line) => void lines.push(line));
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    lines.push(`! The guards' files of ${config.id} were not migrated: ${error.message}`);
  }
  return lines;
};
