import { systemClock } from '../../../adapters/os/clock.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Pause } from '../../../core/failover/limits/pause.ts';
import { endWithPeriod, formatList } from '../../../core/format.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { CommandResult, Output } from '../../io/output.ts';
import { quoteForShell } from '../../io/shell.ts';
import { parseValidator } from '../context.ts';
import { sendToWatch, type FoundWatches, type RunningWatch } from '../local-watch/client.ts';
import type { WatchRequest } from '../local-watch/protocol.ts';
import type { SelectOptions } from '../select-validators.ts';
import type { pauseJson, resumeJson } from './json.ts';
import { createPause, findOnlyName, outlasts, type PauseOptions } from './pause.ts';
import { reportPaused, reportResumed, toPauseJson, type PauseResult } from './report.ts';

/** `baton pause` and `baton resume` for the watches on this machine. */

type LocalContext = FoundWatches & { readonly output: Output };

const notRunning = (): BatonError =>
  new BatonError('InputInvalid', 'found no running baton watch', {
    field: '--state',
    fix: 'Run this on its machine and as its user, with the same --state if it has one. A watch with --no-state cannot be paused.',
  });

/**
 * The watches, each with only its selected validators.
 * @throws BatonError before any watch has changed.
 */
const selectWatched = (
  { watches, errors, output }: LocalContext,
  names: readonly string[],
  { label = [], all = false }: SelectOptions,
): RunningWatch[] => {
  if (watches.length === 0) throw errors[0] ?? notRunning();
  const known = watches.flatMap(({ validators }) => validators.map(({ id }) => id));
  const fix = `Give --all, or some of these: ${formatList([...new Set(known)])}`;
  if (label.length > 0 || all === names.length > 0) {
    throw new BatonError('InputInvalid', 'for baton watch, give either validators or --all', {
      fix,
    });
  }
  const ids = all ? known : names.map(parseValidator);
  const unknown = ids.filter((id) => !known.includes(id));
  if (unknown.length > 0) {
    const message = `no baton watch on this machine has ${formatList(unknown)}`;
    throw errors[0] ?? new BatonError('ValidatorUnknown', message, { fix });
  }
  for (const error of errors)
    output.progress(`! Not changed: ${endWithPeriod(error.message)} ${error.fix}`);
  return watches
    .map((watch) => ({
      ...watch,
      validators: watch.validators.filter(({ id }) => ids.includes(id)),
    }))
    .filter(({ validators }) => validators.length > 0);
};

const change = async (
  output: Output,
  watch: RunningWatch,
  request: WatchRequest,
): Promise<void> => {
  const { problem } = await sendToWatch(watch, request);
  if (problem !== null) output.progress(`! ${problem}`);
};

const getUserName = async (): Promise<string> =>
  ['SUDO_USER', 'USER', 'USERNAME'].map((name) => process.env[name]).find(Boolean) ??
  'a local user';

export const pauseWatches = async (
  context: LocalContext,
  names: readonly string[],
  options: PauseOptions & { readonly state?: string },
): Promise<CommandResult<typeof pauseJson>> => {
  const pause = await createPause({ clock: systemClock, whoAmI: getUserName }, options);
  const onlyName = findOnlyName(names, options);
  const results = new Map<ValidatorId, PauseResult>();
  for (const watch of selectWatched(context, names, options)) {
    const validators: ValidatorId[] = [];
    for (const { id, pause: existing } of watch.validators) {
      const kept = onlyName === undefined && existing !== null && outlasts(existing, pause);
      results.set(id, { validator: id, inEffect: kept ? existing : pause, kept });
      if (!kept) validators.push(id);
    }
    await change(context.output, watch, { action: 'pause', validators, pause });
  }
  const target =
    options.state === undefined ? '--watch' : `--state ${quoteForShell(options.state)}`;
  const exception =
    pause.untilMs === undefined ? '' : ', unless it is due over an hour after the pause';
  const { json, ...text } = reportPaused([...results.values()], {
    pause,
    effect: `On this machine, baton watch sends no alert about missed duties. A coming penalty still alerts${exception}.`,
    resumeCommand: `baton resume ${target}`,
    selection: options.all ? '--all' : names.join(' '),
  });
  const result = onlyName === undefined ? json : toPauseJson(parseValidator(onlyName), pause);
  return { ...text, json: { ...result, watch: true } };
};

export const resumeWatches = async (
  context: LocalContext,
  names: readonly string[],
  options: SelectOptions,
): Promise<CommandResult<typeof resumeJson>> => {
  const pauses = new Map<ValidatorId, Pause | undefined>();
  for (const watch of selectWatched(context, names, options)) {
    const validators = watch.validators.map(({ id }) => id);
    await change(context.output, watch, { action: 'resume', validators });
    for (const { id, pause } of watch.validators) pauses.set(id, pause ?? pauses.get(id));
  }
  const { json, ...text } = reportResumed(
    [...pauses].map(([validator, ended]) => ({ validator, ended })),
  );
  const onlyName = findOnlyName(names, options);
  const result =
    onlyName === undefined ? json : { validator: parseValidator(onlyName), paused: false as const };
  return { ...text, json: { ...result, watch: true } };
};
