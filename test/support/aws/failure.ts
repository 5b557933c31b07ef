import { expect } from 'vitest';
import type { BatonError } from '../../../core/errors.ts';

const expectError = (error: unknown, fields: object): void => {
  expect(error).toMatchObject(fields);
  const { message, fix, cause } = error as BatonError;
  const parts = [message, fix, cause instanceof Error && cause.message];
  expect(parts.filter(Boolean).join(' | ')).toMatchSnapshot();
};

/** Checks the error's fields, and keeps its wording in a snapshot. */
export const expectRejection = async (pending: Promise<unknown>, fields: object): Promise<void> => {
  await expect(pending).rejects.toThrow();
  await pending.catch((error: unknown) => expectError(error, fields));
};

/** The same, for the cause of a write's unknown outcome. */
export const expectUnknown = async (
  pending: Promise<{ outcome: string; cause?: unknown }>,
  fields: object = {},
): Promise<void> => {
  const { outcome, cause } = await pending;
  expect(outcome).toBe('unknown');
  expectError(cause, fields);
};
