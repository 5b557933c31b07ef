import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { TableCheck } from '../../../../adapters/aws/stores/table.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { failoverName } from '../../../../core/failover/execution-names.ts';
import { epochMs } from '../../../../core/safety/time.ts';
import { amber, birch, cedar, t } from '../../../support/core.ts';
import { createClients, type Serve } from '../cloud/clients.ts';
import { validator } from '../enrolment.ts';
import { tableName } from '../node/guard-run.ts';
import { Proc } from '../node/proc.ts';
import { getScenario } from '../scenarios.ts';
import { type Scenario, World } from '../world.ts';
import { Table } from '../cloud/table.ts';
import { connected } from '../cloud/network.ts';

/**
 * The lease table is restored as a new table while some nodes still use the old one, with the real
 * functions, guards and signers in virtual time. Both tables respond, as they do until the old one
 * is deleted.
 */

type Id = typeof amber;

const maxTries = 5;

class TwoTables {
  readonly world: World;
  readonly restored = new Table(() => undefined);
  /** Who uses the restored table: each guard by its machine, and all other callers together. */
  readonly moved = new Set<string>();
  /** Simulates a DynamoDB that gives both tables the same identity, which disables the check. */
  blind = false;

  constructor(options: Partial<Scenario>) {
    this.world = new World({
      seed: 1,
      scenario: { ...getScenario('switchover'), mode: 'auto', power: false, ...options },
    });
    this.world.faults.enabled = false;
    const serve: Serve = (action, input, { actor, arn }) => {
      const node = this.world.config.nodes.find(({ principal }) => principal === arn);
      const table = this.moved.has(node?.id ?? 'stack') ? this.restored : this.world.table;
      if (action === 'DescribeTable' && this.blind) {
        return { Table: { TableName: tableName, TableId: 'table-1' } };
      }
      return table.handle(action, input, actor, this.world.getWritableKeys(arn));
    };
    Object.assign(this.world, { services: { ...this.world.services, dynamo: serve } });
    for (const machine of this.world.machines.values()) machine.boot();
    this.world.chain.start();
  }

  async run(lengthMs: number, until: () => boolean = () => false): Promise<void> {
    const { scheduler } = this.world;
    await scheduler.run(scheduler.nowMs + lengthMs, until, () => {
      this.signers();
    });
  }

  /** The maximum number of nodes that could sign at the same time so far. */
  maxSigners = 0;
  signers(): string[] {
    const open = [...this.world.machines.values()]
      .filter((machine) => machine.canSign())
      .map(({ name }) => name);
    this.maxSigners = Math.max(this.maxSigners, open.length);
    return open;
  }

  /**
   * Moves the functions and operators to the restored table, and restarts these nodes' guards on
   * it.
   */
  move(nodes: readonly Id[]): void {
    this.moved.add('stack');
    for (const node of nodes) {
      this.moved.add(node);
      this.world.machine(node).killGuard();
    }
  }

  #starts = 0;
  /**
   * Runs a failover as an operator would, and retries until a standby has reported again.
   * @returns how it ended.
   */
  async failover(to?: Id): Promise<string> {
    for (let tries = 1; ; tries += 1) {
      const ended = await this.#failover(to);
      if (tries === maxTries || !ended.includes('ready')) return ended;
      await this.run(10_000);
    }
  }

  async #failover(to?: Id): Promise<string> {
    const { world } = this;
    const context = world.operators.createContext(
      'arn:aws:sts::123456789012:assumed-role/requester/robin',
    );
    const name = failoverName({
      validator,
      term: t(1),
      episode: `restored-${(this.#starts += 1)}`,
    });
    const cause = { kind: 'operator', by: 'robin', reason: 'By hand.' };
    const started = context.workflow.start({
      name,
      input: { validator, kind: 'failover', cause, ...(to === undefined ? {} : { to }) },
    });
    started.catch(() => undefined);
    await this.run(120_000, () => world.states.executions.has(name) && !world.states.running);
    const found = world.states.executions.get(name);
    if (found?.status === 'SUCCEEDED') return 'SUCCEEDED';
    const { sentence: message } = (found?.at?.variables['assessment'] ?? {}) as {
      sentence?: string;
    };
    return `${found?.error}: ${message}`;
  }

  async adopt(): Promise<void> {
    const { scheduler, wire, services } = this.world;
    const proc = new Proc(scheduler, 'person', { rate: 1, aheadMs: 0 });
    const { dynamo } = createClients(wire, services, {
      proc,
      actor: 'custodian',
      arn: 'custodian',
      timeoutMs: 4_000,
      line: () => connected,
    });
    const id = (
      this.restored.handle('DescribeTable', {}, 'test', null) as { Table: { TableId: string } }
    ).Table.TableId;
    let done = false;
    void new TableCheck({ client: dynamo, table: tableName })
      .adopt(
        { table: id, validators: [validator], without: [], by: 'sam', atMs: epochMs(1) },
        undefined,
      )
      .then((written) => (done = written));
    await this.run(5_000, () => done);
    expect(done).toBe(true);
  }
}

const lapsed = { evidence: ['relinquished', 'lapsed'] } satisfies Partial<Scenario>;
const config = ({ world }: TwoTables): ValidatorConfig => world.config;

/**
 * amber signs, the backup is made, and birch takes over. Then the stack, amber and cedar move to
 * the restored table, while birch still signs under the old one.
 */
const oneFailoverSince = async (blind: boolean): Promise<TwoTables> => {
  const two = new TwoTables({ nodes: 3 });
  two.blind = blind;
  await two.run(5_000);
  const copy = two.world.table.copy();
  expect(await two.failover(birch)).toBe('SUCCEEDED');
  expect(two.signers()).toEqual(['birch']);
  two.restored.restore(copy, 1);
  two.move([amber, cedar]);
  await two.run(45_000);
  expect(two.maxSigners).toBe(1);
  return two;
};

describe('three nodes, with one failover since the backup', () => {
  test('no key is released while the signing node uses the old table', async () => {
    const two = await oneFailoverSince(false);
    expect(await two.failover(cedar)).toBe(
      'Refused: The table was restored from a copy, and nobody has adopted it for hub-1.',
    );
    await two.adopt();
    expect(await two.failover(cedar)).toBe(
      `Refused: birch (${birch}) is not known to use this table: its guard uses another table, and may sign under a lease there.`,
    );
    expect(two.signers()).toEqual(['birch']);
    expect(two.maxSigners).toBe(1);
  });
  test('once it uses the restored table too, one command gives a new term above all that were seen', async () => {
    const two = await oneFailoverSince(false);
    await two.adopt();
    two.move([birch]);
    await two.run(45_000);
    expect(two.signers()).toEqual([]);
    expect(await two.failover(cedar)).toBe('SUCCEEDED');
    expect(two.signers()).toEqual(['cedar']);
    expect(two.maxSigners).toBe(1);
    expect(two.restored.items.get(itemKeys.lease(validator))?.['term']?.N).toBe('3');
  });
  test('control: two nodes sign if the tables cannot be distinguished', async () => {
    const two = await oneFailoverSince(true);
    await two.failover(cedar);
    expect(two.signers()).toEqual(['birch', 'cedar']);
  });
});

describe('two nodes, where a lapse may prove a fence', () => {
  const split = async (blind: boolean): Promise<TwoTables> => {
    const two = new TwoTables({ nodes: 2, ...lapsed });
    two.blind = blind;
    await two.run(5_000);
    two.restored.restore(two.world.table.copy(), 1);
    two.move([birch]);
    await two.run(45_000);
    return two;
  };
  test('a lapse proves nothing about a holder that reads another table', async () => {
    const two = await split(false);
    await two.adopt();
    expect(await two.failover()).toContain(
      `Refused: amber (${amber}) is not known to use this table`,
    );
    expect(two.signers()).toEqual(['amber']);
    expect(two.maxSigners).toBe(1);
  });
  test('control: two nodes sign if the tables cannot be distinguished', async () => {
    const two = await split(true);
    await two.failover();
    expect(two.signers()).toEqual(['amber', 'birch']);
  });
});

test('stopping the holder releases no key, because after a restart it would sign under the old table', async () => {
  const two = new TwoTables({ nodes: 2 });
  await two.run(5_000);
  two.restored.restore(two.world.table.copy(), 1);
  two.move([birch]);
  await two.run(45_000);
  await two.adopt();
  expect(await two.failover()).toContain(
    `Refused: amber (${amber}) is not known to use this table`,
  );
  await two.run(60_000);
  expect([two.signers(), two.maxSigners]).toEqual([['amber'], 1]);
});

describe('a careful restore', () => {
  test.each([1, 2] as const)(
    'ends with the same holder signing in a new term, with %i nodes',
    async (nodes) => {
      const two = new TwoTables({ nodes: 2 });
      if (nodes === 1) config(two).nodes.splice(1);
      await two.run(5_000);
      const copy = two.world.table.copy();
      await two.run(20_000);
      for (const machine of two.world.machines.values()) machine.pullPlug();
      two.restored.restore(copy, 1);
      two.move([amber, birch]);
      for (const machine of two.world.machines.values()) machine.boot();
      await two.run(45_000);
      expect(two.signers()).toEqual([]);
      await two.adopt();
      expect(await two.failover(amber)).toBe('SUCCEEDED');
      expect(two.signers()).toEqual(['amber']);
      expect(two.maxSigners).toBe(1);
    },
  );
});
