import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import {
  advancedHead,
  unchangedHead,
  probeFailed,
  type ChainProbe,
} from '../../interface/probe.ts';
import { fetchJson, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseConfig } from '../config.ts';

/**
 * Probes any daemon that publishes its progress over HTTP, as two numbers in JSON documents: the
 * validator's last duty and the head.
 */

/** The value at a JSON pointer (RFC 6901), or undefined. */
export const resolvePointer = (document: unknown, pointer: string): unknown => {
  let current = document;
  for (const raw of pointer.split('/').slice(1)) {
    const key = raw.replaceAll('~1', '/').replaceAll('~0', '~');
    if (current === null || typeof current !== 'object' || !Object.hasOwn(current, key))
      return undefined;
    current = (current as Record<string, unknown>)[key];
  }
  return current;
};

const readNumber = async (endpoint: Endpoint, path: string, pointer: string): Promise<number> => {
  const value = resolvePointer(
    await endpoint.cache.once(path, () => fetchJson(endpoint, path)),
    pointer,
  );
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
    throw new Error(`${path}${pointer} is not a whole number`);
  }
  return value;
};

const readHead = (config: MonitoredConfig, endpoint: Endpoint): Promise<number> => {
  const { headPath, headPointer } = parseConfig(config.chain);
  return readNumber(endpoint, headPath, headPointer);
};

const readProgress = (config: MonitoredConfig, endpoint: Endpoint): Promise<number> => {
  const { progressPath, progressPointer } = parseConfig(config.chain);
  return readNumber(endpoint, progressPath, progressPointer);
};

export const systemdProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    try {
      const head = await readHead(config, endpoint);
      const progress = await readProgress(config, endpoint);
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        return unchangedHead(previous, previousHead, config.policy.haltAfterMs);
      }
      const previousDuty = previous?.memory.lastSigned ?? null;
      const isSigning = previousDuty === null ? head - progress <= 2 : progress > previousDuty;
      const message =
        isSigning || previousDuty === null
          ? `Last duty ${progress}, head ${head}.`
          : `No duty since ${previousDuty}, head ${head}.`;
      const { result, memory } = advancedHead(head, progress, isSigning, message);
      // The daemon publishes only its last duty, so each probe that finds a new head is one sample.
      const done = isSigning ? 1 : 0;
      return {
        result: { ...result, duties: [{ kind: 'block', at: head, done, missed: 1 - done }] },
        memory,
      };
    } catch (error) {
      return probeFailed(error, previous);
    }
  },
  findSignature: async (config, endpoint, above) => {
    try {
      const progress = await readProgress(config, endpoint);
      return { signed: progress > above, head: await readHead(config, endpoint), whole: true };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config, endpoint) =>
    readHead(config, endpoint).catch(logAndReturn('Reading the head', null)),
};
