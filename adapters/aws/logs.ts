import { Sha256 } from '@smithy/core/checksum';
import { HttpRequest } from '@smithy/core/protocols';
import { SignatureV4 } from '@smithy/signature-v4';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { readBodyText } from '../os/reply.ts';

/**
 * The five CloudWatch Logs calls of the self-test, as signed JSON requests. The SDK's client would
 * add megabytes to every installation. As with the SDK, an error's name is AWS's error code.
 */

export interface LogsOptions {
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: ConstructorParameters<typeof SignatureV4>[0]['credentials'];
  readonly clock: Clock;
}

export interface LogStream {
  readonly logGroupName: string;
  readonly logStreamName: string;
}

const logGroup = z.object({ logGroupName: z.string(), kmsKeyId: z.string().optional() });
export type LogGroup = z.infer<typeof logGroup>;

const nextToken = z.string().optional();
const groupsPage = z.object({ logGroups: z.array(logGroup).default([]), nextToken });
const eventsPage = z.object({
  events: z.array(z.object({ message: z.string() })).default([]),
  nextToken,
});
const errorBody = z.object({
  __type: z.string(),
  message: z.string().optional(),
  Message: z.string().optional(),
});

const requestMs = durationMs(5_000);
const retryDelaysMs = [250, 1_000, 2_000];
const maxResponseBytes = 2_000_000;
const maxPages = 20;

const toError = (status: number, text: string): Error => {
  const body = tryParseJson(errorBody, text);
  const error = new Error(body?.message ?? body?.Message ?? `HTTP ${status}`);
  error.name = body?.__type.split('#').at(-1) ?? 'UnknownError';
  return error;
};

export class Logs {
  readonly #url: URL;
  readonly #signer: SignatureV4;
  readonly #clock: Clock;

  constructor({ endpoint, region, credentials, clock }: LogsOptions) {
    this.#url = new URL(endpoint);
    this.#signer = new SignatureV4({ service: 'logs', region, credentials, sha256: Sha256 });
    this.#clock = clock;
  }

  async listGroups(logGroupNamePrefix: string, signal: AbortSignal): Promise<LogGroup[]> {
    const groups: LogGroup[] = [];
    let token: string | undefined;
    for (let count = 0; count < maxPages; count += 1) {
      const input = { logGroupNamePrefix, nextToken: token };
      const page = groupsPage.parse(await this.#call('DescribeLogGroups', input, signal));
      groups.push(...page.logGroups);
      token = page.nextToken;
      if (token === undefined) return groups;
    }
    throw new Error(`more than ${maxPages} pages of log groups begin with ${logGroupNamePrefix}`);
  }

  /** Creates the stream if it does not exist. */
  async write(stream: LogStream, message: string, signal: AbortSignal): Promise<void> {
    await this.#call('CreateLogStream', stream, signal).catch((error: Error) => {
      if (error.name !== 'ResourceAlreadyExistsException') throw error;
    });
    const logEvents = [{ timestamp: this.#clock.epochMs(), message }];
    await this.#call('PutLogEvents', { ...stream, logEvents }, signal);
  }

  /** The stream's messages since `startTime`, in epoch milliseconds. */
  async read(stream: LogStream, startTime: number, signal: AbortSignal): Promise<string[]> {
    const input = { ...stream, startTime, startFromHead: true };
    const { events } = eventsPage.parse(await this.#call('GetLogEvents', input, signal));
    return events.map(({ message }) => message);
  }

  /** Searches every stream of a group. A page may be empty although later ones are not. */
  async contains(
    query: { readonly logGroupName: string; readonly startTime: number },
    term: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    let token: string | undefined;
    for (let count = 0; count < maxPages; count += 1) {
      const input = { ...query, filterPattern: `"${term}"`, nextToken: token };
      const page = eventsPage.parse(await this.#call('FilterLogEvents', input, signal));
      if (page.events.length > 0) return true;
      token = page.nextToken;
      if (token === undefined) break;
    }
    return false;
  }

  async #call(action: string, input: object, signal: AbortSignal): Promise<unknown> {
    const delaysMs = [...retryDelaysMs];
    for (;;) {
      const response = await this.#send(action, JSON.stringify(input), signal);
      const text = await readBodyText(response, maxResponseBytes);
      if (response.ok) return text === '' ? {} : (JSON.parse(text) as unknown);
      const error = toError(response.status, text);
      const isTransient = response.status >= 500 || error.name === 'ThrottlingException';
      const delayMs = delaysMs.shift();
      if (!isTransient || delayMs === undefined) throw error;
      await this.#clock.sleep(durationMs(delayMs), signal);
    }
  }

  async #send(action: string, body: string, signal: AbortSignal): Promise<Response> {
    const { protocol, hostname, host, pathname: path } = this.#url;
    const headers = {
      host,
      'content-type': 'application/x-amz-json-1.1',
      'x-amz-target': `Logs_20140328.${action}`,
    };
    const signed = await this.#signer.sign(
      new HttpRequest({ method: 'POST', protocol, hostname, path, headers, body }),
      { signingDate: new Date(this.#clock.epochMs()) },
    );
    return fetch(this.#url, {
      method: 'POST',
      headers: signed.headers,
      body,
      redirect: 'manual',
      signal: AbortSignal.any([signal, this.#clock.timeout(requestMs)]),
    }).catch((cause: unknown) => {
      const error = new Error(`${hostname} did not respond`, { cause });
      error.name = 'TimeoutError';
      throw error;
    });
  }
}
