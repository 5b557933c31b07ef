import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import type { Block, ViewSent } from './blocks.ts';

/**
 * A workspace's state: users, one channel with its messages and threads, ephemeral messages, and
 * open modals.
 */

export interface SlackUser {
  readonly id: string;
  readonly name: string;
  readonly team: string;
  /** The description that the page shows. */
  readonly about: string;
}

export interface Message {
  readonly ts: string;
  /** The parent message, if this one is in a thread. */
  readonly threadTs: string | undefined;
  readonly broadcast: boolean;
  readonly text: string;
  readonly blocks: readonly Block[] | undefined;
  /** The blocks as the app sent them, without generated ids. */
  readonly sent: readonly Block[] | undefined;
  readonly edited: boolean;
}

/** An ephemeral message, visible to one user. Slack drops it on reload, but it is kept here. */
export interface Whisper {
  readonly user: string;
  readonly ts: string;
  readonly threadTs: string | undefined;
  readonly text: string;
}

export interface View {
  readonly id: string;
  readonly rootId: string;
  readonly previousId: string | null;
  readonly user: string;
  readonly hash: string;
  readonly sent: ViewSent;
  readonly blocks: readonly Block[];
}

export interface WorkspaceOptions {
  readonly clock: Clock;
  readonly team: string;
  readonly channel: string;
  readonly channelName: string;
  readonly people: readonly SlackUser[];
}

interface Trigger {
  readonly user: string;
  readonly atMs: MonotonicMs;
  used: boolean;
}
/** A response_url, which an app may use a few times within half an hour. */
export interface Hook {
  readonly user: string;
  readonly ts: string | undefined;
  readonly atMs: MonotonicMs;
  left: number;
}

export const app = { id: 'A0BATON', bot: 'B0BATON', botUser: 'U0BOT', name: 'Baton' } as const;
const triggerMs = 3_000;
const hookMs = 1_800_000;
const hookUses = 5;
const maxEntries = 2_000;
const maxModalDepth = 3;

const evictOldest = (entries: Map<string, unknown>): void => {
  for (const key of entries.keys()) {
    if (entries.size <= maxEntries) return;
    entries.delete(key);
  }
};

export class Workspace {
  readonly options: WorkspaceOptions;
  readonly messages = new Map<string, Message>();
  readonly whispers: Whisper[] = [];
  readonly #views = new Map<string, View[]>();
  readonly #triggers = new Map<string, Trigger>();
  readonly #hooks = new Map<string, Hook>();
  readonly #listeners = new Set<() => void>();
  #count = 0;

  constructor(options: WorkspaceOptions) {
    this.options = options;
  }

  person(id: string): SlackUser | undefined {
    return this.options.people.find((user) => user.id === id);
  }

  /** @returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #stamp(): string {
    this.#count += 1;
    return `${Math.floor(this.options.clock.epochMs() / 1_000)}.${String(this.#count).padStart(6, '0')}`;
  }

  /** Slack generates an id for each block that has none. */
  static #withIds(blocks: readonly Block[]): Block[] {
    return blocks.map((block) =>
      block.block_id === undefined ? { ...block, block_id: randomHex(3) } : block,
    );
  }

  post(fields: Pick<Message, 'text' | 'blocks' | 'threadTs' | 'broadcast'>): Message {
    const message = {
      ...fields,
      ts: this.#stamp(),
      edited: false,
      sent: fields.blocks,
      blocks: fields.blocks && Workspace.#withIds(fields.blocks),
    };
    this.messages.set(message.ts, message);
    evictOldest(this.messages);
    this.changed();
    return message;
  }

  edit(message: Message, fields: Partial<Pick<Message, 'text' | 'blocks'>>): Message {
    const next = {
      ...message,
      ...fields,
      ...(fields.blocks ? { blocks: Workspace.#withIds(fields.blocks), sent: fields.blocks } : {}),
      edited: true,
    };
    this.messages.set(message.ts, next);
    this.changed();
    return next;
  }

  remove(message: Message): void {
    this.messages.delete(message.ts);
    this.changed();
  }

  whisper(fields: Omit<Whisper, 'ts'>): void {
    this.whispers.push({ ...fields, ts: this.#stamp() });
    this.whispers.splice(0, this.whispers.length - maxEntries);
    this.changed();
  }

  /** Creates a trigger id, which opens one modal for this user within three seconds. */
  trigger(
    user: string,
    id = `${Math.floor(this.options.clock.epochMs())}.${this.#triggers.size + 1}.${randomHex(16)}`,
  ): string {
    this.#triggers.set(id, { user, atMs: this.options.clock.monotonicMs(), used: false });
    evictOldest(this.#triggers);
    return id;
  }

  /** @returns the trigger's user, or why it is invalid. */
  exchange(
    trigger: string,
  ):
    | { readonly user: string }
    | { readonly error: 'invalid' | 'exchanged_trigger_id' | 'expired_trigger_id' } {
    const entry = this.#triggers.get(trigger);
    if (!entry) return { error: 'invalid' };
    if (entry.used) return { error: 'exchanged_trigger_id' };
    if (elapsedMs(entry.atMs, this.options.clock.monotonicMs()) > triggerMs) {
      return { error: 'expired_trigger_id' };
    }
    entry.used = true;
    return { user: entry.user };
  }

  /** Creates a path at hooks.slack.com. */
  hook(
    user: string,
    ts: string | undefined,
    path = `/actions/${this.options.team}/${this.#hooks.size + 1}/${randomHex(12)}`,
  ): string {
    this.#hooks.set(path, { user, ts, atMs: this.options.clock.monotonicMs(), left: hookUses });
    evictOldest(this.#hooks);
    return path;
  }

  /** @returns undefined if the hook is unknown, expired, or has been used five times. */
  useHook(path: string): Hook | undefined {
    const hook = this.#hooks.get(path);
    if (
      !hook ||
      hook.left === 0 ||
      elapsedMs(hook.atMs, this.options.clock.monotonicMs()) > hookMs
    ) {
      return undefined;
    }
    hook.left -= 1;
    return hook;
  }

  /** The modal that this user sees. */
  getTopView(user: string): View | undefined {
    return this.#views.get(user)?.at(-1);
  }

  view(id: string): View | undefined {
    return [...this.#views.values()].flat().find((modal) => modal.id === id);
  }

  /** The open modal with this external id. */
  named(externalId: string): View | undefined {
    return externalId === ''
      ? undefined
      : [...this.#views.values()].flat().find((modal) => modal.sent.external_id === externalId);
  }

  /** @returns undefined if three modals are already stacked. */
  open(user: string, sent: ViewSent): View | undefined {
    const stack = this.#views.get(user) ?? [];
    if (stack.length >= maxModalDepth) return undefined;
    const id = `V0${randomHex(5).toUpperCase()}`;
    const created = {
      id,
      rootId: stack[0]?.id ?? id,
      previousId: stack.at(-1)?.id ?? null,
      user,
      ...this.#buildContent(sent),
    };
    this.#views.set(user, [...stack, created]);
    this.changed();
    return created;
  }

  replace(old: View, sent: ViewSent): View {
    const created = { ...old, ...this.#buildContent(sent) };
    this.#views.set(
      old.user,
      (this.#views.get(old.user) ?? []).map((modal) => (modal.id === old.id ? created : modal)),
    );
    this.changed();
    return created;
  }

  #buildContent(sent: ViewSent): Pick<View, 'hash' | 'sent' | 'blocks'> {
    return {
      hash: `${Math.floor(this.options.clock.epochMs() / 1_000)}.${randomHex(4)}`,
      sent,
      blocks: Workspace.#withIds(sent.blocks),
    };
  }

  /** @param all whether to close the modals below it too. */
  close(old: View, all: boolean): void {
    this.#views.set(
      old.user,
      all ? [] : (this.#views.get(old.user) ?? []).filter(({ id }) => id !== old.id),
    );
    this.changed();
  }
}
