/**
 * Runs real SDK clients against in-process responses. Requests are recorded, and nothing reaches
 * the network.
 */

export interface Sent {
  readonly action: string;
  /** The JSON that was sent, or the form fields of the query protocol. */
  readonly input: Readonly<Record<string, unknown>>;
  readonly signal: unknown;
}

/** An error response from the service. */
export class Refusal {
  readonly code: string;
  readonly more: Readonly<Record<string, unknown>>;
  constructor(code: string, more: Readonly<Record<string, unknown>> = {}) {
    this.code = code;
    this.more = more;
  }
}

/** A JSON response, an XML response, a service error, or a network error to throw. */
export type FakeResponse = Readonly<Record<string, unknown>> | string | Refusal | Error;

interface Request {
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

const toSent = ({ headers, body }: Request, signal: unknown): Sent => {
  const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
  const target = headers['x-amz-target'];
  if (target !== undefined) {
    return {
      action: target.split('.')[1] ?? '',
      input: JSON.parse(text) as Record<string, unknown>,
      signal,
    };
  }
  const {
    Action = '',
    Version: _version,
    ...input
  } = Object.fromEntries(new URLSearchParams(text));
  return { action: Action, input, signal };
};

const xmlError = (code: string): string =>
  `<Response><Errors><Error><Code>${code}</Code></Error></Errors><Error><Code>${code}</Code></Error></Response>`;

const toBody = (response: Exclude<FakeResponse, Error>, json: boolean): string => {
  if (typeof response === 'string') return response;
  if (!(response instanceof Refusal)) return JSON.stringify(response);
  return json
    ? JSON.stringify({ __type: response.code, message: 'a scripted error', ...response.more })
    : xmlError(response.code);
};

/** Returns options for a client that makes one attempt per call, and the list of its requests. */
export const createWire = (respond: (sent: Sent, index: number) => FakeResponse) => {
  const sent: Sent[] = [];
  const handle = async (request: Request, { abortSignal }: { abortSignal?: unknown } = {}) => {
    const note = toSent(request, abortSignal);
    sent.push(note);
    const given = respond(note, sent.length - 1);
    if (given instanceof Error) throw given;
    const body = new TextEncoder().encode(
      toBody(given, request.headers['x-amz-target'] !== undefined),
    );
    return { response: { statusCode: given instanceof Refusal ? 400 : 200, headers: {}, body } };
  };
  const requestHandler = {
    handle,
    updateHttpClientConfig: () => undefined,
    httpHandlerConfigs: () => ({}),
    destroy: () => undefined,
  };
  const credentials = { accessKeyId: 'AKLOCALROOT', secretAccessKey: 'local' };
  return { sent, options: { region: 'us-east-1', credentials, maxAttempts: 1, requestHandler } };
};

/** A new signal, so that two calls never share one by accident. */
export const someSignal = (): AbortSignal => new AbortController().signal;
