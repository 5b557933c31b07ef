import recorded from '../../../../chains/ethereum/fixtures/prysm.json' with { type: 'json' };
import type { PreviousProbe } from '../../../../chains/queries/index.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { makeConfig } from '../../../support/core.ts';
import { chains, stubFetch, restoreFetch } from '../replies.ts';
import { ensure, ensureEqual, target } from '../target.ts';
import { jsonText } from './ethereum.ts';

/**
 * Fuzzes a beacon node's responses. The probe must never throw, or report a vote that the responses
 * do not show.
 */

interface Reply {
  readonly status: number;
  readonly body: unknown;
}
const replies: Readonly<Record<string, Reply>> = recorded.replies;
const validatorsPath =
  Object.keys(replies).find((path) => path.includes('/states/head/validators?id=')) ?? '';
const genesis = (
  replies['GET /eth/v1/beacon/genesis']!.body as { data: { genesis_validators_root: string } }
).data.genesis_validators_root;
const beaconConfig: ValidatorConfig = {
  ...makeConfig(),
  chain: {
    kind: 'ethereum',
    mode: 'signer',
    publicKeys: [...validatorsPath.matchAll(/id=(0x[0-9a-f]{96})/g)].map(([, key]) => key),
    genesisValidatorsRoot: genesis,
    slotsPerEpoch: 8,
  },
};
const head = Number(recorded.replies['GET /eth/v1/node/syncing'].body.data.head_slot);
const never = new AbortController().signal;

export const beacon = target<{
  replies: Readonly<Record<string, { status: number; body: string }>>;
  before: PreviousProbe | null;
}>({
  name: 'beacon',
  about: 'chains/ethereum/observe/probe.ts, beacon.ts on recorded replies of Prysm',
  make: (random, valid) => ({
    replies: Object.fromEntries(
      Object.entries(replies).map(([path, { status, body }]) => [
        path,
        {
          status: valid || !random.once(20) ? status : random.pick([200, 404, 500, 503]),
          body: jsonText(random, body, valid || !random.once(3)),
        },
      ]),
    ),
    before:
      valid || random.once(2)
        ? null
        : {
            agoMs: 5_000,
            memory: {
              head: head - random.between(0, 9),
              lastSigned: head - 10,
              stillMs: 0,
              observation: 'signing',
            },
          },
  }),
  run: async (input) => {
    stubFetch(
      (url, body) =>
        input.replies[`${body === '' ? 'GET' : 'POST'} ${url.pathname}${url.search}`] ?? {
          status: 404,
          body: '{}',
        },
    );
    const { result, memory } = await chains.probe(beaconConfig, 'east', input.before, never);
    ensure(result.sentence.length <= 300, 'the message is too long');
    ensureEqual(memory.observation, result.observation, 'what is remembered');
    ensure(result.head === null || Number.isSafeInteger(result.head), 'an invalid head');
    const blocks = Object.entries(input.replies).filter(
      ([path, { status }]) => path.includes('blocks/') && status === 200,
    );
    const nothing = blocks.every(([, { body }]) => !body.includes('proposer_index'));
    const isLive = Object.entries(input.replies).some(
      ([path, { status, body }]) =>
        path.includes('/liveness/') && status === 200 && body.includes('true'),
    );
    ensure(
      result.observation !== 'signing' || !nothing || isLive || input.before !== null,
      'signing that no response shows',
    );
    const landed = await chains.findSignature(beaconConfig, 'east', head - 5, never);
    ensure(!landed.signed || (landed.head !== null && !nothing), 'a vote that no block shows');
    return result.observation === 'unobservable' ? 'refused' : 'accepted';
  },
  close: restoreFetch,
});
