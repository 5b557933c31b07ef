import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import * as z from 'zod';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import type { Deps, Factories } from './deps.ts';
import {
  withContract,
  loggingMiddleware,
  createDeps,
  type Action,
  type MiddlewareDeps,
  type HandlerSpec,
  warmUpMiddleware,
} from './handler.ts';

/**
 * Middleware for a function behind an HTTP API with IAM authorization. It identifies the caller,
 * parses the body, and turns every result or error into an HTTP response.
 */

/** Far larger than the longest valid decision. */
const maxBodyBytes = 16_384;

/** The request has no caller identity, so it bypassed the authorizer. */
class UnauthenticatedError extends BatonError {}
export const unauthenticated = (message: string, fix: string): BatonError =>
  new UnauthenticatedError('ApproverNotAllowed', message, { fix });

const statusByCode: Partial<Readonly<Record<ErrorCode, number>>> = {
  InputInvalid: 400,
  ApproverNotAllowed: 403,
  ApprovalUnknown: 404,
  ValidatorUnknown: 404,
  MoveUnknown: 404,
  MovePlanned: 409,
  PlanChanged: 409,
  BreakerChanged: 409,
  ApprovalInvalid: 409,
  HolderSigns: 409,
  ProbeFailed: 409,
  ApprovalExpired: 410,
  LeaseUnreachable: 503,
  WorkflowFailed: 503,
};

/**
 * A failure that is reported to the caller as a 200 response in the caller's own format. The
 * invocation is still logged as failed.
 */
export class ErrorWithReply extends BatonError {
  readonly reply: unknown;

  constructor(failure: BatonError, reply: unknown) {
    super(failure.code, failure.message, { fix: failure.fix, cause: failure });
    this.reply = reply;
  }
}

export interface HttpResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const commonHeaders = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };

/** An undefined body becomes an empty response. */
const toResponse = (statusCode: number, body: unknown): HttpResponse =>
  body === undefined
    ? { statusCode, headers: commonHeaders, body: '' }
    : {
        statusCode,
        headers: { 'content-type': 'application/json', ...commonHeaders },
        body: JSON.stringify(body),
      };

const toErrorResponse = (error: unknown): HttpResponse => {
  if (error instanceof UnauthenticatedError) return toResponse(401, error);
  if (error instanceof ErrorWithReply) return toResponse(200, error.reply);
  if (error instanceof BatonError) return toResponse(statusByCode[error.code] ?? 500, error);
  // Other errors may contain sensitive details, so they go only to the log.
  return toResponse(500, {
    code: 'Unexpected',
    message: 'an unexpected failure',
    fix: 'Try again. If it still fails, read the log of this function.',
  });
};

const iamRequest = z.looseObject({
  requestContext: z.looseObject({
    authorizer: z.looseObject({
      iam: z.looseObject({
        userArn: z
          .string()
          .regex(/^arn:[\w-]+:(iam|sts)::\d{12}:\S+$/)
          .max(2_048),
      }),
    }),
  }),
});

/**
 * The caller's ARN according to the IAM authorizer. Headers and body are controlled by the caller
 * and are never used for this.
 * @throws UnauthenticatedError
 */
export const getCaller = (event: unknown): string => {
  const parsed = iamRequest.safeParse(event);
  if (parsed.success) return parsed.data.requestContext.authorizer.iam.userArn;
  throw unauthenticated(
    'the request is not signed',
    'Sign it with AWS Signature Version 4, as baton does.',
  );
};

const invalidBody = (message: string, maxBytes: number, cause?: unknown): BatonError =>
  new BatonError('InputInvalid', message, {
    field: 'body',
    fix: `Send one JSON object of at most ${Math.floor(maxBytes / 1_024)} KB.`,
    cause,
  });

const withBody = z.looseObject({ body: z.string(), isBase64Encoded: z.boolean().optional() });

/** The raw bytes of the request body. @throws BatonError InputInvalid. */
export const readBodyBytes = (event: unknown, maxBytes: number): Uint8Array<ArrayBuffer> => {
  const parsed = withBody.safeParse(event);
  if (!parsed.success) throw invalidBody('the request has no body', maxBytes);
  const { body, isBase64Encoded } = parsed.data;
  // Check the encoded length first, assuming base64.
  if (body.length > Math.ceil(maxBytes / 3) * 4)
    throw invalidBody('the body is too long', maxBytes);
  const bytes = Buffer.from(body, isBase64Encoded === true ? 'base64' : 'utf8');
  if (bytes.length > maxBytes) throw invalidBody('the body is too long', maxBytes);
  return bytes;
};

/** @throws BatonError InputInvalid. */
export const parseJsonBody = (event: unknown, maxBytes = maxBodyBytes): unknown => {
  const bytes = readBodyBytes(event, maxBytes);
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch (cause) {
    throw invalidBody('the body is not JSON', maxBytes, cause);
  }
};

/**
 * Parses the body and validates it against `schema`.
 * @throws BatonError InputInvalid naming the field.
 */
export const parseBody = <S extends z.ZodType>(
  event: unknown,
  schema: S,
  maxBytes?: number,
): z.output<S> =>
  parseWith(schema, parseJsonBody(event, maxBytes), { what: 'body', code: 'InputInvalid' });

/** The default response body: the result without `sentence`, which is only for the log. */
const omitSentence = (result: unknown): unknown => {
  const { sentence: _sentence, ...body } = result as { sentence?: unknown };
  return body;
};

const responseMiddleware = (toBody: (result: unknown) => unknown) => ({
  after: (request: { response: unknown }): void => {
    request.response = toResponse(200, toBody(request.response));
  },
  onError: (request: { error: Error | null; response: unknown }): void => {
    request.response = toErrorResponse(request.error);
  },
});

/**
 * Builds an HTTP handler from an action. Errors become responses, so Lambda does not count them as
 * function errors.
 * @param parseEvent extracts the action's input from the event.
 * @param toBody builds the response body, or returns undefined for an empty one.
 */
export const createHttpHandler = <
  I extends z.ZodType,
  O extends z.ZodType,
  Need extends keyof Deps,
>(
  spec: HandlerSpec<I, O>,
  parseEvent: (event: unknown) => z.input<I>,
  action: Action<z.output<I>, z.input<O>, Need>,
  factories: Factories<Need> & Factories<MiddlewareDeps>,
  toBody: (result: z.output<O>) => unknown = omitSentence,
) => {
  const { framed: middlewareDeps, deps } = createDeps<Need>(factories);
  const run = withContract(spec, action, deps);
  // `after` hooks run in reverse order, so the result is logged before it becomes a response.
  return middy(async (event: unknown, context: Context): Promise<unknown> =>
    run(parseEvent(event), context),
  )
    .use(warmUpMiddleware(deps, spec.warm))
    .use(responseMiddleware(toBody as (result: unknown) => unknown))
    .use(loggingMiddleware(spec.name, middlewareDeps));
};
