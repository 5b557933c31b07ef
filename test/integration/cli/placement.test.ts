import { readFileSync } from 'node:fs';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { reservationMs } from '../../../core/failover/placement/capacity.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import type { BatchId, NodeId } from '../../../core/safety/ids.ts';
import { enrol, takeTerm, type Lease } from '../../../core/safety/lease.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { reservePlace } from '../../../functions/failover/reserve-place.ts';
import {
  alive,
  baton,
  batonText,
  client,
  enrolled,
  expectError,
  file,
  hub,
  leases,
  printedJson,
  records,
  started,
  text,
  useCli,
  writeValidators,
  errorText,
} from '../../support/cli/cli-harness.ts';
import {
  amber,
  attempt,
  birch,
  cedar,
  makeKeyFromSeed,
  proof,
  run,
  yaml,
} from '../../support/core.ts';
import { never } from '../../support/deps.ts';
import { daisy, formatNodes, makePlaced, type Nodes } from '../../support/placement.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const withNodes = (nodes: Nodes): object => ({ nodes: formatNodes(nodes) });
const placed: Nodes = { amber: { priority: 10, labels: { site: 'fra' } }, birch: { capacity: 1 } };

/** Stores validators as if other files had been applied. The first node is each one's holder. */
const storeFleet = async (
  fleet: Record<string, Nodes>,
  known: ValidatorConfig[] = [],
): Promise<ValidatorConfig[]> => {
  const configs = Object.entries(fleet).map(([id, nodes], index) => {
    const config = makePlaced(id, nodes);
    const { publicKey } = makeKeyFromSeed(Buffer.alloc(32, index));
    return { ...config, chain: { ...config.chain, publicKey } };
  });
  for (const config of configs) {
    await records().writeConfig(config);
    const holder = config.nodes[0]?.id as NodeId;
    await leases().mustWrite(
      enrol({ validator: config.id, holder, evidence: proof(), attempt: attempt('enrol') }),
    );
  }
  await records().writeFleet(configs.map(({ id }) => id));
  await records().machines.addNeighbours([...known, ...configs]);
  return configs;
};

const exclude = (node: NodeId, state: 'draining' | 'drained'): Promise<boolean> =>
  records().drains.update((record) => ({
    ...record,
    exclusions: [
      { node, drain: '1a2b3c4d5e6f' as BatchId, ...(state === 'drained' && { strictSinceMs: 1 }) },
    ],
  }));

describe('the fields in validators.yaml', () => {
  test('plan describes their changes, apply stores them, and undo takes them back', async () => {
    await enrolled(withNodes({ amber: {}, birch: {} }));
    const before = await records().readConfig(hub);
    const path = writeValidators(withNodes(placed));
    expect(await batonText('plan', path)).toBe(0);
    expect(linesWith(text, /^ {2}\+|^ {6}/)).toMatchSnapshot();
    expect(text).not.toMatch(/fence-test|!/);

    expect(await baton('apply', path, '--yes')).toBe(0);
    expect((await records().readConfig(hub))?.config.nodes).toMatchObject(Object.values(placed));
    expect(started).toEqual([]);
    expect(await baton('undo', 'hub-1', '--yes')).toBe(0);
    expect(await records().readConfig(hub)).toEqual(before);
  });

  test('init --add keeps them, and takes them for a new node', async () => {
    const path = writeValidators(withNodes(placed));
    const [node] = formatNodes({ cedar: { priority: 5, labels: { rack: '12' } } });
    const answers = file('answers.json', JSON.stringify({ node: { validator: hub, ...node } }));
    expect(await baton('init', '--add', '--answers', answers, '--out', path, '--yes')).toBe(0);
    expect(readFileSync(path, 'utf8')).toMatch(
      /priority: 10[^]*site: fra[^]*capacity: 1[^]*priority: 5[^]*rack: "12"/,
    );
  });

  test('are refused while the stack is of an earlier release', async () => {
    await enrolled(withNodes({ amber: {}, birch: {} }));
    await records().takeWatcher('home', { owner: '0123456789abcdef', plan: '' });
    const before = await records().readConfig(hub);
    await baton('apply', writeValidators(withNodes(placed)), '--yes');
    expectError({ code: 'ConfigInvalid', fix: expect.stringContaining('baton upgrade') as string });
    expect(await records().readConfig(hub)).toEqual(before);
  });

  test('a label that YAML reads as a number is refused with its position', async () => {
    const source = stringify(yaml(withNodes({ amber: { labels: { rack: 12 } }, birch: {} })));
    const line = source.split('\n').findIndex((entry) => entry.includes('rack')) + 1;
    expect(await baton('plan', file('validators.yaml', source))).not.toBe(0);
    expectError({
      code: 'ConfigInvalid',
      message: expect.stringMatching(`yaml:${line}:\\d+: hub-1: nodes.0.labels.rack `) as string,
    });
    expect(errorText()).toMatchSnapshot();
  });

  test('plan and doctor warn about validators from other files', async () => {
    await storeFleet({ other: { amber: { labels: { site: 'fra' } }, birch: { capacity: 4 } } });
    const path = await enrolled(withNodes(placed));
    expect(await baton('plan', path)).toBe(0);
    expect(printedJson['placement']).toMatchObject([
      { code: 'SpareTooSmall', machine: 'amber' },
      { code: 'CapacityConflict', machine: 'birch' },
    ]);
    await batonText('doctor');
    expect(linesWith(text, /warn +placement amber /)).toMatchSnapshot();
  });
});

describe('commands that predict a move', () => {
  test('show a full machine', async () => {
    await enrolled(withNodes(placed));
    await storeFleet({ other: { birch: {} } }, [makePlaced(hub, placed)]);
    alive([amber, birch]);
    await batonText('explain', 'policy', 'hub-1');
    expect(linesWith(text, 'capacity 1')).toMatchSnapshot();
    await records().takeWatcher('home', { owner: 'watch', plan: '' });
    await records().keepWatcher('home', { owner: 'watch', atMs: new VirtualClock().epochMs() });
    await batonText('status', 'hub-1');
    expect(linesWith(text, 'capacity 1')).toMatchSnapshot();
    await baton('drill', '--real', '--validator', 'hub-1', '--yes');
    expectError({ code: 'DrillRefused' });
    expect(errorText()).toMatchSnapshot();
    expect(started).toEqual([]);
  });

  test('show that only a failover may use a machine that is being drained', async () => {
    await enrolled();
    await exclude(birch, 'draining');
    alive([amber, birch]);
    await batonText('explain', 'gates', 'hub-1');
    expect(linesWith(text, /waived +waived +FAILS +drain birch/)).toMatchSnapshot();
    expect(text).toContain('ok      ok        FAILS       candidate');
  });
});

describe("TakeTerm's reservation", () => {
  const spare = (capacity: number): Nodes => ({ amber: {}, birch: { capacity }, cedar: {} });
  const reserve = async (
    config: ValidatorConfig | undefined,
    options: Partial<Plan> = {},
    deps = { records: records(), lease: leases(), clock: new VirtualClock() },
  ): Promise<string> => {
    if (!config) throw new Error('no such validator');
    const lease = (await leases().read(config.id)) as Lease;
    const plan = { ...lease, candidate: birch, ...options } as unknown as Plan;
    return reservePlace(deps, { config, plan, lease }, never).then(
      () => 'reserved',
      (error: Error) => `${error.name}: ${error.message}`,
    );
  };

  test('lets exactly as many simultaneous moves through as there are places', async () => {
    const ids = Array.from({ length: 16 }, (_, index) => `v${index}`);
    const configs = await storeFleet(Object.fromEntries(ids.map((id) => [id, spare(5)])));
    const results = await Promise.all(configs.map((config) => reserve(config)));
    expect(results.filter((result) => result === 'reserved')).toHaveLength(5);
    expect(results.filter((result) => result.startsWith('MachineUnavailable'))).toHaveLength(11);
  });

  test('uses the lowest capacity, and knows a machine under another id', async () => {
    const power = { kind: 'webhook', url: 'https://pdu.example/7', parameter: 'pdu' };
    const [first, second] = await storeFleet({
      a: { amber: {}, birch: { capacity: 9, power } },
      b: { amber: {}, daisy: { capacity: 1, power } },
    });
    expect(await reserve(second, { candidate: daisy })).toBe('reserved');
    expect(linesWith(await reserve(first), 'MachineUnavailable')).toMatchSnapshot();
  });

  test('can be repeated, and ends when the lease moves elsewhere', async () => {
    const [first, second] = await storeFleet({ a: spare(1), b: spare(1) });
    expect([await reserve(first), await reserve(first)]).toEqual(['reserved', 'reserved']);
    expect(linesWith(await reserve(second), 'MachineUnavailable')).toMatchSnapshot();
    const lease = (await leases().read(first?.id ?? hub)) as Lease;
    await leases().mustWrite(
      takeTerm(lease, { claim: run('other'), candidate: cedar, attempt: attempt('other') }),
    );
    expect(await reserve(second)).toBe('reserved');
  });

  test('of an execution that died expires', async () => {
    const [first, second] = await storeFleet({ a: spare(1), b: spare(1) });
    await reserve(first);
    const clock = new VirtualClock();
    vi.spyOn(clock, 'epochMs').mockReturnValue(epochMs(clock.epochMs() + reservationMs));
    expect(await reserve(second, {}, { records: records(), lease: leases(), clock })).toBe(
      'reserved',
    );
  });

  test("is not refused because of another validator's malformed item", async () => {
    const [first] = await storeFleet({ a: spare(1), b: spare(1), c: spare(1) });
    for (const pk of [itemKeys.config('b'), itemKeys.lease('c'), itemKeys.reservations(birch)]) {
      await client.send(new PutItemCommand({ TableName: 'baton', Item: { pk: { S: pk } } }));
    }
    expect(await reserve(first)).toBe('reserved');
  });

  test('reads only the orders and drains for a node without a capacity', async () => {
    const [first] = await storeFleet({ a: spare(1), b: spare(1) });
    const send = vi.spyOn(client, 'send');
    expect(await reserve(first, { candidate: cedar })).toBe('reserved');
    const keys = send.mock.calls.map(([{ input }]) => (input as { Key: { pk: object } }).Key.pk);
    expect(keys).toEqual([
      { S: itemKeys.lease('a') },
      { S: itemKeys.powerOrder(cedar) },
      { S: itemKeys.lastFenceCommand('a', cedar) },
      { S: itemKeys.drains() },
    ]);
  });

  test('refuses a machine that was drained after the plan, but never the holder', async () => {
    const [config] = await storeFleet({ a: { amber: {}, birch: {} } });
    await exclude(birch, 'draining');
    expect(linesWith(await reserve(config), 'MachineUnavailable')).toMatchSnapshot();
    expect(await reserve(config, { lastResort: true })).toBe('reserved');
    await exclude(birch, 'drained');
    expect(
      linesWith(await reserve(config, { lastResort: true }), 'MachineUnavailable'),
    ).toMatchSnapshot();
    await exclude(amber, 'drained');
    expect(await reserve(config, { candidate: amber })).toBe('reserved');
  });
});
