import * as z from 'zod';
import type { RedfishPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import type { ShownPower } from '../../core/failover/fencing/power-order.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import {
  offStates,
  onStates,
  type PowerRequest,
  type PowerReading,
} from '../../core/safety/power-proof.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Reply } from './call.ts';
import {
  toSafePath,
  RedfishSessions,
  toStatusError,
  type RedfishOptions,
  type RedfishRequest,
} from './redfish-session.ts';
import {
  OrderTracker,
  type Announce,
  type OnOrder,
  type PowerOnResult,
  type PowerTarget,
  type PowerSwitch,
} from './switch.ts';
import { isRefusalStatus, parseJson, PowerError } from './errors.ts';

/**
 * Cuts the power below the operating system, through the machine's management controller and
 * Redfish (DMTF DSP0266).
 */

const confirmOffDelayMs = durationMs(1_000);

/** 202 means that the controller started a task. The power state shows its result. */
const acceptedStatuses: readonly number[] = [200, 202, 204];

const names = z.array(z.string().max(40)).max(40);
/** The fields of a ComputerSystem that Baton uses. A controller may return more. */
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

const shownPower = new Map<string, ShownPower>([
  ['On', 'on'],
  ['PoweringOn', 'on'],
  ['Paused', 'on'],
  ['PoweringOff', 'stopping'],
  ['Off', 'off'],
]);

const maxChassis = 10;
const links = z.array(z.looseObject({ '@odata.id': z.string().max(300) }));
const chassisLinks = z.looseObject({
  Links: z.looseObject({ Chassis: links.min(1).max(maxChassis) }),
});
const chassis = z.looseObject({
  PowerState: z.string().max(40).nullish(),
  Links: z.looseObject({ ComputerSystems: links.nullish() }).nullish(),
});

/** @throws PowerError. */
export const parseRedfish = <S extends z.ZodType>(
  body: string,
  schema: S,
  subject: string,
): z.output<S> => parseJson(body, schema, { subject, expected: 'a valid Redfish resource' });

const systemPath = ({ system }: RedfishPower): string => `/redfish/v1/Systems/${system}`;

interface Connection {
  readonly power: RedfishPower;
  readonly request: RedfishRequest;
}

/** Fetches the system, and verifies that it is the configured one. @throws PowerError. */
const fetchSystem = async ({ power, request }: Connection): Promise<ComputerSystem> => {
  const reply = await request('GET', systemPath(power));
  if (reply.status !== 200) throw toStatusError(reply.status, 'the request for the system');
  const system = parseRedfish(reply.body, computerSystem, 'the system');
  if (system.Id !== power.system || system.UUID !== power.uuid) {
    throw new PowerError(
      'PowerOtherMachine',
      `the controller manages a system other than ${power.system} with UUID ${power.uuid}`,
    );
  }
  return system;
};

/**
 * The reset types in a separate ActionInfo resource; undefined if there is none.
 * @throws PowerError.
 */
const fetchResetTypes = async (
  request: RedfishRequest,
  info: string | undefined,
): Promise<readonly string[] | null | undefined> => {
  if (info === undefined) return undefined;
  const path = toSafePath(info);
  if (path === null)
    throw new PowerError(
      'PowerUnusable',
      'the link to the reset types leads outside this controller',
    );
  const reply = await request('GET', path);
  if (reply.status === 404) return undefined;
  if (reply.status !== 200) throw toStatusError(reply.status, 'the request for the reset types');
  return parseRedfish(reply.body, actionInfo, 'the list of reset types').Parameters.find(
    ({ Name }) => Name === 'ResetType',
  )?.AllowableValues;
};

/**
 * The reset URL, if it offers this reset type. A controller need not list its reset types.
 * Without a list, the type is tried, and the power state shows whether it worked.
 * @throws PowerError.
 */
const findResetTarget = async (
  { power, request }: Connection,
  system: ComputerSystem,
  resetType: 'ForceOff' | 'On' = 'ForceOff',
): Promise<{ target: string; listed: boolean }> => {
  const reset = system.Actions['#ComputerSystem.Reset'];
  const expectedTarget = `${systemPath(power)}/Actions/ComputerSystem.Reset`;
  if (reset.target !== expectedTarget && reset.target !== `${expectedTarget}/`) {
    throw new PowerError('PowerUnusable', 'the reset action belongs to another system');
  }
  const allowed =
    reset['ResetType@Redfish.AllowableValues'] ??
    (await fetchResetTypes(request, reset['@Redfish.ActionInfo']));
  const listed = allowed !== null && allowed !== undefined && allowed.length > 0;
  if (listed && !allowed.includes(resetType)) {
    throw new PowerError(
      'PowerUnusable',
      `the controller does not offer the reset type ${resetType}`,
    );
  }
  return { target: reset.target, listed };
};

/**
 * The power state of the chassis that holds only this system, or null if none reports one. A shared
 * chassis stays on for its other systems.
 * @throws PowerError.
 */
const fetchChassisPower = async (
  { power, request }: Connection,
  system: ComputerSystem,
): Promise<string | null> => {
  const states: string[] = [];
  for (const { '@odata.id': link } of chassisLinks.safeParse(system).data?.Links.Chassis ?? []) {
    const path = toSafePath(link);
    if (path === null) return null;
    const reply = await request('GET', path);
    if (reply.status !== 200) return null;
    const { PowerState: state, Links: contents } = parseRedfish(reply.body, chassis, 'the chassis');
    const others = (contents?.ComputerSystems ?? []).filter(
      (member) => member['@odata.id'].replace(/\/$/, '') !== systemPath(power),
    );
    if (others.length === 0 && state) states.push(state);
  }
  return states.find((state) => state !== offStates.redfish) ?? states[0] ?? null;
};

const errorBody = z.looseObject({
  error: z.looseObject({
    '@Message.ExtendedInfo': z.array(
      z.looseObject({ MessageId: z.string().nullish(), MessageID: z.string().nullish() }),
    ),
  }),
});

/**
 * Whether an order was refused because the power is already off. HPE controllers report that with
 * status 400, which they also use for a malformed order, so their message id decides.
 */
const isAlreadyOffError = ({ status, body }: Reply): boolean => {
  if (status === 409) return true;
  if (status !== 400) return false;
  try {
    const messages = parseRedfish(body, errorBody, 'the refusal').error['@Message.ExtendedInfo'];
    return messages.some(({ MessageId: id, MessageID: legacyId }) =>
      (id ?? legacyId ?? '').endsWith('.InvalidOperationForSystemState'),
    );
  } catch {
    return false;
  }
};

export class Redfish implements PowerSwitch<RedfishPower> {
  readonly #options: RedfishOptions;
  readonly #orders: OrderTracker;
  readonly #sessions: RedfishSessions;

  constructor(options: RedfishOptions) {
    this.#options = options;
    this.#orders = new OrderTracker(options);
    this.#sessions = new RedfishSessions(options);
  }

  #withConnection<T>(
    power: RedfishPower,
    signal: AbortSignal,
    action: (connection: Connection) => Promise<T>,
    keep = true,
  ): Promise<T> {
    return this.#sessions.run({ power, signal, keep }, (request) => action({ power, request }));
  }

  async off(
    request: PowerRequest<RedfishPower>,
    signal: AbortSignal,
    onOrder?: OnOrder,
    announce?: Announce,
  ): Promise<boolean> {
    if (this.#orders.isRecent(request)) return true;
    try {
      await this.#withConnection(request.power, signal, async (connection) => {
        const system = await fetchSystem(connection);
        const isOn = system.PowerState === onStates.redfish;
        if (isOn) await this.#orders.recordOn(request, signal);
        if (system.PowerState === 'Off' && this.#orders.wasAccepted(request)) return;
        const { target } = await findResetTarget(connection, system);
        const withdraw = await announce?.(isOn);
        const reply = await connection.request('POST', target, { ResetType: 'ForceOff' });
        if (isRefusalStatus(reply.status)) await withdraw?.();
        const isAlreadyOff = system.PowerState === 'Off' && isAlreadyOffError(reply);
        if (!acceptedStatuses.includes(reply.status) && !isAlreadyOff) {
          throw toStatusError(reply.status, 'the reset request');
        }
        this.#orders.recordOrder(request);
        onOrder?.(isOn);
      });
      return true;
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `Redfish did not accept the request to cut the power of ${request.node}: ${(cause as Error).message}`,
        {
          cause,
          fix: `baton fence-test ${request.validator}`,
        },
      );
    }
  }

  wasOn(request: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<boolean> {
    return this.#orders.wasOn(request, signal);
  }

  async on(
    { node, power }: PowerRequest<RedfishPower>,
    signal: AbortSignal,
  ): Promise<PowerOnResult> {
    const start = async (connection: Connection): Promise<PowerOnResult> => {
      const system = await fetchSystem(connection);
      if (system.PowerState === 'PoweringOff') return 'busy';
      if (system.PowerState === 'PoweringOn') return 'starting';
      if (!shownPower.has(system.PowerState)) {
        throw new PowerError('PowerUnusable', 'the controller reports no known power state');
      }
      if (system.PowerState !== 'Off') return 'running';
      const { target } = await findResetTarget(connection, system, 'On');
      const { status } = await connection.request('POST', target, { ResetType: 'On' });
      if (!acceptedStatuses.includes(status)) throw toStatusError(status, 'the reset request');
      return 'started';
    };
    try {
      return await this.#withConnection(power, signal, start, false);
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `Redfish did not power ${node} on: ${(cause as Error).message}`,
        { cause, fix: `Check the controller at ${power.url}.` },
      );
    }
  }

  async follow({ power }: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<ShownPower> {
    const system = await this.#withConnection(power, signal, fetchSystem, false);
    return shownPower.get(system.PowerState) ?? 'unknown';
  }

  /**
   * True if the chassis had power in this term and has none now. The system in it is then off too,
   * whatever was reported for it earlier.
   */
  async #wentOff(subject: PowerTarget, power: string, signal: AbortSignal): Promise<boolean> {
    if (power === 'Off') return this.#orders.wasOn(subject, signal);
    if (power === onStates.redfish) await this.#orders.recordOn(subject, signal);
    return false;
  }

  async state(target: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<PowerReading> {
    const { node, power } = target;
    try {
      return await this.#withConnection(power, signal, async (connection) => {
        let system = await fetchSystem(connection);
        // Read twice, because a single read may come before the controller has noticed a start.
        if (system.PowerState === 'Off') {
          await this.#options.clock.sleep(confirmOffDelayMs, signal);
          system = await fetchSystem(connection);
        }
        const { PowerState: state, Id, UUID: uuid } = system;
        if (state === onStates.redfish) await this.#orders.recordOn(target, signal);
        const wasOn = await this.#orders.wasOn(target, signal);
        const chassisState = wasOn ? null : await fetchChassisPower(connection, system);
        const chassisWentOff =
          chassisState !== null &&
          (await this.#wentOff({ ...target, part: 'chassis' }, chassisState, signal));
        return {
          kind: 'redfish',
          node,
          host: new URL(power.url).host,
          system: Id,
          uuid,
          state,
          wasOn: wasOn || chassisWentOff,
          chassis: chassisState,
        };
      });
    } catch (error) {
      return { kind: 'unknown', reason: `Redfish: ${(error as Error).message}` };
    }
  }

  async test({ power }: PowerRequest<RedfishPower>, signal: AbortSignal): Promise<PowerTest> {
    const inspect = async (connection: Connection): Promise<PowerTest> => {
      const system = await fetchSystem(connection);
      const { listed } = await findResetTarget(connection, system);
      if (!shownPower.has(system.PowerState)) {
        throw new PowerError('PowerUnusable', 'the controller reports no known power state');
      }
      const restores =
        system.PowerRestorePolicy === 'AlwaysOn' || system.PowerRestorePolicy === 'LastState';
      const warning = restores
        ? ` Its PowerRestorePolicy is ${system.PowerRestorePolicy}, so it may start by itself after a power failure. Set the policy to AlwaysOff.`
        : '';
      const offers = listed
        ? 'and offers ForceOff'
        : 'and lists no reset types, so only a real power cut shows whether it accepts ForceOff';
      return {
        works: true,
        code: 'works',
        how: `Redfish shows system ${system.Id} as ${system.PowerState} ${offers}.${warning}`,
      };
    };
    try {
      return await this.#withConnection(power, signal, inspect, false);
    } catch (error) {
      const { code, message } = error as PowerError;
      return { works: false, code, how: `Redfish: ${message}.` };
    }
  }

  end(): Promise<void> {
    return this.#sessions.end();
  }
}
