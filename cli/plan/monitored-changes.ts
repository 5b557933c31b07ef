import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import { hashJson } from '../../core/canonical.ts';
import type { MonitoredConfig, ValidatorsFile } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { healthOwnerPrefix, homeVantage } from '../../core/watch/shard.ts';
import type { monitoredChangeKinds } from '../json/setup.ts';
import type { Context } from '../shared/context.ts';
import {
  diffFields,
  diffFromDefaults,
  formatFieldChange,
  requireNoUnknownFields,
  type FieldChange,
} from './fields.ts';

/** Compares the file's validators without nodes with what is stored. Writes nothing. */

export interface MonitoredChange {
  readonly validator: ValidatorId;
  /** `protect`: the file gives it nodes, so its enrolment replaces it. */
  readonly kind: (typeof monitoredChangeKinds)[number];
  /** Undefined for `kept` and `protect`. */
  readonly config: MonitoredConfig | undefined;
  readonly storedHash: string | null;
  readonly fields: readonly FieldChange[];
}

type ReadContext = Pick<Context, 'records'>;

const maxConcurrentReads = 20;

/** Otherwise a deleted block of YAML would end the protection of a validator that still signs. */
const requireUnprotected = async ({ records }: ReadContext, id: ValidatorId): Promise<void> => {
  if (!(await records.readConfig(id))) return;
  throw new BatonError(
    'ConfigInvalid',
    `${id} has no nodes in the file, but Baton protects it and holds its key; nothing was written`,
    {
      field: `${id}.nodes`,
      fix: `Put holder and nodes back. To stop failovers only, set policy.mode to watch. To end the protection: baton retire ${id}`,
    },
  );
};

const diffMonitored = async (
  context: ReadContext,
  config: MonitoredConfig,
  isListed: boolean,
): Promise<MonitoredChange> => {
  await requireUnprotected(context, config.id);
  const stored = await context.records.monitored.read(config.id);
  const common = { validator: config.id, config, storedHash: stored?.hash ?? null };
  if (stored) requireNoUnknownFields(stored.config);
  if (!stored || !isListed) return { ...common, kind: 'add', fields: diffFromDefaults(config) };
  return stored.hash === hashJson(config)
    ? { ...common, kind: 'unchanged', fields: [] }
    : { ...common, kind: 'change', fields: diffFields(stored.config, config) };
};

/** @throws BatonError ConfigInvalid if a protected validator has lost its nodes. */
export const diffAllMonitored = async (
  context: ReadContext,
  { validators, monitored = [] }: ValidatorsFile,
  fleet: readonly ValidatorId[],
): Promise<MonitoredChange[]> => {
  const listed = await context.records.monitored.list();
  const inFile = await mapAll(monitored, maxConcurrentReads, (config) =>
    diffMonitored(context, config, listed.includes(config.id)),
  );
  const withNodes = new Set([...fleet, ...validators.map(({ id }) => id)]);
  const gone = listed
    .filter((id) => !monitored.some((config) => config.id === id))
    .map((validator): MonitoredChange => {
      const kind = withNodes.has(validator) ? 'protect' : 'kept';
      return { validator, kind, config: undefined, storedHash: null, fields: [] };
    });
  return [...inFile, ...gone];
};

export const isPending = ({ kind }: MonitoredChange): boolean =>
  kind !== 'unchanged' && kind !== 'kept';

const headings: Readonly<Record<MonitoredChange['kind'], (id: string) => string>> = {
  add: (id) => `+ ${id}: monitor; it has no nodes, so Baton only alerts`,
  change: (id) => `~ ${id}: change`,
  unchanged: (id) => `= ${id}: unchanged`,
  kept: (id) => `  ${id}: not in this file; it is monitored until you run: baton retire ${id}`,
  protect: (id) => `~ ${id}: it gains nodes, and keeps its duty health and open alerts`,
};

export const formatMonitoredChange = ({ validator, kind, fields }: MonitoredChange): string[] => [
  headings[kind](validator),
  ...fields.map((field) => `  ${formatFieldChange(field)}`),
];

/** Null if the running Watch function monitors validators without nodes, or if that is unknown. */
export const findStackWarning = async (
  { records }: ReadContext,
  changes: readonly Pick<MonitoredChange, 'validator' | 'config'>[],
): Promise<string | null> => {
  if (!changes.some(({ config }) => config)) return null;
  const watcher = await records
    .readWatcher(homeVantage)
    .catch(logAndReturn('Reading the watcher', undefined));
  return watcher === undefined || watcher.owner.startsWith(healthOwnerPrefix)
    ? null
    : 'This stack is older than this program. It ignores validators without nodes, and sends no alert about them until you run: baton upgrade';
};
