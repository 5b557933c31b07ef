import type { ChainConfig } from '../../../core/config/config.ts';
import type { ClientInfo } from '../../../core/guard/client.ts';
import type { RunProgram } from '../../shared/node/node.ts';

/** How systemd runs the validator's client. */
export interface Launch {
  /** The arguments of `ExecStart`, then those of each process in the unit. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The text of a file; null when the guard cannot read it. */
  readonly read: (file: string) => string | null;
}

/** What an admin command needs beyond the guard's sandbox. */
export interface AdminAccess {
  /** The user that the client becomes by itself, whoever starts it. */
  readonly user?: string | undefined;
  /** Folders that need not exist yet. */
  readonly writes?: readonly string[];
  readonly addressFamilies?: readonly string[];
}

/** `chain.command` controls the running client, so it runs as that client's user. */
export interface AdminCommand {
  /** @throws if the client's settings cannot be read. */
  readAccess(node: ChainConfig): AdminAccess;
  /** Makes a call that changes nothing. Resolves with null, or with the reason why it failed. */
  rehearse(node: ChainConfig, run: RunProgram, timeoutMs: number): Promise<string | null>;
}

export interface ClientCheck {
  readonly admin?: AdminCommand;
  /** Queries the client on this node. @throws if it does not report its version. */
  release(node: ChainConfig, signal: AbortSignal): Promise<NonNullable<ClientInfo['release']>>;
  setting?(launch: Launch): NonNullable<ClientInfo['setting']>;
}

/** The last value of `--flag VALUE` or `--flag=VALUE`. Empty for a flag without a value. */
export const findFlag = ({ args }: Launch, flag: string): string | undefined => {
  const index = args.findLastIndex((arg) => arg === flag || arg.startsWith(`${flag}=`));
  const arg = args[index];
  if (arg === undefined) return undefined;
  if (arg !== flag) return arg.slice(flag.length + 1);
  const next = args[index + 1] ?? '';
  return next.startsWith('-') ? '' : next;
};

/** The value of `key` in a flat TOML, YAML or JSON file. Comment lines are ignored. */
export const findConfigValue = (text: string, key: string): string | undefined =>
  new RegExp(String.raw`^[^#\n]*?(?<![\w-])${key}"?[ \t]*[=:][ \t]*["']?(\w+)`, 'm').exec(
    text,
  )?.[1];
