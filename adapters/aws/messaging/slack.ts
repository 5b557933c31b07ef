import type { ModalView } from '@slack/types';
import * as z from 'zod';
import { logAndReturn, logFailure } from '../../os/failure-log.ts';
import { slackMessageRef, type SlackMessageRef } from '../../../core/config/slack-names.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { durationMs, type Clock, type DurationMs } from '../../../core/safety/time.ts';
import type { SlackMessage } from '../../../core/slack/message.ts';
import { readBodyText } from '../../os/reply.ts';
import type { SlackParameter } from '../secrets/slack-settings.ts';

/**
 * The parts of the Slack API that Baton uses: posting and editing messages, opening a dialog, and
 * replying to a click. A failure never interrupts the caller's work: each method returns whether it
 * succeeded.
 */

const attemptTimeoutMs = durationMs(2_000);
const retryDelays: readonly DurationMs[] = [durationMs(500), durationMs(1_000)];
/** Caps Retry-After, which can be minutes. */
const maxRetryDelayMs = 3_000;
const maxReplyBytes = 131_072;

const okResponse = z.looseObject({ ok: z.literal(true) });
const errorResponse = z.looseObject({ ok: z.literal(false), error: z.string().max(100) });
const postResponse = okResponse.extend(slackMessageRef.shape);

export interface SlackOptions {
  readonly settings: Pick<SlackParameter, 'read'>;
  readonly clock: Clock;
  /** The API's base URL, without a trailing slash. */
  readonly api?: string;
}

interface SlackCall {
  readonly url: string;
  readonly body: unknown;
  readonly token?: string;
}

const isRetryable = (status: number): boolean => status === 429 || status >= 500;

export class Slack {
  /** Why the latest call failed, such as `not_in_channel`. Slack reports that with status 200. */
  lastError?: string | undefined;
  readonly #settings: Pick<SlackParameter, 'read'>;
  readonly #clock: Clock;
  readonly #api: string;

  constructor(options: SlackOptions) {
    this.#settings = options.settings;
    this.#clock = options.clock;
    this.#api = options.api ?? 'https://slack.com/api';
  }

  /**
   * Returns the message's location, or null if Slack is not configured or rejected it.
   * @param thread the message to reply to. If absent, the message goes to the channel.
   */
  async post(
    message: SlackMessage,
    signal: AbortSignal,
    thread?: SlackMessageRef,
  ): Promise<SlackMessageRef | null> {
    const withoutPreviews = { ...message, unfurl_links: false, unfurl_media: false };
    const body = (channel: string) =>
      thread
        ? { channel: thread.channel, thread_ts: thread.ts, ...withoutPreviews }
        : { channel, ...withoutPreviews };
    const response = await this.#call('chat.postMessage', body, signal);
    const parsed = postResponse.safeParse(response);
    return parsed.success ? { channel: parsed.data.channel, ts: parsed.data.ts } : null;
  }

  async checkToken(signal: AbortSignal): Promise<boolean> {
    return okResponse.safeParse(await this.#call('auth.test', () => ({}), signal, [])).success;
  }

  /** Replaces one of Baton's messages. */
  async update(at: SlackMessageRef, message: SlackMessage, signal: AbortSignal): Promise<boolean> {
    return okResponse.safeParse(
      await this.#call('chat.update', () => ({ ...at, ...message }), signal),
    ).success;
  }

  /**
   * Opens a dialog for the user who clicked. Not retried, because a trigger is valid for one dialog
   * and three seconds.
   */
  async open(trigger: string, view: ModalView, signal: AbortSignal): Promise<boolean> {
    return okResponse.safeParse(
      await this.#call('views.open', () => ({ trigger_id: trigger, view }), signal, []),
    ).success;
  }

  /**
   * Replies with a message that only the user who clicked can see.
   * @param responseUrl the URL that Slack sent with the click.
   */
  async reply(responseUrl: string, text: string, signal: AbortSignal): Promise<boolean> {
    const body = { response_type: 'ephemeral', replace_original: false, text };
    return (await this.#send({ url: responseUrl, body }, signal, retryDelays)) !== undefined;
  }

  async #call(
    method: string,
    body: (channel: string) => unknown,
    signal: AbortSignal,
    delays: readonly DurationMs[] = retryDelays,
  ): Promise<unknown> {
    this.lastError = undefined;
    const settings = await this.#settings
      .read(signal)
      .catch(logAndReturn('Reading the Slack settings', null));
    if (settings === null) return undefined;
    const response = tryParseAnyJson(
      await this.#send(
        { url: `${this.#api}/${method}`, body: body(settings.channel), token: settings.botToken },
        signal,
        delays,
      ),
    );
    const rejection = errorResponse.safeParse(response).data;
    if (rejection) {
      this.lastError = toOneLine(rejection.error);
      logFailure(`Calling Slack's ${method}`, rejection.error);
    }
    return response;
  }

  /** The body of a 200 response, or undefined if there was none. */
  async #send(
    request: SlackCall,
    signal: AbortSignal,
    [delay, ...remainingDelays]: readonly DurationMs[],
  ): Promise<string | undefined> {
    try {
      const { url, body, token } = request;
      const response = await fetch(url, {
        method: 'POST',
        headers: {
          'content-type': 'application/json; charset=utf-8',
          ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
        },
        body: JSON.stringify(body),
        // Never send the token to another host.
        redirect: 'error',
        signal: AbortSignal.any([signal, this.#clock.timeout(attemptTimeoutMs)]),
      });
      if (response.status === 200) return await readBodyText(response, maxReplyBytes);
      await response.body?.cancel();
      if (!isRetryable(response.status) || delay === undefined) {
        throw new Error(`status ${response.status}`);
      }
      await this.#clock.sleep(this.#getRetryDelay(response, delay), signal);
    } catch (error) {
      logFailure('A request to Slack', error);
      return undefined;
    }
    return this.#send(request, signal, remainingDelays);
  }

  #getRetryDelay(response: Response, fallback: DurationMs): DurationMs {
    const retryAfter = String(response.headers.get('retry-after'));
    return /^\d{1,6}$/.test(retryAfter)
      ? durationMs(Math.min(Number(retryAfter) * 1_000, maxRetryDelayMs))
      : fallback;
  }
}
