import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { systemClock } from '../../../adapters/os/clock.ts';
import { registry } from '../../../chains/registries/chains.ts';
import { parseConfig, parseNode } from '../../../chains/solana/config.ts';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { parseGuardConfig } from '../../../guard/config/config.ts';
import { t } from '../../support/core.ts';
import { Guide } from '../../support/guide.ts';
import { SolanaHarness, slotMs } from './solana.ts';

const guide = Guide.read('docs/guides/other-chains.md');
const guard = parseGuardConfig(guide.file('guards/amber/sol-1.json'), 'sol-1.json');
const node = parseNode(guard.chain);

test('the three files of the Solana guide are valid and agree with each other', () => {
  const [validator] = parseValidatorsFile(
    parse(guide.file('validators.yaml')),
    registry,
  ).validators;
  if (validator === undefined) throw new Error('the guide has no validator');
  const chain = parseConfig(validator.chain);
  expect(guard).toMatchObject({
    validator: validator.id,
    node: validator.nodes[0]?.id,
    timing: { stopMs: validator.timing.stopMs },
    onControlPlaneLoss: validator.policy.onControlPlaneLoss,
    chain: { identity: chain.identity },
  });
  const unit = guide.file(`/etc/systemd/system/${guard.unit}`);
  for (const setting of [
    `ExecStart=${node.command.join(' ')}`,
    `--identity ${node.spareKeypair}`,
    `--vote-account ${chain.voteAccount}`,
    `--expected-genesis-hash ${chain.genesisHash}`,
    '--no-xdp',
    `--ledger ${node.ledger}`,
    `--rpc-port ${new URL(node.rpc).port}`,
  ]) {
    expect(unit).toContain(`${setting} `);
  }
  expect(unit).not.toMatch(/--authorized-voter|--tower|--require-tower|--no-voting/);
});

test("a switchover with the guide's client and stop time moves the tower", async () => {
  const harness = new SolanaHarness();
  onTestFinished(() => harness.close());
  const settings = { client: node.client, stopMs: guard.timing.stopMs };
  const amber = await harness.side('amber', settings);
  const birch = await harness.side('birch', settings);
  harness.cluster.run(systemClock, slotMs);
  const readVoter = (): string | undefined => harness.cluster.votes.at(-1)?.node;
  await harness.activate(amber.driver, { term: t(1) });
  await expect.poll(readVoter, { timeout: 10_000 }).toBe('amber');

  await amber.driver.demote(harness.never);
  const handover = (await amber.driver.handover())?.bytes ?? null;
  // Without the tower, birch would wait for this distant watermark.
  await harness.activate(birch.driver, { floor: harness.floor(100_000), handover, term: t(2) });

  await expect.poll(readVoter, { timeout: 10_000 }).toBe('birch');
  expect(amber.stand.identity.address).toBe(amber.node.spareIdentity);
  expect(harness.conflicts()).toBe(0);
});
