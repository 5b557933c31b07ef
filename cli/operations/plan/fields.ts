import { canonicalJson } from '../../../core/canonical.ts';
import { policy, type MonitoredConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { listUnknownFields } from '../../../core/other-builds.ts';
import { redactUrl } from '../../../core/config/vantage.ts';
import { timing } from '../../../core/safety/timing.ts';

/** Compares two configurations of a validator, field by field. */

export interface FieldChange {
  /** `+` added, `~` changed, `-` removed. */
  readonly op: '+' | '~' | '-';
  /** Nodes and vantages appear by name, not by index. */
  readonly path: string;
  /** As JSON, or null if the field is absent. For a new validator, `before` is the default. */
  readonly before: string | null;
  readonly after: string | null;
}

/** Lists whose order does not matter. Their entries are only added and removed. */
const setPaths = ['policy.approvers', 'policy.evidence'];

const getName = (item: unknown): string | undefined => {
  const name = (item as { name?: unknown } | null)?.name;
  return typeof name === 'string' ? name : undefined;
};

type Leaves = Map<string, string>;

/** Leaf values by path. Each entry of a set gets its own path, which includes its value. */
const flatten = (value: unknown, path = ''): Leaves => {
  const childPath = (key: string): string => (path === '' ? key : `${path}.${key}`);
  if (value === null || typeof value !== 'object') return new Map([[path, canonicalJson(value)]]);
  if (setPaths.includes(path)) {
    return new Map(
      (value as unknown[]).map((item) => [
        childPath(`[${canonicalJson(item)}]`),
        canonicalJson(item),
      ]),
    );
  }
  const entries = Array.isArray(value)
    ? value.map((item, index): [string, unknown] => [getName(item) ?? String(index), item])
    : Object.entries(value);
  return new Map(
    entries
      .filter(([, item]) => item !== undefined)
      .flatMap(([key, item]) => [...flatten(item, childPath(key))]),
  );
};

const withoutEntry = (path: string): string => path.replace(/\.\[.*\]$/s, '');

const byPath = (a: FieldChange, b: FieldChange): number => {
  if (a.path === b.path) return a.op < b.op ? 1 : -1;
  return a.path < b.path ? -1 : 1;
};

const toOperation = (before: string | null, after: string | null): FieldChange['op'] => {
  if (before === null) return '+';
  return after === null ? '-' : '~';
};

/** For display: removing one key shifts all later ones, which is no change to them. */
export const withoutShiftedKeys = <Field extends FieldChange>(
  fields: readonly Field[],
): Field[] => {
  const isKey = ({ path }: Field): boolean => path.startsWith('chain.publicKeys.');
  const old = new Set(fields.filter(isKey).map(({ before }) => before));
  const next = new Set(fields.filter(isKey).map(({ after }) => after));
  return fields.flatMap((field) => {
    if (!isKey(field)) return field;
    const before = next.has(field.before) ? null : field.before;
    const after = old.has(field.after) ? null : field.after;
    return before === after ? [] : { ...field, before, after, op: toOperation(before, after) };
  });
};

/** An endpoint's URL may hold a credential, and plans end up in the logs of pipelines. */
const redact = (path: string, value: string | null): string | null =>
  value !== null && /^(vantages|nodes)\.[^.]+\.url$/.test(path)
    ? JSON.stringify(redactUrl(String(JSON.parse(value))))
    : value;

const compare = (old: Leaves, next: Leaves): FieldChange[] =>
  [...new Set([...old.keys(), ...next.keys()])]
    .flatMap((key): FieldChange[] => {
      const before = old.get(key) ?? null;
      const after = next.get(key) ?? null;
      if (before === after) return [];
      const op = toOperation(before, after);
      return [
        { op, path: withoutEntry(key), before: redact(key, before), after: redact(key, after) },
      ];
    })
    .sort(byPath);

/** Every field that differs, sorted by path. */
export const diffFields = (before: MonitoredConfig, after: MonitoredConfig): FieldChange[] =>
  compare(flatten(before), flatten(after));

/** The fields of a new validator that differ from the defaults. */
export const diffFromDefaults = (config: MonitoredConfig): FieldChange[] => {
  const defaults = flatten({ policy: policy.parse({}), timing: timing.parse({}) });
  return compare(defaults, flatten(config))
    .filter(({ op }) => op !== '-')
    .map((change) => ({ ...change, op: '+' }));
};

const formatValue = (value: string | null): string => value ?? '(none)';

export const formatFieldChange = ({ op, path, before, after }: FieldChange): string =>
  op === '~'
    ? `~ ${path}: ${formatValue(before)} → ${formatValue(after)}`
    : `${op} ${path}: ${formatValue(op === '+' ? after : before)}`;

/**
 * A file for this version cannot express fields that a newer version has stored. Applying it would
 * drop them silently.
 */
export const requireNoUnknownFields = (config: MonitoredConfig): void => {
  const names = [...new Set(listUnknownFields(config))];
  if (names.length === 0) return;
  throw new BatonError(
    'LeaseInvalid',
    `${config.id}: a newer version of Baton stored its configuration, with ${names.join(', ').slice(0, 300)}`,
    {
      reason: 'UpgradeRequired',
      fix: 'Upgrade baton on this machine (docs/operations/maintenance.md#upgrade), or make the change with the newer version.',
    },
  );
};
