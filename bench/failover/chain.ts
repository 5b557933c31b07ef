import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { toAddress } from '../../chains/cometbft/protocol/identity.ts';
import type { Clock } from '../../core/safety/time.ts';
import { listen } from '../../local/loopback.ts';
import { chainId } from './guard-socket.ts';
import { tickMs } from './evaluate.ts';
import type { LineRecord } from './record.ts';

/**
 * Serves the line record as a chain with CometBFT's RPC. Each tick is one height, and its commit
 * contains the validator's signature if the record has a line for that height.
 */

/** The longest that a line may take from its tick to the record. */
const finalAfterMs = 60;

const buildRpcResult = (
  path: string,
  state: { readonly head: number; readonly address: string; readonly record: LineRecord },
): unknown => {
  const url = new URL(path, 'http://chain');
  const height = Number(url.searchParams.get('height') ?? state.head);
  const signatures = [
    { block_id_flag: state.record.has(height) ? 2 : 1, validator_address: state.address },
  ];
  switch (url.pathname) {
    case '/status':
      return {
        sync_info: { latest_block_height: String(state.head), catching_up: false },
        node_info: { network: chainId },
      };
    case '/commit':
      return { signed_header: { header: { height: String(height) }, commit: { signatures } } };
    case '/validators':
      return { validators: [{ address: state.address }], total: '1' };
    default:
      return undefined;
  }
};

/** @returns the URLs of its vantages. */
export const startChain = async (options: {
  readonly clock: Clock;
  readonly record: LineRecord;
  readonly publicKey: string;
}): Promise<string[]> => {
  const address = toAddress(options.publicKey);
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    options.record.read();
    const head = Math.floor((options.clock.epochMs() - finalAfterMs) / tickMs);
    const result = buildRpcResult(request.url ?? '/', { head, address, record: options.record });
    response
      .writeHead(result === undefined ? 404 : 200, { 'content-type': 'application/json' })
      .end(JSON.stringify({ result }));
  };
  return Promise.all([listen(createServer(serve)), listen(createServer(serve))]);
};
