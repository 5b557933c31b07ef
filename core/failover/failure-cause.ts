import * as z from 'zod';
import { tryParseJson } from '../parse.ts';

const lambdaError = z.object({ errorMessage: z.string() });

/** The message in the `Cause` of a failed state, which is JSON if a function threw it. */
export const parseFailureMessage = (cause: string): string =>
  (tryParseJson(lambdaError, cause)?.errorMessage ?? cause).trim();
