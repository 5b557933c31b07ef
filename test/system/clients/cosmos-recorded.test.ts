import { expect, test } from 'vitest';
import { createCosmosChain } from '../../support/chains/cosmos/chain.ts';
import { firstHeight } from '../../support/chains/cosmos/ledger.ts';
import { wording } from '../../support/message-matchers.ts';
import { readRecording, replayScene } from './cosmos-recording.ts';
import { findUnexpected } from './shape.ts';

/** The monitor, the probe and the fake against responses recorded from a real Cosmos SDK node. */

test('a healthy validator is found by name, with the parameters of the genesis', async () => {
  const { found, health, probe } = await replayScene('healthy');
  expect(found).toMatchObject({ name: 'Amber Staking', chain: { chainId: 'baton-sdk-1' } });
  expect(probe.observation).toBe('signing');
  expect(health).toMatchObject({
    status: 'active',
    gauges: { windowBlocks: 120, windowAllowedMissedBlocks: 90, setRank: 2, setSeats: 2 },
    conditions: { PenaltyAhead: null, Jailed: null, UpgradePlanned: null },
  });
});

test('one reading of a stopped validator predicts its jailing', async () => {
  const { health, probe } = await replayScene('missing');
  const { windowMissedBlocks = 0, penaltyHeight = 0 } = health.gauges;
  expect(probe.observation).toBe('failing');
  expect(health.conditions.PenaltyAhead?.severity).toBe('critical');
  expect(Math.abs(penaltyHeight - (health.height + 91 - windowMissedBlocks))).toBeLessThan(3);
});

test('a jailed validator has no duty', async () => {
  const { health, probe } = await replayScene('jailed');
  expect(probe.noDuty).toBe('inactive');
  expect(health.conditions.Jailed?.message).toEqual(wording());
});

test('a plan is read before its height, and at it', async () => {
  const planned = (await replayScene('planned')).health;
  const { health, probe } = await replayScene('halted');
  expect(planned.gauges.upgradeHeight).toBe(health.height);
  expect(health.conditions.UpgradePlanned?.message).toEqual(wording());
  expect(probe).toMatchObject({ observation: 'halted', upgrade: true, upgradeName: 'v2-cedar' });
});

test('the fake responds to every recorded request, with no field that the real node lacks', () => {
  const chain = createCosmosChain({ seats: 2, candidates: 3, window: 10, missRate: () => 0 });
  for (const { path, body } of readRecording()) {
    const { text } = chain.respond(
      { path: path.replace(/height=\d+/, `height=${firstHeight}`) },
      0,
    );
    expect(findUnexpected(JSON.parse(text), body), path).toEqual([]);
  }
});
