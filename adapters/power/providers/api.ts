import type { z } from 'zod';
import type { PowerState } from '../../../core/failover/fencing/server-record.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { call, type PowerCall, type Reply } from '../call.ts';
import { isRefusalStatus, parseJson, PowerError } from '../errors.ts';
import type { ReadSecret } from '../switch.ts';

/** What differs between hosting providers. Every method throws unless it succeeds. */
export interface ProviderApi<P> {
  readonly name: string;
  readonly readIntervalMs: number;
  /** An order to start the server interrupts its power if it runs by then. */
  readonly startInterrupts: boolean;
  /** The least pause after a refusal with this status. */
  getPauseMs(status: number): number;
  /** Also throws if the server's state cannot be relied on. */
  read(power: P, signal: AbortSignal): Promise<PowerState>;
  /** What must precede an order. It switches nothing. */
  prepare?(power: P, target: PowerState, signal: AbortSignal): Promise<void>;
  /** Undoes the preparation for `off`, if that is still in place. */
  restore?(power: P, signal: AbortSignal): Promise<void>;
  order(power: P, target: PowerState, signal: AbortSignal): Promise<void>;
  /** Checks what an order needs beyond a read. @returns a warning, or null. */
  check?(power: P, signal: AbortSignal): Promise<string | null>;
}

export type Transport = (request: PowerCall, signal: AbortSignal) => Promise<Reply>;

export interface ApiOptions {
  readonly clock: Clock;
  readonly send: Transport;
  readonly createSecretReader: <S extends z.ZodType>(schema: S) => ReadSecret<z.output<S>>;
}

/** @param loopback for tests: allows only this machine, and so no provider. */
export const createTransport =
  (loopback: boolean): Transport =>
  (request, signal) =>
    call(
      { ...request, headers: { 'user-agent': 'Baton', ...request.headers } },
      { scope: loopback ? 'loopback' : 'public', fingerprint: undefined, maxBytes: 65_536, signal },
    );

const maxRetryAfterSeconds = 600;
const refusals: Readonly<Record<number, readonly [PowerError['code'], string]>> = {
  401: ['PowerNotAllowed', 'it rejected the credentials'],
  403: ['PowerNotAllowed', 'it forbids the request'],
  404: ['PowerOtherMachine', 'the account has no such server, or cannot switch it'],
  429: ['PowerUnreachable', 'its rate limit is reached'],
};

/** A status of 4xx. */
export class RefusedError extends PowerError {
  readonly status: number;
  readonly retryAfterMs: number;

  constructor({ status, headers }: Reply) {
    const other = ['PowerUnusable', `it refused the request with status ${status}`] as const;
    const [code, message] = refusals[status] ?? other;
    super(code, message);
    this.status = status;
    this.retryAfterMs = Math.min(Number(headers['retry-after']) || 0, maxRetryAfterSeconds) * 1_000;
  }
}

/** @returns the body. @throws PowerError. */
export const requireSuccess = (reply: Reply): string => {
  const { status } = reply;
  if (status >= 200 && status < 300) return reply.body;
  if (isRefusalStatus(status)) throw new RefusedError(reply);
  throw new PowerError('PowerUnreachable', `it responded with status ${status}`);
};

/** @throws PowerError. */
export const parseBody = <S extends z.ZodType>(body: string, schema: S): z.output<S> =>
  parseJson(body, schema, {
    subject: 'its response',
    expected: 'what its documentation describes',
  });

export const requireSameServer = <T>(received: T, configured: T): void => {
  if (received === configured) return;
  throw new PowerError('PowerOtherMachine', 'its response is about another server');
};

/** @param names the provider's word for each state. */
export const toPowerState = (value: unknown, names: Record<PowerState, string>): PowerState => {
  if (value === names.on) return 'on';
  if (value === names.off) return 'off';
  throw new PowerError('PowerUnusable', 'it shows the server as neither on nor off');
};
