import { timingSafeEqual } from 'node:crypto';
import * as z from 'zod';
import type { WebhookPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import type { ShownPower } from '../../core/failover/fencing/power-order.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import {
  onStates,
  type PowerRequest,
  type PowerReading,
  type PowerSubject,
} from '../../core/safety/power-proof.ts';
import type { Clock } from '../../core/safety/time.ts';
import { signWebhook, webhookSecrets } from '../alerts/webhook.ts';
import { call, getAddressScope, type Reply } from './call.ts';
import {
  requestTimeoutMs,
  OrderTracker,
  type Announce,
  type OnOrder,
  type PowerOnResult,
  type PowerSwitch,
  type ReadSecret,
  type PowerOnLog,
} from './switch.ts';
import { parseJson, PowerError, toPowerError } from './errors.ts';

/**
 * Cuts the power through any webhook. Requests are signed with the Standard Webhooks scheme, and
 * responses with the same secret.
 */

const maxBytes = 4_096;
const nonceBytes = 16;
const maxSignatures = 10;

/** The content of the SSM parameter. It holds two secrets during a rotation. */
export const webhookPowerSecret = z.strictObject({ secrets: webhookSecrets });
export type WebhookPowerSecret = z.output<typeof webhookPowerSecret>;

const shortText = z.string().min(1).max(100);
/**
 * The receiver's response. Its `type` differs from every request's, so an echoed request is not a
 * valid response.
 */
export const fenceResponse = z.strictObject({
  type: z.literal('fence.answer'),
  validator: shortText,
  node: shortText,
  term: z.number().int().min(1),
  nonce: shortText,
  /** Only `off` counts as proof. */
  state: z.enum(['on', 'off', 'unknown']),
  /** For `fence.test`: whether it could cut the power now. */
  able: z.boolean().optional(),
});
export type FenceResponse = z.output<typeof fenceResponse>;

export type FenceRequestType = 'fence.off' | 'fence.on' | 'fence.state' | 'fence.test';

const singleHeader = (header: string | string[] | undefined): string =>
  typeof header === 'string' ? header : '';

const equalsConstantTime = (a: string, b: string): boolean => {
  const left = Buffer.from(a);
  const right = Buffer.from(b);
  return left.length === right.length && timingSafeEqual(left, right);
};

/**
 * Whether any of the signatures matches exactly this response under any of the secrets. The
 * timestamp is signed, but is not compared with a clock.
 */
const isSigned = (
  { headers, body }: Pick<Reply, 'headers' | 'body'>,
  secrets: readonly string[],
  id: string,
): boolean => {
  const responseId = singleHeader(headers['webhook-id']);
  const seconds = singleHeader(headers['webhook-timestamp']);
  if (responseId !== id || !/^\d{1,12}$/.test(seconds)) return false;
  const signatures = singleHeader(headers['webhook-signature']).split(' ').slice(0, maxSignatures);
  const expected = secrets.map((secret) =>
    signWebhook(secret, { id, seconds: Number(seconds), body }),
  );
  return expected.some((valid) =>
    signatures.some((signature) => equalsConstantTime(signature, valid)),
  );
};

/** Each request has a unique id, and its response is signed under `ID.answer`. */
export const toResponseId = (id: string): string => `${id}.answer`;

/** Verifies and parses a signed response. @throws PowerError for anything else. */
export const parseResponse = (
  reply: Reply,
  expected: { readonly secrets: readonly string[]; readonly id: string },
): FenceResponse => {
  if (reply.status === 401 || reply.status === 403) {
    throw new PowerError('PowerNotAllowed', `it rejected the signature (status ${reply.status})`);
  }
  if (reply.status !== 200) {
    throw new PowerError(
      reply.status >= 500 ? 'PowerUnreachable' : 'PowerUnusable',
      `it responded with status ${reply.status}`,
    );
  }
  if (!isSigned(reply, expected.secrets, toResponseId(expected.id))) {
    throw new PowerError('PowerNotAllowed', 'its response is not signed with the secret');
  }
  return parseJson(reply.body, fenceResponse, {
    subject: 'its response',
    expected: 'a valid fence.answer',
  });
};

export interface WebhookOptions {
  readonly clock: Clock;
  readonly randomHex: (bytes: number) => string;
  readonly secret: ReadSecret<WebhookPowerSecret>;
  readonly sightings: PowerOnLog;
  /** For tests: allows only this machine. */
  readonly loopback: boolean;
}

const isAbout = (requested: PowerSubject, response: PowerSubject): boolean =>
  requested.nonce === response.nonce &&
  requested.node === response.node &&
  requested.validator === response.validator &&
  requested.term === response.term;

export class WebhookSwitch implements PowerSwitch<WebhookPower> {
  readonly #options: WebhookOptions;
  readonly #orders: OrderTracker;

  constructor(options: WebhookOptions) {
    this.#options = options;
    this.#orders = new OrderTracker(options);
  }

  /** @throws PowerError. */
  async #send(
    type: FenceRequestType,
    target: PowerRequest<WebhookPower>,
    callerSignal: AbortSignal,
  ): Promise<{ requested: PowerSubject; response: FenceResponse }> {
    const { clock, randomHex, secret, loopback } = this.#options;
    const { power, validator, node, term } = target;
    const signal = AbortSignal.any([callerSignal, clock.timeout(requestTimeoutMs)]);
    try {
      const { secrets } = await secret(power.parameter, signal);
      // A new nonce for each request, so that no earlier response can be replayed, even within this
      // term.
      const requested = { validator, node, term, nonce: randomHex(nonceBytes) };
      const nowMs = clock.epochMs();
      const id = `msg_${requested.nonce}`;
      const seconds = Math.floor(nowMs / 1_000);
      const body = JSON.stringify({ type, ...requested, at: new Date(nowMs).toISOString() });
      const headers = {
        'content-type': 'application/json',
        'user-agent': 'Baton',
        'webhook-id': id,
        'webhook-timestamp': String(seconds),
        'webhook-signature': secrets
          .map((key) => signWebhook(key, { id, seconds, body }))
          .join(' '),
      };
      const reply = await call(
        { url: power.url, method: 'POST', headers, body },
        {
          scope: getAddressScope(power, loopback),
          fingerprint: power.fingerprint,
          maxBytes,
          signal,
        },
      );
      return { requested, response: parseResponse(reply, { secrets, id }) };
    } catch (error) {
      throw toPowerError(error, 'it');
    }
  }

  /**
   * Ignores the state in the response, because the receiver may have accepted the order without
   * carrying it out yet.
   */
  async off(
    target: PowerRequest<WebhookPower>,
    signal: AbortSignal,
    onOrder?: OnOrder,
    announce?: Announce,
  ): Promise<boolean> {
    if (this.#orders.isRecent(target)) return true;
    try {
      // Read the state first. It shows later whether the power went off, or was reported off all
      // along.
      const before = this.#orders.wasAccepted(target) ? null : await this.state(target, signal);
      if (before?.kind === 'unknown') {
        throw new PowerError('PowerUnreachable', 'it did not report the power state');
      }
      const isOn =
        before?.kind === 'webhook' &&
        before.received.state === onStates.webhook &&
        isAbout(before.sent, before.received);
      // A refusal is not signed, so it does not show that the order was dropped.
      await announce?.(isOn);
      const { requested, response } = await this.#send('fence.off', target, signal);
      if (!isAbout(requested, response)) {
        throw new PowerError('PowerOtherMachine', 'its response does not match the request');
      }
      this.#orders.recordOrder(target);
      onOrder?.(isOn);
      return true;
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `the webhook did not accept the request to cut the power of ${target.node}: ${(cause as Error).message}`,
        {
          cause,
          fix: `baton fence-test ${target.validator}`,
        },
      );
    }
  }

  wasOn(target: PowerRequest<WebhookPower>, signal: AbortSignal): Promise<boolean> {
    return this.#orders.wasOn(target, signal);
  }

  async on(target: PowerRequest<WebhookPower>, signal: AbortSignal): Promise<PowerOnResult> {
    const send = async (type: FenceRequestType): Promise<FenceResponse['state']> => {
      const { requested, response } = await this.#send(type, target, signal);
      if (isAbout(requested, response)) return response.state;
      throw new PowerError('PowerOtherMachine', 'its response does not match the request');
    };
    try {
      const state = await send('fence.state');
      if (state === 'unknown') {
        throw new PowerError('PowerUnusable', 'it reports the power state as unknown');
      }
      if (state === 'on') return 'running';
      await send('fence.on');
      return 'started';
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `the webhook did not power ${target.node} on: ${(cause as Error).message}`,
        {
          cause,
          fix: 'Check that the webhook handles the request fence.on: docs/operations/machines.md#power-switches.',
        },
      );
    }
  }

  async follow(target: PowerRequest<WebhookPower>, signal: AbortSignal): Promise<ShownPower> {
    const { requested, response } = await this.#send('fence.state', target, signal);
    return isAbout(requested, response) ? response.state : 'unknown';
  }

  async state(target: PowerRequest<WebhookPower>, signal: AbortSignal): Promise<PowerReading> {
    try {
      const { requested, response } = await this.#send('fence.state', target, signal);
      const { validator, node, term, nonce, state } = response;
      if (state === onStates.webhook && isAbout(requested, response)) {
        await this.#orders.recordOn(target, signal);
      }
      const wasOn = await this.#orders.wasOn(target, signal);
      return {
        kind: 'webhook',
        host: new URL(target.power.url).host,
        sent: requested,
        received: { validator, node, term, nonce, state },
        wasOn,
      };
    } catch (error) {
      return { kind: 'unknown', reason: `the webhook: ${(error as Error).message}` };
    }
  }

  async test(target: PowerRequest<WebhookPower>, signal: AbortSignal): Promise<PowerTest> {
    try {
      const { requested, response } = await this.#send('fence.test', target, signal);
      if (!isAbout(requested, response)) {
        throw new PowerError('PowerOtherMachine', 'its response does not match the request');
      }
      if (response.able !== true) {
        throw new PowerError('PowerUnusable', 'it reports that it cannot cut the power');
      }
      if (response.state === 'unknown') {
        throw new PowerError('PowerUnusable', 'it reports the power state as unknown');
      }
      return {
        works: true,
        code: 'works',
        how: `The webhook reports that the power is ${response.state} and that it can cut it.`,
      };
    } catch (error) {
      const { code, message } = error as PowerError;
      return { works: false, code, how: `The webhook test failed: ${message}.` };
    }
  }
}
