import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { homeSite } from '../../../local/aws/sites.ts';
import { cometbftBinary } from '../../../local/testnet/binary.ts';
import { active, standby, Testnet } from '../../../local/testnet/testnet.ts';
import { until } from '../../../local/until.ts';
import { answerPrompt, type Answers, type Typing } from '../../integration/accounts/terminal.ts';
import { extractCommands, read } from '../../repo/docs/extract-commands.ts';
import { Workstation } from './workstation.ts';

/**
 * The three stages of docs/guides/protect.md and their undoing, typed as the manual gives them: with the
 * real SAM CLI, on machines that boot systemd, for a validator of a real CometBFT chain, with IAM
 * and key policies enforced. The tests run in order.
 */
vi.setConfig({ testTimeout: 900_000 });

/** Blocks take about as long as those of the Cosmos Hub. */
const commitMs = 5_000;
const maxDownMs = 60_000;
const machines = {
  amber: { id: 'i-0a11ce0000000001', home: active },
  birch: { id: 'i-0b0b000000000002', home: standby },
};
const home = '/var/lib/gaia/.gaia';
const keyFile = `${home}/config/priv_validator_key.json`;

const protectPage = 'guides/protect.md';
const commandsPage = 'reference/set-up-commands.md';

const station = new Workstation();
const { cwd } = station;
let net: Testnet;
/** Replaces `hub-1`, because this chain has no names from which eject could take that id. */
let id = 'hub-1';
let broken = false;
const identity = await generateIdentity();

/** The commands under a heading, up to the next one. */
const listCommands = (page: string, heading: string): string[] => {
  const [, section] = read(`docs/${page}`).split(new RegExp(`^#+ ${heading}$`, 'm'));
  if (section === undefined) throw new Error(`${page} has no section ${heading}`);
  return extractCommands(section.split(/^#{2,} /m)[0] ?? '')
    .filter(({ line, mentioned }) => line !== '' && !mentioned)
    .map(({ line }) => line.replaceAll('hub-1', id));
};

const answering = (answers: Answers = {}, asked: string[] = []): Typing => ({
  answer: (line) => station.answerMfa(line) ?? answerPrompt(line, answers, asked),
});
const type = (line = '', typing = answering()) => station.must(line, typing);

/** Once Baton holds the key, the check `failover` fails until the dry run ends. */
const runDoctorInDryRun = () => station.must('baton doctor', answering(), 7);

const onMachine = async (name: string, line = ''): Promise<string> => {
  const output = await station.on(
    name,
    `cd /root; ${line.replace(/^sudo /, '')} 2>&1; echo "exit $?"`,
  );
  expect(output).toMatch(/exit 0$/);
  return output;
};

const waitForSignature = async (): Promise<number> => {
  const from = (await net.head()) + 1;
  for (let height = from; height < from + 20; height += 1) {
    await net.waitHeight(height + 1);
    if (await net.signedAt(height)) return height;
  }
  throw new Error(`the validator signed nothing in the 20 blocks from ${from}`);
};

const readPid = (): Promise<string> => station.on('amber', 'systemctl show -p MainPID gaiad');

/** A machine as an operator has it before Baton: a node under its own user, and no signer socket. */
const boot = async (name: keyof typeof machines, binary: string): Promise<void> => {
  const machine = machines[name];
  await station.boot(name, machine.id, [
    `${binary}:/usr/local/bin/gaiad`,
    `${net.homes[machine.home]?.dir}:/opt/home`,
    `${process.execPath}:/usr/bin/node`,
  ]);
  await onMachine(
    name,
    `set -e; useradd --system --create-home --home-dir /var/lib/gaia gaia
    cp -r /opt/home ${home}; chown -R gaia: ${home}
    printf '%s\\n' '[Service]' 'User=gaia' 'ExecStart=/usr/local/bin/gaiad start --home ${home}' 'Restart=on-failure' \\
      '[Install]' 'WantedBy=multi-user.target' >/etc/systemd/system/gaiad.service
    systemctl enable --now gaiad`,
  );
  station.aws.inventory.records.set(machine.id, homeSite);
};

let binary = '';

beforeAll(async () => {
  await station.open();
  binary = await cometbftBinary(() => undefined);
  net = new Testnet({ dir: join(station.dir, 'chain'), binary, clock });
  await net.prepare({ guarded: false, commitMs });
  rmSync(join(net.homes[standby]?.dir ?? '', 'config/priv_validator_key.json'));
  net.startPeers();
  await net.waitHeight(2, 120_000);
}, 900_000);

beforeEach(({ onTestFailed }) => {
  if (broken) throw new Error('an earlier step failed');
  onTestFailed(async () => {
    broken = true;
    await station.dump();
  });
});

afterAll(() => Promise.all([station.close(), net.close()]), 60_000);

test('Watch: four commands and five questions lead from an empty account to alerts', async () => {
  const [eject] = listCommands(protectPage, 'Deploy the stack');
  const asked: string[] = [];
  const answers = {
    Region: homeSite.region,
    'Alert email': 'operator@example.com',
    'RPC endpoint': net.getRpcUrl(1),
    Validator: net.address,
  };
  await type(eject, answering(answers, asked));
  const file = parse(readFileSync(join(cwd, 'validators.yaml'), 'utf8')) as {
    validators: [{ id: string }];
  };
  ({ id } = file.validators[0]);
  await station.startAccount();
  const [, deploy, apply, selfTest, ...more] = listCommands(protectPage, 'Deploy the stack');
  expect(more).toEqual([]);
  await type(deploy, answering({}, asked));
  await type(apply, answering({}, asked));
  expect(await type(selfTest, answering({}, asked))).toContain('0 failed, 0 unknown');
  expect(asked).toHaveLength(5);

  // The validator's machine has not started yet.
  const { published } = station.aws.cloud;
  await until(clock, 180_000, 'an alert about the silent validator', async () =>
    published.some(({ subject }) => subject.includes(id)),
  );
  await Promise.all([boot('amber', binary), boot('birch', binary)]);
  await waitForSignature();
  expect(await type('baton doctor')).toContain('Stage 1 of 3, Watch');
});

const prepare = async (): Promise<void> => {
  const [init] = listCommands(commandsPage, 'Describe the nodes');
  const [add, apply, fenceTest, doctor] = listCommands(commandsPage, 'Install the guards');
  await type(
    init,
    answering({
      'Second RPC endpoint': net.getRpcUrl(2),
      'Names of the nodes': 'amber birch',
      'Instance id of amber': machines.amber.id,
      'Instance id of birch': machines.birch.id,
      'Unit on the nodes': 'gaiad',
      'Change the custody': 'n',
    }),
  );
  // The machines share one loopback, and have small disks.
  for (const [name, machine] of Object.entries(machines)) {
    const file = join(cwd, 'guards', name, `${id}.json`);
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('http://127.0.0.1:26657', net.getRpcUrl(machine.home)));
  }
  const file = join(cwd, 'validators.yaml');
  const text = readFileSync(file, 'utf8');
  if (!text.includes('minDiskFreeBytes')) {
    writeFileSync(file, text.replace(/^( +)approvers:/m, '$1minDiskFreeBytes: 1\n$&'));
  }
  await type(add, {
    ...answering(),
    onOutput: (output) => {
      for (const { id: machine } of Object.values(machines)) {
        if (output.includes(`run on ${machine}`)) station.aws.inventory.restartAgent(machine);
      }
    },
  });
  await type(apply);
  await type(fenceTest);
  expect(await type(doctor)).toMatch(/Stage 2 of 3, Prepare.*seal/);
};

test('Prepare can be done and undone without restarting the validator', async () => {
  const pid = await readPid();
  await prepare();
  await type(listCommands(protectPage, 'The way back')[0]);
  expect(await type('baton doctor')).toContain('Stage 1 of 3, Watch');
  expect(await station.on('amber', 'ls /etc/systemd/system/gaiad.service.d /opt/baton/*')).toBe('');
  expect(await station.on('birch', 'systemctl is-active gaiad')).toBe('active');
  await prepare();
  await waitForSignature();
  expect(await readPid()).toBe(pid);
});

test('Protect refuses a leftover key before the validator stops', async () => {
  station.signIn('robin');
  const [keygen, create, fetchKey, seal = ''] = listCommands(commandsPage, 'Seal the key');
  expect(keygen).toBe('age-keygen -o identity.txt');
  writeFileSync(join(cwd, 'identity.txt'), `${identity}\n`);
  await type(create);
  expect(fetchKey).toBe(`ssh amber sudo cat ${keyFile} > priv_validator_key.json`);
  writeFileSync(join(cwd, 'priv_validator_key.json'), await station.on('amber', `cat ${keyFile}`));
  await type(seal.replace('age1…', await identityToRecipient(identity)));
  rmSync(join(cwd, 'priv_validator_key.json'));

  const pid = await readPid();
  await onMachine(
    'birch',
    `echo '${net.key}' >${keyFile}.bak; systemctl restart baton-guard@${id}`,
  );
  const [apply = ''] = listCommands(commandsPage, 'Hand over the node');
  expect(await station.must(apply, answering(), 7)).toContain(`${keyFile}.bak`);
  expect(await readPid()).toBe(pid);
  await onMachine('birch', `rm ${keyFile}.bak; systemctl restart baton-guard@${id}`);
});

test('an abandoned hand-over is undone by one command', async () => {
  await onMachine('amber', listCommands(commandsPage, 'Hand over the node')[1]);
  await onMachine('amber', listCommands(protectPage, 'The way back')[1]);
  await waitForSignature();
});

test('Protect hands the key over within the blocks of one minute', async () => {
  const [apply, handOver = ''] = listCommands(commandsPage, 'Hand over the node');
  let from = 0;
  let handingOver: Promise<string> | undefined;
  const output = await type(apply, {
    ...answering({ 'Where was the key': 'Only on amber; the copy for sealing is deleted.' }),
    onOutput: (transcript) => {
      if (!transcript.includes(handOver)) return;
      handingOver ??= net.head().then((head) => {
        from = head;
        return onMachine('amber', handOver);
      });
    },
  });
  await handingOver;
  expect(output).toContain(`${id} signs through Baton`);
  const missed = await net.missed(from, await waitForSignature());
  process.stderr.write(`${/Downtime: .*/.exec(output)?.[0]} It missed ${missed} blocks.\n`);
  expect(missed).toBeGreaterThan(0);
  expect(missed).toBeLessThanOrEqual(maxDownMs / (commitMs + 1_000));
  const secret = (JSON.parse(net.key) as { priv_key: { value: string } }).priv_key.value;
  const [, kept] = /hand-over kept: (\S+)\./.exec(await runDoctorInDryRun()) ?? [];
  await onMachine('amber', `shred -u ${kept}`);
  expect(await station.on('amber', `grep -rlF '${secret}' /var/lib /etc /root`)).toBe('');
});

test('the doctor then says how to allow moves, and the chain has no evidence', async () => {
  const [deploy] = listCommands(commandsPage, 'Switch over');
  expect(await runDoctorInDryRun()).toContain(`next: ${deploy}`);
  expect(await net.evidence(1, await waitForSignature())).toBe(0);
  expect([...station.aws.court.refused]).toEqual([]);
});
