import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Testnet } from '../../../../../local/testnet/testnet.ts';
import { eventually } from '../eventually.ts';
import type { Operator } from '../operator.ts';
import type { StepSite, OwnStep } from '../set-up.ts';

/** The routine changes of a Cosmos validator. */

interface Chain {
  readonly net: Testnet;
  readonly operator: Operator;
  readonly unit: string;
  readonly home: string;
}

/** Stands for the export and migration of the chain's state. */
const migrationMs = 10_000;
const readStatus = `node -e 'fetch("http://127.0.0.1:26657/status").then((reply) => reply.text()).then(console.log)'`;

/** docs/operations/on-call.md#a-new-chain-id */
const changeChainId = async (
  { net, operator, unit, home }: Chain,
  { machines, holder, addFault }: StepSite,
): Promise<void> => {
  await Promise.all([net.stopPeer(2), net.stopPeer(3)]);
  await Promise.all(machines.map((machine) => machine.type(`systemctl stop ${unit}`)));
  const genesis = await net.replaceGenesis(`${net.chainId}-2`);
  operator.edit('chain.chainId', net.chainId);
  await operator.type('baton apply validators.yaml');
  await sleep(migrationMs);
  net.startPeers([1]);
  for (const machine of new Set([holder, ...machines])) {
    machine.write('/root/genesis.json', genesis);
    await machine.type(`cat genesis.json >${home}/config/genesis.json
      rm -rf ${home}/data/*.db ${home}/data/cs.wal
      systemctl start ${unit}`);
  }
  // The chain needs the last two peers, so the node's own start costs no blocks.
  await eventually(async () => {
    assert.match((await holder.sh(readStatus)).stdout, /"catching_up": ?false/);
  });
  net.startPeers();
  const first = net.initialHeight;
  await net.waitHeight(first + 3, 180_000);
  if ((await net.missed(first, first + 2)) === 3) addFault('no vote in the first three blocks');
};

/** Without one peer, a watermark above the last vote would halt the chain for good. */
const renewNeededTerm = async ({ net }: Chain, { typeAndApprove }: StepSite): Promise<void> => {
  await net.stopPeer(3);
  await net.waitHeight((await net.head()) + 2);
  await typeAndApprove('baton switchover hub-1 --in-place');
  await net.waitHeight((await net.head()) + 2);
  net.startPeers([3]);
};

const changePolicy =
  ({ operator }: Chain, onControlPlaneLoss: string, leaseMs: number) =>
  async ({ machines, typeAndApprove }: StepSite): Promise<void> => {
    operator.edit('policy.onControlPlaneLoss', onControlPlaneLoss);
    operator.edit('timing.leaseMs', leaseMs);
    await operator.type('baton apply validators.yaml');
    await typeAndApprove('baton node add --all');
    for (const machine of machines) {
      const file = JSON.parse(await machine.must('cat /etc/baton/hub-1.json')) as {
        onControlPlaneLoss?: string;
        timing?: { leaseMs?: number };
      };
      assert.deepEqual(
        [file.onControlPlaneLoss ?? 'stop', file.timing?.leaseMs],
        [onControlPlaneLoss, leaseMs],
      );
    }
  };

export const listCometbftChanges = (chain: Chain): OwnStep[] => [
  { name: 'renew the term', make: (site) => renewNeededTerm(chain, site) },
  { name: 'change the chain id', make: (site) => changeChainId(chain, site) },
  { name: 'change the policy', make: changePolicy(chain, 'stop', 30_000) },
  // The faults that follow are tested under the guide's policy.
  { name: 'restore the policy', make: changePolicy(chain, 'hold', 16_000) },
];
