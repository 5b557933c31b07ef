import { existsSync } from 'node:fs';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import type { ValidatorConfig, ValidatorsFile } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import type { Context } from '../../operations/context.ts';
import { listNodesToAdd } from '../../operations/nodes/is-added.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import type { ValidatorReading } from '../../operations/checks/check-validator.ts';
import { observedValue } from '../../../core/observed.ts';
import { decideStage, defaultFile, type Stage, type StageFacts, type StageName } from './stage.ts';
import type { Examination } from '../../operations/checks/examine.ts';

/** Reads what stage.ts needs beyond the checks: the local validators.yaml, and what it adds. */

type LocalFile = Pick<ValidatorsFile, 'validators' | 'monitored'>;

const maxConcurrency = 20;

/** The checks must work during an incident, so a default file that is broken only gets a warning. */
const readLocalFile = async (
  { output }: Context,
  named: string | undefined,
): Promise<LocalFile> => {
  const file = named ?? defaultFile;
  if (named === undefined && !existsSync(file)) return { validators: [] };
  try {
    return parseDraftText(await readValidatorsText(file), file);
  } catch (error) {
    if (named !== undefined || !(error instanceof BatonError)) throw error;
    output.progress(`! ${file} is not valid, and was ignored: ${error.message}`);
    return { validators: [] };
  }
};

const listAddArguments = async (
  context: Context,
  config: ValidatorConfig,
  local: LocalFile,
): Promise<string[]> => {
  const assumeAdded = logAndReturn(`Reading a node's report for ${config.id}`, true);
  const names = await listNodesToAdd(context, config, assumeAdded);
  const isAmbiguous = names.length > 0 && local.validators.length > 1;
  return isAmbiguous ? [...names, '--validator', config.id] : names;
};

interface Known {
  readonly reading: ValidatorReading | undefined;
  readonly isMonitored: boolean;
}

/** @returns undefined if the table does not show it. */
const readStageName = async (
  { records }: Context,
  validator: ValidatorId,
  { reading, isMonitored }: Known,
): Promise<StageName | undefined> => {
  if (isMonitored) return reading ? 'prepare' : 'watch';
  if (reading && !('value' in reading.config)) return undefined;
  if (reading && observedValue(reading.config)) return 'protect';
  return records.past
    .retirement(validator)
    .then(
      (retired) => (retired ? 'retired' : 'none'),
      logAndReturn(`Reading whether ${validator} is retired`, undefined),
    );
};

/** Only `--vault` shows the key itself. Without it, the note that `baton seal` leaves must do. */
const isSealed = async ({ records }: Context, reading: ValidatorReading): Promise<boolean> =>
  (reading.vault ? observedValue(reading.vault) : undefined) ??
  records.monitored
    .hasSealNote(reading.validator)
    .catch(logAndReturn(`Reading whether the key of ${reading.validator} is sealed`, false));

/** Covers the validators of the stack and of the local file. Changes nothing. */
export const readStages = async (
  context: Context,
  { findings, readings, monitored, isFleetKnown }: Examination,
  options: { readonly only: ValidatorId | undefined; readonly file: string | undefined },
): Promise<Stage[]> => {
  const local = await readLocalFile(context, options.file);
  if (!isFleetKnown) return [];
  const readingById = new Map(readings.map((reading) => [reading.validator, reading]));
  const monitoredIds = new Set(monitored.map(({ validator }) => validator));
  const fileConfigs = new Map(local.validators.map((config) => [config.id, config]));
  const findingsById = Map.groupBy(findings, ({ validator }) => validator);
  const fileIds = [...fileConfigs.keys(), ...(local.monitored ?? []).map(({ id }) => id)];
  const ids = options.only
    ? [options.only]
    : [...new Set([...readingById.keys(), ...monitoredIds, ...fileIds])];

  const readStage = async (validator: ValidatorId): Promise<Stage[]> => {
    const reading = readingById.get(validator);
    const isMonitored = monitoredIds.has(validator);
    const stage = await readStageName(context, validator, { reading, isMonitored });
    if (stage === undefined) return [];
    const config = reading && observedValue(reading.config);
    const inFile = stage === 'protect' ? undefined : fileConfigs.get(validator);
    const reports = reading && observedValue(reading.reports)?.after;
    const facts: StageFacts = {
      validator,
      stage,
      config,
      file: options.file ?? defaultFile,
      fileNodes: inFile && {
        toAdd: await listAddArguments(context, inFile, local),
        areStored: canonicalJson(inFile.nodes) === canonicalJson(config?.nodes ?? []),
      },
      isSealed: reading?.isPrepared === true && (await isSealed(context, reading)),
      hasSigner: Object.values(reports ?? {}).some((report) => report?.signing),
      findings: [...(findingsById.get(null) ?? []), ...(findingsById.get(validator) ?? [])],
    };
    return [decideStage(facts)];
  };
  return (await mapAll(ids, maxConcurrency, readStage)).flat();
};
