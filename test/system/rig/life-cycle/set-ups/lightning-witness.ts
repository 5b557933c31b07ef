import type { fundedPeer } from '../../../clients/lightning.ts';
import { nodeAddress, nodePair } from '../../net.ts';
import type { Machine } from '../machine.ts';

/** A duty is to accept a payment from the channel's other end, which punishes an old state. */

const sampleMs = 1_000;

export const callLnd = async (address: string, path: string, body?: object) => {
  const response = await fetch(`http://${address}:8080${path}`, {
    signal: AbortSignal.timeout(body ? 10_000 : 1_500),
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Record<string, string>;
};

export const createWitness = (peer: Awaited<ReturnType<typeof fundedPeer>>) => {
  let hasChannel = false;
  const pay = async ({ address }: Machine): Promise<void> => {
    const { identity_pubkey: id = '' } = await callLnd(address, '/v1/getinfo');
    const { peers } = await peer.ask<{ peers: { address: string }[] }>('listpeers');
    if (!peers.some((one) => one.address.startsWith(address))) {
      if (peers.length > 0) await peer.ask('disconnect', id);
      await peer.ask('connect', `${id}@${address}:9735`);
    }
    if (!hasChannel) await peer.ask('openchannel', id, '1000000');
    hasChannel = true;
    const invoice = await callLnd(address, '/v1/invoices', { value: 1_000 });
    await peer.ask('payinvoice', '--force', '--json', invoice['payment_request'] ?? '');
  };
  // Only an lnd that has opened the wallet and the channels answers this call.
  let overlaps = 0;
  setInterval(() => {
    Promise.all(nodePair.map((name) => callLnd(nodeAddress[name], '/v1/channels'))).then(
      () => (overlaps += 1),
      () => undefined,
    );
  }, sampleMs);
  const countLostChannels = async (): Promise<number> =>
    1 - (await peer.ask<{ channels: unknown[] }>('listchannels')).channels.length;
  return {
    pay,
    countLostChannels,
    findSigners: async (machines: readonly Machine[]) => {
      const paid = await Promise.allSettled(machines.map(pay));
      return machines
        .filter((_, index) => paid[index]?.status === 'fulfilled')
        .map(({ name }) => name);
    },
    countConflicts: async () => overlaps + (await countLostChannels()),
  };
};
