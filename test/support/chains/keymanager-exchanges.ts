import { tryParseAnyJson } from '../../../core/parse.ts';
import { toHistory } from '../../../chains/ethereum/protocol/eip3076.ts';
import { writeInterchange } from '../../../chains/ethereum/keys/interchange.ts';
import {
  callKeymanager,
  type KeymanagerEndpoint,
  type KeymanagerRequest,
} from '../../../chains/ethereum/node/keymanager-api.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { loadBls } from '../../../chains/ethereum/keys/bls.ts';

/** Requests that are sent to both a real client and its fake, for a key that is on no chain. */

export interface KeymanagerExchange {
  readonly what: string;
  readonly status: number;
  readonly body: unknown;
}

export const keymanagerExchanges = async (
  place: KeymanagerEndpoint,
  genesisValidatorsRoot: string,
): Promise<KeymanagerExchange[]> => {
  const secret = Buffer.alloc(32, 7);
  const { publicKey } = (await loadBls())(secret);
  const { keystore, password } = await sealKeystore({ publicKey, secret });
  const history = toHistory({ kind: 'eip3076', slot: 10, source: 1, target: 2 });
  const interchange = writeInterchange(new Map([[publicKey, history]]), genesisValidatorsRoot);
  const path = '/eth/v1/keystores';
  const list = { method: 'GET', path } as const;
  const remove = { method: 'DELETE', path, body: { pubkeys: [publicKey] } } as const;
  const body = { keystores: [keystore], passwords: [password], slashing_protection: interchange };
  const setting = (route: string, value: object): [string, KeymanagerRequest][] => [
    [
      `set ${route}`,
      { method: 'POST', path: `/eth/v1/validator/${publicKey}/${route}`, body: value },
    ],
    [`read ${route}`, { method: 'GET', path: `/eth/v1/validator/${publicKey}/${route}` }],
  ];
  const requests: [string, KeymanagerRequest][] = [
    ['delete a key that it never had', remove],
    ['import', { method: 'POST', path, body }],
    ['list', list],
    ...setting('feerecipient', { ethaddress: `0x${'22'.repeat(20)}` }),
    ...setting('gas_limit', { gas_limit: '45000000' }),
    ...setting('graffiti', { graffiti: 'baton' }),
    ['delete', remove],
    ['delete again', remove],
    ['list nothing', list],
  ];
  const exchanges: KeymanagerExchange[] = [];
  for (const [what, request] of requests) {
    const { status, text } = await callKeymanager(place, request, new AbortController().signal);
    exchanges.push({ what, status, body: tryParseAnyJson(text) ?? null });
  }
  return exchanges;
};
