import { setTimeout as sleep } from 'node:timers/promises';
import { cutPort } from '../net.ts';
import type { sites } from './cases.ts';
import type { ControlPlane } from './control-plane.ts';
import { paths, unit, validator, type Site } from './site.ts';
import { guardUnit, type ValidatorMachine } from './validator-machine.ts';
import { limitMs, waitFor } from './wait.ts';

/** A holder's guard is restarted, upgraded, killed and broken, with real systemd. */

type Survived = 'every restart' | 'orderly restarts' | 'no restart';

export interface RestartCase {
  readonly site: keyof typeof sites;
  readonly policy: 'hold' | 'stop';
  /** Which restarts of its guard the client's process outlives. */
  readonly survives: Survived;
  /** Also tries a guard that takes longer to start than its client may wait. */
  readonly hasSlowStart?: true;
  /** The client also has another validator's key: see foreign-key.ts. */
  readonly hasForeignKey?: true;
}

export const restartCases: readonly RestartCase[] = [
  { site: 'Solana', policy: 'hold', survives: 'every restart' },
  { site: 'NEAR', policy: 'hold', survives: 'every restart', hasSlowStart: true },
  { site: 'Polkadot insert-key', policy: 'hold', survives: 'every restart' },
  { site: 'Polkadot distinct-keys', policy: 'hold', survives: 'every restart' },
  { site: 'Teku keymanager', policy: 'hold', survives: 'every restart' },
  { site: 'systemd', policy: 'hold', survives: 'every restart' },
  { site: 'Teku signer with -c', policy: 'stop', survives: 'every restart' },
  { site: 'NEAR', policy: 'stop', survives: 'orderly restarts' },
  { site: 'systemd', policy: 'stop', survives: 'no restart' },
  { site: 'Teku signer with -c', policy: 'stop', survives: 'every restart', hasForeignKey: true },
  { site: 'Teku keymanager', policy: 'hold', survives: 'every restart', hasForeignKey: true },
  { site: 'Teku keymanager', policy: 'stop', survives: 'no restart', hasForeignKey: true },
];

export const formatRestartCase = ({ site, policy, hasForeignKey }: RestartCase): string =>
  `${site}, ${hasForeignKey ? 'another key' : 'guard restarts'} under ${policy}`;

export interface HolderParts {
  readonly site: Site;
  readonly controlPlane: ControlPlane;
  readonly amber: ValidatorMachine;
  readonly log: (text: string) => void;
}

export type RestartOptions = HolderParts & Omit<RestartCase, 'site'>;

const silenceMs = 3_000;
const program = `/opt/baton/${validator}/current/guard.mjs`;
const kill = `systemctl kill --signal=SIGKILL ${guardUnit}`;

export const enrolHolder = async ({
  amber,
  site,
  controlPlane,
  policy,
}: HolderParts & Pick<RestartCase, 'policy'>): Promise<void> => {
  await amber.setUp(site.settings, controlPlane);
  await amber.must(`sed -i 's/^{/{"onControlPlaneLoss":"${policy}",/' /root/guard.json`);
  await amber.setClientState('running');
  await amber.waitForSignature();
  await amber.installGuard();
  await amber.edit(site.edits);
  await amber.runInstaller(`--hand-over ${site.handOverFlags ?? ''}`);
  await controlPlane.enrol();
};

/** @returns the faults. */
export const tryGuardRestarts = async (options: RestartOptions): Promise<string[]> => {
  const { amber, survives, log } = options;
  const faults: string[] = [];
  const countOpenings = async (): Promise<number> =>
    (await amber.must(`journalctl -o cat -u ${guardUnit}`)).split('The gate is open').length;
  const reopen = async (action: () => Promise<unknown>): Promise<void> => {
    const openings = await countOpenings();
    await action();
    await waitFor('an open gate', async () => (await countOpenings()) > openings);
    await amber.waitForSignature();
  };
  const check = async (event: string, isKept: boolean, action: () => Promise<unknown>) => {
    log(`== ${event}`);
    const pid = await amber.show('MainPID');
    await reopen(action);
    if (isKept !== (pid === (await amber.show('MainPID')))) {
      faults.push(`${event}: the client ${isKept ? 'was restarted' : 'kept running'}`);
    }
  };
  const isSilent = async (): Promise<boolean> => {
    const signed = amber.listDuties().length;
    await sleep(silenceMs);
    return signed === amber.listDuties().length;
  };

  await enrolHolder(options);
  await waitFor('an open gate', async () => (await countOpenings()) > 1);
  await amber.waitForSignature();
  if ((await amber.show('TimeoutStopUSec')) === '2s') faults.push('it has 2 s to stop');

  const isKept = survives !== 'no restart';
  await check('a restart', isKept, () => amber.must(`systemctl restart ${guardUnit}`, limitMs));
  await amber.must(`sed -i 's/"build":"rig"/"build":"next"/' /root/guard.json`);
  await check('an upgrade', isKept, () => amber.installGuard());
  await check('a rollback', isKept, () => amber.runInstaller('--rollback'));
  await check('a crash', survives === 'every restart', () => amber.must(kill));

  if (options.policy === 'hold') {
    const table = options.controlPlane.getEnvironment('amber')['AWS_ENDPOINT_URL_DYNAMODB'] ?? '';
    cutPort('amber', new URL(table).port);
    await check('a restart without AWS', true, () =>
      amber.must(`systemctl restart ${guardUnit}`, limitMs),
    );
    // This outlasts the guard's watchdog, and the wait of after-guard.sh.
    await check('a crash without AWS', true, () => amber.must(kill).then(() => sleep(35_000)));
    amber.heal();
  }

  if (options.hasSlowStart) {
    const slowOnce = '/run/systemd/system/baton-guard@.service.d';
    await check('a guard that hangs at its start', false, () =>
      amber
        .must(
          `mkdir -p ${slowOnce}
        printf '[Service]\\nExecStartPost=+/bin/sh -c "! mkdir /run/slow || sleep 40"\\n' >${slowOnce}/slow.conf
        systemctl daemon-reload; ${kill}`,
        )
        .then(() => sleep(40_000)),
    );
  }

  log('== a stop');
  await amber.must(`systemctl stop ${guardUnit}`, limitMs);
  if (!(await isSilent())) faults.push('it signs after its guard was stopped');
  if (await amber.must(`ls -A ${paths.keyDir}`)) faults.push('a stopped guard left its key');
  await reopen(() => amber.must(`systemctl start ${guardUnit}`, limitMs));

  if (options.site.getGuardChain('amber')['mode'] === 'keymanager') {
    log('== a stop of both, as at a reboot');
    await amber.must(`systemctl stop ${unit} ${guardUnit}`, limitMs);
    if (!(await amber.must(`find ${paths.stateDir} -name last-stop.json`))) {
      faults.push('an orderly stop counts as a crash');
    }
    await reopen(() => amber.must(`systemctl start ${guardUnit}`, limitMs));
  }

  log('== a guard that is masked and killed');
  await amber.must(`systemctl mask --runtime ${guardUnit}; ${kill}`);
  await waitFor('the end of its signatures', isSilent);
  await reopen(() =>
    amber.must(`systemctl unmask --runtime ${guardUnit}; systemctl start ${guardUnit}`, limitMs),
  );

  log('== a guard that never returns');
  await amber.must(`echo 'process.exit(1)' >${program}; ${kill}`);
  await waitFor('the end of its signatures', isSilent);
  await amber.run(`systemctl restart ${unit}`, {}, limitMs);
  if ((await amber.show('MainPID')) !== '0') faults.push('it starts without a guard');
  return faults;
};
