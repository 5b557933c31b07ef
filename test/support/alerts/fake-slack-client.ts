import type { ModalView } from '@slack/types';
import type { SlackSettings } from '../../../adapters/aws/secrets/slack-settings.ts';
import type { SlackMessageRef } from '../../../core/config/slack-names.ts';
import type { SlackMessage } from '../../../core/slack/message.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';

/** An in-memory Slack client for handlers. It records calls, and accepts none while it is down. */
export class FakeSlackClient {
  up = false;
  settings: SlackSettings | null = null;
  posted: SlackMessage[] = [];
  /** The parent message of each post. */
  under: (SlackMessageRef | undefined)[] = [];
  updated: { at: SlackMessageRef; message: SlackMessage }[] = [];
  opened: { trigger: string; view: ModalView }[] = [];
  replies: { url: string; text: string }[] = [];
  /** Called while an edit is in flight. */
  editing: (() => void) | undefined;

  /** @param mustBeUp throws if the test has taken the named service down. */
  parts(mustBeUp: (service: string) => void): Pick<Deps, 'slack' | 'slackSettings'> {
    return {
      slack: {
        post: async (message, _, under) => {
          this.posted.push(message);
          this.under.push(under);
          return this.up ? { channel: 'C0BATON', ts: '1700000000.000100' } : null;
        },
        checkToken: async () => this.up,
        update: async (at, message) => {
          this.updated.push({ at, message });
          this.editing?.();
          return this.up;
        },
        open: async (trigger, view) => {
          this.opened.push({ trigger, view });
          return this.up;
        },
        reply: async (url, text) => {
          this.replies.push({ url, text });
          return this.up;
        },
      },
      slackSettings: {
        read: async () => {
          mustBeUp('slack');
          return this.settings;
        },
      },
    };
  }
}
