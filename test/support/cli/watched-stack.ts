import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { setMaxListeners } from 'node:events';
import { BatchReads } from '../../../adapters/aws/stores/batch.ts';
import type { Table } from '../../../adapters/aws/stores/items.ts';
import { createRecords, type Records } from '../../../adapters/aws/stores/records.ts';
import type { Send } from '../../../adapters/os/http-client.ts';
import { createChains, createConnect, type Chains } from '../../../chains/queries/index.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { durationMs, epochMs, type Clock } from '../../../core/safety/time.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import { survey } from '../../../functions/survey/survey.ts';
import { watch } from '../../../functions/watch/watch.ts';
import { keysIn, type Call, type Input } from '../../safety/sim/cloud/clients.ts';
import { Table as SimulatedTable } from '../../safety/sim/cloud/table.ts';
import { dayStartMs, type SimulatedNetwork } from '../../system/watch/network.ts';
import { makeLease, makeReport } from '../core.ts';
import { FakeWorld } from '../deps.ts';
import { createFakeMetrics } from '../aws/fake-metrics.ts';

/** The Watch and Survey functions on their schedules, over the simulator's table. */

const minuteMs = 60_000;
const watchTimeoutMs = 120_000;

export class WatchedStack {
  /** Supplies the workflow and the default chain. */
  readonly world = new FakeWorld();
  readonly table = new SimulatedTable(() => undefined);
  readonly notices: Notice[] = [];
  /** Every call to the table, with the function that made it as `actor`. */
  readonly calls: Call[] = [];
  /** For the test itself. */
  readonly records: Records;
  readonly clock: Clock;
  chains: Chains;
  /** The events that the schedules send to Watch each minute. */
  watchers: Parameters<typeof watch>[0][] = [{}];
  /** Runs before each call of a function to the table, and may throw or wait. */
  beforeCall: (action: string, keys: readonly string[]) => Promise<void> | void = () => undefined;
  /** Returns whether the topic accepts the notice. */
  publish: (notice: Notice) => Promise<boolean> | boolean = () => true;
  readonly #invocations: Promise<unknown>[] = [];
  readonly #controller = new AbortController();

  /** @param options.fromMs the time of the network's day at which the stack starts. */
  constructor({ network, fromMs = 0 }: { network?: SimulatedNetwork; fromMs?: number } = {}) {
    const { clock } = this.world;
    this.clock = {
      epochMs: () => epochMs(dayStartMs + fromMs + clock.monotonicMs()),
      monotonicMs: () => clock.monotonicMs(),
      sleep: (length, signal) => clock.sleep(length, signal),
      timeout: (length) => clock.timeout(length),
    };
    setMaxListeners(0, this.#controller.signal);
    this.records = createRecords(this.#connect('test'));
    this.chains = network ? this.#connectNetwork(network) : this.world.deps().chains;
  }

  async add(...configs: readonly MonitoredConfig[]): Promise<void> {
    const { records } = this;
    for (const config of configs) {
      if (hasNodes(config)) {
        await records.writeConfig(config);
        await records.writeFleet([config.id]);
      } else {
        await records.monitored.write(config, { over: null, atMs: this.clock.epochMs() });
        await records.monitored.addToList([config.id]);
      }
    }
  }

  /** The last invocations keep running, until the next call takes over from them. */
  async run(minutes: number): Promise<void> {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const input of this.watchers) {
        const endMs = this.clock.monotonicMs() + watchTimeoutMs;
        const remainingMs = (): number => endMs - this.clock.monotonicMs();
        const invocation = watch(input, this.deps('Watch'), this.#controller.signal, remainingMs);
        this.#invocations.push(invocation);
      }
      await this.world.clock.run(this.clock.sleep(durationMs(minuteMs)), Infinity);
    }
  }

  /** Waits for the running invocations. @throws if any invocation has failed. */
  async finish(): Promise<void> {
    await this.world.clock.run(Promise.all(this.#invocations), Infinity);
  }

  /** @returns the metrics by name. */
  async survey(): Promise<Record<string, number>> {
    const metrics = createFakeMetrics();
    const deps = { ...this.deps('Survey'), metrics };
    await this.world.clock.run(
      survey({}, deps, this.#controller.signal, () => 50_000),
      Infinity,
    );
    const entries = metrics.figures.map((figure) => figure.split(' '));
    return Object.fromEntries(entries.map(([name = '', value]) => [name, Number(value)]));
  }

  /** The dependencies of a new process of this function. All guards are alive. */
  deps(actor: string): Deps {
    const deps = this.world.deps();
    const table = this.#connect(actor);
    const records = createRecords(
      actor === 'Watch' ? { ...table, batch: new BatchReads(table) } : table,
    );
    records.readReport = async (validator, node) => {
      const sequence = this.clock.monotonicMs() + 1;
      return makeReport({ validator, node, sequence, signing: node === this.world.lease?.holder });
    };
    const send = async (notice: Notice): Promise<boolean> =>
      (await this.publish(notice)) && this.notices.push(notice) > 0;
    return {
      ...deps,
      clock: this.clock,
      chains: this.chains,
      records,
      lease: {
        ...deps.lease,
        read: async (validator) => makeLease({ ...this.world.lease, validator }),
      },
      notify: { send },
    };
  }

  #connect(actor: string): Table {
    const send = async (command: { input: Input }): Promise<unknown> => {
      const action = command.constructor.name.replace(/Command$/, '');
      const { input } = command;
      if (actor !== 'test') {
        this.calls.push({ service: 'dynamo', action, input, actor, arn: '' });
        await this.beforeCall(action, keysIn(input));
      }
      return this.table.handle(action, input, actor, null);
    };
    return { client: { send } as unknown as DynamoDBClient, table: 'baton' };
  }

  #connectNetwork(network: SimulatedNetwork): Chains {
    const send: Send = async ({ url, body }) => {
      const path = `${url.pathname}${url.search}`;
      const parsed: unknown = body === undefined ? undefined : JSON.parse(body);
      return network.respond({ path, body: parsed }, this.clock.epochMs() - dayStartMs);
    };
    return createChains(
      createConnect({ clock: this.clock, resolveSecret: resolveFromEnv({}), send }),
    );
  }
}
