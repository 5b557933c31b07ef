import { disabledValidators } from '../../../../chains/polkadot/protocol/storage.ts';
import { encodeList, encodeNumber } from '../../chains/fakes/polkadot/relay-rpc.ts';
import { getStash, ScriptedRelay } from '../../chains/fakes/polkadot/scripted-relay.ts';
import { replyTo } from '../../chains/fakes/rpc-server.ts';
import { createPolkadotNetwork } from '../polkadot-network.ts';
import { during, hours, minutes } from '../rpc-network.ts';
import type { NetworkProfile, ProfileCase } from './profile.ts';

const source = 'https://github.com/paritytech/polkadot-sdk/blob/master';

const healthy = { level: 'ok', verdict: 'healthy', status: 'active', conditions: [] } as const;
const failing = {
  level: 'critical',
  verdict: 'failing',
  status: 'active',
  conditions: ['NotSigning'],
} as const;
const slashed = {
  level: 'critical',
  verdict: 'healthy',
  status: 'slashed',
  conditions: ['Slashed'],
} as const;

const onRelay =
  (id: string): ProfileCase['create'] =>
  () => {
    const network = createPolkadotNetwork();
    const entry = network.validators.find((validator) => validator.id === id);
    return { ...network, validator: String(entry?.chain['stash']) };
  };

/** Four validators take turns. The first is watched. */
const onSoloChain =
  (fault?: 'dead' | 'disabled'): ProfileCase['create'] =>
  () => {
    const chain = new ScriptedRelay();
    const { finalized, getStorage } = chain;
    chain.listValidators = () => [0, 1, 2, 3].map(getStash);
    chain.listParaIndices = () => null;
    chain.getAuthor = (height) => getStash(fault === 'dead' ? 1 + (height % 3) : height % 4);
    chain.getStorage = (key, height) =>
      key === disabledValidators && fault === 'disabled'
        ? `0x${encodeList([encodeNumber(0)])}`
        : getStorage(key, height);
    return {
      validator: getStash(0),
      respond: ({ body }, atMs) => {
        chain.finalized = finalized + Math.floor(atMs / 6_000);
        const reply = replyTo(JSON.stringify(body), (method, params) =>
          chain.answer(method, params),
        );
        return { status: 200, text: JSON.stringify(reply) };
      },
    };
  };

export const polkadotProfiles: readonly NetworkProfile[] = [
  {
    name: 'Polkadot',
    kind: 'polkadot',
    behaviour:
      "Each block has a bitfield from every parachain validator. An offender is disabled, with the offence's severity.",
    effect: 'A dead validator is found in about a minute. An offence without a slash is a warning.',
    sources: [`${source}/substrate/frame/session/src/lib.rs`],
    cases: {
      healthy: { create: onRelay('steady'), untilMs: 20_000, expected: healthy },
      failing: { create: onRelay('crashed'), ...during(hours(2), 70_000), expected: failing },
      penalized: { create: onRelay('offender'), ...during(hours(17), 10_000), expected: slashed },
    },
  },
  {
    name: 'A BABE chain without parachains',
    kind: 'polkadot',
    behaviour:
      'Only the blocks that it authors name a validator. Older runtimes list offenders without a severity.',
    effect:
      'It fails after `patience` expected blocks. Without a severity, every offence counts as a slashing.',
    sources: [`${source}/substrate/frame/session/src/lib.rs`],
    cases: {
      healthy: { create: onSoloChain(), untilMs: minutes(3), expected: healthy },
      failing: { create: onSoloChain('dead'), untilMs: minutes(3), expected: failing },
      penalized: { create: onSoloChain('disabled'), untilMs: 10_000, expected: slashed },
    },
  },
];
