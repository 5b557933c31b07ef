import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import type { NamedSite } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import type { StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import type { DiscoveredUnit, Discovery } from '../../../core/guard/discovery.ts';
import { explainUnsupported } from '../../../core/guard/unsupported-setups.ts';
import { readPath } from '../../../core/parse.ts';
import type { Context } from '../../operations/context.ts';
import {
  feeRecipients as feeRecipientsAnswer,
  type InstallAnswers,
} from '../../operations/draft/answers.ts';
import { proposeSocket, type GuardSettings } from '../../operations/draft/guard-settings.ts';
import type { GuardSubject } from '../../operations/init/guard-prompts.ts';
import { listUnitsWithKey } from './signers.ts';

/** Turns what the nodes show into answers. */

export interface Findings extends Discovery {
  /** From EC2, for an instance that it has described. */
  readonly stopLoss?: StopLoss | undefined;
}

export interface InspectableHost {
  /** @throws BatonError SetupFailed. */
  discover(chain: ChainConfig): Promise<Findings>;
}

export type OpenHost = (node: string, destination?: string) => InspectableHost;

/** The findings, or why SSH gave none. */
export type Inspection = Findings | BatonError;

export const noFindings: Discovery = { units: [], unreadUnits: [] };

/** validators.yaml names only what differs from the stack's own account and Region. */
const omitHome = ({ stackReader }: Context, { account, region }: NamedSite): NamedSite => ({
  ...(account !== undefined && stackReader.at({ account }) && { account }),
  ...(region !== undefined && stackReader.at({ region }) && { region }),
});

export const inspectHost = async (
  context: Context,
  host: InspectableHost,
  chain: ChainConfig,
): Promise<Inspection> => {
  try {
    const found = await host.discover(chain);
    return { ...found, site: found.site && omitHome(context, found.site) };
  } catch (error) {
    if (error instanceof BatonError) return error;
    throw error;
  }
};

const listUnknown = (settings: GuardSettings): string[] =>
  Object.entries(settings).flatMap(([field, value]) => {
    if (isRecord(value)) return listUnknown(value).map((inner) => `${field}.${inner}`);
    return value === null ? [field] : [];
  });

const omitUnknown = (settings: GuardSettings): GuardSettings =>
  Object.fromEntries(
    Object.entries(settings)
      .filter(([, value]) => value !== null)
      .map(([field, value]) => [field, isRecord(value) ? omitUnknown(value) : value]),
  );

const describeUnit = (found: DiscoveredUnit): string[] => {
  const { unit, name, user, home, isRunning, isInContainer, guard, feeRecipients, launches } =
    found;
  const verb = isRunning ? 'runs' : 'is set up to run';
  const manner = isInContainer ? 'as a container' : `as ${user ?? 'an unknown user'}`;
  const unknown = listUnknown({ ...guard, feeRecipients });
  return [
    `  ${unit} ${verb} ${name ?? 'the client'} ${manner}${home ? ` in ${home}` : ''}.`,
    ...(feeRecipients ? [`  Its fees go to ${formatList(feeRecipients)}.`] : []),
    ...(launches
      ? [
          `  Its guard's file will state what it launches, as seen now: ${JSON.stringify(launches)}.`,
        ]
      : []),
    ...(unknown.length > 0 ? [`  Baton could not find out ${formatList(unknown)}.`] : []),
  ];
};

export const describeInspection = (name: string, found: Inspection): string[] => {
  if (found instanceof BatonError) {
    return [`! Baton cannot inspect ${name}: ${found.message}`, `  ${found.fix}`];
  }
  const { id, units, unreadUnits } = found;
  const machine = id === null ? 'outside EC2, and has no id yet' : (id ?? 'an EC2 instance');
  return [
    `${name} is ${machine}.`,
    ...(units.length === 0
      ? ['  Baton recognizes no unit of the client.']
      : units.flatMap(describeUnit)),
    ...unreadUnits.map(({ unit }) => `  Baton cannot tell what ${unit} runs.`),
  ];
};

export const listCandidates = ({ units, unreadUnits }: Discovery): string[] =>
  [...units, ...unreadUnits.filter(({ isActive }) => isActive)].map(({ unit }) => unit);

/** Of several units without the key, even the only running one may belong to another validator. */
export const findOnlyUnit = (found: Discovery, chain: ChainConfig): string | undefined => {
  const [withKey, ...others] = listUnitsWithKey(found, chain).filter(({ isRunning }) => isRunning);
  if (withKey && others.length === 0) return withKey.unit;
  return listCandidates(found).length === 1 ? found.units[0]?.unit : undefined;
};

/** The fields of a guard's `chain` that belong to the validator, and not to one of its nodes. */
const listSharedFields = ({ kind, mode }: ChainConfig): string[] => {
  if (kind === 'near') return ['publicKey'];
  if (kind !== 'polkadot') return [];
  return mode === 'insert-key' ? ['sessionKeys', 'babeKey'] : ['witness'];
};

const readFeeRecipients = (chain: unknown): string[] | undefined => {
  const imported = readPath(chain, ['keymanager', 'proposers', 'default', 'feeRecipient']);
  return feeRecipientsAnswer.safeParse(readPath(chain, ['feeRecipients']) ?? [imported]).data;
};

/**
 * The answers that follow from a node's unit, and from the guard's file of another node.
 * @throws BatonError GuardRefused if Baton cannot protect that unit.
 */
export const toKnownAnswers = (
  { chain, sibling }: GuardSubject,
  { units }: Discovery,
  unit: string,
): InstallAnswers => {
  const found = units.find((candidate) => candidate.unit === unit);
  if (found?.unsupported) {
    const { cause, fix } = explainUnsupported(found.unsupported, unit);
    throw new BatonError('GuardRefused', `${cause}; nothing was written`, { fix });
  }
  const shared = Object.entries(sibling?.chain ?? {}).filter(([field]) =>
    listSharedFields(chain).includes(field),
  );
  return {
    unit,
    // A container sees only some folders, and a client that was not found may run in one.
    socket: found?.isInContainer === false ? proposeSocket(unit) : undefined,
    // A standby's own settings may be wrong, and the guard's list is what would reveal that.
    feeRecipients: sibling ? readFeeRecipients(sibling.chain) : (found?.feeRecipients ?? undefined),
    launches: found?.launches ?? undefined,
    guard: { ...omitUnknown(found?.guard ?? {}), ...Object.fromEntries(shared) },
  };
};
