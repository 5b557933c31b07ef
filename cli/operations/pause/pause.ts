import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { hasNodes } from '../../../core/config/config.ts';
import { getActivePause, parseDuration, type Pause } from '../../../core/failover/limits/pause.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { formatPauseEnd } from '../../../core/problems/pause.ts';
import { formatList } from '../../../core/format.ts';
import { requireAnyConfig } from '../../../functions/queries/validator.ts';
import { parseValidator, parseFreeText, type Context } from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import { selectValidators, type SelectOptions } from '../select-validators.ts';
import type { resumeJson, pauseJson } from './json.ts';
import { reportPaused, reportResumed, toPauseJson } from './report.ts';

export interface PauseOptions extends SelectOptions {
  readonly reason: string;
  /** The duration, as typed. Without it, the pause lasts until `resume`. */
  readonly for?: string;
}

const maxConcurrentWrites = 20;

/** The name, if the command is for exactly one validator. Its output then has the short form. */
export const findOnlyName = (
  names: readonly string[],
  { label = [], all }: SelectOptions,
): string | undefined => (names.length === 1 && label.length === 0 && !all ? names[0] : undefined);

export const createPause = async (
  context: Pick<Context, 'clock' | 'whoAmI'>,
  options: PauseOptions,
): Promise<Pause> => {
  const reason = parseFreeText(options.reason, '--reason');
  const lengthMs = options.for === undefined ? undefined : parseDuration(options.for, '--for');
  const by = await context.whoAmI();
  const atMs = context.clock.epochMs();
  return { by, reason, atMs, ...(lengthMs === undefined ? {} : { untilMs: atMs + lengthMs }) };
};

export const outlasts = (existing: Pause, added: Pause): boolean =>
  (existing.untilMs ?? Infinity) >= (added.untilMs ?? Infinity);

/** A malformed record counts as none, so that both commands can repair it. */
const readActivePause = async (context: Context, id: ValidatorId): Promise<Pause | undefined> => {
  const stored = await context.records.readPause(id).catch((error: Error) => {
    if (error.name !== 'LeaseInvalid') throw error;
    return logAndReturn(`Reading the pause of ${id}`, undefined)(error);
  });
  return getActivePause(stored, context.clock.epochMs());
};

/** Each validator has its own write, so a failure says which ones are left. */
const changeEach = async <T>(
  context: Context,
  validators: readonly ValidatorId[],
  change: (validator: ValidatorId) => Promise<T>,
): Promise<T[]> => {
  const left = new Set(validators);
  try {
    return await mapAll(validators, maxConcurrentWrites, async (validator) => {
      const result = await change(validator);
      left.delete(validator);
      return result;
    });
  } catch (error) {
    const done = validators.length - left.size;
    context.output.progress(
      `! Done for ${done} of ${validators.length} validators. Run the same command again for ${formatList([...left])}.`,
    );
    throw error;
  }
};

const pauseOne = async (
  context: Context,
  name: string,
  options: PauseOptions,
): Promise<CommandResult<typeof pauseJson>> => {
  const config = await requireAnyConfig(context, parseValidator(name));
  const record = await createPause(context, options);
  await context.records.pause(config.id, record);
  const effect = hasNodes(config)
    ? 'no failover will start. Its guards keep running.'
    : 'missed duties send no alert. A coming penalty still does.';
  return {
    lines: [`${config.id} is paused ${formatPauseEnd(record)}: ${effect}`],
    next: `baton resume ${config.id}`,
    json: toPauseJson(config.id, record),
  };
};

const formatSelection = (names: readonly string[], { label = [], all }: SelectOptions): string =>
  all ? '--all' : [...names, ...label.map((text) => `--label ${text}`)].join(' ');

/**
 * `baton pause`: Baton keeps watching but starts no failover until `resume` or the given time.
 * Guards are not affected. A pause of several validators shortens no existing pause, because the
 * operator may not know of it.
 */
export const pause = async (
  context: Context,
  names: readonly string[],
  options: PauseOptions,
): Promise<CommandResult<typeof pauseJson>> => {
  const name = findOnlyName(names, options);
  if (name !== undefined) return pauseOne(context, name, options);
  const validators = await selectValidators(context, 'pause', names, options);
  const record = await createPause(context, options);
  const results = await changeEach(context, validators, async (validator) => {
    const existing = await readActivePause(context, validator);
    if (existing && outlasts(existing, record)) {
      return { validator, inEffect: existing, kept: true };
    }
    await context.records.pause(validator, record);
    return { validator, inEffect: record, kept: false };
  });
  return reportPaused(results, {
    pause: record,
    effect: 'No failover will start for them, and guards keep running.',
    resumeCommand: 'baton resume',
    selection: formatSelection(names, options),
  });
};

const resumeOne = async (
  context: Context,
  name: string,
): Promise<CommandResult<typeof resumeJson>> => {
  const config = await requireAnyConfig(context, parseValidator(name));
  await context.records.resume(config.id);
  return {
    lines: [
      hasNodes(config)
        ? `${config.id} is watched and may be failed over again.`
        : `${config.id} sends all of its alerts again.`,
    ],
    json: { validator: config.id, paused: false },
  };
};

/** For several validators it lists the pauses that it ended, because they may be somebody else's. */
export const resume = async (
  context: Context,
  names: readonly string[],
  options: SelectOptions,
): Promise<CommandResult<typeof resumeJson>> => {
  const name = findOnlyName(names, options);
  if (name !== undefined) return resumeOne(context, name);
  const validators = await selectValidators(context, 'resume', names, options);
  const results = await changeEach(context, validators, async (validator) => {
    const ended = await readActivePause(context, validator);
    await context.records.resume(validator);
    return { validator, ended };
  });
  return reportResumed(results);
};
