import { expect } from 'vitest';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import { conditionsByCheck, listUnknownChecks } from '../../../core/health/checks.ts';
import {
  emptyHealthRecord,
  getKnownStatus,
  type HealthRecord,
} from '../../../core/health/record.ts';
import { summarizeHealth } from '../../../core/health/summary.ts';
import { makeConfig } from '../../support/core.ts';
import { readThrough } from '../../support/health-attempt.ts';
import { dayStartMs, type ScriptedFault, type SimulatedNetwork } from './network.ts';
import { isWithin, minutes } from './rpc-network.ts';

/**
 * Records the calls of a monitor's reading, and repeats the reading with each call alone failing in
 * each way. Every check must then give the same result, or be unknown.
 */

type Reply = Awaited<ReturnType<HttpRequest>>;

const toRpcReply = (fields: object): Reply => ({
  status: 200,
  text: JSON.stringify({ jsonrpc: '2.0', id: 'baton', ...fields }),
});

export const failures = {
  refused: () => ({ status: 403, text: '' }),
  hidden: () => ({ status: 404, text: '' }),
  throttled: () => ({ status: 429, text: '' }),
  'not offered': () => toRpcReply({ error: { code: -32601, message: 'Method not found' } }),
  slow: () => {
    throw new DOMException('The operation timed out', 'TimeoutError');
  },
  malformed: () => toRpcReply({ result: true, data: true }),
  truncated: () => ({ status: 200, text: '{"jsonrpc":"2.0","id":"ba' }),
} satisfies Record<string, () => Reply>;
export type Failure = keyof typeof failures;

/** A method or a route, with the parameter that selects what it reads. */
const nameCall = (url: URL, body: unknown): string => {
  const { method, params = [] } = (body ?? {}) as { method?: string; params?: unknown };
  if (method === undefined) {
    return (
      url.searchParams.get('path')?.replaceAll('"', '') ??
      url.pathname.replace(/\/(\d+|0x\w+)$/, '')
    );
  }
  const selector = method.startsWith('state_') ? /0x\w{64}|\w+_\w+/ : /votePubkey|jsonParsed/;
  return [method, ...(selector.exec(JSON.stringify(params)) ?? [])].join(' ');
};

/** The simulation computes each response only once. */
const freeze = (
  network: SimulatedNetwork,
  atMs: number,
  calls = new Set<string>(),
): HttpRequest => {
  const replies = new Map<string, Reply>();
  return async (url, { body }) => {
    calls.add(nameCall(url, body));
    const request = { path: url.pathname + url.search, body };
    const key = JSON.stringify(request);
    const reply = replies.get(key) ?? network.respond(request, atMs);
    replies.set(key, reply);
    return reply;
  };
};

export interface Scene {
  readonly network: SimulatedNetwork;
  readonly config: MonitoredConfig;
  readonly atMs: number;
  readonly record: HealthRecord;
  /** What the script says is wrong. A fallback may find that sooner than the usual call does. */
  readonly scripted: readonly ConditionType[];
}

/** Ordinary validators come first in a network. */
export const createScene = (network: SimulatedNetwork, fault?: ScriptedFault): Scene => {
  const validator = network.validators.find(({ id }) => id === (fault?.validator ?? id));
  if (!validator) throw new Error(`${network.name} lacks the validator of the fault`);
  const atMs = fault ? fault.fromMs + Math.max(0, ...Object.values(fault.expected)) : minutes(15);
  const config = {
    ...makeConfig(),
    chain: validator.chain,
    health: { mute: [], governance: true },
  };
  const scripted = network.faults
    .filter((entry) => entry.validator === validator.id)
    // The recent blocks still show the misses of a fault that has just ended.
    .filter(({ fromMs, untilMs }) =>
      isWithin({ fromMs, untilMs: (untilMs ?? Infinity) + minutes(3) }, atMs),
    )
    .flatMap(({ expected, allowed = [] }) => [
      ...(Object.keys(expected) as ConditionType[]),
      ...allowed,
    ]);
  return { network, config, atMs, record: emptyHealthRecord, scripted };
};

/** The same scene for a watch that has been running, for the conditions that need a history. */
export const addHistory = async (scene: Scene): Promise<Scene> => {
  let { record } = scene;
  for (const ago of [10, 8, 6, 5]) {
    const atMs = Math.max(0, scene.atMs - minutes(ago));
    const vantages = { east: freeze(scene.network, atMs) };
    record = await readThrough(scene.config, { vantages, record, nowMs: dayStartMs + atMs });
  }
  return { ...scene, record };
};

const listConditions = (
  { conditions }: HealthRecord,
  except: readonly ConditionType[] = [],
): string[] =>
  conditions
    .filter(({ type }) => type !== 'HealthUnknown' && !except.includes(type))
    .map(({ type, severity }) => `${type} ${severity}`)
    .sort();

const has = (record: HealthRecord, type: ConditionType): boolean =>
  record.conditions.some((condition) => condition.type === type);

const expectRightOrUnknown = (
  actual: HealthRecord,
  { scene, right, label }: { scene: Scene; right: HealthRecord; label: string },
): void => {
  const unknown = listUnknownChecks(actual.checks ?? {});
  const { level } = summarizeHealth({ ...scene, record: actual }, dayStartMs + scene.atMs);
  if (unknown.length > 0) expect.soft(level, label).not.toBe('ok');
  if (actual.reading === scene.record.reading) {
    expect.soft(unknown, label).toContain('status');
    expect.soft(listConditions(actual), label).toEqual(listConditions(scene.record));
    return;
  }
  const undecided = unknown.flatMap((name) => conditionsByCheck[name]);
  const early = scene.scripted.filter((type) => !has(right, type));
  expect
    .soft(listConditions(actual, [...undecided, ...early]), label)
    .toEqual(listConditions(right, undecided));
  expect.soft(actual.checks, label).toEqual({
    ...right.checks,
    ...Object.fromEntries(unknown.map((name) => [name, actual.checks?.[name]])),
  });
  if (!unknown.includes('status'))
    expect.soft(getKnownStatus(actual), label).toBe(getKnownStatus(right));
  // An unknown check neither ends an alert that still holds, nor raises one for a healthy validator.
  const ended = undecided.filter(
    (type) => has(scene.record, type) && has(right, type) && !has(actual, type),
  );
  expect.soft(ended, label).toEqual([]);
  if ([right, scene.record].every((record) => listConditions(record).length === 0)) {
    expect.soft(listConditions(actual, early), label).toEqual([]);
  }
};

/** @returns the right conditions, and for each call the checks that cannot run without it. */
export const failEachCall = async (
  scene: Scene,
  kinds: readonly Failure[],
): Promise<{ conditions: string[]; needs: Record<string, string> }> => {
  const { network, config, atMs, record } = scene;
  const read = (vantages: Record<string, HttpRequest>): Promise<HealthRecord> =>
    readThrough(config, { vantages, record, nowMs: dayStartMs + atMs });
  const calls = new Set<string>();
  const good = freeze(network, atMs, calls);
  const right = await read({ east: good });
  expect(right.reading?.atMs).toBe(dayStartMs + atMs);
  const needs: Record<string, string> = {};
  for (const call of [...calls]) {
    const failing =
      (kind: Failure): HttpRequest =>
      async (url, options, signal) =>
        nameCall(url, options.body) === call ? failures[kind]() : good(url, options, signal);
    for (const kind of kinds) {
      const actual = await read({ east: failing(kind) });
      expectRightOrUnknown(actual, { scene, right, label: `${call} ${kind}` });
      needs[call] ??=
        actual.reading === record.reading
          ? 'all'
          : listUnknownChecks(actual.checks ?? {}).join(', ');
    }
    const helped = await read({ east: failing('refused'), west: good });
    const label = `${call} refused, with a second vantage`;
    expect
      .soft(listUnknownChecks(helped.checks ?? {}), label)
      .toEqual(listUnknownChecks(right.checks ?? {}));
    expectRightOrUnknown(helped, { scene, right, label });
  }
  return { conditions: listConditions(right), needs };
};
