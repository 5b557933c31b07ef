import { startDynamo } from '../../local/dynamo.ts';

/**
 * Runs the local table in its own process, so that it takes no time from the signers, and counts
 * its requests.
 */

export interface Ready {
  readonly endpoint: string;
}

/** The requests since the last count. */
export interface Counted {
  readonly writes: number;
  readonly reads: number;
}

let counted = { writes: 0, reads: 0 };

const start = async (): Promise<void> => {
  const { endpoint } = await startDynamo('baton', (action) => {
    if (action === 'UpdateItem') counted.writes += 1;
    if (action === 'GetItem') counted.reads += 1;
  });
  process.send?.({ endpoint } satisfies Ready);
};

process.on('message', () => {
  process.send?.(counted);
  counted = { writes: 0, reads: 0 };
});
// The benchmark has finished or crashed.
process.on('disconnect', () => process.exit(0));
start().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
