import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startControlPlane } from './hand-over/control-plane.ts';
import { unit, unitFile } from './hand-over/site.ts';
import { createDaemonSite } from './hand-over/sites/daemon.ts';
import { ValidatorMachine } from './hand-over/validator-machine.ts';
import { waitFor } from './hand-over/wait.ts';
import { reportAndExit } from './isolate.ts';
import { setUpNetwork } from './net.ts';

/** The part of holder.rig.test.ts that runs in namespaces of its own. */

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({ options: { dir: text, rootfs: text, group: text, release: text } });

/** Longer than the guard takes to restart a client that has crashed, or to send a report. */
const patienceMs = 20_000;

const exitsWithZero = {
  '/opt/exit.cjs': "process.on('SIGTERM', () => process.exit(0));",
  [`${unitFile}.d/exit.conf`]: '[Service]\nEnvironment=NODE_OPTIONS=--require=/opt/exit.cjs\n',
};

const resizeDisk = (size: string): void =>
  void execFileSync('mount', ['-o', `remount,size=${size}`, join(values.dir, 'amber/disk')]);

const rebootWithFullDisk = async (amber: ValidatorMachine): Promise<string> => {
  resizeDisk('256m');
  await amber.sh('cat /dev/zero >/var/tmp/full');
  await sleep(patienceMs);
  // The guard stops first, because the rest of the shutdown may free some space.
  await amber.sh("systemctl stop 'baton-guard@*'; systemctl poweroff");
  await waitFor('the shutdown', async () => !amber.isUp());
  resizeDisk('512m');
  await amber.boot();
  const before = amber.listDuties().length;
  return waitFor('a signature', async () => {
    if (amber.listDuties().length > before) return 'signs';
    return /NodeUnproven/.exec(await amber.journal())?.[0];
  });
};

const terminate = async (amber: ValidatorMachine): Promise<string> => {
  const pid = await amber.show('MainPID');
  await amber.must(`kill -TERM ${pid}`);
  await waitFor('a restart', async () => ![pid, '0'].includes(await amber.show('MainPID')));
  await amber.waitForSignature();
  return amber.show('ActiveState');
};

/** As lnd does, it tells systemd only after a while that it is ready. @returns its starts. */
const restartSlowly = async (amber: ValidatorMachine): Promise<string> => {
  await amber.must(`cat >/opt/slow.sh <<'END'
echo >>/srv/tick/starts
sleep 30
systemd-notify --ready
exec /usr/bin/node /opt/tickd.mjs
END
    printf '[Service]\\nType=notify\\nNotifyAccess=all\\nExecStart=\\nExecStart=/bin/sh /opt/slow.sh\\n' >${unitFile}.d/slow.conf
    systemctl daemon-reload`);
  await terminate(amber);
  await amber.must(`rm ${unitFile}.d/slow.conf; systemctl daemon-reload`);
  return (await amber.must('wc -l </srv/tick/starts')).trim();
};

const stop = async (amber: ValidatorMachine): Promise<string> => {
  await amber.must(`systemctl stop ${unit}`);
  await sleep(patienceMs);
  return amber.show('ActiveState');
};

const main = async (): Promise<Record<string, string>> => {
  setUpNetwork();
  const site = await createDaemonSite({ dir: values.dir, fakeClient: '' });
  const controlPlane = await startControlPlane(site, 'release');
  const amber = new ValidatorMachine({ ...values, name: 'amber', site, log: () => undefined });
  // Under this policy, no wait replaces the proof that the previous guard has ended.
  const getGuardConfig = () => ({
    ...controlPlane.getGuardConfig('amber'),
    onControlPlaneLoss: 'hold',
    launches: 'processes',
  });
  await amber.setUp({ ...site.settings, ...exitsWithZero }, { ...controlPlane, getGuardConfig });
  await amber.installGuard();
  await amber.runInstaller(`--hand-over ${site.handOverFlags}`);
  await controlPlane.enrol();
  await amber.waitForSignature();
  try {
    return {
      terminated: await terminate(amber),
      slowStarts: await restartSlowly(amber),
      stopped: await stop(amber),
      rebooted: await rebootWithFullDisk(amber),
    };
  } finally {
    writeFileSync(join(values.dir, 'amber.journal'), await amber.journal());
  }
};

await reportAndExit(values.dir, main());
