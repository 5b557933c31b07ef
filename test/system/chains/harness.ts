import { join } from 'node:path';
import { durationMs } from '../../../core/safety/time.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import type { NodeDeps } from '../../../chains/shared/node/node.ts';
import type { Activation, Driver } from '../../../chains/interface/node/driver.ts';
import { NodeUnits } from '../../support/systemd/node-units.ts';
import { clock, sandboxFolder } from '../../support/virtual-time.ts';

/** One duty, as the server saw it. */
export interface Done {
  readonly node: string;
  /** Its slot or height. */
  readonly at: number;
}

export interface SwitchFacts {
  readonly conflicts: number;
  /** Slots or blocks between the last duty of the old holder and the first of the new one. */
  readonly gap: number;
  readonly newHolder: string;
  /** The first duty of the new holder. */
  readonly first: number;
}

/** Two nodes on a fake protocol server, for any chain. Its tests call `useVirtualTime`. */
export abstract class ChainHarness {
  readonly root = sandboxFolder;
  readonly never = new AbortController().signal;

  abstract key(): Buffer;
  /** Every duty, in order. */
  protected abstract done(): readonly Done[];
  /** Duties that two nodes both performed, or that contradict earlier ones. */
  abstract conflicts(): number;
  abstract head(): number;
  abstract close(): Promise<void>;

  /** What every driver needs from its machine. `home` is the node's folder. */
  protected nodeDeps(home: string, unit: string, units: NodeUnits, stopMs: number): NodeDeps {
    return {
      unit,
      stopMs: durationMs(stopMs),
      paths: { keyDir: join(home, 'run'), stateDir: join(home, 'state') },
      clock,
      units,
      run: runCommand,
      clearWatermark: () => undefined,
      startsWithoutKey: () => true,
    };
  }

  /** Activates a driver, by default with the validator's key and a watermark that is long past. */
  activate(driver: Driver, countDone: Partial<Activation> = {}): Promise<void> {
    return driver.activate(
      { key: this.key(), floor: { kind: 'slot', slot: 0 }, ...countDone },
      this.never,
    );
  }

  /** Whether the guard would start this client. */
  async mayStart(driver: Driver, isOpen = false): Promise<boolean | undefined> {
    return (await driver.health(isOpen, this.never)).client?.mayStart;
  }

  floor(margin: number): { kind: 'slot'; slot: number } {
    return { kind: 'slot', slot: this.head() + margin };
  }

  async until(is: () => boolean, timeoutMs = 20_000): Promise<void> {
    const ending = clock.timeout(durationMs(timeoutMs));
    while (!is()) await clock.sleep(durationMs(10), ending);
  }

  /** Waits for `count` new duties of a node. */
  async more(name: string, count: number): Promise<void> {
    const countDone = (): number => this.done().filter(({ node }) => node === name).length;
    const before = countDone();
    await this.until(() => countDone() >= before + count);
  }

  facts(from: string, to: string): SwitchFacts {
    const done = this.done();
    const last = done.findLast(({ node }) => node === from)?.at ?? 0;
    const first = done.find(({ node, at }) => node === to && at > last)?.at ?? Number.NaN;
    return {
      conflicts: this.conflicts(),
      gap: first - last - 1,
      first,
      newHolder: done.at(-1)?.node ?? '',
    };
  }
}

interface FakeNode {
  readonly up: boolean;
  readonly url: string;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * systemd's view of a fake node. A restarted node has a new port, and its configuration is updated
 * to match.
 */
export const createUnits = (unit: string, fake: FakeNode, node: { rpc: string }): NodeUnits =>
  new NodeUnits(unit, {
    get up() {
      return fake.up;
    },
    start: async () => {
      await fake.start();
      node.rpc = fake.url;
    },
    stop: () => fake.stop(),
  });
