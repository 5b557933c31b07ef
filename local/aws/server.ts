import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { readRequestBytes, closeServer, listen } from '../loopback.ts';

/**
 * Serves the AWS protocols on loopback: JSON 1.0 and 1.1 by X-Amz-Target, the query protocol, and
 * REST.
 */

export interface Caller {
  readonly arn: string;
  /** The Region that the call was signed for. */
  readonly region?: string | undefined;
  /** Set for an IAM user's temporary credentials, from GetSessionToken. */
  readonly session?: { readonly hasMfa: boolean } | undefined;
}

/** An error in the service's own format. */
export class ServiceError extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Any error but a ServiceError is a defect of the simulation, and the SDK hides its message. */
const toErrorCode = (error: unknown): string => {
  if (error instanceof ServiceError) return error.code;
  logFailure('Serving a local AWS request', error);
  return 'InternalFailure';
};

/** The response of a REST service. */
export interface RestReply {
  readonly body: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Service {
  /**
   * `AWSStepFunctions`, `AmazonSSM` or `TrentService`, or the API version for the query protocol.
   */
  readonly target: string;
  /**
   * For a REST service: the action at a path, or undefined if the path belongs to another service.
   */
  readonly actionAt?: (path: string) => string | undefined;
  /** Returns the result for JSON services, and the response's inner XML for query services. */
  handle(action: string, input: Record<string, unknown>, caller: Caller): Promise<unknown>;
}

/** One incoming call. */
export interface Call {
  readonly caller: Caller;
  /** The service's `target`. */
  readonly target: string;
  readonly action: string;
  readonly input: Record<string, unknown>;
}
/** @throws ServiceError to reject the call. */
export type OnCall = (call: Call) => void | Promise<void>;

export interface AwsServer {
  readonly endpoint: string;
  /** Credentials that identify their caller as `arn`. */
  principal(
    arn: string,
    session?: Caller['session'],
  ): { accessKeyId: string; secretAccessKey: string };
  /** Identifies who signed a request. @throws ServiceError if the access key is unknown. */
  identifyCaller(request: IncomingMessage): Caller;
  /** Looks up the owner of an access key. */
  holder(accessKeyId: string): { arn: string; secretAccessKey: string } | undefined;
  /** Everyone who has been given credentials. */
  listPrincipals(): string[];
  close(): Promise<void>;
}

/** A string field of a request; empty if it is missing. */
export const getText = (input: Record<string, unknown>, name: string): string =>
  typeof input[name] === 'string' ? input[name] : '';

export const rootArn = 'arn:aws:iam::123456789012:root';
const maxBodyBytes = 4_000_000;

export const readBody = async (request: IncomingMessage): Promise<string> =>
  (
    await readRequestBytes(
      request,
      maxBodyBytes,
      () => new ServiceError('RequestEntityTooLarge', 'the body is too large'),
    )
  ).toString('utf8');

export const escapeXml = (text: string): string =>
  text.replace(/[<>&'"]/g, (char) => `&#${char.charCodeAt(0)};`);

/**
 * Turns `A.1.B=c` pairs into a flat record, from which each service reads the keys that it knows.
 */
const parseQueryInput = (
  body: string,
): { action: string; version: string; input: Record<string, unknown> } => {
  const pairs = Object.fromEntries(new URLSearchParams(body));
  return { action: pairs['Action'] ?? '', version: pairs['Version'] ?? '', input: pairs };
};

const sendJson = (response: ServerResponse, status: number, value: unknown): void => {
  response
    .writeHead(status, { 'content-type': 'application/x-amz-json-1.1' })
    .end(JSON.stringify(value ?? {}));
};

const sendXml = (response: ServerResponse, status: number, xml: string): void => {
  response.writeHead(status, { 'content-type': 'text/xml' }).end(`<?xml version="1.0"?>${xml}`);
};

/** The registry of access keys and their owners. */
const createPrincipals = (): Omit<AwsServer, 'endpoint' | 'close'> => {
  const callersByKey = new Map<string, Caller>([['AKLOCALROOT', { arn: rootArn }]]);
  return {
    principal: (arn, session) => {
      const existing = [...callersByKey].find(
        ([, caller]) => caller.arn === arn && caller.session?.hasMfa === session?.hasMfa,
      )?.[0];
      const accessKeyId = existing ?? `AKLOCAL${String(callersByKey.size).padStart(6, '0')}`;
      callersByKey.set(accessKeyId, { arn, ...(session && { session }) });
      return { accessKeyId, secretAccessKey: 'local' };
    },
    identifyCaller: ({ headers }) => {
      const [, accessKeyId = '', region] =
        /Credential=([^/]+)\/(?:\d+\/([^/]+))?/.exec(headers.authorization ?? '') ?? [];
      const caller = callersByKey.get(accessKeyId);
      if (caller === undefined) {
        throw new ServiceError('UnrecognizedClientException', 'the access key is not known');
      }
      return { ...caller, region };
    },
    listPrincipals: () => [...callersByKey.values()].map(({ arn }) => arn),
    holder: (accessKeyId) => {
      const arn = callersByKey.get(accessKeyId)?.arn;
      return arn === undefined ? undefined : { arn, secretAccessKey: 'local' };
    },
  };
};

export const startAwsServer = async (
  services: readonly Service[],
  onCall?: OnCall,
): Promise<AwsServer> => {
  const callers = createPrincipals();
  const byTarget = new Map(services.map((service) => [service.target, service]));
  const serve = async (
    service: Service,
    request: IncomingMessage,
    action: string,
    input: Record<string, unknown>,
  ): Promise<unknown> => {
    const caller = callers.identifyCaller(request);
    await onCall?.({ caller, target: service.target, action, input });
    return service.handle(action, input, caller);
  };
  const handleQuery = async (
    request: IncomingMessage,
    response: ServerResponse,
    body: string,
  ): Promise<void> => {
    const { action, version, input } = parseQueryInput(body);
    try {
      const service = byTarget.get(version);
      if (!service) {
        throw new ServiceError('InvalidAction', `no service answers ${action} ${version}`);
      }
      const inner = String(await serve(service, request, action, input));
      sendXml(
        response,
        200,
        `<${action}Response><${action}Result>${inner}</${action}Result>${inner}<requestId>local</requestId></${action}Response>`,
      );
    } catch (error) {
      const code = toErrorCode(error);
      const errorXml = `<Code>${escapeXml(code)}</Code><Message>${escapeXml((error as Error).message)}</Message>`;
      sendXml(
        response,
        error instanceof ServiceError ? 400 : 500,
        `<Response><Errors><Error>${errorXml}</Error></Errors><Error>${errorXml}</Error><RequestID>local</RequestID></Response>`,
      );
    }
  };
  const handleJson = async (
    request: IncomingMessage,
    response: ServerResponse,
    body: string,
  ): Promise<void> => {
    const [target = '', action = ''] = String(request.headers['x-amz-target'] ?? '').split('.');
    try {
      const service = byTarget.get(target);
      if (!service) {
        throw new ServiceError('UnknownOperationException', `no service answers ${target}`);
      }
      sendJson(
        response,
        200,
        await serve(
          service,
          request,
          action,
          JSON.parse(body === '' ? '{}' : body) as Record<string, unknown>,
        ),
      );
    } catch (error) {
      const code = toErrorCode(error);
      sendJson(response, error instanceof ServiceError ? 400 : 500, {
        __type: code,
        message: (error as Error).message,
      });
    }
  };
  const handleRest = async (
    request: IncomingMessage,
    response: ServerResponse,
    body: string,
  ): Promise<void> => {
    const { pathname: path, searchParams } = new URL(request.url ?? '', 'http://localhost');
    try {
      const service = services.find((candidate) => candidate.actionAt?.(path) !== undefined);
      if (!service) {
        throw new ServiceError('UnknownOperationException', `no service answers ${path}`);
      }
      const input = { ...Object.fromEntries(searchParams), path, body };
      const reply = (await serve(
        service,
        request,
        service.actionAt?.(path) ?? '',
        input,
      )) as RestReply;
      response
        .writeHead(200, { 'content-type': 'application/json', ...reply.headers })
        .end(JSON.stringify(reply.body));
    } catch (error) {
      const code = toErrorCode(error);
      sendJson(response, error instanceof ServiceError ? 400 : 500, {
        __type: code,
        message: (error as Error).message,
      });
    }
  };

  const server = createServer((request, response) => {
    const atRoot = request.headers['x-amz-target'] === undefined ? handleQuery : handleJson;
    const handle = request.url === '/' ? atRoot : handleRest;
    readBody(request)
      .then((body) => handle(request, response, body))
      .catch((error: unknown) => {
        logFailure('Serving an AWS request', error);
        response.destroy();
      });
  });
  return { endpoint: await listen(server), ...callers, close: () => closeServer(server) };
};
