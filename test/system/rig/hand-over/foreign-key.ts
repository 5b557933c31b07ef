import { setTimeout as sleep } from 'node:timers/promises';
import { makeKeystore, password } from '../../../support/chains/ethereum-layouts.ts';
import { enrolHolder, type RestartOptions } from './guard-restarts.ts';
import { unit, validator } from './site.ts';
import { exitCodes } from './validator-machine.ts';

/** Another validator's keystore appears in the folder of a holder's Teku, with real systemd. */

/** The secret key 1, whose public key is the curve's generator. */
const foreignKey = {
  secret: '1'.padStart(64, '0'),
  publicKey:
    '0x97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb',
};
const managed = '/srv/teku/validator/key-manager';
const keystore = `${managed}/local/cold.json`;
/** Longer than the guard ever waits before a restart. */
const downMs = 12_000;

/** @returns the faults. */
export const tryForeignKey = async (options: RestartOptions): Promise<string[]> => {
  const { amber, survives } = options;
  const faults: string[] = [];
  await enrolHolder(options);
  await amber.waitForSignature();
  const pid = await amber.show('MainPID');
  amber.write(`${managed}/local-passwords/cold.txt`, password);
  amber.write(keystore, await makeKeystore(foreignKey));

  await amber.must('echo >>/root/guard.json');
  await amber.runInstaller(
    '--config /root/guard.json',
    survives === 'no restart' ? exitCodes.refused : exitCodes.done,
  );
  await amber.waitForSignature();
  if ((await amber.show('MainPID')) !== pid) faults.push('the upgrade ended the client');

  await amber.must(`systemctl kill --signal=SIGKILL ${unit}`);
  await sleep(downMs);
  if ((await amber.show('MainPID')) !== '0') faults.push('the guard started the client');
  const { exitCode, stdout } = await amber.sh(
    `/opt/baton/${validator}/current/run --config /etc/baton/${validator}.json --hand check-start 2>&1`,
  );
  if (exitCode !== exitCodes.refused || !stdout.includes(keystore))
    faults.push(`the check did not name the key: ${stdout}`);

  await amber.must(`rm ${keystore}`);
  await amber.waitForSignature();
  return faults;
};
