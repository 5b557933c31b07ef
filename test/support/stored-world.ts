import type { z } from 'zod';
import { AlertTests } from '../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../adapters/aws/stores/approvals.ts';
import { ExpiringItems } from '../../adapters/aws/stores/expiring-items.ts';
import { FenceTests } from '../../adapters/aws/stores/fence-tests.ts';
import { Limits } from '../../adapters/aws/stores/hourly-limit.ts';
import { itemKeys, type Table } from '../../adapters/aws/stores/items.ts';
import { LeaseStore } from '../../adapters/aws/stores/lease.ts';
import { Outbox } from '../../adapters/aws/stores/outbox.ts';
import { createRecords } from '../../adapters/aws/stores/records.ts';
import { RelayLog } from '../../adapters/aws/stores/relay-log.ts';
import { SlackThreads } from '../../adapters/aws/stores/slack-threads.ts';
import { TableCheck } from '../../adapters/aws/stores/table.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { quarantine } from '../../core/failover/fencing/quarantine.ts';
import { pauseRecord, type Pause } from '../../core/failover/limits/pause.ts';
import { approvalRecord } from '../../core/safety/approval.ts';
import { lease as leaseSchema, type Lease } from '../../core/safety/lease.ts';
import { nodeReport } from '../../core/safety/report.ts';
import type { ReportWithTable } from '../../core/safety/table-identity.ts';
import { amber, birch, makeConfig, makeLease, makeReport, v } from './core.ts';
import { MemoryTable, type Interceptor } from './memory-table.ts';
import { VirtualClock } from './virtual-clock.ts';

const reportKey = /^node#([^#]+)#([^#]+)$/;

/** The names by which `down` and `broken` select items. They also accept a single key. */
const itemGroups: Readonly<Record<string, RegExp>> = {
  dynamodb: /^/,
  description: /^$/,
  config: /^config#[^#]+$/,
  lease: /^lease#/,
  reports: reportKey,
  pause: /^pause#/,
  quarantine: /^quarantine#/,
  breaker: /^breaker#(suspicions|clearance)$/,
  limits: /^breaker#(starts|lifted)#/,
  approvals: /^approvals?#[^#]+$/,
  history: /^history#[^#]+$/,
  journal: /#attempts$|#outage#|#silent#|^bell$|^survey#/,
  votes: /^signed#/,
  watch: /^watch#[^#]+#[^#]+$/,
  watcher: /^watcher#/,
  threads: /^slack#/,
  'fence-tests': /^fence-test#/,
  'relay-log': /^relay$|^outbox#/,
};

const selects = (names: ReadonlySet<string>, key: string): boolean =>
  [...names].some((name) => itemGroups[name]?.test(key) ?? name === key);

/** The items under one prefix of the table, by the rest of their key. */
const viewItems = <T extends Record<string, unknown>>(
  table: MemoryTable,
  prefix: string,
  schema: z.ZodType<T>,
  set = (name: string, value: T): void => table.put(prefix + name, value),
) => {
  const get = (name: string): T | undefined => table.get(prefix + name, schema);
  const names = (): string[] =>
    [...table.items.keys()]
      .filter((key) => key.startsWith(prefix) && !key.includes('#', prefix.length))
      .map((key) => key.slice(prefix.length));
  return {
    get,
    set,
    entries: () => names().map((name) => [name, get(name) as T] as const),
    delete: (name: string) => table.delete(prefix + name),
    clear: () => names().forEach((name) => table.delete(prefix + name)),
  };
};

/**
 * The real stores on an in-memory table, in which hub-1 is enrolled. A test seeds and reads it through
 * `records` and `stores`, or through the synchronous accessors for the items that most tests change.
 * Faults apply only to the stores that a function gets.
 */
export class StoredWorld {
  readonly clock = new VirtualClock();
  readonly table = new MemoryTable();
  readonly limits: { maxPerHour: number; maxInFleet?: number } = { maxPerHour: 5 };
  readonly stores = this.#createStores(this.table.connect());
  readonly records = this.stores.records;
  /** The items and services that do not respond. */
  readonly down = new Set<string>();
  /** The items that are malformed. */
  readonly broken = new Set<string>();
  /** If true, the next transition of the lease takes effect but its response is lost. */
  loseReply = false;
  /**
   * The guards that are not running, as NODE or VALIDATOR/NODE. The sequence number of every other
   * report advances each second.
   */
  silent = new Set<string>([amber]);
  /** Validators whose guards were sent a wake-up signal. */
  readonly wakeUps: string[] = [];

  readonly reports = viewItems<ReportWithTable>(
    this.table,
    itemKeys.node(v, ''),
    nodeReport,
    (node, { rest, ...report }) => {
      void this.records.writeReport(report);
      if (rest) void this.records.writeRest(report, rest);
      else this.table.delete(itemKeys.rest(v, node));
    },
  );
  readonly quarantines = viewItems(this.table, itemKeys.quarantine(v, ''), quarantine);
  /** A record that is set becomes its validator's latest request. */
  readonly approvals = viewItems(
    this.table,
    itemKeys.approval(''),
    approvalRecord,
    (id, record) => {
      this.table.put(itemKeys.approval(id), record);
      this.table.put(itemKeys.approvals(record.validator), { open: id });
    },
  );

  #config = makeConfig();
  #threadWrites = 0;

  constructor() {
    this.setFleet([this.#config]);
  }

  /** Stores a validator that amber holds, with birch as a ready standby. */
  enrol(config: ValidatorConfig): void {
    const validator = config.id;
    this.table.put(itemKeys.lease(validator), makeLease({ validator }));
    void this.records.writeConfig(config);
    void this.records.writeVault(validator, { box: 'Ym94', dataKey: 'a2V5' });
    void this.records.writeReport(makeReport({ validator }));
    void this.records.writeReport(makeReport({ validator, node: birch, signing: false }));
  }

  /** Enrols these validators and lists no others. */
  setFleet(configs: readonly ValidatorConfig[]): void {
    for (const config of configs) this.enrol(config);
    this.table.put(itemKeys.fleet(), { validators: configs.map(({ id }) => id) });
  }

  get config(): ValidatorConfig {
    return this.#config;
  }

  set config(config: ValidatorConfig) {
    this.#config = config;
    void this.records.writeConfig(config);
  }

  /** Without the wake-up signal, which is no transition. */
  get lease(): Lease | undefined {
    const lease = this.table.get(itemKeys.lease(v), leaseSchema);
    delete lease?.call;
    return lease;
  }

  set lease(lease: Lease | undefined) {
    if (lease) this.table.put(itemKeys.lease(lease.validator), lease);
    else this.table.delete(itemKeys.lease(v));
  }

  get paused(): Pause | undefined {
    return this.table.get(itemKeys.pause(v), pauseRecord);
  }

  set paused(pause: Pause | undefined) {
    void (pause ? this.records.pause(v, pause) : this.records.resume(v));
  }

  /** Stores that this watcher began a round `ageMs` ago. */
  async recordRound(watcher = 'home', ageMs = 0): Promise<void> {
    await this.records.takeWatcher(watcher, { owner: 'w', plan: '' });
    await this.records.keepWatcher(watcher, { owner: 'w', atMs: this.clock.epochMs() - ageMs });
  }

  /** The stores of a new process. */
  protected connect() {
    return this.#createStores(this.table.connect(this.#intercept));
  }

  #createStores(table: Table) {
    return {
      lease: new LeaseStore(table),
      records: createRecords(table),
      approvals: new Approvals(table),
      limits: new Limits(table, this.limits.maxPerHour, this.limits.maxInFleet),
      tableCheck: new TableCheck(table),
      fenceTests: new FenceTests(table),
      expiringItems: new ExpiringItems(table),
      alertTests: new AlertTests(table),
      outbox: new Outbox(table),
      relayLog: new RelayLog(table),
      slackThreads: new SlackThreads({ table, randomHex: () => String((this.#threadWrites += 1)) }),
    };
  }

  readonly #intercept: Interceptor = ({ action, key, input }, serve) => {
    if (selects(this.down, key)) throw new Error('socket hang up');
    if (action === 'GetItem' && selects(this.broken, key)) {
      return { Item: { pk: { S: key }, version: { N: '9'.repeat(38) } } };
    }
    const response = serve();
    if (action === 'UpdateItem' && key.startsWith(itemKeys.lease(''))) {
      if (input['UpdateExpression'] === 'SET #call = :call') {
        this.wakeUps.push(key.slice(itemKeys.lease('').length));
      } else if (this.loseReply) {
        this.loseReply = false;
        throw new Error('socket hang up');
      }
    }
    if (!response.Item || !this.#isReporting(key)) return response;
    const seconds = Math.floor(this.clock.monotonicMs() / 1_000);
    const sequence = { N: String(Number(response.Item['sequence']?.N) + seconds) };
    return { Item: { ...response.Item, sequence } };
  };

  #isReporting(key: string): boolean {
    const [, validator, node] = reportKey.exec(key) ?? [];
    return node !== undefined && !this.silent.has(node) && !this.silent.has(`${validator}/${node}`);
  }
}
