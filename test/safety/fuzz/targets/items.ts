import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { createHash } from 'node:crypto';
import { AlertTests } from '../../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../../adapters/aws/stores/approvals.ts';
import type { Table } from '../../../../adapters/aws/stores/items.ts';
import { LeaseStore } from '../../../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../../../adapters/aws/stores/records.ts';
import { restoreUnknownFields, listUnknownFields } from '../../../../core/other-builds.ts';
import { nodeId, term, validatorId } from '../../../../core/safety/ids.ts';
import { toAttribute, toItem, mutateItem, fromAttribute, type Item } from '../attributes.ts';
import * as check from '../check.ts';
import * as example from '../examples.ts';
import { preserves } from '../examples.ts';
import { mutate, type Plain } from '../mutate.ts';
import type { Random } from '../random.ts';
import {
  canary,
  ensure,
  ensureEqual,
  target,
  type Outcome,
  type Target,
  normalizeText,
} from '../target.ts';
import { isStoredConfig } from './validators-file.ts';

/** Fuzzes every kind of table item, read by the real adapters from a fake client. */

interface Input {
  readonly which: number;
  readonly item: Item;
}
interface Kind {
  readonly make: (random: Random) => Plain;
  /** Reads the item through the adapter. */
  readonly read: (table: Table, item: Item) => Promise<unknown>;
  readonly check: (value: unknown) => boolean;
  /** Converts the adapter's result back to its stored form. */
  readonly stored?: (found: unknown) => unknown;
  readonly withDefaults?: boolean;
  /** Recomputes derived fields after a mutation, so that the mutation itself is tested. */
  readonly repair?: (changed: unknown) => unknown;
}

const id = validatorId.parse(example.validator);
const node = nodeId.parse(example.amber);
const fakeTable = (
  respond: (input: Record<string, unknown>) => Record<string, unknown>,
): Table => ({
  table: 'baton',
  client: {
    send: async (command: { input: Record<string, unknown> }) => respond(command.input),
  } as unknown as Table['client'],
});

const run =
  (kinds: readonly Kind[]): Target<Input>['run'] =>
  async ({ which, item }): Promise<Outcome> => {
    const kind = kinds[which] as Kind;
    const found = await kind.read(
      fakeTable(() => ({ Item: { ...item, pk: { S: 'key' } } })),
      item,
    );
    const actual = kind.stored ? kind.stored(found) : found;
    const all = fromAttribute({ M: item })?.plain;
    // An ignored field may contain a type that no reader accepts, such as binary or a set.
    const ignored = Object.keys(item).filter((name) => !Object.hasOwn(actual as Plain, name));
    if (all === undefined && ignored.length + listUnknownFields(actual).length > 0) {
      check.assertValid(kind.check, structuredClone(actual), 'an item');
      return 'accepted';
    }
    ensure(all !== undefined, 'an item without a valid meaning was accepted');
    // If the adapter returns only part of the item, compare only that part.
    const expected = kind.stored
      ? Object.fromEntries(
          Object.entries(all as Plain).filter(([name]) => Object.hasOwn(actual as Plain, name)),
        )
      : all;
    if (kind.withDefaults) {
      ensure(
        preserves(restoreUnknownFields(actual), expected),
        'the value read is not the value stored',
      );
    } else {
      ensureEqual(
        normalizeText(restoreUnknownFields(actual)),
        normalizeText(expected),
        'the value read is not the value stored',
      );
    }
    // The clone drops the hidden fields that are preserved for another build.
    check.assertValid(kind.check, structuredClone(actual), 'an item');
    return 'accepted';
  };

const make =
  (kinds: readonly Kind[]): Target<Input>['make'] =>
  (random, valid) => {
    const which = random.below(kinds.length);
    const kind = kinds[which] as Kind;
    const plain = kind.make(random);
    if (valid) return { which, item: toItem(plain) };
    const mutated = random.once(3) ? plain : mutate(random, plain);
    const changed = kind.repair && !random.once(3) ? kind.repair(mutated) : mutated;
    const attribute = toAttribute(changed);
    const item = attribute.M ?? { value: attribute };
    return { which, item: changed === plain || random.once(4) ? mutateItem(random, item) : item };
  };

// A DynamoDB item is at most 400 KB.
const budgetMs = ({ item }: Input): number => Math.max(250, JSON.stringify(item).length / 1_600);

const itemTarget = (name: string, about: string, kinds: readonly Kind[]): Target =>
  target({ name, about, budgetMs, make: make(kinds), run: run(kinds) });

/**
 * An independent copy of how core serialises a configuration for hashing: JSON with sorted keys.
 */
const sorted = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, item]) => [key, sorted(item)]),
  );
};
const hashed = (config: unknown): string =>
  createHash('sha256')
    .update(JSON.stringify(sorted(config)))
    .digest('hex');

const transition = {
  transition: 'Settle',
  validator: id,
  attempt: 'x',
  expect: { absent: true },
  set: {},
  remove: [],
} as unknown as Parameters<LeaseStore['write']>[0];

const lease = itemTarget(
  'item-lease',
  'adapters/aws/stores/lease.ts read and write, adapters/aws/stores/items.ts',
  [
    {
      make: example.randomLease,
      read: (table) => new LeaseStore(table).read(id),
      check: check.isLease,
    },
    {
      make: example.randomLease,
      check: check.isLease,
      // A write never throws. An invalid item gives the outcome `unknown`.
      read: async (_, item: Item) => {
        const written = await new LeaseStore(
          fakeTable(() => ({ Attributes: { ...item, pk: { S: 'key' } as AttributeValue } })),
        ).write(transition);
        if (written.outcome === 'unknown') throw written.cause;
        ensure(written.outcome === 'done', 'a successful write was reported as refused');
        return written.outcome === 'done' ? written.lease : undefined;
      },
    },
  ],
);

const observations = (random: Random): Plain => ({
  east: random.pick(['signing', 'failing', 'halted', 'unobservable']),
  [`v${random.below(9)}`]: 'signing',
});
const isObservation = check.isOneOf('signing', 'failing', 'halted', 'unobservable');
const isObservations = (value: unknown): boolean =>
  value !== null &&
  typeof value === 'object' &&
  !Array.isArray(value) &&
  Object.values(value).every(isObservation);
const text = check.isText(0, Infinity);
const number = check.isFinite(-Infinity, Infinity);

const records: readonly Kind[] = [
  {
    make: (random) => ({
      samples: Array.from({ length: random.below(5) }, () => ({
        observations: observations(random),
      })),
      state: random.pick(['healthy', 'suspect', 'failing', 'halted', 'unobservable']),
      episode: random.hex(8),
      paged: random.once(2),
    }),
    read: (table) => createRecords(table).readWatch(id, 'east'),
    check: check.isShape({
      samples: check.isList(check.isShape({ observations: isObservations }), 0, 40),
      state: check.isOneOf('healthy', 'suspect', 'failing', 'halted', 'unobservable'),
      episode: check.isText(0, 40),
      paged: check.isBool,
    }),
  },
  {
    make: (random) => ({
      owner: random.hex(16),
      generation: random.below(99),
      round: random.below(99),
    }),
    read: (table) => createRecords(table).readWatcher('east'),
    check: check.isShape({
      owner: text,
      generation: check.isInt(-Infinity),
      round: check.isInt(-Infinity),
    }),
  },
  {
    make: (random) => ({
      by: 'x',
      reason: 'y',
      atMs: random.below(1e12),
      ...(random.once(2) ? { untilMs: random.below(1e12) } : {}),
    }),
    read: (table) => createRecords(table).readPause(id),
    check: check.isShape({
      by: text,
      reason: text,
      atMs: number,
      untilMs: check.maybe(check.isInt(0)),
    }),
  },
  {
    make: (random) => ({
      box: canary,
      dataKey: canary,
      ...(random.once(2) ? { publicKey: 'x' } : {}),
      ...(random.once(2) ? { watermark: example.randomWatermark(random) } : {}),
    }),
    read: (table) => createRecords(table).readVault(id),
    check: check.isShape({
      box: text,
      dataKey: text,
      publicKey: check.maybe(text),
      watermark: check.maybe(check.isWatermark),
    }),
  },
  {
    make: (random) => ({
      nonce: random.hex(32),
      ...(random.once(2) ? { commandId: 'c-1' } : {}),
      ...(random.once(2) ? { waitedMs: random.below(99_000) } : {}),
    }),
    read: (table) => createRecords(table).readFenceIntent(id, term.parse(2)),
    check: check.isShape({
      nonce: check.isHex(32),
      commandId: check.maybe(check.isText(0, 64)),
      waitedMs: check.maybe(number),
    }),
  },
  {
    make: (random) => ({
      failovers: Array.from({ length: random.below(20) }, (_, index) => ({
        execution: `e${index}`,
        atMs: index,
      })),
    }),
    read: (table) => createRecords(table).readHistory(id),
    stored: (failovers) => ({ failovers }),
    check: check.isShape({
      failovers: check.isList(check.isShape({ execution: text, atMs: number }), 0, 20),
    }),
  },
  {
    make: (random) => ({
      validators: Array.from({ length: random.below(4) }, (_, index) => `hub-${index}`),
    }),
    read: (table) => createRecords(table).readFleet(),
    stored: (validators) => ({ validators }),
    check: check.isShape({ validators: check.isList(check.isValidatorId, 0, 1_000) }),
  },
  {
    make: (random) => ({
      code: random.hex(8),
      sentAtMs: random.below(1e12),
      by: 'x',
      ...(random.once(2)
        ? { acknowledged: { code: random.hex(8), atMs: random.below(1e12), by: 'y' } }
        : {}),
    }),
    read: (table) => new AlertTests(table).read(),
    check: check.isShape({
      code: check.isHex(8),
      sentAtMs: check.isInt(0),
      by: check.isText(1, 2_048),
      acknowledged: check.maybe(
        check.isShape({ code: check.isHex(8), atMs: check.isInt(0), by: check.isText(1, 2_048) }),
      ),
    }),
  },
];

const config: readonly Kind[] = [
  {
    make: (random) => {
      const made = example.randomConfig(random);
      return { config: made, hash: hashed(made) };
    },
    read: (table) => createRecords(table).readConfig(id),
    withDefaults: true,
    repair: (changed) => {
      const made = (changed as Plain | null)?.['config'];
      return made !== null && typeof made === 'object'
        ? { ...(changed as Plain), hash: hashed(made) }
        : changed;
    },
    check: check.isShape({
      config: (value) => isStoredConfig(value) && (value as Plain)['id'] === example.validator,
      hash: check.isText(64, 64),
    }),
  },
];

export const itemTargets: readonly Target[] = [
  lease,
  itemTarget('item-report', 'records.readReport', [
    {
      make: example.randomReport,
      read: (table) => createRecords(table).readReport(id, node),
      check: check.isReport,
    },
  ]),
  itemTarget('item-approval', 'Approvals.read', [
    {
      make: example.randomApproval,
      read: (table, item) =>
        new Approvals(table).read(String(item['id']?.S).slice(0, 100), undefined),
      check: check.isApproval,
    },
  ]),
  itemTarget('item-config', 'records.readConfig', config),
  itemTarget(
    'item-records',
    'watch records, watchers, pauses, vaults, fence intents, history, fleet, alert test',
    records,
  ),
];
