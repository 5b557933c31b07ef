import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Context } from '../context.ts';
import { failover } from './failover.ts';

export interface Renewal {
  readonly lines: string[];
  readonly next?: string;
  readonly execution?: string;
  readonly hasFailed: boolean;
}

export const formatRenewCommand = (validator: string): string =>
  `baton switchover ${validator} --in-place`;

/**
 * Requests a new term for the holder, at the end of a command that has written its change. A caller
 * who may not request moves gets the command for somebody who may.
 */
export const renewTerm = async (
  context: Context,
  validator: ValidatorId,
  options: { readonly reason: string; readonly wait: boolean },
): Promise<Renewal> => {
  const next = formatRenewCommand(validator);
  let requester: Context | undefined;
  try {
    requester = await context.asRole('requester');
    const move = { ...options, kind: 'switchover', inPlace: true } as const;
    const { lines, json, exitCode = 0 } = await failover(requester, validator, move);
    const hasFailed = exitCode !== 0;
    return {
      lines: [...lines],
      execution: json.execution,
      hasFailed,
      ...(!options.wait && { next: `baton status ${validator}` }),
      ...(hasFailed && { next }),
    };
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    const line = `! ${validator}: a requester must still give the holder a new term, because ${error.message}`;
    return { lines: [line], next, hasFailed: requester !== undefined && options.wait };
  }
};
