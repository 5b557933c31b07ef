import { describe, expect, onTestFinished, test } from 'vitest';
import { chains } from '../../../chains/queries/index.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { requireSilence } from '../../../cli/operations/admission/silence.ts';
import type { BatonError } from '../../../core/errors.ts';
import type { DurationMs, EpochMs } from '../../../core/safety/time.ts';
import { genesisHash } from '../../system/chains/fakes/polkadot/relay-rpc.ts';
import { getStash, ScriptedRelay } from '../../system/chains/fakes/polkadot/scripted-relay.ts';
import { serveRpc, type RpcMethod } from '../../system/chains/fakes/rpc-server.ts';
import { SolanaCluster } from '../../system/chains/fakes/solana/server.ts';
import {
  makeBeaconState,
  serveBeacon,
  slotsPerEpoch,
  type BeaconState,
} from '../../support/chains/beacon.ts';
import { makeConfig } from '../../support/core.ts';
import { chainRoot } from '../../support/chains/ethereum.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** A key counts as silent only if it had duties for a full period, and signed none of them. */

/** Runs the real probes. `advance` moves the chain whenever the check waits. */
const check = async (chain: object, urls: string[], advance = (): void => undefined) => {
  class SteppingClock extends VirtualClock {
    override async sleep(ms: DurationMs): Promise<void> {
      advance();
      elapsedMs += ms;
    }
    override epochMs(): EpochMs {
      return (super.epochMs() + elapsedMs) as EpochMs;
    }
  }
  let [elapsedMs, text] = [0, ''];
  const write = (line: string) => void (text += line);
  const output = createOutput(
    { json: false, verbose: false },
    { out: write, err: write, setExitCode: () => undefined, terminal: false },
  );
  const vantages = urls.map((url, index) => ({ name: `v${index}`, url }));
  const config = { ...makeConfig({ chain }), vantages };
  const result = await requireSilence({ chains, clock: new SteppingClock(), output }, [
    config,
  ]).then(
    (isConfirmed) => (isConfirmed ? 'silent' : 'unconfirmed'),
    (error: unknown) => (error as BatonError).code,
  );
  expect(/^! /m.test(text), text).toBe(result === 'unconfirmed');
  return { result, text };
};

const serve = async (respond: RpcMethod): Promise<string[]> => {
  const server = await serveRpc(respond);
  onTestFinished(() => server.close());
  return [server.url];
};

describe('Ethereum', () => {
  const keyAt = (index: number) => `0x${index.toString(16).padStart(96, '0')}`;
  const eight = [0, 1, 2, 3, 4, 5, 6, 7];

  /** Validator n has its duty in slot n of 8. The head is slot 46, so 37 to 44 were due last. */
  const checkKeys = async (indices: number[], ...changes: ((world: BeaconState) => unknown)[]) => {
    const worlds = changes.map((change) => {
      const keys = new Map(indices.map((index) => [index, keyAt(index)]));
      const world = { ...makeBeaconState(), head: 46, electra: true, keys };
      change(world);
      return world;
    });
    const servers = await Promise.all(worlds.map(serveBeacon));
    for (const server of servers) onTestFinished(server.close);
    const publicKeys = indices.map(keyAt);
    return check(
      {
        kind: 'ethereum',
        mode: 'signer',
        publicKeys,
        genesisValidatorsRoot: chainRoot,
        slotsPerEpoch,
      },
      servers.map(({ url }) => url),
      () => {
        for (const world of worlds) world.head += 1;
      },
    );
  };

  test.each([37, 38, 39, 40, 41, 42, 43, 44, 45])(
    'one vote for slot %i refuses all',
    async (slot) => {
      const { result } = await checkKeys(eight, (world) => world.voted.add(slot));
      expect(result).toBe('HolderSigns');
    },
  );

  test('one key among 1,000 that still votes refuses all', async () => {
    const indices = Array.from({ length: 1_000 }, (_, at) => at * 8 + (at === 987 ? 1 : 4));
    const voting = await checkKeys(indices, (world) => world.voted.add(41).add(49));
    expect(voting.result).toBe('HolderSigns');
    const silent = await checkKeys(indices, () => undefined);
    expect(silent.result).toBe('silent');
    expect(linesWith(silent.text, /\b8 .* 8 .*v0/)).toMatchSnapshot();
  });

  test.each<[string, string, (world: BeaconState) => unknown]>([
    ['votes that ended an epoch ago', 'silent', (world) => world.voted.add(35).add(36)],
    ['an exited key', 'silent', (world) => world.exited.add(3)],
    ['the first slot of an epoch', 'silent', (world) => (world.head = 48)],
    ['a proposal', 'HolderSigns', (world) => world.proposed.add(40)],
    ['a vote that only the node saw', 'HolderSigns', (world) => (world.live = true)],
    ['a key that is not active yet', 'unconfirmed', (world) => world.keys.delete(3)],
    ['a stale head', 'unconfirmed', (world) => Object.assign(world, { head: 42, behind: 5 })],
    ['unreadable committees', 'unconfirmed', (world) => (world.broken = 'committees')],
    [
      'a node without older blocks',
      'unconfirmed',
      (world) => eight.forEach((offset) => world.empty.add(38 + offset)),
    ],
    [
      'a vote behind an unreadable block',
      'HolderSigns',
      (world) => Object.assign(world, { broken: 'blocks/45' }).voted.add(40),
    ],
  ])('%s: %s', async (_, expected, change) => {
    expect((await checkKeys(eight, change)).result).toBe(expected);
  });

  test('one vantage with a vote outweighs two without, and one of two confirms nothing', async () => {
    const quiet = () => undefined;
    const outvoted = await checkKeys(eight, quiet, quiet, (world) => world.voted.add(40));
    expect(outvoted.result).toBe('HolderSigns');
    const alone = await checkKeys(eight, quiet, (world) => (world.syncing = true));
    expect(alone.result).toBe('unconfirmed');
  });
});

test.each([
  ['no vote for 300 slots', 'silent', 300, 0],
  ['no vote for 40 slots', 'HolderSigns', 40, 0],
  ['late votes of a delinquent validator', 'HolderSigns', 300, 3],
])('Solana, %s: %s', async (_, expected, behind, votesPerSecond) => {
  const cluster = new SolanaCluster();
  cluster.landed = cluster.slot - behind;
  const { genesisHash, voteAccount, identity } = cluster;
  const urls = await serve((method, params) =>
    method === 'getHealth' ? 'ok' : cluster.answer(method, params, cluster.slot),
  );
  const chain = { kind: 'solana', genesisHash, voteAccount, identity: identity.address };
  const { result } = await check(chain, urls, () => {
    cluster.slot += 3;
    cluster.landed += votesPerSecond;
  });
  expect(result).toBe(expected);
});

test.each<[string, string, (second: number) => [expected: number, produced: number]]>([
  ['every duty missed', 'silent', (second) => [second, 0]],
  ['a third of the duties done', 'HolderSigns', (second) => [3 * second, second]],
  ['a single duty missed', 'unconfirmed', (second) => [Math.min(second, 1), 0]],
  ['no duty', 'unconfirmed', () => [0, 0]],
])('NEAR, %s: %s', async (_, expected, work) => {
  let second = 0;
  const urls = await serve((method) => {
    if (method === 'status') {
      const sync = { latest_block_height: 500 + second, syncing: false };
      return { chain_id: 'mainnet', sync_info: sync };
    }
    const [due, done] = work(second);
    const counts = {
      num_expected_blocks: 0,
      num_produced_blocks: 0,
      num_expected_chunks: 100 + due,
      num_produced_chunks: 10 + done,
    };
    return { epoch_start_height: 1, current_validators: [{ account_id: 'a.near', ...counts }] };
  });
  const chain = { kind: 'near', chainId: 'mainnet', accountId: 'a.near' };
  expect((await check(chain, urls, () => void (second += 1))).result).toBe(expected);
});

describe('Polkadot', () => {
  const stash = getStash(7);
  const head = 24_100;
  const signUntil = (last: number) => (relay: ScriptedRelay) => {
    relay.hasBitfield = (height, signer) => signer !== stash || height <= last;
  };
  const withoutParachains = (authored: number) => (relay: ScriptedRelay) => {
    relay.listParaIndices = () => null;
    relay.getAuthor = (height) => (height === authored ? stash : getStash(0));
  };

  test.each<[string, string, (relay: ScriptedRelay) => unknown]>([
    ['a bitfield in every block', 'HolderSigns', signUntil(Infinity)],
    ['bitfields that ended a few blocks ago', 'HolderSigns', signUntil(head - 3)],
    ['bitfields that ended a minute ago', 'silent', signUntil(head - 10)],
    ['no bitfields from anyone', 'unconfirmed', (relay) => (relay.hasBitfield = () => false)],
    [
      'a stash outside the set',
      'unconfirmed',
      (relay) => (relay.listValidators = () => [getStash(599)]),
    ],
    ['no parachains, and no block of its own', 'unconfirmed', withoutParachains(0)],
    ['no parachains, and one block of its own', 'HolderSigns', withoutParachains(head - 9)],
  ])('%s: %s', async (_, expected, change) => {
    const relay = new ScriptedRelay();
    relay.finalized = head;
    change(relay);
    const urls = await serve((method, params) => relay.answer(method, params));
    let seconds = 0;
    const advance = (): void => {
      seconds += 1;
      relay.finalized = head + Math.floor(seconds / 6);
    };
    expect((await check({ kind: 'polkadot', genesisHash, stash }, urls, advance)).result).toBe(
      expected,
    );
  });
});
