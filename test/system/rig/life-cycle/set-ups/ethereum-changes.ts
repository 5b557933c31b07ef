import { identityToRecipient } from 'age-encryption';
import assert from 'node:assert/strict';
import { getInterchangeWatermark } from '../../../../../chains/ethereum/keys/interchange.ts';
import { sealKeystore } from '../../../../../chains/ethereum/keys/keystore.ts';
import { interopSecret } from '../../../ethereum/keys.ts';
import { derivePublicKeys } from '../../../ethereum/team.ts';
import { indices } from '../../ethereum-files.ts';
import { eventually } from '../eventually.ts';
import type { Machine } from '../machine.ts';
import type { Operator } from '../operator.ts';
import type { StepSite, OwnStep } from '../set-up.ts';
import { secondsPerSlot, type startEthereumNetwork } from './ethereum-network.ts';

/** The routine changes of docs/guides/ethereum.md, in mode `signer`. */

type Chain = Awaited<ReturnType<typeof startEthereumNetwork>> & { readonly operator: Operator };

export const feeRecipients = ['a1', 'a2'].map((end) => `0x${end.padStart(40, '0')}`);
/** Where birch's client has the fee recipients of single keys. */
export const proposerFile = '/etc/proposers.json';
const addedIndex = indices.length;
/** The new term and the guard's restart come just before the client's restart. */
const secondsBeforeStart = 30;
const secondsAfterStart = 16;

const listVotes = ({ recorders }: Chain, { name }: Machine, index: number): number[] =>
  recorders[name].published
    .filter(({ kind, validator }) => kind === 'vote' && validator === index)
    .map(({ slot }) => slot);

/** The slots in which one of the first keys owed a vote, and its client published none. */
const listMissedSlots = async (
  chain: Chain,
  holder: Machine,
  from: number,
  to: number,
): Promise<number[]> => {
  const { url, slotsPerEpoch } = chain.net;
  const missed: number[] = [];
  for (let epoch = Math.floor(from / slotsPerEpoch); epoch * slotsPerEpoch < to; epoch += 1) {
    const response = await fetch(`${url}/eth/v1/validator/duties/attester/${epoch}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(indices.map(String)),
    });
    assert(response.ok, `no duties of epoch ${epoch}`);
    const { data } = (await response.json()) as {
      data: Record<'validator_index' | 'slot', string>[];
    };
    for (const { validator_index: index, slot } of data) {
      if (!listVotes(chain, holder, Number(index)).includes(Number(slot)))
        missed.push(Number(slot));
    }
  }
  return missed.filter((slot) => slot >= from && slot < to);
};

const readStartSlot = async ({ net, shared }: Chain, machine: Machine): Promise<number> => {
  const started = await machine.must(
    `date +%s -d "$(systemctl show -p ExecMainStartTimestamp --value ${shared.unit})"`,
  );
  return (await net.nowSlot()) - (Date.now() / 1_000 - Number(started)) / secondsPerSlot;
};

/** Watches the other keys for two more epochs. @returns the slot in which `apply` ended. */
const applyKeys = async (chain: Chain, site: StepSite): Promise<number> => {
  const { net } = chain;
  const { machines, holder, addFault } = site;
  const from = await net.nowSlot();
  await site.typeAndApprove('baton apply validators.yaml');
  const applied = await net.nowSlot();
  const to = applied + 2 * net.slotsPerEpoch;
  await net.untilSlot(to + 1);
  for (const machine of machines) {
    if ((await readStartSlot(chain, machine)) < from) addFault(`${machine.name} kept its client`);
  }
  const start = await readStartSlot(chain, holder);
  const missed = await listMissedSlots(chain, holder, from, to).catch((error: unknown) => {
    addFault(String(error));
    return [];
  });
  for (const slot of missed) {
    const seconds = Math.round((slot - start) * secondsPerSlot);
    if (seconds < -secondsBeforeStart || seconds > secondsAfterStart) {
      addFault(`another key missed slot ${slot}, ${seconds} s from the client's start`);
    }
  }
  return applied;
};

const addKey = async (chain: Chain, site: StepSite): Promise<void> => {
  const { operator, guide } = chain;
  const publicKeys = await derivePublicKeys([...indices, addedIndex]);
  const password = 'of-a-new-deposit';
  const secret = Buffer.from(interopSecret(addedIndex), 'hex');
  const { keystore } = await sealKeystore({ publicKey: publicKeys.at(-1) ?? '', secret, password });
  operator.write('new_keys/keystore-0.json', keystore);
  operator.write('password.txt', password);
  operator.edit('chain.publicKeys', publicKeys);
  const recipient = await identityToRecipient(operator.read('pool-1.identity.txt').trim());
  const [seal = 'false'] = guide.step('Add or remove keys').commands;
  await operator.type(seal.replace('age1…', recipient));
  await applyKeys(chain, site);
  await eventually(() => {
    assert.notDeepEqual(listVotes(chain, site.holder, addedIndex), [], 'the new key is silent');
  });
};

const changeFeeRecipient = async (
  { operator, guide, recorders, shared: { unit } }: Chain,
  { machines, holder }: StepSite,
): Promise<void> => {
  const [old = '', next = ''] = feeRecipients;
  operator.write('guards/pool-1.json', operator.read('guards/pool-1.json').replace(old, next));
  await operator.follow(guide.step('Change the fee recipient'));
  for (const machine of machines) {
    await machine.type(`sed -i --follow-symlinks s/${old}/${next}/ "$(systemctl show -p FragmentPath --value ${unit})"
      [ ! -e ${proposerFile} ] || sed -i s/${old}/${next}/ ${proposerFile}
      systemctl daemon-reload; systemctl restart ${unit}`);
  }
  await eventually(() => assert(recorders[holder.name].registered.has(next), 'no registration'));
};

const removeKey = async (chain: Chain, site: StepSite): Promise<void> => {
  chain.operator.edit('chain.publicKeys', await derivePublicKeys(indices));
  const applied = await applyKeys(chain, site);
  const later = listVotes(chain, site.holder, addedIndex).filter((slot) => slot > applied);
  assert.deepEqual(later, [], 'the removed key still attests');
  const [publicKey = ''] = await derivePublicKeys([addedIndex]);
  const [command = 'false'] = chain.guide.step("Export a removed key's history").commands;
  await chain.operator.type(command.replace(/0x\w+/, publicKey));
  const { target } = getInterchangeWatermark(chain.operator.read('history.json'));
  const lastSlot = Math.max(...listVotes(chain, site.holder, addedIndex));
  assert(target >= Math.floor(lastSlot / chain.net.slotsPerEpoch), 'its history lacks a vote');
};

export const listEthereumChanges = (chain: Chain): OwnStep[] => [
  { name: 'add a key', make: (site) => addKey(chain, site) },
  { name: 'change the fee recipient', make: (site) => changeFeeRecipient(chain, site) },
  { name: 'remove a key', make: (site) => removeKey(chain, site) },
];
