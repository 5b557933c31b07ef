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
  readonly program: string;
  readonly home: string;
}

/** Stands for the export and migration of the chain's state. */
const migrationMs = 10_000;
const readStatus = `node -e 'fetch("http://127.0.0.1:26657/status").then((reply) => reply.text()).then(console.log)'`;

/** docs/guides/cosmos.md#a-new-chain-id */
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

export const cosmovisor = '/usr/local/bin/cosmovisor';

/** Its application takes two seconds to load, and it counts its starts. */
const formatNewBinary = ({ home, program }: Chain): string => `#!/bin/sh
[ "$1" = start ] || exit 1
echo started >>${home}/starts
sleep 2
exec ${program} "$@"
`;

const upgradeNodes = async (chain: Chain, { machines, addFault }: StepSite): Promise<void> => {
  const { net, unit, home, program } = chain;
  const dropIn = `/etc/systemd/system/${unit}.d/cosmovisor.conf`;
  const onAll = async (script: string): Promise<void> => {
    await Promise.all(machines.map((machine) => machine.type(script)));
    await sleep(2_000);
    await eventually(async () => assert(await net.signedAt((await net.head()) - 1)));
  };
  const waitForNodes = (): Promise<void> =>
    eventually(async () => {
      for (const machine of machines) {
        assert.match((await machine.sh(readStatus)).stdout, /"catching_up": ?false/);
      }
    });
  const readPids = (): Promise<string[]> =>
    Promise.all(machines.map((machine) => machine.must(`systemctl show -p MainPID ${unit}`)));
  for (const machine of machines) {
    machine.write(`${home}/cosmovisor/upgrades/v2/bin/gaiad`, formatNewBinary(chain), 0o755);
    machine.write(
      dropIn,
      `[Service]\nEnvironment=DAEMON_NAME=gaiad DAEMON_HOME=${home}\nExecStart=\nExecStart=${cosmovisor} run start --home ${home}\n`,
    );
  }
  await onAll(`cd ${home}/cosmovisor; mkdir -p genesis/bin
    ln -s ${program} genesis/bin/gaiad; ln -s genesis current; chown -R gaia: .
    systemctl daemon-reload; systemctl restart ${unit}`);
  await waitForNodes();
  const pids = await readPids();
  await onAll(`echo '{"name":"v2"}' >${home}/data/upgrade-info.json`);
  await waitForNodes();
  const starts = machines.map((machine) => machine.read(`${home}/starts`).split('\n').length - 1);
  if (starts.some((count) => count !== 1))
    addFault(`the new binary started ${starts.join()} times`);
  if (String(await readPids()) !== String(pids)) addFault('systemd had to restart cosmovisor');
  await onAll(`rm ${dropIn}; systemctl daemon-reload; systemctl restart ${unit}
    rm -r ${home}/cosmovisor ${home}/data-backup-v2`);
};

/** The later steps find the client by its program, so this one restores the guide's unit. */
export const upgradeUnderCosmovisor = (chain: Chain): OwnStep => ({
  name: 'upgrade under cosmovisor',
  make: (site) => site.whilePaused(() => upgradeNodes(chain, site)),
});

export const listCometbftChanges = (chain: Chain): OwnStep[] => [
  { name: 'renew the term', make: (site) => renewNeededTerm(chain, site) },
  { name: 'change the chain id', make: (site) => changeChainId(chain, site) },
  { name: 'change the policy', make: changePolicy(chain, 'stop', 30_000) },
  // The faults that follow are tested under the guide's policy.
  { name: 'restore the policy', make: changePolicy(chain, 'hold', 16_000) },
];
