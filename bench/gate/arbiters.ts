import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { ArbiterStore } from '../../adapters/aws/stores/arbiter.ts';
import { requestLimits } from '../../adapters/aws/clients.ts';
import type { ClaimDuty, ReadArbiter } from '../../chains/shared/signer/arbiter-client.ts';
import {
  applyClaim,
  applyOpen,
  type Arbiter,
  type OpenRequest,
} from '../../core/safety/arbiter.ts';
import type { Clock, DurationMs } from '../../core/safety/time.ts';
import { localCredentials } from '../../local/dynamo.ts';
import { nextMessage } from '../next-message.ts';
import type { Counted, Ready } from './table.ts';

/** An arbiter for the benchmark. */

export interface BenchArbiter {
  open(opening: OpenRequest): Promise<void>;
  readonly claim: ClaimDuty;
  readonly look: ReadArbiter;
  /** The requests since the last call. */
  counted(): Promise<Counted>;
  close(): Promise<void>;
}

/** The DynamoDB adapter with the guard's limits, on the local table. */
export const tableArbiter = async (): Promise<BenchArbiter> => {
  const child = fork(join(import.meta.dirname, 'table.ts'), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  const { endpoint } = await nextMessage<Ready>(child, 'the table');
  const client = new DynamoDBClient({
    ...requestLimits(2_000),
    endpoint,
    ...localCredentials,
    maxAttempts: 1,
  });
  const store = new ArbiterStore({ client, table: 'baton' });
  return {
    open: async (opening) => {
      const { outcome } = await store.open(opening);
      if (outcome !== 'done') {
        throw new Error(
          `the arbiter of ${opening.validator} ${opening.lane ?? ''} was not opened: ${outcome}`,
        );
      }
    },
    claim: (claim, signal) => store.claim(claim, signal),
    look: ({ validator, lane }, signal) => store.read(validator, signal, lane),
    counted: () => {
      child.send('count');
      return nextMessage<Counted>(child, 'the table');
    },
    close: async () => {
      client.destroy();
      child.disconnect();
      await once(child, 'exit');
    },
  };
};

/** The arbiter's rules in memory, with each response delayed by `latencyMs`. */
export const assumedArbiter = (
  clock: Pick<Clock, 'sleep'>,
  latencyMs: DurationMs,
): BenchArbiter => {
  const items = new Map<string, Arbiter>();
  const getKey = ({ validator, lane = '' }: Pick<OpenRequest, 'validator' | 'lane'>): string =>
    `${validator}#${lane}`;
  let counted = { writes: 0, reads: 0 };
  return {
    open: async (opening) => {
      const opened = applyOpen(items.get(getKey(opening)), opening);
      if (opened.outcome !== 'done') throw new Error(`${getKey(opening)} was opened before`);
      items.set(getKey(opening), opened.item);
    },
    claim: async (claim, signal) => {
      counted.writes += 1;
      try {
        await clock.sleep(latencyMs, signal);
      } catch (cause) {
        return { outcome: 'unknown', cause };
      }
      const outcome = applyClaim(items.get(getKey(claim)), claim);
      if (outcome.outcome === 'won') items.set(getKey(claim), outcome.item);
      return outcome;
    },
    look: async (key, signal) => {
      counted.reads += 1;
      await clock.sleep(latencyMs, signal);
      return items.get(getKey(key));
    },
    counted: async () => {
      const snapshot = counted;
      counted = { writes: 0, reads: 0 };
      return snapshot;
    },
    close: async () => undefined,
  };
};
