import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import {
  createSessionKeys,
  FakePolkadot,
  listKeys,
  sessionBlocks,
  type FakePolkadotNode,
} from '../../../test/system/chains/fakes/polkadot/server.ts';
import { replyTo } from '../../../test/system/chains/fakes/rpc-server.ts';
import { NodeUnits, type UnitProcess } from '../../../test/support/systemd/node-units.ts';
import type { Driver, Health } from '../../interface/node/driver.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';
import { node as nodeSchema, type PolkadotNode } from '../config.ts';
import { createPolkadotDriver } from './driver.ts';
import { toPlainLaunch } from '../../../test/support/guard/plain-launch.ts';

/** What a guard reports and allows while the stash's keys change. */

const unit = 'polkadot.service';
const never = new AbortController().signal;
const firstKeys = createSessionKeys('amber');

let root: string;
let clock: VirtualClock;
let chain: FakePolkadot;
let witness: FakePolkadotNode;

const call = createRpc(async ({ hostname }, { body }) => {
  const node = chain.nodes.find(({ name, up }) => up && `${name}.invalid` === hostname);
  if (!node) throw new Error('connection refused');
  const reply = replyTo(JSON.stringify(body), (method, params) =>
    node.answer(method, params as unknown[]),
  );
  return { status: 200, text: JSON.stringify(reply) };
});

const pass = async (blocks: number): Promise<void> => {
  for (let block = 0; block < blocks; block += 1) chain.tick();
  await clock.run(clock.sleep(durationMs(blocks * 6_000)));
};

class Machine {
  readonly node: FakePolkadotNode;
  readonly units: NodeUnits;
  readonly #process: UnitProcess;
  readonly #file: PolkadotNode;
  driver: Driver;
  #isOpen = false;

  /** Its file names the keys that it had first, as the files of earlier releases do. */
  constructor(name: string, settings: Partial<PolkadotNode> = {}) {
    const isShared = settings.mode === 'insert-key';
    const keys = isShared ? firstKeys : createSessionKeys(name);
    const node = chain.node({ name, keystore: join(root, name, isShared ? 'run' : 'keystore') });
    if (!isShared) node.keepAll(keys);
    node.up = true;
    const process = {
      up: true,
      start: async () => void (process.up = node.up = true),
      stop: async () => void (process.up = node.up = false),
    };
    this.node = node;
    this.#process = process;
    this.units = new NodeUnits(unit, process);
    this.#file = {
      kind: 'polkadot',
      mode: 'distinct-keys',
      stash: chain.stash,
      sessionKeys: keys.all,
      babeKey: keys.babe,
      rpc: `http://${name}.invalid`,
      witness: 'http://witness.invalid',
      ...settings,
    };
    this.driver = this.#createDriver();
  }

  #createDriver(): Driver {
    const home = join(root, this.node.name);
    return createPolkadotDriver({
      unit,
      stopMs: durationMs(3_000),
      paths: { keyDir: join(home, 'run'), stateDir: join(home, 'state') },
      clock,
      units: this.units,
      run: async () => ({ exitCode: 1, stdout: '' }),
      clearWatermark: () => undefined,
      readLaunch: async () => toPlainLaunch(`polkadot --keystore-path ${this.node.keystore}`),
      startsWithoutKey: () => true,
      call,
      chain: this.#file,
    });
  }

  async activate(): Promise<this> {
    const key = Buffer.from(JSON.stringify({ keys: listKeys(firstKeys) }));
    await clock.run(this.driver.activate({ key, floor: { kind: 'slot', slot: 0 } }, never));
    this.#isOpen = true;
    await this.check();
    return this;
  }

  async demote(): Promise<this> {
    await clock.run(this.driver.demote(never));
    this.#isOpen = false;
    return this;
  }

  crash(): Promise<void> {
    this.units.hasCrashed = true;
    return this.#process.stop('SIGKILL');
  }

  restartGuard(): Promise<this> {
    this.driver = this.#createDriver();
    return this.demote();
  }

  check(): Promise<Health> {
    return this.driver.health(this.#isOpen, never);
  }

  async readCode(): Promise<string | null> {
    return (await this.check()).distress?.code ?? null;
  }
}

const readCodes = (...machines: Machine[]): Promise<(string | null)[]> =>
  Promise.all(machines.map((machine) => machine.readCode()));

beforeEach(async () => {
  root = tempDirForTest('dot-');
  clock = new VirtualClock();
  chain = new FakePolkadot(firstKeys);
  witness = chain.node({ name: 'witness', keystore: join(root, 'witness') });
  witness.up = true;
  await pass(sessionBlocks + 5);
});

test.each([
  ['distinct-keys', undefined],
  ['insert-key', ['sessionKeys', 'babeKey']],
])('a file of mode %s without keys lacks %j', (mode, fields) => {
  const file = { kind: 'polkadot', mode, stash: chain.stash, rpc: 'http://amber.invalid' };
  expect(nodeSchema.safeParse(file).error?.issues.flatMap(({ path }) => path)).toEqual(fields);
});

test('a holder that has crashed, and may have lost its last vote, restarts only without its keys', async () => {
  const amber = await new Machine('amber', { mode: 'insert-key' }).activate();
  await amber.crash();
  expect(await amber.check()).toMatchObject({ stalled: true, client: { mayStart: false } });
  await amber.demote();
  expect(readdirSync(amber.node.keystore)).toEqual([]);
  expect((await amber.check()).client).toMatchObject({ mayHaveKey: false, mayStart: true });
});

describe('distinct keys', () => {
  let amber: Machine;
  let birch: Machine;
  beforeEach(async () => {
    amber = await new Machine('amber').activate();
    birch = await new Machine('birch').demote();
  });

  const chooseBirch = (): Promise<void> => {
    chain.setKeys(birch.node.rotate());
    return pass(2 * sessionBlocks);
  };

  test('the reports follow a move through its sessions, and no node is stopped', async () => {
    expect(await readCodes(amber, birch)).toEqual([null, null]);
    chain.setKeys(birch.node.rotate());
    for (const [blocks, wait] of [
      [1, '4 min'],
      [sessionBlocks, '2 min'],
    ] as const) {
      await pass(blocks);
      expect(await readCodes(amber, birch)).toEqual([null, 'KeysPending']);
      expect((await birch.check()).distress?.message).toEqual(wording('60', wait));
    }
    await pass(sessionBlocks);
    expect(await readCodes(amber, birch)).toEqual(['SessionKeysMissing', 'KeysActive']);
    await amber.demote();
    await birch.activate();
    expect(await readCodes(amber, birch)).toEqual([null, null]);
    expect([amber.node.up, birch.units.starts]).toEqual([true, 0]);
  });

  test('the old keys count until the new session is final', async () => {
    chain.finalityLimit = chain.finalized;
    await chooseBirch();
    expect(await birch.readCode()).toBe('KeysPending');
    expect((await amber.demote()).node.up).toBe(false);
  });

  test('a holder reports nothing during a rotation, and a demotion still stops it', async () => {
    chain.setKeys(amber.node.rotate());
    for (let session = 0; session < 3; session += 1) {
      await pass(sessionBlocks);
      expect(await readCodes(amber, birch)).toEqual([null, null]);
    }
    await amber.restartGuard();
    expect(amber.node.up).toBe(false);
    expect(await amber.check()).toMatchObject({
      distress: { code: 'StoppedWithKeys' },
      client: { mayStart: false },
    });
  });

  test.each(['responds', 'is loading', 'is syncing', 'refuses the RPC'])(
    'a former holder with the active keys must stop if it is started later and %s',
    async (state) => {
      await amber.demote();
      await pass(100);
      await amber.units.start(unit);
      amber.node.up = state !== 'is loading';
      amber.node.syncing = state === 'is syncing';
      amber.node.refusesUnsafe = state === 'refuses the RPC';
      expect((await amber.check()).client?.mayHaveKey).toBe(true);
    },
  );

  test('a former holder starts again once a witness shows that its keys are retired', async () => {
    await amber.demote();
    await chooseBirch();
    witness.peers = 0;
    expect((await amber.check()).client?.mayStart).toBe(false);
    witness.peers = 12;
    await pass(1);
    expect((await amber.check()).client?.mayStart).toBe(true);
  });

  test.each([
    ['are retired', false],
    ['are still active', true],
  ])(
    'a former holder starts at its old head while its keys %s; must stop: %s',
    async (_, mustStop) => {
      const oldHead = chain.height;
      await amber.crash();
      await (mustStop ? pass(2 * sessionBlocks) : chooseBirch());
      await amber.restartGuard();
      await amber.check();
      await amber.units.start(unit);
      amber.node.head.backTo(oldHead);
      expect((await amber.check()).client?.mayHaveKey).toBe(mustStop);
    },
  );

  test('a witness need not allow runtime calls', async () => {
    const answer = witness.answer.bind(witness);
    witness.answer = (method, params) =>
      answer(method === 'state_call' ? 'unknown' : method, params);
    await amber.demote();
    expect((await amber.check()).client?.mayStart).toBe(false);
    await chooseBirch();
    expect((await amber.check()).client?.mayStart).toBe(true);
  });

  test('a lagging node or witness does not make the active keys look retired', async () => {
    await chooseBirch();
    await birch.readCode();
    await birch.activate();
    for (const { head } of [birch.node, witness]) head.backTo(3);
    expect(await birch.readCode()).toBe('HealthUnknown');
    await birch.demote();
    expect([birch.node.up, (await birch.check()).client?.mayStart]).toEqual([false, false]);
  });

  test.each<[string, () => Machine]>([
    [
      'the whole keystore',
      () => {
        birch.node.keepAll(firstKeys);
        return birch;
      },
    ],
    [
      'one key',
      () => {
        birch.node.keep('gran', firstKeys.grandpa);
        return birch;
      },
    ],
    [
      'a keystore with keys that its guard never saw',
      () => {
        const rotated = amber.node.rotate();
        chain.setKeys(rotated);
        for (const keys of [firstKeys, rotated]) birch.node.keepAll(keys);
        return birch;
      },
    ],
    [
      'the keystore before it had a guard',
      () => {
        const cedar = new Machine('cedar');
        cedar.node.keepAll(firstKeys);
        return cedar;
      },
    ],
  ])('a standby that got a copy of %s is stopped, and stays so', async (_, copy) => {
    const standby = copy();
    await pass(2 * sessionBlocks);
    expect((await standby.check()).client?.mayHaveKey).toBe(true);
    await standby.restartGuard();
    expect([standby.node.up, (await standby.check()).client?.mayStart]).toEqual([false, false]);
  });

  test.each(listKeys(firstKeys).map(({ type }) => type))(
    'a standby without its %s key is not ready',
    async (lost) => {
      const keys = createSessionKeys('partial');
      for (const key of listKeys(keys))
        if (key.type !== lost) birch.node.keep(key.type, key.public);
      chain.setKeys(keys);
      for (const blocks of [1, sessionBlocks, sessionBlocks]) {
        await pass(blocks);
        expect(await birch.readCode()).toBe('SessionKeysMissing');
      }
    },
  );

  test('a standby that signs waits for finality after a restart, and needs no term', async () => {
    await chooseBirch();
    expect((await birch.check()).client?.mayHaveKey).toBe(false);
    await birch.units.restart(unit);
    expect((await birch.check()).client?.mayHaveKey).toBe(true);
    await birch.demote();
    const start = async (): Promise<void> => birch.driver.start?.(never);
    await expect(clock.run(start())).rejects.toThrow();
    await pass(15);
    await clock.run(start());
    expect(await birch.readCode()).toBe('KeysActive');
  });

  test('the wait for finality begins again if somebody has run the node meanwhile', async () => {
    await amber.demote();
    await pass(15);
    await amber.units.start(unit);
    await amber.check();
    await amber.units.stop(unit);
    await expect(amber.activate()).rejects.toThrow();
    await pass(20);
    expect((await amber.activate()).node.up).toBe(true);
  });

  test('a node that refuses the unsafe RPC is reported, and a demotion stops the holder', async () => {
    amber.node.refusesUnsafe = birch.node.refusesUnsafe = true;
    await pass(1);
    expect(await readCodes(amber, birch)).toEqual(['GuardRefused', 'GuardRefused']);
    expect((await amber.demote()).node.up).toBe(false);
  });

  test('a waiting validator belongs to the node whose keys it will enter the set with', async () => {
    chain.isElected = false;
    await pass(2 * sessionBlocks);
    expect(await readCodes(amber, birch)).toEqual([null, null]);
    chain.setKeys(birch.node.rotate());
    await pass(1);
    expect(await readCodes(amber, birch)).toEqual(['SessionKeysMissing', 'KeysActive']);
    chain.next = null;
    await pass(1);
    expect(await readCodes(amber, birch)).toEqual(['SetKeysNeeded', null]);
  });
});

test.each([
  ['amber', 'KeysInactive'],
  ['birch', 'OwnKey'],
] as const)(
  'with insert-key, after a rotation on %s the standby reports %s',
  async (name, code) => {
    const amber = await new Machine('amber', { mode: 'insert-key' }).activate();
    const birch = await new Machine('birch', { mode: 'insert-key' }).demote();
    chain.setKeys({ amber, birch }[name].node.rotate());
    await pass(sessionBlocks);
    expect(await readCodes(amber, birch)).toEqual([null, null]);
    await pass(sessionBlocks);
    expect(await readCodes(amber, birch)).toEqual(['KeysInactive', code]);
  },
);
