import assert from 'node:assert/strict';
import { chains } from '../../../chains/queries/index.ts';
import {
  chooseStartingWatermark,
  getPromisedSource,
} from '../../../core/safety/starting-watermark.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Ceiling, Watermark } from '../../../core/safety/watermark.ts';
import { checkRecord } from '../../../functions/failover/check-record.ts';
import { stopSupervised } from '../../support/guard/supervised-process.ts';
import { freePort } from '../../../local/loopback.ts';
import { findConflicts } from './prysm/conflicts.ts';
import { withKeys, type PrysmNet } from './prysm/net.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { t } from '../../support/core.ts';
import { watched } from './probe.ts';
import { open, derivePublicKeys, relinquish, signerMachine, zero, type Machine } from './team.ts';

/**
 * More than a third of the validators go offline, so the chain justifies no epoch. Then two holders
 * crash, of which only one has declared its source. Only that one's successor may vote before the
 * third is back. Finally a key exits, and the beacon node verifies its signature.
 *
 * A further holder stops with the third, and is replaced epochs later. Its record must still count.
 */

const epochs = { leaves: 5, crash: 7, lateMove: 8, returns: 11, end: 14 };
const reportEveryMs = durationMs(500);

/** Reports as a guard does. @returns what the table holds. */
const reporting = (machine: Machine, signal: AbortSignal): { ceiling?: Ceiling | undefined } => {
  const table: { ceiling?: Ceiling | undefined } = {};
  void (async () => {
    while (!signal.aborted) {
      const declared = machine.driver.declare?.(undefined);
      table.ceiling = declared?.reportFields.ceiling;
      declared?.acknowledged();
      await systemClock.sleep(reportEveryMs);
    }
  })();
  return table;
};

/** @returns the signer's refusal, or else the beacon node's status for the exit. */
const submitExit = async (
  net: PrysmNet,
  options: { signerPort: number; key: string; index: number | undefined },
): Promise<number> => {
  const post = (url: string, body: unknown): Promise<Response> =>
    fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const state = await fetch(`${net.url}/eth/v1/beacon/states/head/fork`);
  const { data: fork } = (await state.json()) as { data: unknown };
  const message = { epoch: '1', validator_index: String(options.index) };
  const signed = await post(
    `http://127.0.0.1:${options.signerPort}/api/v1/eth2/sign/${options.key}`,
    {
      type: 'VOLUNTARY_EXIT',
      fork_info: { fork, genesis_validators_root: net.genesisValidatorsRoot },
      voluntary_exit: message,
    },
  );
  if (!signed.ok) return signed.status;
  const { signature } = (await signed.json()) as { signature: string };
  return (await post(`${net.url}/eth/v1/beacon/pool/voluntary_exits`, { message, signature }))
    .status;
};

const runTeam = async (
  net: PrysmNet,
  options: { indices: readonly number[]; names: readonly [string, string]; declareSource: boolean },
) => {
  const { indices, declareSource } = options;
  const { slotsPerEpoch } = net;
  const publicKeys = await derivePublicKeys(indices);
  const settings = { declareSource, exitKeys: publicKeys.slice(0, 1) };
  const from = await signerMachine({ net, indices }, options.names[0], settings);
  const signerPort = await freePort();
  const to = await signerMachine({ net, indices }, options.names[1], { ...settings, signerPort });
  const first = new AbortController();
  const table = reporting(from, first.signal);
  await open(from, { indices, floor: zero, term: t(1) });

  await net.untilSlot((epochs.crash + 0.5) * slotsPerEpoch);
  first.abort();
  await from.crash();
  const { watermark: floor } = chooseStartingWatermark({
    before: zero,
    duty: { kind: 'eip3076', slotsPerEpoch },
    head: await net.nowSlot(),
    margin: 2,
    promised: getPromisedSource(
      { node: from.name, floor: 1, ...table },
      { holder: from.name, releasedTerm: 1, phase: 'FENCED' },
    ),
  });
  if (floor === null) throw new Error('no floor');
  const second = new AbortController();
  reporting(to, second.signal);
  await open(to, { indices, floor, term: t(2) });
  await net.untilSlot(epochs.end * slotsPerEpoch);
  second.abort();

  const exits = publicKeys
    .slice(0, 2)
    .map((key, at) => submitExit(net, { signerPort, key, index: indices[at] }));
  const votes = to.proxy.published.filter((duty) => duty.kind === 'vote');
  return {
    floor,
    votesWithoutFinality: votes.filter(({ target }) => target < epochs.returns).length,
    votesAfter: votes.filter(({ source }) => source > epochs.crash).length,
    conflicts: findConflicts([...from.proxy.published, ...to.proxy.published]).length,
    exits: await Promise.all(exits),
  };
};

const runLateMove = async (net: PrysmNet, indices: readonly number[]) => {
  const { slotsPerEpoch } = net;
  const config = await watched(net, indices, net.url);
  const from = await signerMachine({ net, indices }, 'oak');
  const to = await signerMachine({ net, indices }, 'yew');
  const choose = async (record: Watermark) => {
    const signal = systemClock.timeout(durationMs(20_000));
    const head = await chains.getHead(config, signal);
    const query = { config, record, head, usesFew: false };
    const check = await checkRecord({ chains, clock: systemClock }, query, signal);
    const duty = { kind: 'eip3076', slotsPerEpoch } as const;
    return chooseStartingWatermark({ duty, head, margin: 2, before: zero, record, ...check });
  };
  await open(from, { indices, floor: zero, term: t(1) });
  await net.untilSlot(epochs.leaves * slotsPerEpoch);
  const ofOldDisk = await choose(zero);
  const record = (await relinquish(from)) ?? assert.fail('no record');

  await net.untilSlot((epochs.lateMove + 0.5) * slotsPerEpoch);
  const justification = await chains.getJustification?.(config, new AbortController().signal);
  const { watermark: floor, reason } = await choose(record);
  await open(to, { indices, floor: floor ?? assert.fail('no floor'), term: t(2) });
  const openedSlot = await net.nowSlot();
  await net.untilSlot((epochs.returns - 1) * slotsPerEpoch + 2);
  const onChain = await chains.probe(config, 'east', null, new AbortController().signal);
  const firstVoteSlot = Math.min(...to.proxy.published.map(({ slot }) => slot));
  return {
    oldDisk: ofOldDisk.reason,
    justification,
    record,
    floor,
    reason,
    slotsToFirstVote: firstVoteSlot - openedSlot,
    observation: onChain.result.observation,
    conflicts: findConflicts([...from.proxy.published, ...to.proxy.published]).length,
  };
};

export const runNoFinality = async (
  net: PrysmNet,
  sets: Readonly<Record<'declared' | 'strict' | 'late' | 'third', readonly number[]>>,
) => {
  const third = { url: net.url, args: withKeys(sets.third[0] ?? 0, sets.third.length) };
  const leaveAndReturn = async (): Promise<void> => {
    const client = net.client('third', third);
    await net.untilSlot(epochs.leaves * net.slotsPerEpoch);
    await stopSupervised(client);
    await net.untilSlot(epochs.returns * net.slotsPerEpoch - 2);
    net.client('third', third);
  };
  const [declared, strict, late] = await Promise.all([
    runTeam(net, { indices: sets.declared, names: ['amber', 'birch'], declareSource: true }),
    runTeam(net, { indices: sets.strict, names: ['elm', 'fir'], declareSource: false }),
    runLateMove(net, sets.late),
    leaveAndReturn(),
  ]);
  const ok =
    late.oldDisk === 'stale-record' &&
    (late.justification?.lag ?? 0) > 2 &&
    late.observation === 'signing' &&
    late.conflicts === 0 &&
    declared.votesWithoutFinality > 0 &&
    strict.votesWithoutFinality === 0 &&
    [declared, strict].every(
      ({ votesAfter, conflicts, exits }) =>
        votesAfter > 0 && conflicts === 0 && exits[0] === 200 && exits[1] === 412,
    );
  const conflicts = declared.conflicts + strict.conflicts + late.conflicts;
  return { ok, conflicts, declared, strict, late };
};
