import { shortenKey } from '../../../../core/format.ts';
import { BatonError } from '../../../../core/errors.ts';
import { toOneLine } from '../../../../core/safety/text.ts';
import type { FoundValidator } from '../../../interface/monitor.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { beacon, fetchValidators, send } from '../../protocol/beacon.ts';
import { maxKeys } from '../../config.ts';
import { formatSome } from '../key-status.ts';
import { fetchSpec } from '../../protocol/spec.ts';

/** Turns what an operator pastes into a set of keys. */

const usage = 'Give indices or public keys, such as --validator 12345, 100-163 or 7,9,0xa1b2….';

const invalid = (message: string, fix = usage): BatonError =>
  new BatonError('InputInvalid', message, { field: '--validator', fix });

const tooMany = (count: number): BatonError =>
  invalid(
    `that is ${count} keys, and one validator has at most ${maxKeys}`,
    'List them as several validators in validators.yaml.',
  );

/** An explorer's link ends with the index or the key, and keystores omit the `0x`. */
const parseItem = (item: string): string[] => {
  const text = /\/validators?\/([^/?#]+)/.exec(item)?.[1] ?? item.replace(/^#/, '');
  if (/^(0x)?[0-9a-f]{96}$/i.test(text)) return [`0x${text.slice(-96).toLowerCase()}`];
  if (/^0x[0-9a-f]{40}$/i.test(text)) {
    throw invalid(`${text} is an execution address, and a beacon node cannot search by it`);
  }
  const [, from, to = from] = /^(\d{1,12})(?:(?:-|\.\.)(\d{1,12}))?$/.exec(text) ?? [];
  if (from === undefined) {
    const shown = toOneLine(item).slice(0, 120);
    throw invalid(`"${shown}" is neither an index, a range nor a public key of 96 hex digits`);
  }
  const length = Number(to) - Number(from) + 1;
  if (length < 1) throw invalid(`the range ${text} ends before it begins`);
  if (length > maxKeys) throw tooMany(length);
  return Array.from({ length }, (_, offset) => String(Number(from) + offset));
};

const parseIds = (query: string): string[] => {
  const items = query.split(/[\s,;"'[\]]+/).filter((item) => item !== '');
  const ids = [...new Set(items.flatMap(parseItem))];
  if (ids.length === 0) throw invalid('no validator is named');
  if (ids.length > maxKeys) throw tooMany(ids.length);
  return ids;
};

/** A server that refuses every request may still be a beacon node. */
const isBeaconNode = async (endpoint: Endpoint): Promise<boolean> => {
  const { status, text } = await send(endpoint, '/eth/v1/beacon/genesis');
  if ([401, 429, 502, 503, 504].includes(status)) throw new Error(`HTTP ${status}`);
  return status === 200 && text.includes('"genesis_validators_root"');
};

export const findValidator = async (
  endpoint: Endpoint,
  query: string,
): Promise<FoundValidator | null> => {
  if (!(await isBeaconNode(endpoint))) return null;
  const ids = parseIds(query);
  const [genesisValidatorsRoot, { slotsPerEpoch }, keys] = await Promise.all([
    beacon.genesisRoot(endpoint),
    fetchSpec(endpoint),
    fetchValidators(endpoint, ids),
  ]);
  const known = new Map(
    keys.flatMap(({ index, validator: { pubkey } }) => [
      [String(index), pubkey],
      [pubkey, pubkey],
    ]),
  );
  const unknown = ids.filter((id) => !known.has(id));
  if (unknown.length > 0) {
    const names = unknown.map((id) => (id.startsWith('0x') ? shortenKey(id) : id));
    throw invalid(
      `this network has no validator ${formatSome(names)}`,
      'Check that the endpoint serves the right network. A new deposit appears only after it has passed the deposit queue.',
    );
  }
  const publicKeys = [...new Set(ids.map((id) => known.get(id)))];
  // The mode matters only once the validator has nodes.
  return {
    chain: { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot, slotsPerEpoch },
  };
};
