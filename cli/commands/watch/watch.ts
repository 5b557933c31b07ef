import { resolve } from 'node:path';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { createConnect, createWatchChains, type Chains } from '../../../chains/queries/index.ts';
import { monitors } from '../../../chains/registries/monitors.ts';
import { lookupPolicy } from '../../../chains/shared/rpc/request-policy.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { listReferences } from '../../../core/config/vantage.ts';
import { groupWarnings, listConfigWarnings } from '../../../core/config/warnings.ts';
import { BatonError } from '../../../core/errors.ts';
import type { DurationMs } from '../../../core/safety/time.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult, Output } from '../../io/output.ts';
import { loadAlerts, testAlerts } from './alerts.ts';
import { discover, graceMs } from '../../operations/discovery/discover.ts';
import { defaultFile, parseFleet, readFleet } from '../../operations/discovery/fleet.ts';
import { findWatches, sendToWatch } from '../../operations/local-watch/client.ts';
import { watchOnce } from './once.ts';
import { parseOptions, parseRpcTimeout, type WatchOptions } from './options.ts';
import { formatTable, isTerminal } from './reporter.ts';
import { runUntilStopped, type Target } from './run.ts';
import { saveEntries } from '../../operations/discovery/save.ts';
import type { Setup } from './session.ts';
import type { watchJson } from './json.ts';

/** `baton watch`: finds out what to watch, and watches it once or until it is stopped. */

const resolveSecret = resolveFromEnv(process.env);

/** A missing secret would otherwise show up as a vantage that does not respond. */
const checkSecrets = async (fleet: readonly MonitoredConfig[]): Promise<void> => {
  for (const { id, vantages } of fleet) {
    for (const { name, auth } of vantages) {
      await Promise.all(listReferences(auth).map(resolveSecret)).catch((cause: Error) => {
        throw new BatonError('ConfigInvalid', `${id}: vantage ${name}: ${cause.message}`, {
          cause,
          field: `${id}.vantages`,
          fix: 'Give the secret in an environment variable, and name that with env.',
        });
      });
    }
  }
};

const listFileWarnings = (fleet: readonly MonitoredConfig[]): string[] =>
  groupWarnings(fleet.map((config) => ({ id: config.id, warnings: listConfigWarnings(config) })));

const findTarget = async (
  output: Output,
  file: string | undefined,
  { rpc: urls = [], validator: queries = [], rpcTimeout, save, json }: WatchOptions,
): Promise<Target> => {
  if (urls.length === 0) {
    const fleet = await readFleet(file);
    const source = resolve(file ?? defaultFile);
    return { fleet, file: source, source, notes: [], warnings: listFileWarnings(fleet) };
  }
  const isLive = isTerminal() && !json;
  if (isLive) output.progress('Looking for the validator on the chain...');
  const warnings: string[] = [];
  const connect = createConnect({ clock, resolveSecret, urgent: true, policy: lookupPolicy });
  const entries = await discover(
    { clock, connect, monitors, warn: (message) => warnings.push(message) },
    {
      urls,
      queries,
      waitMs: save ? graceMs.saving : graceMs.watching,
      timeoutMs: parseRpcTimeout(rpcTimeout),
    },
  );
  if (save === undefined) {
    const fleet = parseFleet({ version: 1, validators: entries });
    const notes = isLive ? [`Add --save to keep this in ${defaultFile}.`] : [];
    return { fleet, file: null, source: entries.map(({ chain }) => chain), notes, warnings };
  }
  const savedFile = save === true ? defaultFile : save;
  const { fleet, notes } = await saveEntries(entries, savedFile);
  // Printed at once, because the file stays even if the watch cannot start.
  for (const note of notes) output.progress(note);
  warnings.push(...listFileWarnings(fleet));
  const source = resolve(savedFile);
  return { fleet, file: source, source, notes: isLive ? notes : [], warnings };
};

const readFiles = async (
  target: Target,
  { alerts }: WatchOptions,
): Promise<Setup & Pick<Target, 'warnings'>> => {
  const fleet = target.file === null ? target.fleet : await readFleet(target.file);
  await checkSecrets(fleet);
  const notifier = alerts === undefined ? undefined : await loadAlerts(alerts, clock);
  return { fleet, notifier, warnings: listFileWarnings(fleet) };
};

/**
 * Has the watches that already run on the saved file load it.
 * @returns a message for the user, or null if there is no such watch.
 */
const reloadRunning = async ({ file }: Target, { state }: WatchOptions): Promise<string | null> => {
  const { watches } = await findWatches(state === false ? undefined : state);
  const running = watches.filter((found) => found.file === file);
  for (const found of running) {
    const { problem } = await sendToWatch(found, { action: 'reload' });
    if (problem === null) continue;
    throw new BatonError('ConfigInvalid', `${file} is saved, but its watch reports: ${problem}`, {
      fix: 'Correct that, and run this command again.',
    });
  }
  return running.length === 0
    ? null
    : `The watch that already runs on ${file} has reloaded it, and keeps its own options.`;
};

const reportOnce = async (
  chains: Chains,
  fleet: readonly MonitoredConfig[],
  timeoutMs: DurationMs | undefined,
): Promise<CommandResult<typeof watchJson>> => {
  const validators = await watchOnce({ clock, chains }, fleet, timeoutMs);
  const levels = new Set(validators.map(({ level }) => level));
  const uncertain = levels.has('unknown') ? 'unknown' : 'healthy';
  const result = levels.has('critical') || levels.has('warning') ? 'problem' : uncertain;
  const codes = {
    healthy: exitCodes.done,
    problem: exitCodes.notFit,
    unknown: exitCodes.unreachable,
  };
  const lines = formatTable(validators, clock.epochMs());
  return { lines, styled: true, json: { result, validators }, exitCode: codes[result] };
};

/** @throws BatonError if the input is invalid. Once the watch runs, only a signal ends it. */
export const watch = async (
  output: Output,
  file: string | undefined,
  options: WatchOptions,
): Promise<CommandResult<typeof watchJson>> => {
  const { listen, timeoutMs } = parseOptions(file, options);
  const alerts = options.alerts === undefined ? undefined : await loadAlerts(options.alerts, clock);
  if (alerts && options.testAlert) return testAlerts(alerts, clock);
  const target = await findTarget(output, file, options);
  const message = options.save === undefined ? null : await reloadRunning(target, options);
  if (message !== null && !options.once && options.state !== false) {
    for (const warning of target.warnings) output.progress(warning);
    return { lines: [message], json: { event: 'note', atMs: clock.epochMs(), message } };
  }
  if (message !== null) output.progress(message);
  await checkSecrets(target.fleet);
  const chains = createWatchChains({ clock, resolveSecret });
  if (!options.once) {
    return runUntilStopped({ clock, chains, readFiles: () => readFiles(target, options) }, target, {
      ...options,
      alerts,
      listen,
    });
  }
  for (const warning of target.warnings) output.progress(warning);
  if (isTerminal() && !options.json) output.progress('Waiting for new blocks...');
  return reportOnce(chains, target.fleet, timeoutMs);
};
