import { hostname } from 'node:os';
import { parseAlertsFile } from '../../../adapters/alerts/alerts-file.ts';
import { createNotifier, type Notifier } from '../../../adapters/alerts/notifier.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import { parseYaml } from '../../io/yaml.ts';
import type { watchJson } from './json.ts';

/** `--alerts` and `--test-alert`. */

const fix = 'docs/guides/alerts.md describes the file.';

const readAlertsFile = (file: string): unknown =>
  parseYaml(readTextFile(file, { field: '--alerts', maxBytes: 100_000, fix }), file);

/** @throws BatonError InputInvalid or ConfigInvalid. */
export const loadAlerts = async (file: string, clock: Clock): Promise<Notifier> => {
  const { env } = process;
  const settings = await parseAlertsFile(readAlertsFile(file), { file, env });
  return createNotifier({ settings, clock, env });
};

export const describeAlerts = (notifier: Notifier | undefined): string => {
  if (!notifier) return 'No alerts are sent without --alerts.';
  const names = notifier.recipients.map(({ name }) => name).join(', ');
  return names === '' ? 'Only the heartbeat is sent.' : `Alerts go to ${names}.`;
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
