import { setTimeout as sleep } from 'node:timers/promises';
import { maxDownMs } from '../../../../core/guard/outage-rule.ts';
import { cutPort } from '../net.ts';
import type { sites } from './cases.ts';
import { enrolHolder, type HolderParts } from './guard-restarts.ts';
import { paths, unit } from './site.ts';
import { guardUnit } from './validator-machine.ts';
import { limitMs, waitFor } from './wait.ts';

/** A holder's client ends in the ordinary ways, with and without AWS, under real systemd. */

export interface EndCase {
  readonly site: keyof typeof sites;
  /** Each run of its client needs an activation. */
  readonly runsOnce: boolean;
}

export const endCases: readonly EndCase[] = [
  { site: 'systemd', runsOnce: true },
  { site: 'Teku keymanager', runsOnce: true },
  { site: 'Polkadot insert-key', runsOnce: true },
  { site: 'Solana', runsOnce: false },
  { site: 'NEAR', runsOnce: false },
  { site: 'Teku signer with -c', runsOnce: false },
  { site: 'CometBFT', runsOnce: false },
];

export const formatEndCase = ({ site }: EndCase): string => `${site}, client ends`;

/** For the guard to act, and for a client that has the key to sign. */
const patienceMs = 6_000;
const crash = `systemctl kill --signal=SIGKILL ${unit}`;
const stayDown = `sleep ${maxDownMs / 1_000 + 3}`;

const signalGuard = `systemctl kill --kill-who=main ${guardUnit} --signal`;
/** Runs it between two of the guard's health checks. */
const unseen = (script: string): string =>
  `${signalGuard}=SIGSTOP; ${script}; ${signalGuard}=SIGCONT`;

const finalEnds = {
  'a stop': `systemctl stop ${unit}; ${stayDown}`,
  'a stop of a failed unit': `${unseen(`${crash}; sleep 0.5; systemctl stop ${unit}`)}; ${stayDown}`,
  SIGTERM: `systemctl kill ${unit}; ${stayDown}`,
  'a stop in a crash loop': `systemctl start crasher; sleep 10; systemctl stop crasher ${unit}; sleep 9`,
};

/** @returns the faults. */
export const tryClientEnds = async (
  options: HolderParts & Pick<EndCase, 'runsOnce'>,
): Promise<string[]> => {
  const { amber, controlPlane, log } = options;
  const faults: string[] = [];
  const duringOutage = async (event: string, action: () => Promise<void>): Promise<void> => {
    log(`== ${event} during an outage`);
    const table = controlPlane.getEnvironment('amber')['AWS_ENDPOINT_URL_DYNAMODB'] ?? '';
    cutPort('amber', new URL(table).port);
    await sleep(patienceMs);
    await action();
    amber.heal();
    await amber.waitForSignature();
    await sleep(patienceMs);
  };

  await enrolHolder({ ...options, policy: 'hold' });
  await waitFor('an open gate', async () =>
    (await amber.must(`journalctl -o cat -u ${guardUnit}`)).includes('The gate is open'),
  );
  await amber.waitForSignature();

  if (options.runsOnce) {
    log('== a restart that no health check sees');
    const pid = await amber.must(
      unseen(`${crash}; systemctl restart ${unit}; systemctl show -p MainPID --value ${unit}`),
    );
    if (pid.trim() !== '0') faults.push('it ran twice in one activation');
    await amber.waitForSignature();
    await sleep(patienceMs);
  }

  const restartOnce = (command: string): Promise<void> =>
    duringOutage(command, async () => {
      await amber.must(`${command}; sleep 1`, limitMs);
      await amber.waitForSignature();
    });

  const endForGood = (event: keyof typeof finalEnds): Promise<void> =>
    duringOutage(event, async () => {
      await amber.must(finalEnds[event], limitMs);
      if (await amber.must(`find ${paths.keyDir} -type f`)) faults.push(`${event} left the key`);
      const signed = new Set(amber.listDuties());
      await amber.sh(`systemctl start ${unit}`);
      await sleep(patienceMs);
      if (amber.listDuties().some((duty) => !signed.has(duty))) {
        faults.push(`it signed after ${event}`);
      }
    });

  await restartOnce(`systemctl restart ${unit}`);
  await endForGood('a stop');
  await endForGood('SIGTERM');
  // Each of these two must be a first crash, so a new guard forgets the one before.
  await endForGood('a stop of a failed unit');
  await amber.must(`systemctl restart ${guardUnit}`, limitMs);
  // It fetches the key at the read after its first report.
  await sleep(patienceMs);
  await amber.waitForSignature();
  await restartOnce(crash);
  await endForGood('a stop in a crash loop');
  return faults;
};
