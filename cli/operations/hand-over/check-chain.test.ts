import { expect, onTestFinished, test } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { chains } from '../../../chains/queries/index.ts';
import { makeBeaconState, serveBeacon } from '../../../test/support/chains/beacon.ts';
import { chainRoot, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { checkChain } from './check-chain.ts';

const chain = {
  kind: 'ethereum',
  mode: 'signer',
  publicKeys: [...publicKeys],
  genesisValidatorsRoot: chainRoot,
  slotsPerEpoch: 8,
};

/** Null stands for a vantage that is down. */
const serveVantage = async (justified: number | null, index: number) => {
  const { url, close } = await serveBeacon({
    ...makeBeaconState(),
    head: 160,
    justified: justified ?? 0,
  });
  if (justified === null) await close();
  else onTestFinished(close);
  return { name: `vantage-${index}`, url };
};

test.each([
  [[19, 19], 'ok'],
  [[16, 3], 'ok'],
  [[15, 15], 'fail'],
  [[3, null], 'fail'],
  [[null, null], 'unknown'],
])('in epoch 20, the justified epochs %j give %s', async (epochs, state) => {
  const config = makeConfig({ chain, vantages: await Promise.all(epochs.map(serveVantage)) });
  expect(await checkChain({ chains, clock }, config)).toMatchObject({
    check: 'finality',
    diagnosis: { state },
  });
});

test.each(['cometbft', 'solana', 'near', 'polkadot', 'lightning', 'systemd'])(
  'the advice for %s leads to the steps for a halt only if they work on that chain',
  async (kind) => {
    const config = makeConfig();
    const { diagnosis } = await checkChain(
      { chains, clock },
      { ...config, chain: { ...config.chain, kind }, vantages: [] },
    );
    expect(diagnosis.state).toBe('unchecked');
    expect(JSON.stringify(diagnosis).includes('cosmos.md')).toBe(kind === 'cometbft');
  },
);
