import { findRefusal } from '../../../adapters/aws/poll.ts';
import { BatonError, type ErrorCode } from '../../../core/errors.ts';
import { renewCredentials, rerunHint } from '../../operations/nodes/step.ts';

/** The command runs for so long that a sign-in may expire at any of its requests. */

/** Errors with these codes blame the service or the caller's permissions, whatever their cause. */
const failedRequests: readonly ErrorCode[] = [
  'LeaseUnreachable',
  'WorkflowFailed',
  'CommandFailed',
  'KeyServiceFailed',
  'ProbeFailed',
];

/** @throws the error, with the advice to sign in again if AWS has refused the credentials. */
export const rethrowWithSignInAdvice = (error: unknown): never => {
  if (!(error instanceof BatonError) || !failedRequests.includes(error.code)) throw error;
  const { code, message, field, reason, cause } = error;
  if (findRefusal(cause) !== 'credentials') throw error;
  const fix = `AWS no longer accepts your sign-in. ${renewCredentials} ${rerunHint}`;
  throw new BatonError(code, message, { field, reason, cause, fix });
};
