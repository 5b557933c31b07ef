import { toPreparedConfig } from '../../../adapters/aws/stores/monitored-records.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { hashJson } from '../../../core/canonical.ts';
import {
  hasNodes,
  type MonitoredConfig,
  type ValidatorsFile,
} from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { hasStackFeature, type StackFeature, homeVantage } from '../../../core/watch/shard.ts';
import type { monitoredChangeKinds } from './json.ts';
import type { Context } from '../context.ts';
import {
  diffFields,
  diffFromDefaults,
  formatFieldChange,
  requireNoUnknownFields,
  type FieldChange,
} from './fields.ts';

/** Compares the validators that are not to be enrolled with what is stored. Writes nothing. */

export interface MonitoredChange {
  readonly validator: ValidatorId;
  /**
   * - `prepare`: it gains nodes, but is not enrolled.
   * - `unprepare`: it loses those nodes again.
   * - `protect`: its enrolment replaces it.
   */
  readonly kind: (typeof monitoredChangeKinds)[number];
  /** With nodes for a prepared validator. Undefined for `kept` and `protect`. */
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
  const before = toPreparedConfig(stored) ?? stored?.config;
  if (before) requireNoUnknownFields(before);
  if (!before || !isListed) {
    const kind = hasNodes(config) ? 'prepare' : 'add';
    return { ...common, kind, fields: diffFromDefaults(config) };
  }
  if (common.storedHash === hashJson(config)) return { ...common, kind: 'unchanged', fields: [] };
  const fields = diffFields(before, config);
  if (hasNodes(before) === hasNodes(config)) return { ...common, kind: 'change', fields };
  return { ...common, kind: hasNodes(config) ? 'prepare' : 'unprepare', fields };
};

/** @throws BatonError ConfigInvalid if a protected validator has lost its nodes. */
export const diffAllMonitored = async (
  context: ReadContext,
  { validators, monitored = [] }: Pick<ValidatorsFile, 'validators' | 'monitored'>,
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

export const isPrepared = ({ config }: Pick<MonitoredChange, 'config'>): boolean =>
  config !== undefined && hasNodes(config);

export const toMonitoredJson = (
  change: MonitoredChange,
): Pick<MonitoredChange, 'validator' | 'kind'> & { readonly prepared?: true } => ({
  validator: change.validator,
  kind: change.kind,
  ...(isPrepared(change) && { prepared: true }),
});

/** Without `--prepare`, the operator may have expected an enrolment. */
export const formatLeftPrepared = (changes: readonly MonitoredChange[]): string[] =>
  changes
    .filter(isPrepared)
    .map(
      ({ validator }) =>
        `${validator} stays prepared, because no key is sealed. To enrol it, first run: baton seal ${validator} --key-file FILE`,
    );

const headings: Readonly<Record<MonitoredChange['kind'], (id: string) => string>> = {
  add: (id) => `+ ${id}: monitor; it has no nodes, so Baton only alerts`,
  change: (id) => `~ ${id}: change`,
  unchanged: (id) => `= ${id}: unchanged`,
  kept: (id) => `  ${id}: not in this file; it is monitored until you run: baton retire ${id}`,
  protect: (id) => `~ ${id}: it is enrolled, and keeps its duty health and open alerts`,
  prepare: (id) => `+ ${id}: prepare; it keeps signing with its own key, and nothing can move`,
  unprepare: (id) => `~ ${id}: back to monitoring only; its nodes are removed from the stack`,
};

export const formatMonitoredChange = ({ validator, kind, fields }: MonitoredChange): string[] => [
  headings[kind](validator),
  ...fields.map((field) => `  ${formatFieldChange(field)}`),
];

/** True only if the running Watch function is known to predate the feature. */
export const isStackOlder = async (
  { records }: Pick<ReadContext, 'records'>,
  feature: StackFeature,
): Promise<boolean> => {
  const watcher = await records
    .readWatcher(homeVantage)
    .catch(logAndReturn('Reading the watcher', undefined));
  return watcher !== undefined && !hasStackFeature(watcher.owner, feature);
};

/** Null if the running Watch function monitors validators without nodes, or if that is unknown. */
export const findStackWarning = async (
  context: ReadContext,
  changes: readonly Pick<MonitoredChange, 'validator' | 'config'>[],
): Promise<string | null> => {
  if (!changes.some(({ config }) => config) || !(await isStackOlder(context, 'health')))
    return null;
  return 'The stack is older than this version of baton. It ignores validators without nodes, and sends no alert about them until you run: baton upgrade';
};
