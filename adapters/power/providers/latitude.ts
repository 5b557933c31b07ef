import * as z from 'zod';
import type { LatitudePower } from '../../../core/config/power.ts';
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

/** Latitude.sh allows 60 reads and 20 writes a minute. */

const secret = z.strictObject({ token: z.string().regex(/^[!-~]{1,2000}$/) });

const serverResponse = z.object({
  data: z.object({
    id: z.string(),
    attributes: z.object({
      status: z.string().nullish(),
      ipmi_status: z.string().nullish(),
      locked: z.boolean().nullish(),
    }),
  }),
});

const getUrl = ({ server }: LatitudePower): string => `https://api.latitude.sh/servers/${server}`;

export const createLatitudeApi = (options: ApiOptions): ProviderApi<LatitudePower> => {
  const readSecret = options.createSecretReader(secret);
  const send = async (
    power: LatitudePower,
    request: Omit<PowerCall, 'headers'>,
    signal: AbortSignal,
  ): Promise<string> => {
    const { token } = await readSecret(power.parameter, signal);
    const headers = {
      authorization: `Bearer ${token}`,
      accept: 'application/vnd.api+json',
      'content-type': 'application/json',
    };
    return requireSuccess(await options.send({ ...request, headers }, signal));
  };
  return {
    name: 'Latitude.sh',
    readIntervalMs: 4_000,
    startInterrupts: false,
    getPauseMs: () => 15_000,
    read: async (power, signal) => {
      const body = await send(power, { method: 'GET', url: getUrl(power) }, signal);
      const { id, attributes } = parseBody(body, serverResponse).data;
      requireSameServer(id, power.server);
      if (attributes.ipmi_status !== 'Normal') {
        throw new PowerError('PowerUnusable', "it cannot reach the server's IPMI reliably");
      }
      if (attributes.locked === true) {
        throw new PowerError('PowerUnusable', 'the server is locked, so it accepts no order');
      }
      return toPowerState(attributes.status, { on: 'on', off: 'off' });
    },
    order: async (power, target, signal) => {
      const data = { type: 'actions', attributes: { action: `power_${target}` } };
      const url = `${getUrl(power)}/actions`;
      await send(power, { method: 'POST', url, body: JSON.stringify({ data }) }, signal);
    },
  };
};
