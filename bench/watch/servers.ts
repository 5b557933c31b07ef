import { BatchWriteItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { createServer } from 'node:http';
import { itemKeys, toItem } from '../../adapters/aws/stores/items.ts';
import { hashJson } from '../../core/canonical.ts';
import { localCredentials, startDynamo } from '../../local/dynamo.ts';
import { listen } from '../../local/loopback.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { listAddresses, committee, buildConfig, getValidatorId, vantages } from './fleet.ts';

/**
 * The servers that the benchmark's watcher uses, in their own process: a table with the fleet, and
 * two CometBFT-style endpoints per chain. There is one block per second, and every validator signs
 * except those selected by `failingEach`.
 */

export interface FleetOptions {
  readonly validators: number;
  readonly perChain: number;
  /** Every nth validator signs nothing. 0 for none. */
  readonly failingEach: number;
}

export interface Ready {
  readonly dynamo: string;
}

export interface Counted {
  readonly requests: number;
  readonly connections: number;
}

const genesisMs = systemClock.monotonicMs();
const head = (): number => 100 + Math.floor((systemClock.monotonicMs() - genesisMs) / 1_000);
const timestamp = '2026-01-01T00:00:00.000000001Z';
const signature = Buffer.alloc(64, 9).toString('base64');
const hash = 'AB'.repeat(32);
const noEvidence = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855';

let counted = { requests: 0, connections: 0 };

const buildHeader = (chainId: string, height: number) => ({
  ...{ version: { block: '11' }, chain_id: chainId, height: String(height), time: timestamp },
  ...{
    last_commit_hash: hash,
    data_hash: hash,
    validators_hash: hash,
    next_validators_hash: hash,
    consensus_hash: hash,
    app_hash: hash,
  },
  ...{ last_results_hash: hash, evidence_hash: noEvidence, proposer_address: hash.slice(0, 40) },
});

const commitTail = (signers: readonly string[], silent: ReadonlySet<string>): string =>
  JSON.stringify(
    signers.map((address) =>
      silent.has(address)
        ? {
            block_id_flag: 1,
            validator_address: '',
            timestamp: '0001-01-01T00:00:00Z',
            signature: null,
          }
        : { block_id_flag: 2, validator_address: address, timestamp, signature },
    ),
  );

const serve = (
  chainId: string,
  signers: readonly string[],
  silent: ReadonlySet<string>,
): Promise<string> => {
  // Identical in every block and built once, so that the endpoint is not what is measured.
  const signatures = commitTail(signers, silent);
  const server = createServer((request, response) => {
    counted.requests += 1;
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://x');
    response.setHeader('content-type', 'application/json');
    const height = Number(searchParams.get('height'));
    if (pathname === '/status') {
      const sync = {
        latest_block_height: String(head()),
        latest_block_time: timestamp,
        catching_up: false,
      };
      response.end(
        JSON.stringify({
          jsonrpc: '2.0',
          id: -1,
          result: { node_info: { network: chainId }, sync_info: sync },
        }),
      );
    } else if (pathname === '/commit') {
      const header = JSON.stringify(buildHeader(chainId, height));
      const commit = `{"height":"${height}","round":0,"block_id":{"hash":"${hash}"},"signatures":${signatures}}`;
      response.end(
        `{"jsonrpc":"2.0","id":-1,"result":{"signed_header":{"header":${header},"commit":${commit}},"canonical":true}}`,
      );
    } else if (pathname === '/validators') {
      const validators = signers.map((address) => ({ address, voting_power: '1' }));
      response.end(
        JSON.stringify({
          jsonrpc: '2.0',
          id: -1,
          result: { block_height: String(height), validators, total: String(signers.length) },
        }),
      );
    } else response.writeHead(404).end();
  });
  server.on('connection', () => (counted.connections += 1));
  return listen(server);
};

const batchItems = 25;

const start = async ({ validators, perChain, failingEach }: FleetOptions): Promise<Ready> => {
  const { endpoint } = await startDynamo();
  const client = new DynamoDBClient({ endpoint, ...localCredentials });
  const items: Record<string, unknown>[] = [];
  for (let from = 0; from < validators; from += perChain) {
    const chainId = `chain-${from}`;
    const to = Math.min(validators, from + perChain);
    const signers = [
      ...listAddresses(from, to),
      ...listAddresses(1_000_000, 1_000_000 + Math.max(0, committee - (to - from))),
    ];
    const silent = new Set(
      failingEach === 0
        ? []
        : signers.slice(0, to - from).filter((_, index) => (from + index) % failingEach === 0),
    );
    const urls = await Promise.all(vantages.map(() => serve(chainId, signers, silent)));
    for (let index = from; index < to; index += 1) {
      const config = buildConfig(index, chainId, urls);
      items.push({ pk: itemKeys.config(config.id), config, hash: hashJson(config) });
    }
  }
  for (let from = 0; from < items.length; from += batchItems) {
    const puts = items
      .slice(from, from + batchItems)
      .map((item) => ({ PutRequest: { Item: toItem(item) } }));
    await client.send(new BatchWriteItemCommand({ RequestItems: { baton: puts } }));
  }
  const fleet = {
    pk: itemKeys.fleet(),
    validators: Array.from({ length: validators }, (_, index) => getValidatorId(index)),
  };
  await client.send(
    new BatchWriteItemCommand({
      RequestItems: { baton: [{ PutRequest: { Item: toItem(fleet) } }] },
    }),
  );
  client.destroy();
  counted = { requests: 0, connections: 0 };
  return { dynamo: endpoint };
};

process.on('message', (message: FleetOptions | 'count') => {
  if (message === 'count') {
    process.send?.(counted);
    counted = { requests: 0, connections: 0 };
  } else {
    start(message).then(
      (ready) => process.send?.(ready),
      (error: unknown) => {
        console.error(error);
        process.exit(1);
      },
    );
  }
});
// The benchmark has finished or crashed.
process.on('disconnect', () => process.exit(0));
