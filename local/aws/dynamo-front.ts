import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { closeServer, listen } from '../loopback.ts';
import { readBody, ServiceError, type Caller, type OnCall } from './server.ts';
import { requireHome } from './sites.ts';

/**
 * A proxy in front of the local DynamoDB, which does not know callers. It authorizes each call,
 * then forwards it unchanged.
 */

export interface DynamoFront {
  readonly endpoint: string;
  close(): Promise<void>;
}

interface FrontOptions {
  readonly upstream: string;
  readonly identifyCaller: (request: IncomingMessage) => Caller;
  readonly onCall: OnCall;
}

const forwardedHeaders = [
  'content-type',
  'x-amz-target',
  'authorization',
  'x-amz-date',
  'x-amz-security-token',
];

const forward = async (
  request: IncomingMessage,
  response: ServerResponse,
  { upstream, identifyCaller, onCall }: FrontOptions,
): Promise<void> => {
  const body = await readBody(request);
  const [target = '', action = ''] = String(request.headers['x-amz-target'] ?? '').split('.');
  const caller = identifyCaller(request);
  requireHome(caller);
  await onCall({ caller, target, action, input: JSON.parse(body) as Record<string, unknown> });
  const headers = Object.fromEntries(
    forwardedHeaders.flatMap((name) =>
      request.headers[name] === undefined ? [] : [[name, String(request.headers[name])]],
    ),
  );
  const upstreamResponse = await fetch(upstream, { method: 'POST', headers, body });
  response
    .writeHead(upstreamResponse.status, { 'content-type': 'application/x-amz-json-1.0' })
    .end(await upstreamResponse.text());
};

export const startDynamoFront = async (options: FrontOptions): Promise<DynamoFront> => {
  const server = createServer((request, response) => {
    forward(request, response, options).catch((error: unknown) => {
      if (!(error instanceof ServiceError)) {
        logFailure('Forwarding a DynamoDB request', error);
        response.destroy();
        return;
      }
      const body = JSON.stringify({
        __type: `com.amazon.coral.service#${error.code}`,
        message: error.message,
      });
      response.writeHead(400, { 'content-type': 'application/x-amz-json-1.0' }).end(body);
    });
  });
  return { endpoint: await listen(server), close: () => closeServer(server) };
};
