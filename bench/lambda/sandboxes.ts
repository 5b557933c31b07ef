import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { closeServer, listen } from '../../local/loopback.ts';
import { systemClock } from '../../adapters/os/clock.ts';

/**
 * Starts a function as Lambda does, in a new process each time, and measures how long that takes.
 */

export interface StartOptions {
  readonly file: string;
  readonly exported: string;
  readonly env: Readonly<Record<string, string>>;
  /** The events to invoke it with, in order. */
  readonly events: readonly unknown[];
}

export interface Timings {
  /**
   * From the start of the process to its request for the first event. This covers Node and the
   * bundle.
   */
  readonly initMs: number;
  /** The same interval in CPU time, which does not grow with other load on the host. */
  readonly cpuMs: number;
  /** The duration of each invocation. */
  readonly tookMs: readonly number[];
}

const timeoutMs = 30_000;

export const startOnce = async ({
  file,
  exported,
  env,
  events,
}: StartOptions): Promise<Timings> => {
  let startup = { initMs: 0, cpuMs: 0 };
  const tookMs: number[] = [];
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://x');
    const figure = (name: string): number => Number(searchParams.get(name));
    request.resume();
    if (pathname.endsWith('/next')) {
      startup = { initMs: figure('initMs'), cpuMs: figure('cpuMs') };
      const deadlineMs = systemClock.epochMs() + timeoutMs;
      const headers = {
        'lambda-runtime-aws-request-id': String(tookMs.length),
        'lambda-runtime-deadline-ms': String(deadlineMs),
      };
      response
        .writeHead(tookMs.length < events.length ? 200 : 410, headers)
        .end(JSON.stringify(events[tookMs.length] ?? null));
    } else {
      tookMs.push(figure('tookMs'));
      response.writeHead(202).end();
    }
  });
  const url = await listen(server);
  try {
    const child = spawn(process.execPath, [join(import.meta.dirname, 'sandbox.mjs')], {
      env: {
        ...env,
        BATON_BUNDLE: file,
        BATON_HANDLER: exported,
        AWS_LAMBDA_RUNTIME_API: new URL(url).host,
        POWERTOOLS_DEV: 'false',
      },
      stdio: 'ignore',
    });
    const [code] = (await once(child, 'exit')) as [number | null];
    if (code !== 0 || tookMs.length < events.length) {
      throw new Error(`${file} ended with ${code} after ${tookMs.length} invocations`);
    }
    return { ...startup, tookMs };
  } finally {
    await closeServer(server);
  }
};
