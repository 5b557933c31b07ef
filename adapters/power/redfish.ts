import * as z from 'zod';
import type { RedfishPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import { offStates, type PowerRequest, type PowerReading } from '../../core/safety/power-proof.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Reply } from './call.ts';
import {
  pathOf,
  RedfishSessions,
  refusedBy,
  type RedfishOptions,
  type RedfishRequest,
} from './redfish-session.ts';
import { Orders, type Ordered, type PowerSwitch } from './switch.ts';
import { readJson, Trouble } from './trouble.ts';

/**
 * A machine's own management controller, by Redfish (DMTF DSP0266): it cuts the power under the
 * operating system.
 */

const stillOffMs = durationMs(1_000);

const names = z.array(z.string().max(40)).max(40);
/** As much of a ComputerSystem as is used; a controller may say more. */
export const computerSystem = z.looseObject({
  Id: z.string().max(100),
  UUID: z
    .string()
    .max(100)
    .transform((text) => text.toLowerCase()),
  PowerState: z.string().max(40),
  PowerRestorePolicy: z.string().max(40).nullish(),
  Actions: z.looseObject({
    '#ComputerSystem.Reset': z.looseObject({
      target: z.string().max(300),
      'ResetType@Redfish.AllowableValues': names.nullish(),
      '@Redfish.ActionInfo': z.string().max(300).optional(),
    }),
  }),
});
export type ComputerSystem = z.output<typeof computerSystem>;

const actionInfo = z.looseObject({
  Parameters: z
    .array(z.looseObject({ Name: z.string().max(100), AllowableValues: names.nullish() }))
    .max(20),
});

const knownStates: readonly string[] = ['On', 'Off', 'PoweringOn', 'PoweringOff', 'Paused'];

const mostChassis = 10;
const linked = z.array(z.looseObject({ '@odata.id': z.string().max(300) }));
const housed = z.looseObject({ Links: z.looseObject({ Chassis: linked.min(1).max(mostChassis) }) });
const chassis = z.looseObject({
  PowerState: z.string().max(40).nullish(),
  Links: z.looseObject({ ComputerSystems: linked.nullish() }).nullish(),
});

/** @throws Trouble. */
export const readAsRedfish = <S extends z.ZodType>(
  body: string,
  schema: S,
  what: string,
): z.output<S> => readJson(body, schema, { what, wanted: 'as Redfish has it' });

const systemPath = ({ system }: RedfishPower): string => `/redfish/v1/Systems/${system}`;

interface Talk {
  readonly power: RedfishPower;
  readonly request: RedfishRequest;
}

/** The system, when it is the configured one. @throws Trouble. */
const systemOf = async ({ power, request }: Talk): Promise<ComputerSystem> => {
  const reply = await request('GET', systemPath(power));
  if (reply.status !== 200) throw refusedBy(reply.status, 'the question for the system');
  const system = readAsRedfish(reply.body, computerSystem, 'the system');
  if (system.Id !== power.system || system.UUID !== power.uuid) {
    throw new Trouble(
      'PowerOtherMachine',
      `the system there is another one than ${power.system} with UUID ${power.uuid}`,
    );
  }
  return system;
};

/** The types of reset that are listed elsewhere; undefined when they are not. @throws Trouble. */
const resetsIn = async (
  request: RedfishRequest,
  info: string | undefined,
): Promise<readonly string[] | null | undefined> => {
  if (info === undefined) return undefined;
  const path = pathOf(info);
  if (path === null) throw new Trouble('PowerUnusable', 'it describes its reset elsewhere');
  const reply = await request('GET', path);
  if (reply.status === 404) return undefined;
  if (reply.status !== 200) throw refusedBy(reply.status, 'the question for its resets');
  return readAsRedfish(reply.body, actionInfo, 'the list of its resets').Parameters.find(
    ({ Name }) => Name === 'ResetType',
  )?.AllowableValues;
};

/**
 * Where a reset is ordered, if it can cut the power at once. A controller should list its types of
 * reset and need not: without a list ForceOff is tried, and the state shows what came of it.
 * @throws Trouble.
 */
const targetOf = async (
  { power, request }: Talk,
  system: ComputerSystem,
): Promise<{ target: string; listed: boolean }> => {
  const reset = system.Actions['#ComputerSystem.Reset'];
  const own = `${systemPath(power)}/Actions/ComputerSystem.Reset`;
  if (reset.target !== own && reset.target !== `${own}/`) {
    throw new Trouble('PowerUnusable', 'the reset it offers is of another system');
  }
  const allowed =
    reset['ResetType@Redfish.AllowableValues'] ??
    (await resetsIn(request, reset['@Redfish.ActionInfo']));
  const listed = allowed !== null && allowed !== undefined && allowed.length > 0;
  if (listed && !allowed.includes('ForceOff')) {
    throw new Trouble('PowerUnusable', 'it offers no ForceOff');
  }
  return { target: reset.target, listed };
};

/**
 * The power of the chassis that belongs to this system alone: one that holds other systems too
 * stays on with them. Null when none tells it.
 * @throws Trouble.
 */
const chassisPower = async (
  { power, request }: Talk,
  system: ComputerSystem,
): Promise<string | null> => {
  const states: string[] = [];
  for (const { '@odata.id': link } of housed.safeParse(system).data?.Links.Chassis ?? []) {
    const path = pathOf(link);
    if (path === null) return null;
    const reply = await request('GET', path);
    if (reply.status !== 200) return null;
    const { PowerState: state, Links: inside } = readAsRedfish(reply.body, chassis, 'the chassis');
    const others = (inside?.ComputerSystems ?? []).filter(
      (one) => one['@odata.id'].replace(/\/$/, '') !== systemPath(power),
    );
    if (others.length === 0 && state) states.push(state);
  }
  return states.find((state) => state !== offStates.redfish) ?? states[0] ?? null;
};

const refusal = z.looseObject({
  error: z.looseObject({
    '@Message.ExtendedInfo': z.array(
      z.looseObject({ MessageId: z.string().nullish(), MessageID: z.string().nullish() }),
    ),
  }),
});

/**
 * Whether an order was refused because there is no power to cut. A controller of HPE says so with
 * status 400, which is also the answer to an order that it does not understand: then its own name
 * for the reason decides.
 */
const isIdle = ({ status, body }: Reply): boolean => {
  if (status === 409) return true;
  if (status !== 400) return false;
  try {
    const told = readAsRedfish(body, refusal, 'the refusal').error['@Message.ExtendedInfo'];
    return told.some(({ MessageId: id, MessageID: old }) =>
      (id ?? old ?? '').endsWith('.InvalidOperationForSystemState'),
    );
  } catch {
    return false;
  }
};

export class Redfish implements PowerSwitch<RedfishPower> {
  readonly #options: RedfishOptions;
  readonly #orders: Orders;
  readonly #sessions: RedfishSessions;

  constructor(options: RedfishOptions) {
    this.#options = options;
    this.#orders = new Orders(options);
    this.#sessions = new RedfishSessions(options);
  }

  #within<T>(
    power: RedfishPower,
    signal: AbortSignal,
    act: (talk: Talk) => Promise<T>,
    keep = true,
  ): Promise<T> {
    return this.#sessions.within({ power, signal, keep }, (request) => act({ power, request }));
  }

  async off(ask: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<boolean> {
    if (this.#orders.isYoung(ask)) return true;
    try {
      await this.#within(ask.power, signal, async (talk) => {
        const system = await systemOf(talk);
        if (system.PowerState !== 'Off') await this.#orders.sawOn(ask, signal);
        if (system.PowerState === 'Off' && this.#orders.taken(ask)) return;
        const { target } = await targetOf(talk, system);
        const reply = await talk.request('POST', target, { ResetType: 'ForceOff' });
        // 202 is a task of the controller: what came of it is seen in the state.
        const idle = system.PowerState === 'Off' && isIdle(reply);
        if (![200, 202, 204].includes(reply.status) && !idle) {
          throw refusedBy(reply.status, 'the order');
        }
        this.#orders.note(ask);
      });
      return true;
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `Redfish did not take the order to cut the power of ${ask.node}: ${(cause as Error).message}`,
        {
          cause,
          fix: `baton fence-test ${ask.validator}`,
        },
      );
    }
  }

  /**
   * A chassis that had power in this term and has none now: so has the system in it, whatever was
   * said of that one before.
   */
  async #wentOff(of: Ordered, power: string, signal: AbortSignal): Promise<boolean> {
    if (power === 'Off') return this.#orders.wasOn(of, signal);
    await this.#orders.sawOn(of, signal);
    return false;
  }

  async state(ask: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<PowerReading> {
    const { node, power } = ask;
    try {
      return await this.#within(power, signal, async (talk) => {
        let system = await systemOf(talk);
        // What is off stays off: one look may meet a controller that has not yet seen the machine
        // start.
        if (system.PowerState === 'Off') {
          await this.#options.clock.sleep(stillOffMs, signal);
          system = await systemOf(talk);
        }
        const { PowerState: state, Id, UUID: uuid } = system;
        if (state !== 'Off') await this.#orders.sawOn(ask, signal);
        const wasOn = await this.#orders.wasOn(ask, signal);
        const own = wasOn ? null : await chassisPower(talk, system);
        const went =
          own !== null && (await this.#wentOff({ ...ask, part: 'chassis' }, own, signal));
        return {
          kind: 'redfish',
          node,
          host: new URL(power.url).host,
          system: Id,
          uuid,
          state,
          wasOn: wasOn || went,
          chassis: own,
        };
      });
    } catch (error) {
      return { kind: 'unknown', reason: `Redfish: ${(error as Error).message}` };
    }
  }

  async test({ power }: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<PowerTest> {
    const look = async (talk: Talk): Promise<PowerTest> => {
      const system = await systemOf(talk);
      const { listed } = await targetOf(talk, system);
      if (!knownStates.includes(system.PowerState)) {
        throw new Trouble('PowerUnusable', 'it knows no state of its power');
      }
      const restores =
        system.PowerRestorePolicy === 'AlwaysOn' || system.PowerRestorePolicy === 'LastState';
      const warning = restores
        ? ` Its PowerRestorePolicy is ${system.PowerRestorePolicy}: it may start by itself when mains return; AlwaysOff does not.`
        : '';
      const offers = listed
        ? 'and offers ForceOff'
        : 'and lists no resets: only a drill shows whether it takes ForceOff';
      return {
        works: true,
        code: 'works',
        how: `Redfish shows system ${system.Id} as ${system.PowerState} ${offers}.${warning}`,
      };
    };
    try {
      return await this.#within(power, signal, look, false);
    } catch (error) {
      const { code, message } = error as Trouble;
      return { works: false, code, how: `Redfish: ${message}.` };
    }
  }

  end(): Promise<void> {
    return this.#sessions.end();
  }
}
