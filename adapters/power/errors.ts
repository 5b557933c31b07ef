import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import type { PowerTestCode } from '../../core/fleet/fence-test.ts';
import { NoResponseError } from '../alerts/post.ts';

type PowerErrorCode = Exclude<PowerTestCode, 'works'>;

/** Why there is no usable response. The message never quotes a request or a response. */
export class PowerError extends Error {
  readonly code: PowerErrorCode;
  constructor(code: PowerErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Unlike any other failure, such a status shows that the request had no effect. */
export const isRefusalStatus = (status: number): boolean => status >= 400 && status < 500;

/** @param subject the start of the message, such as `the controller`. */
export const toPowerError = (error: unknown, subject: string): PowerError => {
  if (error instanceof PowerError) return error;
  if (error instanceof NoResponseError) {
    return new PowerError('PowerUnreachable', `${subject} did not respond: ${error.message}`);
  }
  if (error instanceof BatonError) return new PowerError('PowerSecretMissing', error.message);
  return new PowerError('PowerUnreachable', `${subject} did not respond`);
};

/** @throws PowerError. */
export const parseJson = <S extends z.ZodType>(
  body: string,
  schema: S,
  description: { readonly subject: string; readonly expected: string },
): z.output<S> => {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch {
    throw new PowerError('PowerUnusable', `${description.subject} is not JSON`);
  }
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw new PowerError('PowerUnusable', `${description.subject} is not ${description.expected}`);
};
