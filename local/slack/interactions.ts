import { z } from 'zod';
import { tryParseAnyJson } from '../../core/parse.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readBodyText } from '../../adapters/os/reply.ts';
import { formatErrors, view, type Block, type Button, type InputElement } from './blocks.ts';
import { toWireView } from './methods.ts';
import { signRequest } from './signature.ts';
import { app, type Message, type SlackUser, type View, type Workspace } from './workspace.ts';

/**
 * Sends user actions to the app as Slack does: signed, once, and with a timeout of three seconds.
 */

export interface AppOptions {
  /** The app's interactivity URL; empty until it is known. */
  readonly requestUrl: () => string;
  readonly signingSecret: string;
}

/** What the user sees as a result. */
export interface InteractionOutcome {
  readonly warning?: string;
  /** Keyed by the invalid block. */
  readonly errors?: Readonly<Record<string, string>>;
}

const responseTimeoutMs = durationMs(3_000);
const maxReplyBytes = 262_144;
export const hooksOrigin = 'https://hooks.slack.com';

const connectionWarning: InteractionOutcome = {
  warning: 'We had some trouble connecting. Try again?',
};

const reaction = z.discriminatedUnion('response_action', [
  z.strictObject({
    response_action: z.literal('errors'),
    errors: z.record(z.string(), z.string().min(1)),
  }),
  z.strictObject({ response_action: z.literal('update'), view }),
  z.strictObject({ response_action: z.literal('push'), view }),
  z.strictObject({ response_action: z.literal('clear') }),
]);

const listButtons = (block: Block): readonly Button[] => {
  if (block.type === 'actions') return block.elements;
  return block.type === 'section' && block.accessory ? [block.accessory] : [];
};

const toInputState = (element: InputElement, value: string | undefined): object =>
  element.type === 'radio_buttons'
    ? {
        type: element.type,
        selected_option: element.options.find((option) => option.value === value) ?? null,
      }
    : { type: element.type, value: value || null };

export class Interactions {
  readonly #workspace: Workspace;
  readonly #app: AppOptions;
  /** The latest requests to the app, exactly as sent. */
  readonly sent: { readonly body: string; readonly headers: Readonly<Record<string, string>> }[] =
    [];

  constructor(workspace: Workspace, options: AppOptions) {
    this.#workspace = workspace;
    this.#app = options;
  }

  #common(type: string, user: SlackUser): Record<string, unknown> {
    const { team } = this.#workspace.options;
    return {
      type,
      team: { id: team, domain: 'baton' },
      user: { id: user.id, username: user.name, name: user.name, team_id: user.team },
      api_app_id: app.id,
      token: 'deprecated-verification-token',
      trigger_id: this.#workspace.trigger(user.id),
      enterprise: null,
      is_enterprise_install: false,
    };
  }

  /** @returns the body of a 200 response, or else undefined. */
  async #send(payload: Readonly<Record<string, unknown>>): Promise<string | undefined> {
    const { clock } = this.#workspace.options;
    const body = new URLSearchParams({ payload: JSON.stringify(payload) }).toString();
    const timestamp = String(Math.floor(clock.epochMs() / 1_000));
    const headers = {
      'content-type': 'application/x-www-form-urlencoded',
      'user-agent': 'Slackbot 1.0 (+https://api.slack.com/robots)',
      accept: 'application/json,*/*',
      'x-slack-request-timestamp': timestamp,
      'x-slack-signature': signRequest(this.#app.signingSecret, timestamp, body),
    };
    this.sent.push({ body, headers });
    this.sent.splice(0, this.sent.length - 100);
    try {
      const response = await fetch(this.#app.requestUrl(), {
        method: 'POST',
        headers,
        body,
        redirect: 'manual',
        signal: clock.timeout(responseTimeoutMs),
      });
      if (response.status === 200) return await readBodyText(response, maxReplyBytes);
      await response.body?.cancel();
    } catch (error) {
      // On any failure the user sees one warning, and the request is not retried.
      logFailure('Sending a Slack interaction', error);
    }
    return undefined;
  }

  async #press(
    user: SlackUser,
    button: Button,
    block: Block,
    context: Readonly<Record<string, unknown>>,
  ): Promise<InteractionOutcome> {
    const { type, action_id, text, value, style } = button;
    const action = {
      type,
      action_id,
      block_id: block.block_id,
      text: { emoji: true, ...text },
      ...(value === undefined ? {} : { value }),
      ...(style === undefined ? {} : { style }),
      action_ts: `${(this.#workspace.options.clock.epochMs() / 1_000).toFixed(6)}`,
    };
    const responseText = await this.#send({
      ...this.#common('block_actions', user),
      ...context,
      actions: [action],
    });
    return responseText === undefined
      ? { warning: `${app.name} did not answer within three seconds, or said that it failed.` }
      : {};
  }

  /** @returns undefined if there is no such button. */
  async pressInMessage(
    user: SlackUser,
    message: Message,
    target: { readonly block: string; readonly action: string },
  ): Promise<InteractionOutcome | undefined> {
    const block = message.blocks?.find(({ block_id: id }) => id === target.block);
    const button = block && listButtons(block).find(({ action_id: id }) => id === target.action);
    if (!block || !button) return undefined;
    const { channel, channelName } = this.#workspace.options;
    const thread = message.threadTs === undefined ? {} : { thread_ts: message.threadTs };
    return this.#press(user, button, block, {
      container: {
        type: 'message',
        message_ts: message.ts,
        channel_id: channel,
        is_ephemeral: false,
        ...thread,
      },
      channel: { id: channel, name: channelName },
      message: {
        type: 'message',
        user: app.botUser,
        bot_id: app.bot,
        app_id: app.id,
        ts: message.ts,
        ...thread,
        text: message.text,
        blocks: message.blocks,
      },
      state: { values: {} },
      response_url: `${hooksOrigin}${this.#workspace.hook(user.id, message.ts)}`,
    });
  }

  /** @returns undefined if there is no such button. */
  async pressInView(
    user: SlackUser,
    modal: View,
    target: { readonly block: string; readonly action: string },
  ): Promise<InteractionOutcome | undefined> {
    const block = modal.blocks.find(({ block_id: id }) => id === target.block);
    const button = block && listButtons(block).find(({ action_id: id }) => id === target.action);
    if (!block || !button) return undefined;
    return this.#press(user, button, block, {
      container: { type: 'view', view_id: modal.id },
      view: toWireView(modal, this.#workspace.options.team),
    });
  }

  /** Slack's own input validation, which runs before the app is called. */
  #validateInputs(modal: View, values: Readonly<Record<string, string>>): Record<string, string> {
    const errors: Record<string, string> = {};
    for (const block of modal.blocks) {
      if (block.type !== 'input' || block.block_id === undefined) continue;
      const value = values[block.block_id] ?? '';
      const { min_length: minLength = 0, max_length: maxLength = 3_000 } =
        block.element.type === 'plain_text_input' ? block.element : {};
      if (value.trim() === '' && block.optional !== true) {
        errors[block.block_id] = 'Please complete this required field.';
      } else if (value !== '' && value.length < minLength) {
        errors[block.block_id] = `Please enter at least ${minLength} characters.`;
      } else if (value.length > maxLength) {
        errors[block.block_id] = `Please enter at most ${maxLength} characters.`;
      }
    }
    return errors;
  }

  /** @param values the entered texts and the values of the chosen options, keyed by block. */
  async submit(
    user: SlackUser,
    modal: View,
    values: Readonly<Record<string, string>>,
  ): Promise<InteractionOutcome> {
    const errors = this.#validateInputs(modal, values);
    if (Object.keys(errors).length > 0) return { errors };
    const state = Object.fromEntries(
      modal.blocks.flatMap((block) =>
        block.type === 'input'
          ? [
              [
                block.block_id ?? '',
                {
                  [block.element.action_id]: toInputState(
                    block.element,
                    values[block.block_id ?? ''],
                  ),
                },
              ],
            ]
          : [],
      ),
    );
    const text = await this.#send({
      ...this.#common('view_submission', user),
      view: toWireView(modal, this.#workspace.options.team, state),
      response_urls: [],
    });
    return text === undefined ? connectionWarning : this.#react(modal, text);
  }

  #react(modal: View, text: string): InteractionOutcome {
    if (text === '') {
      this.#workspace.close(modal, false);
      return {};
    }
    const parsed = reaction.safeParse(tryParseAnyJson(text), { reportInput: true });
    if (!parsed.success) {
      return {
        warning: `${connectionWarning.warning ?? ''} ${formatErrors(parsed.error, '').join('; ')}`,
      };
    }
    const response = parsed.data;
    switch (response.response_action) {
      case 'errors': {
        const inputs = modal.blocks.flatMap((block) =>
          block.type === 'input' ? [block.block_id] : [],
        );
        const named = Object.keys(response.errors);
        return named.length > 0 && named.every((id) => inputs.includes(id))
          ? { errors: response.errors }
          : connectionWarning;
      }
      case 'update':
        this.#workspace.replace(modal, response.view);
        return {};
      case 'push':
        return this.#workspace.open(modal.user, response.view) ? {} : connectionWarning;
      case 'clear':
        this.#workspace.close(modal, true);
        return {};
    }
  }

  /** The user closes a modal. The app is notified if the view requested that. */
  async close(user: SlackUser, modal: View): Promise<void> {
    this.#workspace.close(modal, modal.sent.clear_on_close === true);
    if (modal.sent.notify_on_close !== true) return;
    const { trigger_id: _trigger, ...common } = this.#common('view_closed', user);
    await this.#send({
      ...common,
      view: toWireView(modal, this.#workspace.options.team),
      is_cleared: modal.sent.clear_on_close === true,
    });
  }
}
