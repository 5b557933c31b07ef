import * as z from 'zod';
import type { OvhPower } from '../../../core/config/power.ts';
import type { PowerState } from '../../../core/failover/fencing/server-record.ts';
import type { PowerCall } from '../call.ts';
import { PowerError } from '../errors.ts';
import {
  parseBody,
  requireSameServer,
  requireSuccess,
  toPowerState,
  type ApiOptions,
  type ProviderApi,
} from './api.ts';

/**
 * OVH has no power command. A hard reboot into the boot entry of type `power` turns a server off, and
 * one into its disk turns it on. The reboot's task ends long before either, so Baton ignores it.
 */

const hosts = {
  'ovh-eu': { api: 'eu.api.ovh.com', login: 'www.ovh.com' },
  'ovh-ca': { api: 'ca.api.ovh.com', login: 'ca.ovh.com' },
  'ovh-us': { api: 'api.us.ovhcloud.com', login: 'us.ovhcloud.com' },
} as const;
const bootTypes = { off: 'power', on: 'harddisk' } as const;
const tokenMarginMs = 60_000;

const secret = z.strictObject({
  clientId: z.string().min(1).max(200),
  clientSecret: z.string().min(1).max(200),
});
const tokenResponse = z.object({ access_token: z.string(), expires_in: z.number() });
const serverResponse = z.object({
  name: z.string(),
  powerState: z.string().nullish(),
  bootId: z.number().nullish(),
  monitoring: z.boolean().nullish(),
  noIntervention: z.boolean().nullish(),
});

const interventionWarning =
  "OVH sends a technician when the server stops answering pings, who may start it or leave it in rescue mode. In OVH's panel, choose monitoring without proactive intervention.";

export const createOvhApi = (options: ApiOptions): ProviderApi<OvhPower> => {
  const { clock } = options;
  const readSecret = options.createSecretReader(secret);
  const tokens = new Map<string, { readonly value: string; readonly expiresMs: number }>();

  const getToken = async (
    { endpoint, parameter }: OvhPower,
    signal: AbortSignal,
  ): Promise<string> => {
    const key = `${endpoint}/${parameter}`;
    const cached = tokens.get(key);
    if (cached && clock.epochMs() < cached.expiresMs - tokenMarginMs) return cached.value;
    const { clientId, clientSecret } = await readSecret(parameter, signal);
    const form = {
      grant_type: 'client_credentials',
      client_id: clientId,
      client_secret: clientSecret,
      scope: 'all',
    };
    const request: PowerCall = {
      method: 'POST',
      url: `https://${hosts[endpoint].login}/auth/oauth2/token`,
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: new URLSearchParams(form).toString(),
    };
    const reply = await options.send(request, signal);
    // OAuth 2 reports wrong credentials in the request's body with status 400.
    const body = requireSuccess(reply.status === 400 ? { ...reply, status: 401 } : reply);
    const { access_token: value, expires_in: seconds } = parseBody(body, tokenResponse);
    tokens.set(key, { value, expiresMs: clock.epochMs() + seconds * 1_000 });
    return value;
  };

  const send = async (
    power: OvhPower,
    { path = '', ...request }: Pick<PowerCall, 'method' | 'body'> & { readonly path?: string },
    signal: AbortSignal,
  ): Promise<string> => {
    const url = `https://${hosts[power.endpoint].api}/1.0/dedicated/server/${power.server}${path}`;
    const headers = {
      authorization: `Bearer ${await getToken(power, signal)}`,
      'content-type': 'application/json',
    };
    const reply = await options.send({ ...request, url, headers }, signal);
    if (reply.status === 401 || reply.status === 403) tokens.clear();
    return requireSuccess(reply);
  };

  const fetchServer = async (
    power: OvhPower,
    signal: AbortSignal,
  ): Promise<z.output<typeof serverResponse>> => {
    const server = parseBody(await send(power, { method: 'GET' }, signal), serverResponse);
    requireSameServer(server.name, power.server);
    return server;
  };

  const fetchBootId = async (
    power: OvhPower,
    target: PowerState,
    signal: AbortSignal,
  ): Promise<number> => {
    const type = bootTypes[target];
    const body = await send(power, { method: 'GET', path: `/boot?bootType=${type}` }, signal);
    const [id, ...others] = parseBody(body, z.array(z.int()));
    if (id !== undefined && others.length === 0) return id;
    throw new PowerError(
      'PowerUnusable',
      `the server needs exactly one boot entry of type ${type}`,
    );
  };

  const prepare = async (
    power: OvhPower,
    target: PowerState,
    signal: AbortSignal,
  ): Promise<void> => {
    const bootId = await fetchBootId(power, target, signal);
    await send(power, { method: 'PUT', body: JSON.stringify({ bootId }) }, signal);
  };

  return {
    name: 'OVH',
    readIntervalMs: 5_000,
    startInterrupts: true,
    getPauseMs: () => 15_000,
    read: async (power, signal) => {
      const { powerState } = await fetchServer(power, signal);
      return toPowerState(powerState, { on: 'poweron', off: 'poweroff' });
    },
    prepare,
    restore: async (power, signal) => {
      const { bootId } = await fetchServer(power, signal);
      // Any other entry, such as the rescue system, is an operator's choice.
      if (bootId === (await fetchBootId(power, 'off', signal))) await prepare(power, 'on', signal);
    },
    order: async (power, _, signal) => {
      await send(power, { method: 'POST', path: '/reboot', body: '' }, signal);
    },
    check: async (power, signal) => {
      await fetchBootId(power, 'off', signal);
      const disk = await fetchBootId(power, 'on', signal);
      const { bootId, monitoring, noIntervention } = await fetchServer(power, signal);
      const sendsTechnician = monitoring === true && noIntervention !== true;
      if (bootId === disk) return sendsTechnician ? interventionWarning : null;
      throw new PowerError(
        'PowerUnusable',
        `the server would not boot from its disk: set its boot entry to ${disk}`,
      );
    },
  };
};
