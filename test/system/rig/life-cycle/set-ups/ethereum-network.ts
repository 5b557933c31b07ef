import assert from 'node:assert/strict';
import { join } from 'node:path';
import { systemClock as clock } from '../../../../../adapters/os/clock.ts';
import { Guide } from '../../../../support/guide.ts';
import type { DutyMeter } from '../../../../support/life-cycle/budgets.ts';
import { findConflicts } from '../../../ethereum/prysm/conflicts.ts';
import { installEthereum } from '../../../ethereum/prysm/install.ts';
import { PrysmNet, withKeys } from '../../../ethereum/prysm/net.ts';
import { RecordingProxy } from '../../../ethereum/prysm/proxy.ts';
import { indices, mainnetRoot, writeSharedFolder } from '../../ethereum-files.ts';
import type { NodeName } from '../../net.ts';
import type { Machine } from '../machine.ts';
import { rigPace, type Witness } from '../set-up.ts';

/** A chain of real Prysm and geth. Each machine reaches the beacon node through a recorder. */

type Mode = 'signer' | 'keymanager';

/** A busy machine needs longer slots. */
export const secondsPerSlot = Number(process.env['BATON_SLOT_SECONDS'] ?? 4);

const countSilentKeys = async ({ url }: PrysmNet, epoch: number): Promise<number> => {
  const response = await fetch(`${url}/eth/v1/validator/liveness/${epoch}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(indices.map(String)),
  });
  const { data } = (await response.json()) as { data: { is_live: boolean }[] };
  return indices.length - data.filter((key) => key.is_live).length;
};

/**
 * The node knows an epoch's votes only during the next one, so this counts as it goes. It counts late
 * in that epoch, because a vote of the last slot is not always in the very next block.
 */
const startMeter = (net: PrysmNet, mode: Mode): DutyMeter => {
  const epochMs = net.slotsPerEpoch * secondsPerSlot * 1_000;
  const dutyMs = epochMs / indices.length;
  let missed = 0;
  let hasSigned = false;
  void (async () => {
    for (let epoch = 0; ; epoch += 1) {
      await net.untilSlot((epoch + 2) * net.slotsPerEpoch - 2);
      const silent = await countSilentKeys(net, epoch).catch(() => indices.length);
      if (hasSigned) missed += silent;
      hasSigned ||= silent === 0;
    }
  })();
  return {
    pace: { ...rigPace, chain: { kind: 'ethereum', mode }, dutyMs, epochMs },
    countMissedMs: async () => missed * dutyMs,
  };
};

const createWitness = (net: PrysmNet, recorders: Record<NodeName, RecordingProxy>): Witness => ({
  findSigners: async (machines) => {
    // The epoch whose last votes the next blocks include.
    const from = await net.nowSlot();
    const epoch = Math.floor(from / net.slotsPerEpoch);
    await net.untilSlot((epoch + 1) * net.slotsPerEpoch + 1);
    if ((await countSilentKeys(net, epoch)) > 0) return [];
    const hasVoted = (name: NodeName): boolean =>
      recorders[name].published.some(
        (duty) => duty.kind === 'vote' && duty.target === epoch && duty.slot > from,
      );
    return machines.map(({ name }) => name).filter(hasVoted);
  },
  countConflicts: async () => {
    const { amber, birch } = recorders;
    assert.equal(amber.unknown + birch.unknown, 0, 'a recorder could not read a duty');
    return findConflicts([...amber.published, ...birch.published]).length;
  },
});

/** @param spareKeys how many active keys after the guide's have no client. */
export const startEthereumNetwork = async (dir: string, mode: Mode, spareKeys = 0) => {
  const programs = await installEthereum(() => undefined);
  const options = {
    programs,
    clock,
    validators: 24,
    firstOwn: indices.length + spareKeys,
    secondsPerSlot,
  };
  // Every key of so small a chain is in the sync committee, and its aggregates would cost a core.
  const settings = ['TARGET_AGGREGATORS_PER_SYNC_SUBCOMMITTEE: 1'];
  const net = new PrysmNet({ ...options, fork: 'electra', settings });
  await net.start();
  const createProxy = (name: string) => new RecordingProxy({ name, target: net.url });
  const recorders = { amber: createProxy('amber'), birch: createProxy('birch') };
  const beaconUrls = { amber: await recorders.amber.start(), birch: await recorders.birch.start() };
  const site = join(dir, 'site');
  await writeSharedFolder(site, net);
  const vantages = [net.url, await createProxy('west').start()] as const;
  const guide = Guide.read('docs/guides/ethereum.md');
  guide.substitute({
    [mainnetRoot]: net.genesisValidatorsRoot,
    'slotsPerEpoch: 32': `slotsPerEpoch: ${net.slotsPerEpoch}`,
    'validator --mainnet': 'validator --chain-config-file=/opt/site/config.yml',
    'https://beacon.east.example.com': vantages[0],
    'https://beacon.west.example.com': vantages[1],
  });
  return {
    net,
    guide,
    recorders,
    beaconUrls,
    vantages,
    shared: {
      ...createWitness(net, recorders),
      meter: startMeter(net, mode),
      // Its blocks have another graffiti.
      signTwice: async ({ name }: Machine) => {
        const url = beaconUrls[name === 'amber' ? 'birch' : 'amber'];
        net.client('twin', { url, args: withKeys(0, indices.length) });
      },
      validator: 'pool-1',
      unit: 'prysm-validator.service',
      binds: [
        [programs.validator, '/usr/local/bin/validator'],
        [site, '/opt/site'],
      ] as const,
    },
  };
};

/** Writes `validator_keys` and `password.txt` from the recovery copy. */
export const unpackKeystores = (machine: Machine, folder: string, recovered: string): void => {
  const copy = JSON.parse(recovered) as Record<'keystores' | 'passwords', string[]>;
  for (const [index, keystore] of copy.keystores.entries()) {
    machine.write(`${folder}/validator_keys/keystore-${index}.json`, keystore);
  }
  machine.write(`${folder}/password.txt`, copy.passwords[0] ?? '');
};
