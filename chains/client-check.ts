import type { ChainConfig } from '../core/config/config.ts';
import type { ClientSeen } from '../core/guard/client.ts';

/** How systemd runs the validator's client. */
export interface Launch {
  /** The words of `ExecStart`, then those of each process that runs in the unit. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The text of a file; null when the guard cannot read it. */
  readonly read: (file: string) => string | null;
}

export interface ClientCheck {
  /** Asks the client on this node. @throws when it does not tell. */
  release(node: ChainConfig, signal: AbortSignal): Promise<NonNullable<ClientSeen['release']>>;
  setting?(launch: Launch): NonNullable<ClientSeen['setting']>;
}

/** The last value of `--flag VALUE` or `--flag=VALUE`. It is empty for a flag that stands alone. */
export const flagOf = ({ words }: Launch, flag: string): string | undefined => {
  const at = words.findLastIndex((word) => word === flag || word.startsWith(`${flag}=`));
  const word = words[at];
  if (word === undefined) return undefined;
  if (word !== flag) return word.slice(flag.length + 1);
  const next = words[at + 1] ?? '';
  return next.startsWith('-') ? '' : next;
};

/** The value of `key` in a flat file of TOML, YAML or JSON. Lines that are comments do not count. */
export const valueIn = (text: string, key: string): string | undefined =>
  new RegExp(String.raw`^[^#\n]*?(?<![\w-])${key}"?[ \t]*[=:][ \t]*["']?(\w+)`, 'm').exec(
    text,
  )?.[1];
