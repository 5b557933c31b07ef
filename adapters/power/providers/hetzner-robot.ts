import * as z from 'zod';
import type { HetznerRobotPower } from '../../../core/config/power.ts';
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
 * Hetzner Robot presses the power button, so either order may start a server that is off. It allows
 * 500 reads and 50 orders an hour, and blocks the caller for 10 minutes after three failed logins.
 */

const secret = z.strictObject({
  user: z.string().min(1).max(200),
  password: z.string().min(1).max(200),
});

const resetResponse = z.object({
  reset: z.object({
    server_number: z.number(),
    type: z.array(z.string()),
    operating_status: z.string().nullish(),
  }),
});

const presses = { off: 'power_long', on: 'power' } as const;

export const createHetznerRobotApi = (options: ApiOptions): ProviderApi<HetznerRobotPower> => {
  const readSecret = options.createSecretReader(secret);
  const send = async (
    power: HetznerRobotPower,
    request: Pick<PowerCall, 'method' | 'body'>,
    signal: AbortSignal,
  ): Promise<string> => {
    const { user, password } = await readSecret(power.parameter, signal);
    const headers = {
      authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
      'content-type': 'application/x-www-form-urlencoded',
    };
    const url = `https://robot-ws.your-server.de/reset/${power.server}`;
    const reply = await options.send({ ...request, url, headers }, signal);
    const isLimited = reply.status === 403 && reply.body.includes('RATE_LIMIT_EXCEEDED');
    return requireSuccess(isLimited ? { ...reply, status: 429 } : reply);
  };
  return {
    name: 'Hetzner Robot',
    readIntervalMs: 10_000,
    startInterrupts: true,
    getPauseMs: (status) => (status === 401 ? 310_000 : 75_000),
    read: async (power, signal) => {
      const { reset } = parseBody(await send(power, { method: 'GET' }, signal), resetResponse);
      requireSameServer(reset.server_number, power.server);
      if (!Object.values(presses).every((press) => reset.type.includes(press))) {
        throw new PowerError('PowerUnusable', 'it cannot press the power button of this model');
      }
      return toPowerState(reset.operating_status, { on: 'running', off: 'shut off' });
    },
    order: async (power, target, signal) => {
      await send(power, { method: 'POST', body: `type=${presses[target]}` }, signal);
    },
  };
};
