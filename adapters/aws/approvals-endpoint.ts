import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { Sha256 } from '@smithy/core/checksum';
import { HttpRequest } from '@smithy/core/protocols';
import { SignatureV4 } from '@smithy/signature-v4';
import * as z from 'zod';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import {
  requestResponse,
  type OperatorRequest,
  type RequestResponse,
  type RequestClient,
} from '../../core/failover/request.ts';
import { parseCompatible } from '../../core/other-builds.ts';
import {
  decisionFailure,
  decisionResponse,
  type DecisionResponse,
  type DecisionRequest,
  type DecisionClient,
} from '../../core/approvals/answer.ts';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { jsonIn, textOf } from '../os/reply.ts';
import { nobodyKnown } from './identity.ts';

/**
 * The approvals endpoint, as the command line calls it: signed by the caller's own credentials,
 * which is how it knows who asks and who answers.
 */

/**
 * More than the function behind it may take, so that a try is given up only when nothing will come.
 */
const tryMs = durationMs(20_000);
/** Before each further try. An answer counts once per person, and a name starts one execution. */
const pauses: readonly DurationMs[] = [durationMs(500), durationMs(2_000)];
/** A script that moves a whole fleet at once waits this much longer for its turn. */
const whileThrottled: readonly DurationMs[] = Array.from({ length: 30 }, () => durationMs(2_000));
/** Throttled, or a service behind it gave no answer. */
const mayPass: readonly number[] = [429, 503];
const maxReplyBytes = 32_768;
const longestShown = 300;

interface Route<Reply> {
  readonly path: string;
  readonly reply: z.ZodType<Reply>;
  /** Codes for a caller whom IAM refuses, and for an endpoint that is silent. */
  readonly denied: ErrorCode;
  readonly silent: ErrorCode;
  readonly whoMay: string;
  readonly again: string;
  readonly whileThrottled: readonly DurationMs[];
}

const answersRoute = ({ validator }: DecisionRequest): Route<DecisionResponse> => ({
  path: '/answers',
  reply: decisionResponse.refine((reply) => reply.validator === validator),
  denied: 'ApproverNotAllowed',
  silent: 'LeaseUnreachable',
  whoMay: 'Answer in a role that may',
  again: 'Answer again: an answer is counted once per person.',
  whileThrottled: [],
});

const requestsRoute = ({ want }: OperatorRequest): Route<RequestResponse> => ({
  path: '/requests',
  reply: requestResponse,
  denied: want === 'move' ? 'WorkflowFailed' : 'AlertFailed',
  silent: 'WorkflowFailed',
  whoMay: 'Ask in a role with the requester’s policy',
  again: 'See with baton status whether it was done; if not, run it again.',
  whileThrottled,
});

/** The stack has no such route: it is older than this command line, or the address is wrong. */
export class RouteMissing extends BatonError {}

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface AnswersOptions {
  /** As the stack's outputs give it. */
  readonly url: string;
  /** For a URL that does not name its Region. */
  readonly region: string | undefined;
  readonly clock: Clock;
  /** Who answers; the SDK's own chain by default. */
  readonly credentials?: () => Promise<Credentials>;
}

type Heard<Reply> =
  { readonly reply: Reply } | { readonly error: BatonError; readonly status: number | null };

const notUsable = (reason: string, Kind = BatonError): BatonError =>
  new Kind('InputInvalid', `BATON_APPROVALS_URL ${reason}`, {
    field: 'BATON_APPROVALS_URL',
    fix: 'export BATON_APPROVALS_URL=… (ApprovalsUrl in the outputs of the deployed stack)',
  });

const loopback = ['127.0.0.1', '[::1]', 'localhost'];

const endpointOf = (text: string): URL => {
  const url = URL.parse(text);
  if (url === null) throw notUsable('is not a URL');
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && loopback.includes(url.hostname))) {
    throw notUsable('does not begin with https://');
  }
  if (url.href !== `${url.origin}/`) throw notUsable('is more than https:// and a host');
  return url;
};

const regionOf = (url: URL, otherwise: string | undefined): string => {
  const region = /\.execute-api\.([a-z0-9-]+)\./.exec(url.hostname)?.[1] ?? otherwise;
  if (region !== undefined) return region;
  throw new BatonError('InputInvalid', `${url.host} does not name its Region`, {
    field: 'AWS_REGION',
    fix: 'export AWS_REGION=… (where the stack is deployed)',
  });
};

const gatewaysWord = z.object({ message: z.string() });

/** What API Gateway itself answers, or whoever else stands at that address. */
const strange = (route: Route<unknown>, status: number, body: unknown): BatonError => {
  const word = gatewaysWord.safeParse(body);
  const said = `the approvals endpoint answers ${status}${word.success ? ` ${JSON.stringify(word.data.message.slice(0, longestShown))}` : ''}`;
  if (status === 401 || status === 403) {
    return new BatonError(route.denied, said, {
      reason: 'AccessDenied',
      fix: `${route.whoMay} (aws sts get-caller-identity shows yours), and check the clock of this machine.`,
    });
  }
  if (status === 404) return notUsable(`is not the approvals endpoint: ${said}`, RouteMissing);
  return new BatonError('WorkflowFailed', said, { fix: route.again });
};

/** The stack may be of a newer build than this command line. Null when it is no reply. */
const replyIn = <Reply>(route: Route<Reply>, body: unknown): Reply | null => {
  try {
    return parseCompatible(route.reply, body, { what: 'reply', code: 'WorkflowFailed' });
  } catch {
    return null;
  }
};

const heardOf = <Reply>(route: Route<Reply>, status: number, text: string): Heard<Reply> => {
  const body = jsonIn(text);
  if (status === 200) {
    const reply = replyIn(route, body);
    return reply === null ? { error: strange(route, status, body), status } : { reply };
  }
  const failure = decisionFailure.safeParse(body);
  if (!failure.success) return { error: strange(route, status, body), status };
  const { code, message, ...parts } = failure.data;
  return { error: new BatonError(code, message, parts), status };
};

export class ApprovalsEndpoint implements DecisionClient, RequestClient {
  readonly #url: URL;
  readonly #region: string;
  readonly #clock: Clock;
  readonly #credentials: () => Promise<Credentials>;

  /** @throws BatonError InputInvalid when the URL is not that of an endpoint. */
  constructor(options: AnswersOptions) {
    this.#url = endpointOf(options.url);
    this.#region = regionOf(this.#url, options.region);
    this.#clock = options.clock;
    this.#credentials = options.credentials ?? defaultProvider();
  }

  submit(request: DecisionRequest): Promise<DecisionResponse> {
    return this.#post(answersRoute(request), JSON.stringify(request));
  }

  request(request: OperatorRequest): Promise<RequestResponse> {
    return this.#post(requestsRoute(request), JSON.stringify(request));
  }

  async #post<Reply>(route: Route<Reply>, body: string): Promise<Reply> {
    const left = [...pauses];
    const turns = [...route.whileThrottled];
    for (;;) {
      const heard = await this.#try(route, body);
      if ('reply' in heard) return heard.reply;
      const { error, status } = heard;
      const pause = left.shift() ?? (status === 429 ? turns.shift() : undefined);
      if (pause === undefined || (status !== null && !mayPass.includes(status))) throw error;
      await this.#clock.sleep(pause);
    }
  }

  async #try<Reply>(route: Route<Reply>, body: string): Promise<Heard<Reply>> {
    const url = new URL(route.path, this.#url);
    const headers = await this.#signed(url, body);
    try {
      // A redirect is an answer like any other: what was signed for one host is sent to no other.
      const response = await fetch(url, {
        method: 'POST',
        headers,
        body,
        redirect: 'manual',
        signal: this.#clock.timeout(tryMs),
      });
      return heardOf(route, response.status, await textOf(response, maxReplyBytes));
    } catch (cause) {
      const { name, message } = cause as Error;
      return {
        error: new BatonError(
          route.silent,
          `the approvals endpoint gives no answer: ${name}: ${message}`,
          { reason: 'ServiceUnreachable', cause, fix: route.again },
        ),
        status: null,
      };
    }
  }

  async #signed(url: URL, body: string): Promise<Record<string, string>> {
    const credentials = await this.#whoAnswers();
    const signer = new SignatureV4({
      service: 'execute-api',
      region: this.#region,
      credentials,
      sha256: Sha256,
    });
    const { protocol, hostname, pathname: path, host } = url;
    const headers = { host, 'content-type': 'application/json' };
    const signed = await signer.sign(
      new HttpRequest({ method: 'POST', protocol, hostname, path, headers, body }),
      {
        signingDate: new Date(this.#clock.epochMs()),
      },
    );
    return signed.headers;
  }

  async #whoAnswers(): Promise<Credentials> {
    try {
      return await this.#credentials();
    } catch (cause) {
      throw nobodyKnown(cause);
    }
  }
}
