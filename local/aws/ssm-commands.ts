import type { ScriptResult } from '../machines.ts';
import { ServiceError, getText } from './server.ts';

/**
 * The commands that SSM Run Command has accepted, and what its API shows of them. The local cloud
 * and the simulator share this; each has its own agents, which deliver and run the commands.
 */

/** `Status` for each `StatusDetails`. Only the details say why a command ended. */
const statusByDetails = {
  Pending: 'Pending',
  InProgress: 'InProgress',
  Success: 'Success',
  Failed: 'Failed',
  Undeliverable: 'Failed',
  DeliveryTimedOut: 'TimedOut',
  ExecutionTimedOut: 'TimedOut',
  Canceled: 'Cancelled',
} as const;
type Details = keyof typeof statusByDetails;
type Input = Record<string, unknown>;

export interface SentCommand {
  readonly id: string;
  readonly document: string;
  readonly node: string;
  readonly comment: string;
  readonly sentMs: number;
  isStarted: boolean;
  end?: { readonly atMs: number; readonly details: Details; readonly result: ScriptResult };
}

const noResult: ScriptResult = { exitCode: -1, stdout: '', stderr: '' };
const maxOutputLength = 24_000;
const truncationMarker = '--output truncated--';

const truncate = (text: string): string =>
  text.length > maxOutputLength
    ? text.slice(0, maxOutputLength - truncationMarker.length) + truncationMarker
    : text;

export class CommandLog {
  readonly #commands: SentCommand[] = [];
  readonly #nowMs: () => number;
  readonly #visibleAfterMs: number;

  /** @param visibleAfterMs how long GetCommandInvocation does not know a new command. */
  constructor(nowMs: () => number, visibleAfterMs: number) {
    this.#nowMs = nowMs;
    this.#visibleAfterMs = visibleAfterMs;
  }

  /** Handles SendCommand, and passes the new command to the agent. */
  send(id: string, input: Input, deliver: (command: SentCommand) => void): unknown {
    const [node = ''] = input['InstanceIds'] as string[];
    const command = {
      id,
      node,
      document: getText(input, 'DocumentName'),
      comment: getText(input, 'Comment'),
      sentMs: this.#nowMs(),
      isStarted: false,
    };
    this.#commands.push(command);
    deliver(command);
    return { Command: this.#summarize(command, command.sentMs) };
  }

  /** Only the first end counts, so a result that comes after a timeout is never shown. */
  end(command: SentCommand, details: Details, result = noResult): void {
    command.end ??= { atMs: this.#nowMs(), details, result };
  }

  finish(command: SentCommand, result: ScriptResult): void {
    const { exitCode, stderr, neverStarted } = result;
    if (exitCode === 0) return this.end(command, 'Success', result);
    const ofAgent = neverStarted ? '' : `failed to run commands: exit status ${exitCode}`;
    this.end(command, 'Failed', { ...result, stderr: stderr + ofAgent });
  }

  #viewAt(
    { end, isStarted }: SentCommand,
    atMs: number,
  ): { details: Details; result: ScriptResult } {
    if (end && end.atMs <= atMs) return end;
    return { details: isStarted ? 'InProgress' : 'Pending', result: noResult };
  }

  #summarize(command: SentCommand, atMs: number): unknown {
    return {
      CommandId: command.id,
      DocumentName: command.document,
      InstanceIds: [command.node],
      Comment: command.comment,
      Status: statusByDetails[this.#viewAt(command, atMs).details],
    };
  }

  /** Handles ListCommands, with the state of `staleMs` ago. */
  list(input: Input, staleMs = 0): unknown {
    const atMs = this.#nowMs() - staleMs;
    const filters = (input['Filters'] ?? []) as { key: string; value: string }[];
    const document = filters.find(({ key }) => key === 'DocumentName')?.value;
    const matching = this.#commands.filter(
      (command) =>
        command.sentMs <= atMs &&
        command.document === (document ?? command.document) &&
        command.node === (input['InstanceId'] ?? command.node),
    );
    const from = Number(input['NextToken'] ?? 0);
    const to = from + Number(input['MaxResults'] ?? 50);
    return {
      Commands: matching
        .toReversed()
        .slice(from, to)
        .map((command) => this.#summarize(command, atMs)),
      ...(to < matching.length ? { NextToken: String(to) } : {}),
    };
  }

  /** Handles GetCommandInvocation, with the state of `staleMs` ago. */
  getInvocation(input: Input, staleMs = 0): unknown {
    const atMs = this.#nowMs() - staleMs;
    const command = this.#commands.find(
      ({ id, node }) => id === input['CommandId'] && node === input['InstanceId'],
    );
    const ageMs = atMs - (command?.sentMs ?? atMs);
    // The invocation appears first, and its step a moment later.
    if (command && ageMs >= this.#visibleAfterMs / 2 && ageMs < this.#visibleAfterMs) {
      throw new ServiceError('InvalidPluginName', '');
    }
    if (!command || ageMs < this.#visibleAfterMs) {
      throw new ServiceError(
        'InvocationDoesNotExist',
        'the command ID and managed node ID you specified did not match any invocations',
      );
    }
    const { details, result } = this.#viewAt(command, atMs);
    return {
      CommandId: command.id,
      InstanceId: command.node,
      Comment: command.comment,
      DocumentName: command.document,
      Status: statusByDetails[details],
      StatusDetails: details,
      ResponseCode: result.exitCode,
      StandardOutputContent: truncate(result.stdout),
      StandardErrorContent: truncate(result.stderr),
    };
  }
}
