import * as z from 'zod';
import { BatonError } from '../errors.ts';
import { truncate, maxShownLength, parseWith } from '../parse.ts';
import { normalizeValidator } from './normalize.ts';
import { isRecord, getChainRules, applyChainDefaults, type ChainTable } from './chain-rules.ts';
import { checkMonitored, checkValidator, findDuplicate } from './check.ts';
import {
  buildValidatorsFileSchema,
  type ChainConfig,
  type MonitoredConfig,
  type ValidatorsFile,
} from './config.ts';
import { isDraft, fillPlaceholders } from './draft.ts';
import { expandGroups } from './groups.ts';
import { addPlaceholderNode, lacksNodes, toMonitored } from './monitored.ts';

/** The validator entries of a file that has not been validated yet. */
const listValidators = (value: unknown): readonly unknown[] =>
  isRecord(value) && Array.isArray(value['validators']) ? (value['validators'] as unknown[]) : [];

const checkChainsKnown = (value: unknown, chains: ChainTable): void => {
  for (const [index, validator] of listValidators(value).entries()) {
    const kind: unknown = (validator as { chain?: { kind?: unknown } } | null)?.chain?.kind;
    if (typeof kind === 'string' && !Object.hasOwn(chains, kind)) {
      throw new BatonError(
        'ChainUnknown',
        `validators.${index}.chain.kind is "${kind.slice(0, maxShownLength)}": expected ${Object.keys(chains).join(', ')}`,
        {
          field: `validators.${index}.chain.kind`,
          fix: 'Use systemd for any daemon that has a unit and shows its progress over HTTP.',
        },
      );
    }
  }
};

/** The schema of `chain`: a union over all chains. */
export const buildChainSchema = (chains: ChainTable): z.ZodType<ChainConfig> => {
  const [first, ...rest] = Object.values(chains).map(({ config }) => config);
  return first === undefined ? z.never() : z.discriminatedUnion('kind', [first, ...rest]);
};

/** Two validators with one key would mean two leases for that key. */
const checkKeysUnique = (validators: readonly MonitoredConfig[], chains: ChainTable): void => {
  const ownerByKey = new Map<string, string>();
  for (const config of validators) {
    for (const key of getChainRules(config, chains).listKeys(config.chain)) {
      const name = `${config.chain.kind} ${key}`;
      const other = ownerByKey.get(name);
      if (other !== undefined) {
        throw new BatonError(
          'ConfigInvalid',
          `${other} and ${config.id} have the same key, ${truncate(name, maxShownLength)}`,
          {
            field: `${config.id}.chain`,
            fix: 'Keep one of the two: each key is one validator, with all of its nodes.',
          },
        );
      }
      ownerByKey.set(name, config.id);
    }
  }
};

/**
 * Parses and validates `validators.yaml`, with each chain's defaults. No part is used unless the
 * whole file is valid.
 * @throws BatonError ConfigInvalid, ChainUnknown, HolderUnknown or TimingUnsafe.
 */
export const parseValidatorsFile = (
  value: unknown,
  chains: ChainTable,
  file = 'validators.yaml',
): ValidatorsFile => {
  checkChainsKnown(value, chains);
  const normalized =
    isRecord(value) && Array.isArray(value['validators'])
      ? {
          ...value,
          validators: listValidators(value).map((validator, index) =>
            addPlaceholderNode(
              applyChainDefaults(normalizeValidator(validator, index, chains), chains),
            ),
          ),
        }
      : value;
  const parsed = parseWith(buildValidatorsFileSchema(buildChainSchema(chains)), normalized, {
    what: file,
    code: 'ConfigInvalid',
    ...(listValidators(value).some(isDraft)
      ? { fix: 'A node lacks its id or principal. This writes them: baton node add --all' }
      : {}),
  });
  const isMonitored = listValidators(value).map(lacksNodes);
  const monitored = parsed.validators.filter((_, index) => isMonitored[index]).map(toMonitored);
  const validators = parsed.validators
    .filter((_, index) => !isMonitored[index])
    .map((config) => expandGroups(config, parsed.groups));
  const duplicate = findDuplicate(parsed.validators.map(({ id }) => id));
  if (duplicate !== undefined) {
    throw new BatonError('ConfigInvalid', `validator ${duplicate} is listed twice`, {
      field: 'validators',
      fix: 'Remove one of them.',
    });
  }
  for (const config of validators) checkValidator(config, chains);
  for (const config of monitored) checkMonitored(config, chains);
  checkKeysUnique(parsed.validators, chains);
  return { ...parsed, validators, ...(monitored.length > 0 && { monitored }) };
};

/** Like `parseValidatorsFile`, but allows nodes that still need `baton node add`. */
export const parseDraftFile = (value: unknown, chains: ChainTable, file?: string): ValidatorsFile =>
  parseValidatorsFile(
    isRecord(value) && listValidators(value).some(isDraft)
      ? { ...value, validators: listValidators(value).map(fillPlaceholders) }
      : value,
    chains,
    file,
  );
