import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';

/**
 * The rig's network, in its own network namespace: one bridge, a namespace per node, and addresses
 * for the services. The cloud and the chain have separate addresses, so that a node can lose either
 * one, in either direction.
 */

const bridge = 'br0';
// The chain's peers connect from the first address.
const hosts = { chain: '10.77.0.1', cloud: '10.77.0.4', ledger: '10.77.0.5' } as const;
const commandMs = 10_000;

export const nodeAddress = { amber: '10.77.0.2', birch: '10.77.0.3', cedar: '10.77.0.6' } as const;
type MachineName = keyof typeof nodeAddress;
/** The machines of every test. Only a change to three members also boots cedar. */
export const nodePair = ['amber', 'birch'] as const;
export type NodeName = (typeof nodePair)[number];

export const { cloud: cloudAddress, chain: chainAddress, ledger: ledgerAddress } = hosts;

/** What a node can be cut off from. `all` means everything but itself. */
export type CutTarget = 'cloud' | 'chain' | 'peer' | 'all';
export type Direction = 'out' | 'in';

const run = (...argv: string[]): void => {
  const [program = '', ...args] = argv;
  execFileSync(program, args, { stdio: 'pipe', timeout: commandMs });
};
const runInNode = (node: MachineName, ...argv: string[]): void => {
  run('ip', 'netns', 'exec', node, ...argv);
};

const joinNode = (node: MachineName): void => {
  run('ip', 'netns', 'add', node);
  run('ip', 'link', 'add', `v-${node}`, 'type', 'veth', 'peer', 'name', 'host0', 'netns', node);
  run('ip', 'link', 'set', `v-${node}`, 'master', bridge, 'up');
  run('ip', '-n', node, 'addr', 'add', `${nodeAddress[node]}/24`, 'dev', 'host0');
  for (const device of ['host0', 'lo']) run('ip', '-n', node, 'link', 'set', device, 'up');
};

/** Call this once per rig. @throws Error with the failing tool's output. */
export const setUpNetwork = (): void => {
  run('mount', '-t', 'tmpfs', 'tmpfs', '/run');
  run('mkdir', '/run/netns');
  run('ip', 'link', 'set', 'lo', 'up');
  run('ip', 'link', 'add', bridge, 'type', 'bridge');
  for (const address of Object.values(hosts)) {
    run('ip', 'addr', 'add', `${address}/24`, 'dev', bridge);
  }
  run('ip', 'link', 'set', bridge, 'up');
  // The local cloud and the ledger listen only on loopback.
  writeFileSync(`/proc/sys/net/ipv4/conf/${bridge}/route_localnet`, '1');
  for (const address of [hosts.cloud, hosts.ledger]) {
    run(
      'iptables',
      '-t',
      'nat',
      '-A',
      'PREROUTING',
      '-i',
      bridge,
      '-d',
      address,
      '-p',
      'tcp',
      '-j',
      'DNAT',
      '--to-destination',
      '127.0.0.1',
    );
  }
  for (const node of [...nodePair, 'cedar'] as const) joinNode(node);
};

/** Makes a server on the test's loopback appear on a node's own, also after a reboot. */
export const forwardPort = (node: MachineName, serverPort: string, nodePort = serverPort): void => {
  runInNode(
    node,
    'sh',
    '-ec',
    `echo 1 >/proc/sys/net/ipv4/conf/host0/route_localnet
    iptables -t nat -A OUTPUT -d 127.0.0.1 -p tcp --dport ${nodePort} -j DNAT --to-destination ${hosts.cloud}:${serverPort}
    iptables -t nat -A POSTROUTING -d ${hosts.cloud} -p tcp --dport ${serverPort} -j MASQUERADE`,
  );
};

const nodes = Object.values(nodeAddress);
const getAddresses = (target: Exclude<CutTarget, 'all'>): string[] => {
  if (target === 'cloud') return [hosts.cloud];
  return target === 'peer' ? nodes : [hosts.chain, hosts.ledger, ...nodes];
};

/** Drops every packet between a node and `target`, in one direction or both. */
export const cut = (
  node: MachineName,
  target: CutTarget,
  directions: readonly Direction[] = ['out', 'in'],
): void => {
  if (target === 'all') {
    for (const direction of directions) {
      runInNode(
        node,
        'iptables',
        '-A',
        ...(direction === 'out' ? ['OUTPUT', '-o', 'host0'] : ['INPUT', '-i', 'host0']),
        '-j',
        'DROP',
      );
    }
    return;
  }
  for (const address of getAddresses(target).filter(
    (candidate) => candidate !== nodeAddress[node],
  )) {
    for (const direction of directions) {
      runInNode(
        node,
        'iptables',
        '-A',
        ...(direction === 'out' ? ['OUTPUT', '-d', address] : ['INPUT', '-s', address]),
        '-j',
        'DROP',
      );
    }
  }
};

/** For a service that shares its address with the chain. */
export const cutPort = (node: MachineName, port: string): void => {
  runInNode(node, 'iptables', '-A', 'OUTPUT', '-p', 'tcp', '--dport', port, '-j', 'DROP');
};

export const heal = (node: MachineName): void => {
  runInNode(node, 'iptables', '-F');
};
