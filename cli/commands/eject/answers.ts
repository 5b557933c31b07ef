import { z } from 'zod';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { regionName } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import {
  listEndpointWarnings,
  promptLookup,
  type LookupDeps,
} from '../../operations/discovery/lookup.ts';
import { prompt, withBackNavigation, type Terminal } from '../../io/prompt.ts';
import { discover, graceMs, type Entry } from '../../operations/discovery/discover.ts';
import { toVantages } from '../../operations/discovery/endpoint.ts';
import type { DeploySettings } from './samconfig.ts';

/** The four answers that a new stack needs, from options or from the terminal. */

export interface AnswerOptions {
  readonly region?: string;
  readonly stack?: string;
  readonly email?: string;
  readonly rpc?: readonly string[];
  readonly validator?: readonly string[];
}

export interface Answers extends DeploySettings {
  readonly entries: readonly Entry[];
}

export interface AnswerDeps {
  readonly lookup: LookupDeps;
  readonly findProfileRegion: () => Promise<string | undefined>;
  readonly warn: (line: string) => void;
}

const email = z.email('expected an email address, such as ops@example.com').max(254);
const stackName = z
  .string()
  .regex(/^[A-Za-z][A-Za-z0-9-]{0,46}$/, 'expected a letter, then up to 46 letters, digits or -');

const parseOption = <S extends z.ZodType<string>>(
  schema: S,
  value: string | undefined,
  what: string,
): string | undefined =>
  value === undefined
    ? undefined
    : parseWith(schema, value.trim(), { what, code: 'InputInvalid', fix: 'baton eject --help' });

const parseSettings = (options: AnswerOptions): DeploySettings => ({
  region: parseOption(regionName, options.region, '--region'),
  stack: parseOption(stackName, options.stack, '--stack'),
  email: parseOption(email.or(z.literal('')), options.email, '--email'),
});

const listWarnings = (
  { lookup }: AnswerDeps,
  { rpc = [] }: AnswerOptions,
): Promise<readonly string[]> => listEndpointWarnings(lookup, toVantages(rpc));

/** @throws BatonError if an option is invalid, or the validator is not found. */
export const readAnswers = async (deps: AnswerDeps, options: AnswerOptions): Promise<Answers> => {
  const settings = parseSettings(options);
  const { rpc: urls, validator: queries } = options;
  if (urls === undefined && queries === undefined) return { ...settings, entries: [] };
  if (urls === undefined || queries === undefined) {
    const message = urls ? '--rpc needs --validator' : '--validator needs --rpc';
    throw new BatonError('InputInvalid', message, {
      fix: 'Give both: --rpc URL --validator ADDRESS-OR-NAME',
    });
  }
  for (const warning of await listWarnings(deps, options)) deps.warn(warning);
  const entries = await discover(
    { ...deps.lookup, warn: (message) => deps.warn(`! ${message}`) },
    { urls, queries, waitMs: graceMs.saving },
  );
  return { ...settings, entries };
};

const promptRegion = (terminal: Terminal, fallback: string | undefined): Promise<string> =>
  prompt(terminal, {
    field: 'region',
    help: 'The stack runs in one AWS Region. Choose one apart from your validators, so that one outage cannot hit both.',
    text: 'Region of the stack',
    schema: regionName,
    fallback,
    read: (line) => line.toLowerCase(),
  });

const promptEmail = (terminal: Terminal): Promise<string> =>
  prompt(terminal, {
    field: 'email',
    help: 'Alerts go to this address, once you have confirmed the email that AWS sends. Enter skips it.',
    text: 'Alert email',
    schema: email.or(z.literal('')),
  });

/** Asks for each answer that no option gives. */
export const promptAnswers = async (
  terminal: Terminal,
  deps: AnswerDeps,
  options: AnswerOptions,
): Promise<Answers> => {
  const given = parseSettings(options);
  for (const warning of await listWarnings(deps, options)) deps.warn(warning);
  const profileRegion = await deps
    .findProfileRegion()
    .catch(logAndReturn('Reading the Region of the AWS profile', undefined));
  return withBackNavigation(terminal, async (replaying) => ({
    stack: given.stack,
    region: given.region ?? (await promptRegion(replaying, profileRegion)),
    email: given.email ?? (await promptEmail(replaying)),
    entries: await promptLookup(replaying, deps.lookup, {
      urls: options.rpc,
      queries: options.validator,
      ifSkipped: 'Enter skips it.',
    }),
  }));
};
