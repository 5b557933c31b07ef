import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { fromSignState } from '../../../chains/cometbft/keys/sign-state.ts';
import { formatDuty, getHeight } from '../../../core/safety/watermark.ts';
import { homeSite } from '../../../local/aws/sites.ts';
import { freePort } from '../../../local/loopback.ts';
import { cometbftBinary } from '../../../local/testnet/binary.ts';
import { active, editToml, standby } from '../../../local/testnet/testnet.ts';
import { answerPrompt, type Answers, type Typing } from '../../integration/accounts/terminal.ts';
import { buildGaiad, buildTmkms, findWasmLibrary } from '../../support/chains/gaia-programs.ts';
import { findMissingLines, Guide, type GuideStep } from '../../support/guide.ts';
import { GaiaNet } from './gaia-net.ts';
import { buildTmkmsSetup } from './tmkms.ts';
import { Workstation } from './workstation.ts';

/**
 * Runs the files and commands of docs/guides/protect.md and cosmos.md for a validator of a real gaiad
 * chain, on machines that boot systemd, and compares the outputs. The tests of each group run in order.
 */
vi.setConfig({ testTimeout: 900_000 });

const machines = {
  amber: { id: 'i-0a1b2c3d4e5f60718', node: active },
  birch: { id: 'i-0b2c3d4e5f6071829', node: standby },
};
type MachineName = keyof typeof machines;
const names: readonly MachineName[] = ['amber', 'birch'];
const home = '/var/lib/gaia/.gaia';
const unitFile = '/etc/systemd/system/gaiad.service';

const guide = Guide.read('docs/guides/cosmos.md');
const protect = Guide.read('docs/guides/protect.md', 'docs/reference/set-up-commands.md');
let station: Workstation;
let net: GaiaNet;
let programs: { binary: string; gaiad: string; tmkms: string; library: string };
let broken = false;

/** The machines share one loopback, so each node has its own RPC port. */
const selectMachine = (name: MachineName): void => {
  guide.substitute({ '127.0.0.1:26657': new URL(net.getRpcUrl(machines[name].node)).host });
};

const answering = (answers: Answers = {}): Typing => ({
  answer: (line) => station.answerMfa(line) ?? answerPrompt(line, answers),
});

const expectLines = (actual: string, lines: readonly string[]): void => {
  expect.soft(findMissingLines(lines.join('\n'), actual), actual).toEqual([]);
};

const expectOutput = (step: GuideStep | undefined, actual: string): void =>
  expectLines(actual, [step?.output ?? '']);

const runOn = async (name: string, script: string): Promise<string> => {
  const output = await station.on(name, `(set -e\n${script}\n) 2>&1; echo "exit $?"`);
  expect(output).toMatch(/exit 0$/);
  return output.replace(/exit 0$/, '');
};

/** The test is already root on the machines. */
const runStepOn = async (name: MachineName, step: GuideStep | undefined): Promise<string> => {
  const output = await runOn(name, step?.script.replaceAll(/^sudo /gm, '') ?? 'false');
  if (process.env['BATON_RIG_TRANSCRIPT']) process.stderr.write(`$ ${step?.script}${output}\n`);
  expectOutput(step, output);
  return output;
};

const runStep = async (step: GuideStep | undefined, typing = answering()): Promise<string> => {
  let output = '';
  for (const command of step?.commands ?? ['false']) {
    const [, machine, remote = '', file = ''] = /^ssh (\w+) sudo (.*) > (\S+)$/.exec(command) ?? [];
    if (machine === undefined) output += await station.must(command, typing);
    else writeFileSync(join(station.cwd, file), await runOn(machine, remote));
  }
  expectOutput(step, output);
  return output;
};

const waitForSignature = async (): Promise<number> => {
  const from = (await net.head()) + 1;
  for (let height = from; height < from + 40; height += 1) {
    await net.waitHeight(height + 1);
    if (await net.signedAt(height)) return height;
  }
  throw new Error(`the validator signed nothing in the 40 blocks from ${from}`);
};

const parseSettings = (toml: string): [section: string, key: string, value: string][] => {
  let section = '';
  return toml.split('\n').flatMap((line) => {
    section = /^\[(\w+)\]$/.exec(line)?.[1] ?? section;
    const [, key, value = ''] = /^(\w+) = (.*)$/.exec(line) ?? [];
    return key === undefined ? [] : [[section, key, value]];
  });
};

const boot = async (name: MachineName, signerSetup = ''): Promise<void> => {
  const { id, node } = machines[name];
  const source = net.homes[node]?.dir ?? '';
  const config = join(source, 'config/config.toml');
  selectMachine(name);
  const settings = parseSettings(guide.file(`${home}/config/config.toml`));
  writeFileSync(config, editToml(readFileSync(config, 'utf8'), settings));
  await station.boot(name, id, [
    `${programs.gaiad}:/usr/local/bin/gaiad`,
    `${programs.library}:/usr/lib/${basename(programs.library)}`,
    `${programs.tmkms}:/usr/local/bin/tmkms`,
    `${source}:/opt/home`,
    `${process.execPath}:/usr/bin/node`,
  ]);
  await runOn(
    name,
    `useradd --system --create-home --home-dir /var/lib/gaia gaia
    cp -r /opt/home ${home}; chown -R gaia: ${home}
    echo '${guide.file(unitFile)}' >${unitFile}
    ${signerSetup}
    systemctl enable --now gaiad`,
  );
  station.aws.inventory.records.set(id, homeSite);
};

beforeAll(async () => {
  const log = (line: string): void => void process.stderr.write(`${line}\n`);
  const [binary, gaiad, tmkms] = await Promise.all([
    cometbftBinary(log),
    buildGaiad(log),
    buildTmkms(log),
  ]);
  programs = { binary, gaiad, tmkms, library: await findWasmLibrary(gaiad) };
}, 3_600_000);

const startChain = async (): Promise<void> => {
  broken = false;
  station = new Workstation();
  net = new GaiaNet({ ...programs, dir: join(station.dir, 'chain'), clock });
  await station.open();
  await net.prepare({ guarded: false, commitMs: 2_000 });
  rmSync(join(net.homes[standby]?.dir ?? '', 'config/priv_validator_key.json'));
  net.startPeers();
  await net.waitHeight(2, 120_000);
  for (const page of [protect, guide]) {
    page.substitute({ 'bjmAUf0BvrKRp3EMLyFLZ5PJbkJQ1HLGJcMsQ8rGzTQ=': net.publicKey });
  }
  guide.substitute({
    'cosmoshub-4': net.chainId,
    'https://rpc.first.example.com': net.getRpcUrl(1),
    'https://rpc.second.example.net': net.getRpcUrl(2),
    'eu-west-1': homeSite.region,
    'eu-north-1': homeSite.region,
    // The machines have small disks.
    'mode: approve': 'minDiskFreeBytes: 1\n      mode: approve',
  });
};

const stopAll = (): Promise<unknown> => Promise.all([station.close(), net.close()]);

beforeEach(({ onTestFailed }) => {
  if (broken) throw new Error('an earlier step failed');
  onTestFailed(async ({ task }) => {
    // A page that is out of date does not keep the later steps from running.
    broken = task.result?.errors?.some(({ message }) => !/deeply equal \[\]/.test(message)) ?? true;
    if (broken) await station.dump();
  });
});

const deployAndBoot = async (signerSetup = ''): Promise<void> => {
  const [eject = '', ...rest] = protect.steps('Deploy the stack')[0]?.commands ?? [];
  await station.must(
    eject,
    answering({
      Region: homeSite.region,
      'Alert email': 'operator@example.com',
      'RPC endpoint': net.getRpcUrl(1),
      Validator: 'hub-1',
    }),
  );
  await station.startAccount();
  await Promise.all([boot('amber', signerSetup), boot('birch')]);
  // stages.rig.test.ts runs the self-test.
  for (const command of rest.filter((line) => !line.includes('--self-test'))) {
    await station.must(command, answering());
  }
  await waitForSignature();
  selectMachine('birch');
  await runStepOn('birch', guide.steps('Set up the machines')[0]);
};

const installGuards = async (): Promise<void> => {
  const readPid = (): Promise<string> => runOn('amber', 'systemctl show -p MainPID gaiad');
  const pid = await readPid();
  writeFileSync(join(station.cwd, 'validators.yaml'), guide.file('validators.yaml'));
  for (const name of names) {
    selectMachine(name);
    const folder = join(station.cwd, 'guards', name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'hub-1.json'), guide.file('guards/hub-1.json'));
    station.aws.inventory.restartsAgent.add(machines[name].id);
  }
  const [add, prepare] = protect.steps('Install the guards');
  await runStep(add);
  expectLines(await runStep(prepare), [
    'hub-1: prepared. It keeps signing with its own key, and nothing can move',
    'next: baton fence-test hub-1',
    'hub-1: All 4 fences worked',
    ...names.map((name) => `${name} … stopped: works … ${name} … powered-off: works`),
    '0 failed, 0 unknown',
    'You can now seal that key.',
  ]);
  expect(await readPid()).toBe(pid);
};

const setUpOperators = async (): Promise<void> => {
  station.signIn('robin');
  protect.substitute({ 'age1…': 'age1…' });
  const output = await runStep(protect.steps('Seal the key')[0]);
  const recipient = /age1\w+/.exec(output)?.[0] ?? '';
  for (const page of [protect, guide]) page.substitute({ 'age1…': recipient });
};

/** Hands over with this command on amber, and removes the plain key. @returns the command's output. */
const handOver = async (step: GuideStep | undefined): Promise<string | undefined> => {
  const [apply, printed] = protect.steps('Hand over the node');
  let handingOver: Promise<string> | undefined;
  const applied = await runStep(apply, {
    ...answering({ 'Where was the key': 'Only on amber; the copy for sealing is deleted.' }),
    onOutput: (transcript) => {
      if (!transcript.includes(printed?.script.trim() ?? '')) return;
      handingOver ??= runStepOn('amber', step);
    },
  });
  const output = await handingOver;
  expectLines(applied, ['signs through Baton. Downtime: 21 s.']);
  await runStepOn('amber', protect.steps('Remove the plain key')[0]);
  return output;
};

/** The key file and the key of tmkms both begin with the seed in base64. */
const findPlainKeys = (): Promise<string> => {
  const secret = (JSON.parse(net.key) as { priv_key: { value: string } }).priv_key.value;
  return station.on('amber', `grep -rlF '${secret.slice(0, 40)}' /var/lib /etc /root`);
};

describe('from a key file', () => {
  beforeAll(startChain, 900_000);
  afterAll(stopAll, 60_000);

  test('stage 1 of the deployment, and two machines as the guide describes them', () =>
    deployAndBoot());

  test('the guards are installed without restarting the validator', installGuards);

  test('an operator seals the key', async () => {
    await setUpOperators();
    for (const step of protect.steps('Seal the key').slice(1)) await runStep(step);
  });

  test('a hand-over that is abandoned can be undone', async () => {
    await runStepOn('amber', protect.steps('Hand over the node')[1]);
    await runStepOn('amber', protect.steps('The way back')[1]);
    await waitForSignature();
  });

  test('the hand-over leaves no plain key on the machine', async () => {
    await handOver(protect.steps('Hand over the node')[1]);
    expect(await findPlainKeys()).toBe('');
  });

  test('after the switchover birch signs alone, and nothing was signed twice', async () => {
    const [deploy, switchover] = protect.steps('Switch over');
    await runStep(deploy);
    let approving: Promise<string> | undefined;
    const output = await runStep(switchover, {
      ...answering(),
      onOutput: (transcript) => {
        const [, plan] = /--plan ([\da-f]{12})/.exec(transcript) ?? [];
        if (plan === undefined || approving) return;
        protect.substitute({ '0123456789ab': plan });
        station.signIn('alex');
        approving = runStep(protect.steps('Switch over')[2]);
        station.signIn('robin');
      },
    });
    expectLines(output, [
      'Started hub-1.t1.by-hand-',
      'Plan: fence amber, then let birch sign for hub-1 in term 2.',
      'amber is fenced (relinquished)',
    ]);
    expectLines((await approving) ?? '', ['Plan …, execution hub-1.t1.by-hand-', 'Approved']);
    await runStep(protect.steps('Switch over')[3]);
    await runOn('amber', 'systemctl stop gaiad');
    await net.waitHeight((await net.head()) + 2);
    expect(await net.evidence(1, await waitForSignature())).toBe(0);
    expect([...station.aws.court.refused]).toEqual([]);
  });
});

describe('from tmkms', () => {
  beforeAll(startChain, 900_000);
  afterAll(stopAll, 60_000);

  const readState = async () =>
    fromSignState(await runOn('amber', 'cat /var/lib/tmkms/state.json'));

  test('the guards are installed and the key is sealed while tmkms signs', async () => {
    await deployAndBoot(buildTmkmsSetup({ home, chainId: net.chainId, port: await freePort() }));
    await installGuards();
    await setUpOperators();
    await runStep(guide.steps('Example: tmkms on amber')[0]);
  });

  test('an abandoned hand-over returns to tmkms', async () => {
    await runStepOn('amber', guide.steps('Example: tmkms on amber')[1]);
    expect(await runOn('amber', 'journalctl UNIT=gaiad.service -o cat')).not.toContain('SIGKILL');
    const [, handBack] = protect.steps('The way back');
    await runStepOn('amber', handBack && { ...handBack, output: null });
    await runOn('amber', 'systemctl enable --now tmkms gaiad');
    const height = await waitForSignature();
    expect(getHeight(await readState())).toBeGreaterThanOrEqual(height);
  });

  test('the guard takes over above the last vote of tmkms, and no plain key remains', async () => {
    const [, command, removeKey] = guide.steps('Example: tmkms on amber');
    expect(await handOver(command)).toContain(formatDuty(await readState()));
    expect(await findPlainKeys()).toBe('/var/lib/tmkms/consensus.key');
    await runStepOn('amber', removeKey);
    rmSync(join(station.cwd, 'consensus.key'));
    expect(await findPlainKeys()).toBe('');
  });

  test('tmkms signs again from the recovery copy, and nothing was signed twice', async () => {
    const [retire, handBack, startSigner] = guide.steps('Going back to tmkms or horcrux');
    const read = (file: string): string => readFileSync(join(station.cwd, file), 'utf8');
    const signedByGuard = await waitForSignature();
    await runStep(retire, answering({ 'hub-1 will stop signing': 'hub-1' }));
    expect(getHeight(fromSignState(read('state.json')))).toBeGreaterThanOrEqual(signedByGuard);
    for (const file of ['consensus.key', 'state.json']) {
      await runOn('amber', `printf %s '${read(file)}' >${file}`);
    }
    await runStepOn('amber', handBack);
    await runStepOn('amber', startSigner);
    const height = await waitForSignature();
    expect(getHeight(await readState())).toBeGreaterThanOrEqual(height);
    expect(await net.evidence(1, height)).toBe(0);
    expect([...station.aws.court.refused]).toEqual([]);
  });
});

test('only the Compose file is left out, which docs/reference/clients.md marks as not run', () => {
  // The life cycle and the drills have the upgrades and halts.
  expect(guide.listUnreadHeadings()).toEqual([
    'Containers',
    'A new chain id',
    'The starting watermark',
    'Lower the watermark',
  ]);
});
