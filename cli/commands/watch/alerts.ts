import { hostname } from 'node:os';
import { parseAlertsFile } from '../../../adapters/alerts/alerts-file.ts';
import { selects, type Selection } from '../../../adapters/alerts/index.ts';
import { createNotifier, type Notifier } from '../../../adapters/alerts/notifier.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { formatList } from '../../../core/format.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { getScope } from '../../../core/alerts/scope.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import { readYaml } from '../../io/yaml.ts';
import type { watchJson } from './json.ts';

/** `--alerts` and `--test-alert`. */

const fix = 'docs/guides/alerts.md describes the file.';

/** @throws BatonError InputInvalid or ConfigInvalid. */
export const loadAlerts = async (file: string, clock: Clock): Promise<Notifier> => {
  const { env } = process;
  const text = readTextFile(file, { field: '--alerts', maxBytes: 100_000, fix });
  const settings = readYaml(text, file, (value) => parseAlertsFile(value, env));
  return createNotifier({ settings, clock, env });
};

export const describeAlerts = (notifier: Notifier | undefined): string => {
  if (!notifier) return 'No alerts are sent without --alerts.';
  const names = notifier.recipients.map(({ name }) => name).join(', ');
  return names === '' ? 'Only the heartbeat is sent.' : `Alerts go to ${names}.`;
};

/** A misspelt selection would otherwise lose alerts in silence. */
export const listRoutingWarnings = (
  notifier: Notifier | undefined,
  fleet: readonly MonitoredConfig[],
): string[] => {
  const recipients = notifier?.recipients ?? [];
  const scopes = fleet.map((config) => getScope(config));
  const isUnused = (selection: Selection): boolean =>
    !scopes.some((scope) => selects(selection, scope));
  const watchedChains = formatList([...new Set(scopes.map(({ chain }) => chain))]);
  const unused = recipients.flatMap(
    ({ name, selection: { validators = [], chains = [] } = {} }) => [
      ...validators
        .filter((id) => isUnused({ validators: [id] }))
        .map((id) => `The destination ${name} selects the validator ${id}, which is not watched.`),
      ...chains
        .filter((chain) => isUnused({ chains: [chain] }))
        .map(
          (chain) =>
            `The destination ${name} selects the chain ${JSON.stringify(chain)}, but the watched chains are: ${watchedChains}.`,
        ),
    ],
  );
  const unheard = scopes
    .filter((scope) => !recipients.some(({ selection = {} }) => selects(selection, scope)))
    .flatMap(({ validators = [] }) => validators);
  return recipients.length === 0 || unheard.length === 0
    ? unused
    : [...unused, `No destination receives the alerts of ${formatList(unheard)}.`];
};

export const testAlerts = async (
  { recipients, ping }: Notifier,
  clock: Clock,
): Promise<CommandResult<typeof watchJson>> => {
  const { signal } = new AbortController();
  const id = randomHex(16);
  const notice = {
    kind: 'test',
    test: id,
    subject: 'Baton: test alert',
    message: `This is a test from baton watch on ${hostname()}. Nothing is wrong. If it opened an incident, close that by hand.`,
  } as const;
  const results = recipients.map(async (recipient) => {
    const outcome = await recipient.deliver({ notice, id, atMs: clock.epochMs() }, signal);
    const delivered = outcome?.taken === true;
    const result = delivered ? 'delivered' : `failed: ${outcome?.how}`;
    const advice = outcome?.advice === undefined ? '' : `; ${outcome.advice}`;
    return { name: recipient.name, delivered, message: `${result}${advice}` };
  });
  const heartbeat = ping?.(signal).then((failure) => ({
    name: 'heartbeat',
    delivered: failure === null,
    message: failure === null ? 'delivered' : `failed: ${failure}`,
  }));
  const destinations = await Promise.all([...results, ...(heartbeat ? [heartbeat] : [])]);
  return {
    lines: destinations.map(({ name, message }) => `${name}: ${message}`),
    json: { destinations },
    exitCode: destinations.every(({ delivered }) => delivered)
      ? exitCodes.done
      : exitCodes.unreachable,
  };
};
