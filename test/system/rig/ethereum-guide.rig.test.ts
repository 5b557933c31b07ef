import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { homeSite } from '../../../local/aws/sites.ts';
import { answerPrompt, type Answers, type Typing } from '../../integration/accounts/terminal.ts';
import { findMissingLines, Guide, type GuideStep } from '../../support/guide.ts';
import { findConflicts } from '../ethereum/prysm/conflicts.ts';
import { EthereumSite, machineIds, type MachineName } from './ethereum-site.ts';
import { Workstation } from './workstation.ts';

/**
 * docs/guides/ethereum.md and protect.md in both modes, with their own files and commands: on real
 * Prysm and geth, on machines that boot systemd, with the real SAM CLI, and with IAM and key
 * policies enforced. ethereum-site.ts lists what is substituted. The tests run in order.
 */
vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 1_800_000 });

/** A busy machine needs longer slots. */
const secondsPerSlot = Number(process.env['BATON_SLOT_SECONDS'] ?? 4);
const unitFile = '/etc/systemd/system/prysm-validator.service';
const feeRecipient = '0x00000000000000000000000000000000000000a1';
const headings = {
  start: 'Set up the machines',
  standby: "Set up the standby's client",
  keymanager: 'Mode keymanager',
};

const protect = Guide.read('docs/guides/protect.md', 'docs/reference/set-up-commands.md');
protect.substitute({ 'hub-1': 'pool-1', 'gaiad.service': 'prysm-validator.service' });

describe.each(['signer', 'keymanager'] as const)('mode %s', (mode) => {
  let station: Workstation;
  let site: EthereumSite;
  let broken = false;
  /** Lines of the page's outputs that the commands did not print. */
  const missingLines: string[] = [];

  const answering = (answers: Answers = {}): Typing => ({
    answer: (line) => station.answerMfa(line) ?? answerPrompt(line, answers),
    limitMs: 900_000,
  });
  const type = (line = '', typing = answering()): Promise<string> => station.must(line, typing);

  const getStep = (heading: string, index = 0): GuideStep =>
    site.getGuide('amber').step(heading, index);
  const compare = ({ output: shown }: GuideStep, actual: string): void => {
    if (shown !== null) missingLines.push(...findMissingLines(shown, actual));
  };
  const typeStep = async (step: GuideStep, typing = answering()): Promise<string> => {
    let output = '';
    for (const command of step.commands) output = await type(command, typing);
    compare(step, output);
    return output;
  };
  const runStep = async (name: MachineName, step: GuideStep): Promise<void> => {
    compare(step, await site.run(name, step.script));
  };

  const installUnit = (name: MachineName, heading: string): Promise<void> =>
    site.writeFile(name, unitFile, site.getGuide(name).file(unitFile, heading));
  /** The unit under which the client works with its guard. */
  const guardedUnit = mode === 'signer' ? headings.standby : headings.keymanager;
  const readPid = (): Promise<string> =>
    station.on('amber', 'systemctl show -p MainPID prysm-validator');

  const buildGuardFile = (name: MachineName): string => {
    const guide = site.getGuide(name);
    const text = guide.file('guards/amber/pool-1.json');
    if (mode === 'signer') return text;
    const file = JSON.parse(text) as { chain: object };
    const replaced = ['signerPort', 'feeRecipients', 'declareSource'];
    const kept = Object.entries(file.chain).filter(([field]) => !replaced.includes(field));
    const keymanager: unknown = JSON.parse(guide.file('keymanager'));
    const chain = { ...Object.fromEntries(kept), mode, keymanager };
    return JSON.stringify({ ...file, chain, timing: JSON.parse(guide.file('timing')) as unknown });
  };

  const buildValidatorsFile = (): string => {
    const guide = site.getGuide('amber');
    const text = guide.file('validators.yaml');
    if (mode === 'signer') return text;
    return `${text.replace('mode: signer', `mode: ${mode}`)}\n    timing: ${guide.file('timing')}`;
  };

  const handOver = async (): Promise<void> => {
    await installUnit('amber', guardedUnit);
    await runStep('amber', getStep('Hand over'));
  };

  beforeAll(async () => {
    station = new Workstation();
    await station.open();
    site = await EthereumSite.create(station, secondsPerSlot);
    await site.start();
  });

  beforeEach(({ onTestFailed }) => {
    if (broken) throw new Error('an earlier step failed');
    onTestFailed(async () => {
      broken = true;
      await station.dump();
    });
  });

  afterAll(async () => {
    await station.close();
    await site.close({ keepLogs: broken });
  });

  test('before the guide, Prysm attests with its own wallet and the stack watches it', async () => {
    const [eject, ...others] = protect.step('Deploy the stack').commands;
    await type(
      eject,
      answering({
        Region: homeSite.region,
        'Alert email': 'operator@example.com',
        'RPC endpoint': site.vantages[0] ?? '',
        Validator: '0-3',
      }),
    );
    const file = join(station.cwd, 'validators.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/\bid: \S+/, 'id: pool-1'));
    await station.startAccount();
    await Promise.all([site.boot('amber'), site.boot('birch')]);
    await installUnit('amber', headings.start);
    await site.startWithWallet('amber');
    // stages.rig.test.ts covers the self-test.
    for (const command of others.filter((line) => !line.includes('--self-test')))
      await type(command);
    await site.waitForVotes('amber');
  });

  test('both guards are installed without restarting the validator', async () => {
    writeFileSync(join(station.cwd, 'validators.yaml'), buildValidatorsFile());
    for (const name of ['amber', 'birch'] as const) {
      const folder = join(station.cwd, 'guards', name);
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'pool-1.json'), buildGuardFile(name));
    }
    await installUnit('birch', guardedUnit);
    await runStep('birch', getStep(headings.standby));
    if (mode === 'keymanager') {
      await runStep('birch', getStep(headings.keymanager));
      await installUnit('amber', guardedUnit);
      await site.run('amber', 'systemctl daemon-reload; systemctl restart prysm-validator');
    }

    const pid = await readPid();
    await typeStep(protect.step('Install the guards'), {
      ...answering(),
      onOutput: (output) => {
        for (const id of Object.values(machineIds)) {
          if (output.includes(`run on ${id}`)) station.aws.inventory.restartAgent(id);
        }
      },
    });
    await runStep('birch', getStep("Start the standby's client"));
    expect(await typeStep(protect.step('Install the guards', 1))).toContain('Stage 2 of 3');
    expect(await readPid()).toBe(pid);
  });

  test('a custodian seals the keystores', async () => {
    station.signIn('robin');
    for (const name of ['validator_keys', 'password.txt']) {
      cpSync(join(site.sharedFolder, name), join(station.cwd, name), { recursive: true });
    }
    // The library replaces age-keygen, which is not installed.
    const step = getStep('Seal the keys');
    const [keygen] = protect.step('Seal the key').commands;
    const [seal = ''] = step.commands;
    expect(keygen).toBe('age-keygen -o identity.txt');
    const identity = await generateIdentity();
    writeFileSync(join(station.cwd, 'identity.txt'), `${identity}\n`);
    compare(step, await type(seal.replace('age1…', await identityToRecipient(identity))));
  });

  test('an abandoned hand-over gives Prysm its unit and its wallet back', async () => {
    await site.waitForVotes('amber');
    const readSetup = (): Promise<string> =>
      site.run('amber', `cat ${unitFile}; find /var/lib/prysm/wallet -printf '%p %u %m\\n' | sort`);
    const before = await readSetup();
    await handOver();
    // The page shows the output of a Cosmos node.
    await site.run('amber', protect.step('The way back', 1).script);
    expect(await readSetup()).toBe(before);
    await site.waitForVotes('amber');
  });

  test('the hand-over leaves no keystore outside the holder', async () => {
    let handingOver: Promise<void> | undefined;
    const output = await typeStep(protect.step('Hand over the node'), {
      ...answering({ Where: 'Only on amber, and in the folder that I sealed.' }),
      onOutput: (transcript) => {
        if (transcript.includes('prysm-validator.service --hand-over')) handingOver ??= handOver();
      },
    });
    await handingOver;
    expect(
      findMissingLines(
        'ok client-settings amber No option turns doppelganger detection on.',
        output,
      ),
    ).toEqual([]);
    expect(output).toContain('pool-1 signs through Baton');
    await runStep('amber', getStep('Remove the plain keys'));
    await site.waitForVotes('amber');
    expect(site.getRecorder('birch').published).toEqual([]);
    const keystores = await station.on('amber', `grep -rl '"crypto"' /var/lib /etc /root`);
    expect(keystores).toBe(
      mode === 'signer' ? '' : '/var/lib/prysm/wallet/direct/accounts/all-accounts.keystore.json',
    );
  });

  test('the switchover moves the keys: birch attests and registers, and amber is silent', async () => {
    await typeStep(protect.step('Switch over'));
    const approve = protect.step('Switch over', 2);
    let approving: Promise<string> | undefined;
    const output = await typeStep(protect.step('Switch over', 1), {
      ...answering(),
      onOutput: (transcript) => {
        const [, plan] = /--plan ([\da-f]{12})/.exec(transcript) ?? [];
        if (plan === undefined) return;
        station.signIn('alex');
        approving ??= type(approve.commands[0]?.replace('0123456789ab', plan));
        station.signIn('robin');
      },
    });
    compare(approve, (await approving) ?? '');
    expect(output).toContain('Done:');
    const { published } = site.getRecorder('amber');
    const before = published.length;
    await site.waitForVotes('birch');
    expect(published).toHaveLength(before);
    await typeStep(protect.step('Switch over', 3));
    expect([...site.getRecorder('birch').registered]).toEqual([feeRecipient]);
  });

  test('the way back ends with a wallet on birch, and no key has signed twice', async () => {
    const heading = 'Back to a wallet';
    await typeStep(getStep(heading), answering({ 'pool-1 will stop': 'pool-1' }));
    await site.run(
      'birch',
      `mkdir /var/lib/prysm/restore; cp -r /opt/site/validator_keys /opt/site/password.txt /var/lib/prysm/restore
      [ -e /var/lib/prysm/wallet-password.txt ] || install -m 600 /opt/site/password.txt /var/lib/prysm/wallet-password.txt`,
    );
    const state = readFileSync(join(station.cwd, 'state.json'), 'utf8');
    await site.writeFile('birch', '/var/lib/prysm/restore/state.json', state);
    await installUnit('birch', headings.start);
    await runStep('birch', getStep(heading, 1));
    await site.waitForVotes('birch');
    await typeStep(getStep(heading, 2));
    await site.waitForVotes('birch');
    expect(await station.on('amber', 'systemctl is-active prysm-validator')).not.toBe('active');
    expect(findConflicts(site.listPublished())).toEqual([]);
    expect(site.getRecorder('amber').unknown + site.getRecorder('birch').unknown).toBe(0);
    expect([...station.aws.court.refused]).toEqual([]);
    expect(missingLines).toEqual([]);
  });
});
