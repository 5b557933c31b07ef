import * as z from 'zod';
import { BatonError } from '../errors.ts';
import { bounded, longestShown, parseWith } from '../parse.ts';
import { asTyped } from './as-typed.ts';
import { isRecord, rulesOf, withRisk, type ChainTable } from './chain-rules.ts';
import { checkValidator, twice } from './check.ts';
import { validatorsFileOf, type ChainConfig, type ValidatorsFile } from './config.ts';
import { isDraft, withStandIns } from './draft.ts';
import { withMembers } from './groups.ts';

/** The validators of a file that may have any shape. */
const listOf = (value: unknown): readonly unknown[] =>
  isRecord(value) && Array.isArray(value['validators']) ? (value['validators'] as unknown[]) : [];

const checkChainsKnown = (value: unknown, chains: ChainTable): void => {
  for (const [index, one] of listOf(value).entries()) {
    const kind: unknown = (one as { chain?: { kind?: unknown } } | null)?.chain?.kind;
    if (typeof kind === 'string' && !Object.hasOwn(chains, kind)) {
      throw new BatonError(
        'ChainUnknown',
        `validators.${index}.chain.kind is "${kind.slice(0, longestShown)}": expected ${Object.keys(chains).join(', ')}`,
        {
          field: `validators.${index}.chain.kind`,
          fix: 'Use systemd for any daemon that has a unit and shows its progress over HTTP.',
        },
      );
    }
  }
};

/** The schema of `chain` over all chains. */
export const chainSchemaOf = (chains: ChainTable): z.ZodType<ChainConfig> => {
  const [first, ...rest] = Object.values(chains).map(({ config }) => config);
  return first === undefined ? z.never() : z.discriminatedUnion('kind', [first, ...rest]);
};

/** Two validators with one key would be two answers to who may sign with it. */
const checkKeysApart = ({ validators }: ValidatorsFile, chains: ChainTable): void => {
  const seen = new Map<string, string>();
  for (const config of validators) {
    for (const key of rulesOf(config, chains).keysOf(config.chain)) {
      const name = `${config.chain.kind} ${key}`;
      const other = seen.get(name);
      if (other !== undefined) {
        throw new BatonError(
          'ConfigInvalid',
          `${other} and ${config.id} have the same key, ${bounded(name, longestShown)}`,
          {
            field: `${config.id}.chain`,
            fix: 'Keep one of the two: each key is one validator, with all of its nodes.',
          },
        );
      }
      seen.set(name, config.id);
    }
  }
};

/**
 * `validators.yaml` as one checked value, with each chain's defaults; nothing of it is used before
 * all of it is valid.
 * @throws BatonError ConfigInvalid, ChainUnknown, HolderUnknown or TimingUnsafe.
 */
export const parseValidatorsFile = (value: unknown, chains: ChainTable): ValidatorsFile => {
  checkChainsKnown(value, chains);
  const told =
    isRecord(value) && Array.isArray(value['validators'])
      ? {
          ...value,
          validators: listOf(value).map((one, index) =>
            withRisk(asTyped(one, index, chains), chains),
          ),
        }
      : value;
  const written = parseWith(validatorsFileOf(chainSchemaOf(chains)), told, {
    what: 'validators.yaml',
    code: 'ConfigInvalid',
    ...(listOf(value).some(isDraft)
      ? { fix: 'A node lacks its id or principal. This writes them: baton node add --all' }
      : {}),
  });
  const file = {
    ...written,
    validators: written.validators.map((config) => withMembers(config, written.groups)),
  };
  const doubled = twice(file.validators.map(({ id }) => id));
  if (doubled !== undefined) {
    throw new BatonError('ConfigInvalid', `validator ${doubled} is listed twice`, {
      field: 'validators',
      fix: 'Remove one of them.',
    });
  }
  for (const config of file.validators) checkValidator(config, chains);
  checkKeysApart(file, chains);
  return file;
};

/** The same, where nodes may still wait for `baton node add`. */
export const parseDraftFile = (value: unknown, chains: ChainTable): ValidatorsFile =>
  parseValidatorsFile(
    isRecord(value) && listOf(value).some(isDraft)
      ? { ...value, validators: listOf(value).map(withStandIns) }
      : value,
    chains,
  );
