import type { PreviousProbe } from '../../../../chains/queries/index.ts';
import { toAddress } from '../../../../chains/cometbft/protocol/identity.ts';
import type { Observation } from '../../../../core/watch/verdict.ts';
import { makeConfig } from '../../../support/core.ts';
import { mutate, mutateText, noise, type Plain } from '../mutate.ts';
import type { Random } from '../random.ts';
import { chains, stubFetch, restoreFetch } from '../replies.ts';
import { ensure, ensureEqual, target } from '../target.ts';

/**
 * Fuzzes a CometBFT endpoint's responses. The probe must never throw, or report a signature that
 * they do not show.
 */

interface Input {
  readonly status: string;
  /** `@` is replaced by the requested height. */
  readonly commit: string;
  readonly validators: string;
  readonly http: number;
  readonly head: number | null;
  readonly above: number;
  readonly ask: 'look' | 'landed' | 'head';
}

export const ownAddress = toAddress('YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=');
const config = makeConfig();
const maxBodyBytes = 2_000_000;

const text = (random: Random, valid: boolean, value: Plain): string => {
  if (valid || random.once(3)) return JSON.stringify(value);
  if (random.once(12)) return noise(random);
  const changed = JSON.stringify(mutate(random, value)) ?? 'undefined';
  if (random.once(5_000)) return `{"result":{"x":${'[0,'.repeat(random.between(1, 600_000))}`;
  if (random.once(5_000)) {
    return changed.replace('[{', `[${'0,'.repeat(random.between(1, 900_000))}{`);
  }
  if (random.once(20)) return changed.replace('{', '{"__proto__":{"result":{}},');
  if (random.once(20)) return changed.replace('"result":', '"result":null,"result":');
  return random.once(3) ? mutateText(random, changed) : changed;
};

const at = (value: unknown, ...path: readonly (string | number)[]): unknown => {
  let found = value;
  for (const key of path) {
    if (found === null || typeof found !== 'object' || !Object.hasOwn(found, key)) return undefined;
    found = (found as Plain)[key];
  }
  return found;
};
const parsed = (body: string, http: number): unknown => {
  if (http !== 200 || Buffer.byteLength(body) > maxBodyBytes) return undefined;
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
};
const height = (value: unknown): number | null => {
  if (typeof value !== 'string' || value.length < 1 || value.length > 15) return null;
  for (const letter of value) if (letter < '0' || letter > '9') return null;
  return Number(value);
};
export const findHead = (body: string, http: number, chain: string): number | null => {
  const sync = at(parsed(body, http), 'result', 'sync_info');
  const network = at(parsed(body, http), 'result', 'node_info', 'network');
  return network === chain && at(sync, 'catching_up') === false
    ? height(at(sync, 'latest_block_height'))
    : null;
};
/** Null if the response is not a commit at that height. */
const isSigned = ({ commit, http }: Input, requestedHeight: number): boolean | null => {
  const signed = at(
    parsed(commit.replace('@', String(requestedHeight)), http),
    'result',
    'signed_header',
  );
  const list = at(signed, 'commit', 'signatures');
  if (
    height(at(signed, 'header', 'height')) !== requestedHeight ||
    !Array.isArray(list) ||
    list.length > 10_000
  ) {
    return null;
  }
  if (
    list.some(
      (item) =>
        ![1, 2, 3, 4, 5, 6, 7].includes(at(item, 'block_id_flag') as number) ||
        typeof at(item, 'validator_address') !== 'string',
    )
  ) {
    return null;
  }
  return list.some(
    (item) => at(item, 'validator_address') === ownAddress && at(item, 'block_id_flag') !== 1,
  );
};
const isInSet = ({ validators, http }: Input): boolean | null => {
  const list = at(parsed(validators, http), 'result', 'validators');
  if (
    !Array.isArray(list) ||
    list.length > 100 ||
    height(at(parsed(validators, http), 'result', 'total')) === null
  ) {
    return null;
  }
  return list.every((item) => typeof at(item, 'address') === 'string')
    ? list.some((item) => at(item, 'address') === ownAddress)
    : null;
};

const toPreviousProbe = ({ head }: Input): PreviousProbe | null =>
  head === null
    ? null
    : { agoMs: 5_000, memory: { head, lastSigned: 3, stillMs: 0, observation: 'failing' } };

const expected = (input: Input): { observation: Observation; head: number | null } => {
  const head = findHead(input.status, input.http, 'hub');
  const blind = { observation: 'unobservable', head: null } as const;
  if (head === null) return blind;
  if (input.head !== null && head <= input.head) {
    return { observation: 'unobservable', head: input.head };
  }
  const final = head - 1;
  const from = Math.max(1, final - 4, input.head ?? final - 1);
  const seen: boolean[] = [];
  for (let item = from; item <= final; item += 1) {
    const signed = isSigned(input, item);
    if (signed === null) return blind;
    seen.push(signed);
  }
  if (seen.includes(true)) return { observation: 'signing', head };
  const inSet = seen.length > 0 ? isInSet(input) : null;
  return inSet === null ? blind : { observation: inSet ? 'failing' : 'unobservable', head };
};

const never = new AbortController().signal;

export const cometbftProbe = target<Input>({
  name: 'cometbft-probe',
  about: 'chains/cometbft/observe/probe.ts, chains/queries/index.ts',
  // Up to eight responses of up to two million bytes each.
  budgetMs: ({ status, commit, validators }) =>
    Math.max(250, (status.length + commit.length + validators.length) / 2_000),
  make: (random, valid) => {
    const head = random.pick([random.between(3, 20), random.between(3, 1e9), 999_999_999_999_999]);
    const mine = random.once(2);
    const signatures = [
      { block_id_flag: 2, validator_address: 'OTHER' },
      ...(mine ? [{ block_id_flag: random.between(2, 7), validator_address: ownAddress }] : []),
    ];
    return {
      status: text(random, valid, {
        result: {
          node_info: { network: 'hub' },
          sync_info: { latest_block_height: String(head), catching_up: false, extra: [1] },
        },
      }),
      commit: text(random, valid, {
        result: { signed_header: { header: { height: '@', time: 'x' }, commit: { signatures } } },
      }),
      validators: text(random, valid, {
        result: {
          validators: [{ address: 'OTHER' }, { address: ownAddress, power: '1' }],
          total: '2',
        },
      }),
      http: valid || !random.once(40) ? 200 : random.pick([302, 400, 404, 500]),
      head: random.once(3) ? null : head - random.between(valid ? 1 : 0, 9),
      above: random.pick([0, head - 3, head]),
      ask: valid ? 'look' : random.pick(['look', 'look', 'look', 'landed', 'head'] as const),
    };
  },
  run: async (input) => {
    stubFetch(({ pathname, searchParams }) => ({
      status: input.http,
      body:
        pathname === '/status'
          ? input.status
          : pathname === '/commit'
            ? input.commit.replace('@', searchParams.get('height') ?? '')
            : input.validators,
    }));
    const head = findHead(input.status, input.http, 'hub');
    if (input.ask === 'head') {
      ensureEqual(await chains.getHead(config, never), head, 'the head');
      return head === null ? 'refused' : 'accepted';
    }
    if (input.ask === 'landed') {
      const landed = await chains.findSignature(config, 'west', input.above, never);
      const requested =
        head === null
          ? []
          : Array.from({ length: 5 }, (_, index) => head - index).filter(
              (item) => item > input.above,
            );
      ensure(
        !landed.signed || requested.some((item) => isSigned(input, item) === true),
        'a signature landed that is in no commit',
      );
      return landed.head === null ? 'refused' : 'accepted';
    }
    const { result, memory } = await chains.probe(config, 'east', toPreviousProbe(input), never);
    ensureEqual(
      { observation: result.observation, head: result.head },
      expected(input),
      'what was seen',
    );
    ensure(result.sentence.length <= 300, 'the message is too long');
    ensure(
      memory.observation === result.observation && memory.stillMs >= 0,
      'the probe’s memory disagrees with its result',
    );
    return result.observation === 'unobservable' ? 'refused' : 'accepted';
  },
  close: restoreFetch,
});
