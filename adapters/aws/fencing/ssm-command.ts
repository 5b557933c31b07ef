import {
  GetCommandInvocationCommand,
  ListCommandsCommand,
  SendCommandCommand,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import * as z from 'zod';
import { type NamedSite, formatSiteHint } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import type { NodeId, Term, ValidatorId } from '../../../core/safety/ids.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { logAndReturn } from '../../os/failure-log.ts';
import { isRefusal } from '../poll.ts';
import type { RemoteClients } from '../reach.ts';
import { withSignal } from '../signal.ts';

/**
 * The result of a command on one node. Only `done` can carry evidence; `failed` and `unknown` prove
 * nothing.
 */
export type CommandResult =
  /** `output` is the document's last line, and `details` an optional line before it. */
  | { readonly outcome: 'done'; readonly output: unknown; readonly details?: unknown }
  /**
   * `isQueued` is set if SSM reports that the agent has not received it. `failure` names the error of
   * a poll that got no status, and therefore shows nothing about the agent.
   */
  | { readonly outcome: 'pending'; readonly isQueued?: true; readonly failure?: string }
  /** The document ran and failed. `code` is the error code that it printed. */
  | { readonly outcome: 'failed'; readonly reason: string; readonly code?: string }
  | { readonly outcome: 'unknown'; readonly reason: string };

export interface CommandOptions {
  readonly client: SSMClient;
  readonly elsewhere?: RemoteClients<SSMClient>;
  /** A failure's reason is truncated to this many characters. */
  readonly maxReasonLength?: number;
  /** Name of the document in SSM. */
  readonly document: string;
  /** How long SSM may try to deliver, in seconds (30 or more). */
  readonly deliverySeconds: number;
}

interface CommandTarget {
  readonly node: NodeId;
  readonly site?: NamedSite | undefined;
}

const maxPages = 5;
const pageSize = 50;
const queuedStatuses: readonly string[] = ['Pending', 'Delayed'];
// A command that is being cancelled may still succeed.
const sentStatuses: readonly string[] = ['InProgress', 'Cancelling'];

/** Why a command that did not succeed has no usable result. */
export const explainCommand = (result: Exclude<CommandResult, { outcome: 'done' }>): string => {
  if (result.outcome !== 'pending') return result.reason;
  return result.failure === undefined
    ? 'the node did not respond in time'
    : `its status could not be read from SSM (${result.failure})`;
};

const lastLine = (text: string): string => {
  const trimmed = text.trimEnd();
  return trimmed.slice(trimmed.lastIndexOf('\n') + 1);
};

const agentExitLine = /failed to run commands: exit status \d+\s*$/;

/** The agent appends a line of its own, and prints nothing at all if it cannot start the script. */
const findErrorLine = (errors: string): string =>
  lastLine(errors.replace(agentExitLine, '')) ||
  lastLine(errors) ||
  'the SSM agent ended the command without output, as it does on a full disk or after a loss of power';

const parseSuccess = (text: string): CommandResult => {
  try {
    return { outcome: 'done', output: JSON.parse(text) as unknown };
  } catch {
    return { outcome: 'unknown', reason: 'the last line of its output is not JSON' };
  }
};

const withDetails = (result: CommandResult, text: string): CommandResult => {
  const details = parseSuccess(/^\{"baton":"details",.*/m.exec(text)?.[0] ?? '');
  return result.outcome === 'done' && details.outcome === 'done'
    ? { ...result, details: details.output }
    : result;
};

const refusal = z.looseObject({
  ok: z.literal(false),
  reason: z.string().overwrite(toOneLine).min(1),
  code: z.string().overwrite(toOneLine).max(40).optional(),
});

/** Uses the document's own reason if it printed one, and otherwise its last line of output. */
const parseFailure = (text: string, maxReasonLength = 300): CommandResult => {
  const result = parseSuccess(text);
  const parsed = refusal.safeParse(result.outcome === 'done' ? result.output : undefined);
  if (!parsed.success) return { outcome: 'failed', reason: text.slice(0, maxReasonLength) };
  const { reason, code } = parsed.data;
  return {
    outcome: 'failed',
    reason: reason.slice(0, maxReasonLength),
    ...(code === undefined ? {} : { code }),
  };
};

/**
 * Sends one SSM document. SendCommand has no idempotency token, so an earlier send is found by the
 * nonce in its comment.
 */
export class Command {
  readonly #options: CommandOptions;

  constructor(options: CommandOptions) {
    this.#options = options;
  }

  #clientAt(site: NamedSite | undefined): SSMClient {
    return this.#options.elsewhere?.(site) ?? this.#options.client;
  }

  async #findEarlierSend(
    { node, site }: CommandTarget,
    comment: string,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    let next: string | undefined;
    for (let page = 0; page < maxPages; page += 1) {
      const { Commands, NextToken } = await this.#clientAt(site).send(
        new ListCommandsCommand({
          InstanceId: node,
          MaxResults: pageSize,
          Filters: [{ key: 'DocumentName', value: this.#options.document }],
          NextToken: next,
        }),
        withSignal(signal),
      );
      const match = Commands?.find(({ Comment }) => Comment === comment);
      if (match?.CommandId !== undefined) return match.CommandId;
      if (NextToken === undefined) return undefined;
      next = NextToken;
    }
    return undefined;
  }

  /**
   * Sends the command to this node, or finds an earlier send with the same nonce. If that search
   * fails, the command is sent anyway, because every document is safe to run twice. The `inspect`
   * document takes no term.
   * @throws BatonError CommandFailed. The command may still have been sent.
   */
  async sendOnce(
    request: CommandTarget & {
      validator: ValidatorId;
      term?: Term;
      nonce: string;
      /** The nonce has never been sent, so there is nothing to search for. */
      isNew?: boolean;
      extraParameters?: Readonly<Record<string, string>>;
    },
    signal?: AbortSignal,
  ): Promise<string> {
    const comment = `baton ${request.nonce}`;
    try {
      const earlier = request.isNew
        ? undefined
        : await this.#findEarlierSend(request, comment, signal).catch(
            logAndReturn('Searching for an earlier command', undefined),
          );
      if (earlier !== undefined) return earlier;
      const { Command: sent } = await this.#clientAt(request.site).send(
        new SendCommandCommand({
          DocumentName: this.#options.document,
          InstanceIds: [request.node],
          Comment: comment,
          TimeoutSeconds: this.#options.deliverySeconds,
          Parameters: {
            Validator: [request.validator],
            ...(request.term === undefined ? {} : { Term: [String(request.term)] }),
            Nonce: [request.nonce],
            ...Object.fromEntries(
              Object.entries(request.extraParameters ?? {}).map(([name, value]) => [name, [value]]),
            ),
          },
        }),
        withSignal(signal),
      );
      if (sent?.CommandId === undefined) throw new Error('SSM returned no command id');
      return sent.CommandId;
    } catch (cause) {
      throw new BatonError(
        'CommandFailed',
        `${this.#options.document} could not be sent to ${request.node}: ${(cause as Error).name}`,
        {
          cause,
          fix: `Check that the node is online in SSM: aws ssm describe-instance-information --filters Key=InstanceIds,Values=${request.node}${formatSiteHint(request.site)}`,
        },
      );
    }
  }

  /**
   * The status of a command on exactly this node. Never throws: a refusal becomes `unknown`, and any
   * other error `pending`. SSM does not know a command for a moment after it was sent.
   */
  async result(
    request: CommandTarget & { commandId: string },
    signal?: AbortSignal,
  ): Promise<CommandResult> {
    try {
      const invocation = await this.#clientAt(request.site).send(
        new GetCommandInvocationCommand({ CommandId: request.commandId, InstanceId: request.node }),
        withSignal(signal),
      );
      const status = invocation.Status ?? 'unknown';
      if (invocation.InstanceId !== request.node || invocation.CommandId !== request.commandId) {
        return { outcome: 'unknown', reason: 'SSM returned the result of another command or node' };
      }
      if (queuedStatuses.includes(status)) return { outcome: 'pending', isQueued: true };
      if (sentStatuses.includes(status)) return { outcome: 'pending' };
      const outputLine = lastLine(invocation.StandardOutputContent ?? '');
      // SSM also reports Failed for a command that was never delivered or does not apply to the
      // machine. Only the details distinguish that from a command that ran.
      const details = invocation.StatusDetails ?? status;
      if (status === 'Failed' && details === status) {
        return parseFailure(
          outputLine === '' ? findErrorLine(invocation.StandardErrorContent ?? '') : outputLine,
          this.#options.maxReasonLength,
        );
      }
      if (status !== 'Success') return { outcome: 'unknown', reason: `SSM reports ${details}` };
      return withDetails(parseSuccess(outputLine), invocation.StandardOutputContent ?? '');
    } catch (cause) {
      const { name, code } = cause as NodeJS.ErrnoException;
      return isRefusal(cause)
        ? { outcome: 'unknown', reason: name }
        : { outcome: 'pending', failure: code ?? name };
    }
  }
}
