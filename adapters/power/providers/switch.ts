import { getServerId, type ProviderPower } from '../../../core/config/power.ts';
import { BatonError } from '../../../core/errors.ts';
import { orderTimesMs, type ShownPower } from '../../../core/failover/fencing/power-order.ts';
import {
  listCutGuards,
  mayOrder,
  updateOrder,
  type PowerState,
  type ServerRecord,
} from '../../../core/failover/fencing/server-record.ts';
import type { PowerTest } from '../../../core/fleet/fence-test.ts';
import type { CutGuard, PowerReading, PowerRequest } from '../../../core/safety/power-proof.ts';
import { coversGuard } from '../../../core/safety/provider-proof.ts';
import { durationMs, formatUtc } from '../../../core/safety/time.ts';
import { endWithPeriod } from '../../../core/format.ts';
import type { ServerRecords } from '../../aws/stores/server-records.ts';
import { logAndReturn, logFailure } from '../../os/failure-log.ts';
import { toPowerError } from '../errors.ts';
import {
  requestTimeoutMs,
  type Announce,
  type OnOrder,
  type PowerOnResult,
  type PowerSwitch,
} from '../switch.ts';
import { RefusedError, type ApiOptions, type ProviderApi } from './api.ts';
import { createHetznerRobotApi } from './hetzner-robot.ts';
import { createLatitudeApi } from './latitude.ts';
import { createOvhApi } from './ovh.ts';

export interface ProviderOptions extends ApiOptions {
  readonly randomHex: (bytes: number) => string;
  readonly records: Pick<ServerRecords, 'read' | 'update'>;
}

type Request = PowerRequest<ProviderPower>;
type ReadResult = Pick<ServerRecord, 'read' | 'nextReadMs'>;

const idBytes = 8;
/** No other read begins while one may be in flight. */
const readClaimMs = requestTimeoutMs + 4_000;
const awaitReadMs = durationMs(500);

const overruled = "the node showed life while it was shown as off, so check the provider's console";

const getOwnGuard = ({ validator, node, guards = [] }: Request): CutGuard =>
  guards.find((guard) => guard.validator === validator && guard.node === node) ?? {
    validator,
    node,
  };

const failed = ({ validator, power }: Request, reason: string): BatonError =>
  new BatonError('PowerFailed', `Baton cannot switch ${getServerId(power)}: ${reason}`, {
    fix: `baton fence-test ${validator}`,
  });

/** The switch of every hosting provider. It keeps no state but the server's record in the table. */
export class ProviderSwitch implements PowerSwitch<ProviderPower> {
  readonly #options: ProviderOptions;
  readonly #apis: Readonly<Record<ProviderPower['kind'], ProviderApi<ProviderPower>>>;

  constructor(options: ProviderOptions) {
    this.#options = options;
    this.#apis = {
      ovh: createOvhApi(options),
      latitude: createLatitudeApi(options),
      'hetzner-robot': createHetznerRobotApi(options),
    };
  }

  #withTimeout(signal: AbortSignal): AbortSignal {
    return AbortSignal.any([signal, this.#options.clock.timeout(requestTimeoutMs)]);
  }

  #toFailure(power: ProviderPower, id: string, cause: unknown): ReadResult {
    const api = this.#apis[power.kind];
    const { code, message } = toPowerError(cause, 'it');
    const pauseMs =
      cause instanceof RefusedError
        ? Math.max(api.getPauseMs(cause.status), cause.retryAfterMs)
        : api.readIntervalMs;
    const nextReadMs = this.#options.clock.epochMs() + pauseMs;
    const text = `${api.name}: ${message} (not asked again before ${formatUtc(nextReadMs)})`;
    return { read: { id, error: { code, message: text } }, nextReadMs };
  }

  /** Asks the provider if a read is due. That read then has this `id`. */
  async #refresh(
    power: ProviderPower,
    signal: AbortSignal,
    id = this.#options.randomHex(idBytes),
  ): Promise<ServerRecord> {
    const { clock, records } = this.#options;
    const api = this.#apis[power.kind];
    const claim = (record: ServerRecord): ServerRecord | null =>
      clock.epochMs() < record.nextReadMs
        ? null
        : { ...record, read: { id }, nextReadMs: clock.epochMs() + readClaimMs };
    const claimed = await records.update(power, claim, signal);
    if (claimed.read.id !== id) return claimed;
    const result = await api.read(power, this.#withTimeout(signal)).then(
      (state): ReadResult => ({
        read: { id, state },
        nextReadMs: clock.epochMs() + api.readIntervalMs,
      }),
      (error: unknown) => this.#toFailure(power, id, error),
    );
    const store = ({ read, order }: ServerRecord): ServerRecord | null =>
      read.id === id
        ? { ...result, order: updateOrder(order, result.read.state, clock.epochMs()) }
        : null;
    return records.update(power, store, signal);
  }

  async #awaitRead(power: ProviderPower, signal: AbortSignal): Promise<ServerRecord> {
    for (;;) {
      const record = await this.#refresh(power, signal);
      if (record.read.state ?? record.read.error) return record;
      await this.#options.clock.sleep(awaitReadMs, signal);
    }
  }

  /**
   * It has its own timeout, because another proof may have cancelled the caller.
   * @returns false if it failed.
   */
  async #undoPreparation(power: ProviderPower): Promise<boolean> {
    try {
      await this.#apis[power.kind].restore?.(power, this.#options.clock.timeout(requestTimeoutMs));
      return true;
    } catch (error) {
      logFailure(`Restoring the boot entry of ${getServerId(power)}`, error);
      return false;
    }
  }

  /**
   * Records an order, and then sends it. One without a response stays recorded, because it may work.
   * @returns false if the record no longer allows it.
   * @throws BatonError if it certainly had no effect.
   */
  async #order(
    request: Request,
    target: PowerState,
    seen: ServerRecord,
    signal: AbortSignal,
    announce: Announce | undefined,
  ): Promise<boolean> {
    const { clock, records, randomHex } = this.#options;
    const { power, guards = [] } = request;
    const api = this.#apis[power.kind];
    if (!mayOrder(seen, target)) return false;
    const mayInterrupt = target === 'off' || api.startInterrupts;
    const withdraw = mayInterrupt ? await announce?.(true) : undefined;
    const id = randomHex(idBytes);
    // A repeated start would stop a server that has started, so it also waits out a stale state.
    const periods = target === 'on' && api.startInterrupts ? 2 : 1;
    const dueMs = clock.epochMs() + periods * orderTimesMs[power.kind];
    const claim = (record: ServerRecord): ServerRecord | null =>
      record.read.id === seen.read.id && mayOrder(record, target)
        ? { ...record, order: { id, target, dueMs, guards: [...guards], status: 'sent' } }
        : null;
    if ((await records.update(power, claim, signal)).order?.id !== id) {
      await withdraw?.();
      return false;
    }
    try {
      await api.prepare?.(power, target, this.#withTimeout(signal));
      signal.throwIfAborted();
      await api.order(power, target, this.#withTimeout(signal)).catch((error: unknown) => {
        if (error instanceof RefusedError) throw error;
        logFailure(`Ordering ${getServerId(power)} ${target}`, toPowerError(error, api.name));
      });
      return true;
    } catch (cause) {
      // While the boot entry may be wrong, the order stays announced, and `follow` restores it.
      if (target === 'on' || (await this.#undoPreparation(power))) await withdraw?.();
      const failure = this.#toFailure(power, id, cause);
      const forget = ({ order }: ServerRecord): ServerRecord | null =>
        order?.id === id ? failure : null;
      await records.update(power, forget, clock.timeout(requestTimeoutMs));
      throw failed(request, toPowerError(cause, 'it').message);
    }
  }

  /** @returns false while it waits for its turn to see the server on. */
  async off(
    request: Request,
    signal: AbortSignal,
    onOrder?: OnOrder,
    announce?: Announce,
  ): Promise<boolean> {
    const { power, guards = [] } = request;
    const id = this.#options.randomHex(idBytes);
    const record = await this.#refresh(power, signal, id);
    if (coversGuard(listCutGuards(record), getOwnGuard(request))) return true;
    if (record.order?.status === 'overruled') {
      throw failed(request, overruled);
    }
    if (record.read.error) throw failed(request, record.read.error.message);
    if (record.read.state === 'off') {
      throw failed(request, 'it is shown as off already, and only a change from on to off counts');
    }
    if (record.read.id !== id) return false;
    if (await this.#order(request, 'off', record, signal, announce)) {
      onOrder?.(true);
      return true;
    }
    const join = ({ order, ...rest }: ServerRecord): ServerRecord | null =>
      rest.read.id === id && order?.target === 'off' && order.status === 'sent'
        ? { ...rest, order: { ...order, guards: [...order.guards, ...guards] } }
        : null;
    const joined = await this.#options.records.update(power, join, signal);
    return coversGuard(listCutGuards(joined), getOwnGuard(request));
  }

  async wasOn(request: Request, signal: AbortSignal): Promise<boolean> {
    const record = await this.#options.records
      .read(request.power, signal)
      .catch(logAndReturn("Reading the server's last power order", undefined));
    return coversGuard(listCutGuards(record), getOwnGuard(request));
  }

  async on(request: Request, signal: AbortSignal, announce?: Announce): Promise<PowerOnResult> {
    const record = await this.#awaitRead(request.power, signal);
    const { read, order } = record;
    if (read.error) throw failed(request, read.error.message);
    if (read.state === 'on') {
      // A power-off that never took effect would otherwise do so at the next reboot.
      if (order === undefined) await this.#undoPreparation(request.power);
      return order?.target === 'off' && order.status === 'sent' ? 'busy' : 'running';
    }
    // The order would stop a server that is in fact running.
    if (order?.status === 'overruled') throw failed(request, overruled);
    return (await this.#order(request, 'on', record, signal, announce)) ? 'started' : 'starting';
  }

  async follow({ power }: Request, signal: AbortSignal): Promise<ShownPower> {
    const { read, order } = await this.#awaitRead(power, signal);
    if (read.state === 'on' && order === undefined && !(await this.#undoPreparation(power))) {
      return 'unknown';
    }
    return read.state ?? 'unknown';
  }

  async state({ power }: Request, signal: AbortSignal): Promise<PowerReading> {
    try {
      const record = await this.#refresh(power, signal);
      const { id, state, error } = record.read;
      return state === undefined
        ? { kind: 'unknown', reason: error?.message ?? 'its provider has not responded yet' }
        : {
            kind: 'provider',
            server: getServerId(power),
            id,
            state,
            guards: listCutGuards(record),
          };
    } catch (error) {
      return { kind: 'unknown', reason: (error as Error).message };
    }
  }

  async test({ power }: Request, signal: AbortSignal): Promise<PowerTest> {
    const api = this.#apis[power.kind];
    let read: ServerRecord['read'];
    try {
      ({ read } = await this.#awaitRead(power, signal));
    } catch (error) {
      return {
        works: false,
        code: 'PowerUnreachable',
        how: endWithPeriod((error as Error).message),
      };
    }
    if (read.error)
      return { works: false, code: read.error.code, how: endWithPeriod(read.error.message) };
    try {
      const warning = await api.check?.(power, this.#withTimeout(signal));
      const how = `${api.name} (preview) shows server ${power.server} as ${read.state}.`;
      return { works: true, code: 'works', how, ...(warning ? { warning } : {}) };
    } catch (error) {
      const { code, message } = toPowerError(error, 'it');
      return { works: false, code, how: `${api.name}: ${message}.` };
    }
  }
}
