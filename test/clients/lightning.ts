import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeOf } from '../../chains/systemd/config.ts';
import { SystemdDriver, type SystemdOptions } from '../../chains/systemd/driver.ts';
import { StateFile } from '../../chains/watermark-file.ts';
import { timing } from '../../core/safety/timing.ts';
import { endKept } from '../../local/kept-process.ts';
import { systemClock as clock } from '../../runtime/clock.ts';
import { root } from '../../runtime/installation.ts';
import { unitOf } from '../support/process-unit.ts';
import { LightningNet, soon } from './lightning-net.ts';

/**
 * The lnd.conf and scripts of docs/lightning.md move a real lnd, whose peer sees every channel
 * state.
 */

const page = readFileSync(join(root, 'docs', 'lightning.md'), 'utf8');
const password = 'of-a-test-wallet';

const guarded = async (net: LightningNet, name: string) => {
  const paths = { keyDir: join(net.folder, name, 'run'), stateDir: join(net.folder, name) };
  const conf = (/```ini\n([^`]*)/.exec(page)?.[1] ?? '')
    .replace('amber', name)
    .replace('/run/baton/ln-1', paths.keyDir)
    .replace('etcd.internal:2379', net.etcd)
    .replaceAll('/etc/lnd/etcd', join(net.folder, 'etcd/fixtures/client'));
  // etcd signs its own certificate here, and a short session saves time.
  const node = await net.node(
    name,
    `${conf}\ndb.etcd.insecure_skip_verify=true\ncluster.leader-session-ttl=10`,
  );
  node.script('systemctl', 'echo "ExecStart={ path=/usr/bin/lnd ; }"');
  const example = (script: string) => [
    'env',
    `PATH=${node.home}:${net.bin.etcd}:/usr/bin:/bin`,
    join(root, 'chains/systemd/examples', script),
  ];
  const file = join(node.home, 'guard.json');
  const chain = nodeOf({
    kind: 'systemd',
    healthCommand: example('lnd-health.sh'),
    readinessCommand: example('lnd-ready.sh'),
    watermarkCommand: null,
    stateCheckCommand: [...example('lnd-state-check.sh'), file, join(node.home, 'lnd.conf')],
  });
  const config = { chain, paths, unit: 'lnd.service', timing: timing.parse({}) };
  writeFileSync(file, JSON.stringify(config));
  const unit = unitOf(node.start, 'TERM');
  const driver = new SystemdDriver({
    config,
    clock,
    systemctl: unit as unknown as SystemdOptions['systemctl'],
    state: new StateFile(join(node.home, 'watermark.json')),
  });
  const open = () =>
    driver.activate(
      { key: Buffer.from(password), floor: { kind: 'slot', slot: 0 } },
      new AbortController().signal,
    );
  return { ...node, unit, driver, open };
};
type Lnd = Awaited<ReturnType<LightningNet['node']>>;

const reaches = (node: Lnd, state: string) =>
  soon(`${state} of ${node.home}`, async () => (await node.ask('state'))['state'] === state);

const makeWallet = async (node: Lnd) => {
  const child = node.start('--wallet-unlock-password-file=');
  await reaches(node, 'NON_EXISTING');
  const seed = (await (await fetch(`http://${node.rest}/v1/genseed`)).json()) as Record<
    string,
    unknown
  >;
  await fetch(`http://${node.rest}/v1/initwallet`, {
    method: 'POST',
    body: JSON.stringify({
      cipher_seed_mnemonic: seed['cipher_seed_mnemonic'],
      wallet_password: btoa(password),
    }),
  });
  await reaches(node, 'SERVER_ACTIVE');
  await endKept(child, 'TERM');
};

const fundedPeer = async (net: LightningNet) => {
  const peer = await net.node('peer', 'noseedbackup=true');
  const first = peer.start();
  const { address } = await soon('an address', () => peer.ask('newaddress', 'p2wkh'));
  await endKept(first);
  await net.startBtcd(`--miningaddr=${address}`);
  // Until segwit and taproot are active.
  await net.btcctl('generate', '500');
  peer.start();
  await reaches(peer, 'SERVER_ACTIVE');
  return peer;
};

const moves = async function* (net: LightningNet) {
  const peer = await fundedPeer(net);
  const [amber, birch] = [await guarded(net, 'amber'), await guarded(net, 'birch')];
  await makeWallet(amber);
  await amber.open();
  const { identity_pubkey: id = '' } = await amber.ask('getinfo');
  await peer.ask('connect', `${id}@${amber.listen}`);
  await soon('a channel', () => peer.ask('openchannel', id, '1000000'));
  await net.btcctl('generate', '6');
  const channel = async (node: Lnd) =>
    (await node.ask<{ channels: { active: boolean; local_balance: string }[] }>('listchannels'))
      .channels[0];
  const isPaid = async (node: Lnd, total: number) => {
    await soon('an active channel', async () => {
      await peer.ask('connect', `${id}@${node.listen}`).catch(() => undefined);
      return (await channel(peer))?.active === true;
    });
    const { payment_request: invoice = '' } = await node.ask('addinvoice', '1000');
    await soon('the payment', () => peer.ask('payinvoice', '--force', '--json', invoice));
    await soon(
      `${total} satoshi`,
      async () => (await channel(node))?.local_balance === String(total),
    );
  };
  await isPaid(amber, 1_000);
  yield 'the example starts, and is paid';
  await amber.driver.demote();
  await birch.open();
  await isPaid(birch, 2_000);
  yield 'planned move';
  await birch.unit.kill();
  await amber.open();
  await isPaid(amber, 3_000);
  yield 'crash';
  await birch.unit.start();
  await reaches(birch, 'WAITING_TO_START');
  await isPaid(amber, 4_000);
  await reaches(birch, 'WAITING_TO_START');
  yield 'the old node returns with its password, and waits';
};

/** @throws at the first check that fails, and then keeps the logs. */
export const lightningChecks = async (say: (line: string) => void): Promise<string[]> => {
  const net = new LightningNet();
  const checks = [];
  try {
    await net.start(say);
    say(`lnd logs to ${net.folder}`);
    for await (const check of moves(net)) checks.push(`ok ${check}`);
  } finally {
    await net.close();
  }
  rmSync(net.folder, { recursive: true });
  return checks;
};
