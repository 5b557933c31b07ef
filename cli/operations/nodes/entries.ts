import { type Document, isAlias, isCollection, isMap, isSeq } from 'yaml';
import { canonicalJson } from '../../../core/canonical.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { hasId } from '../../../core/config/draft.ts';
import { requireNodesInFile } from '../../../core/config/monitored.ts';
import { BatonError } from '../../../core/errors.ts';
import { writeAtomically } from '../../io/files.ts';
import { findEntryIndex, parseYamlDocument, readValidatorsText } from '../../io/yaml.ts';
import { setupFailed } from './step.ts';
import { parseDraftText } from '../../io/validators-text.ts';

/** Selects nodes from validators.yaml and edits their entries, keeping the file's comments. */

export interface NodeEntry {
  readonly config: ValidatorConfig;
  readonly node: NodeConfig;
}

export interface NodeChoice {
  readonly file: string;
  readonly validator?: string;
  readonly all?: boolean;
}

export const entryLabel = ({ config, node }: NodeEntry): string => `${config.id}/${node.name}`;

/** The chosen validators of one machine, which share its role. */
export interface MachineEntries {
  readonly node: NodeConfig;
  readonly configs: readonly ValidatorConfig[];
}

export const groupByMachine = (entries: readonly NodeEntry[]): MachineEntries[] =>
  [...Map.groupBy(entries, ({ node }) => node.id).values()].map((group) => ({
    node: (group[0] as NodeEntry).node,
    configs: group.map(({ config }) => config),
  }));

export const machineLabel = ({ node, configs }: MachineEntries): string =>
  `${configs.map(({ id }) => id).join(',')}/${node.name}`;

const parseValidators = (text: string, file: string): ValidatorConfig[] =>
  parseDraftText(text, file).validators;

/** @throws BatonError InputInvalid, ValidatorUnknown or HolderUnknown. */
export const chooseNodes = async (
  names: readonly string[],
  { file, validator, all = false }: NodeChoice,
): Promise<NodeEntry[]> => {
  if (all === names.length > 0) {
    throw new BatonError('InputInvalid', 'expected names of nodes, or --all', {
      field: 'NAMES',
      fix: 'baton node --help',
    });
  }
  const parsed = parseDraftText(await readValidatorsText(file), file);
  const isOnlyMonitored = parsed.validators.length === 0;
  requireNodesInFile(
    parsed,
    validator ?? (isOnlyMonitored ? parsed.monitored?.[0]?.id : undefined),
  );
  const entries = parsed.validators
    .filter(({ id }) => (validator ?? id) === id)
    .flatMap((config) => config.nodes.map((node) => ({ config, node })));
  if (entries.length === 0) {
    throw new BatonError('ValidatorUnknown', `${file} names no validator ${validator}`, {
      field: '--validator',
      fix: 'baton init --add',
    });
  }
  if (all) return entries;
  const chosen = names.flatMap((name) => {
    const matches = entries.filter(({ node }) => node.name === name || node.id === name);
    if (matches.length === 0) {
      throw new BatonError('HolderUnknown', `${file} names no node ${name}`, {
        field: 'NAMES',
        fix: 'Check the name. To write a new node into the file: baton init --add',
      });
    }
    // Each validator names its nodes by itself, so one name may stand for several machines.
    const ids = new Set(matches.map(({ node }) => (hasId(node) ? node.id : null)));
    if (ids.size > 1) {
      throw new BatonError(
        'InputInvalid',
        `${name} could be ${matches.map(entryLabel).join(' or ')}`,
        {
          field: '--validator',
          fix: 'Name the machine by its id, or add --validator ID.',
        },
      );
    }
    return matches;
  });
  return [...new Set(chosen)];
};

/** Follows aliases, which `getIn` does not. */
const resolvePath = (document: Document, path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>((part, key) => {
    const inner: unknown = isCollection(part) ? part.get(key, true) : undefined;
    return isAlias(inner) ? inner.resolve(document) : inner;
  }, document.contents);

const locateEntry = async (file: string, { config, node }: NodeEntry) => {
  const text = await readValidatorsText(file);
  const validators = parseValidators(text, file);
  const validatorIndex = validators.findIndex(({ id }) => id === config.id);
  const index = validators[validatorIndex]?.nodes.findIndex(({ name }) => name === node.name) ?? -1;
  const path = ['validators', findEntryIndex(text, file, config.id)];
  return { text, validators, validatorIndex, index, path, document: parseYamlDocument(text, file) };
};

export const writeField = async (
  file: string,
  entry: NodeEntry,
  field: 'id' | 'principal',
  value: string,
): Promise<void> => {
  const { text, validators, validatorIndex, index, path, document } = await locateEntry(
    file,
    entry,
  );
  if (validators[validatorIndex]?.nodes[index]?.[field] === value) return;
  const node = resolvePath(document, [...path, 'nodes', index]);
  if (!isMap(node)) {
    throw setupFailed(
      `${file} defines ${entryLabel(entry)} through a YAML merge key, so Baton cannot edit it`,
      `Write "${field}: ${value}" into that node.`,
    );
  }
  node.set(field, value);
  await writeAtomically(document.toString({ lineWidth: 0 }), file, { exactly: text });
};

/**
 * @returns false if an operator must do it by hand, because other validators share the entry or the
 * rest would be invalid.
 */
export const dropEntry = async (
  file: string,
  entry: NodeEntry,
  holder: string,
): Promise<boolean> => {
  const { text, validators, validatorIndex, index, path, document } = await locateEntry(
    file,
    entry,
  );
  const validator = resolvePath(document, path);
  const nodes = resolvePath(document, [...path, 'nodes']);
  if (!isMap(validator) || !isSeq(nodes) || !nodes.delete(index)) return false;
  if (validators[validatorIndex]?.holder === entry.node.name) validator.set('holder', holder);
  let after: string;
  try {
    after = document.toString({ lineWidth: 0 });
    if (
      canonicalJson(parseValidators(after, file).toSpliced(validatorIndex, 1)) !==
      canonicalJson(validators.toSpliced(validatorIndex, 1))
    ) {
      return false;
    }
  } catch {
    // Without the entry, the file no longer serializes or validates.
    return false;
  }
  await writeAtomically(after, file, { exactly: text });
  return true;
};
