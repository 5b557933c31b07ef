import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { read, root } from '../../repo/docs/extract-commands.ts';
import { PlainCometbft } from '../../support/chains/plain-cometbft.ts';
import { RigMachine } from './machine.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/** "Run it as a service" from docs/guides/watch.md, under real systemd and in the unit's sandbox. */

const poll = { timeout: 120_000, interval: 500 };
const entry = new PlainCometbft(systemClock).getEntry(0, 'http://127.0.0.1:26657');
const destination = { name: 'chat', kind: 'slack', url: { env: 'CHAT_URL' } };

/** The checkout has the layout of dist/package, so it stands in for the installed package. */
const prepare = `set -e; cd /root
  printf '#!/bin/sh\\nexec node /opt/baton/cli/baton.ts "$@"\\n' >/usr/bin/baton
  printf '#!/bin/sh\\necho /usr/lib/node_modules\\n' >/usr/bin/npm
  printf '#!/bin/sh\\nexec "$@"\\n' >/usr/bin/sudo
  chmod 755 /usr/bin/baton /usr/bin/npm /usr/bin/sudo
  mkdir -p /usr/lib/node_modules/baton-failover/dist
  ln -s /opt/baton /usr/lib/node_modules/baton-failover/dist/package
  echo '${JSON.stringify({ version: 1, validators: [entry] })}' >validators.yaml
  echo '${JSON.stringify({ destinations: [destination] })}' >alerts.yaml
  echo CHAT_URL=http://127.0.0.1:8080/hook >secrets.env
  touch chat
  systemd-run --quiet node /opt/baton/test/system/rig/watch-services.ts`;

test('the service serves /healthz, reloads, pauses, and keeps its state over a restart and a crash', async () => {
  expect(findMissingRequirement()).toBeNull();
  const machine = await RigMachine.boot({
    rootfs: rootfs(),
    name: 'baton-watch',
    clock: systemClock,
    binds: [`${root}:/opt/baton`, `${process.execPath}:/usr/bin/node`],
  });
  onTestFinished(() => machine.powerOff());
  const sh = async (script: string): Promise<string> => {
    const { stdout, stderr } = await machine.run(script, {}, poll.timeout);
    return `${stdout}${stderr}`.trim();
  };
  const readJournal = (): Promise<string> => sh('journalctl -u baton-watch -o cat');
  const countReports = async (): Promise<number> =>
    (await readJournal()).split('CRITICAL not signing').length - 1;
  const countAlerts = (): Promise<string> => sh('grep -c "hub-0.*: not signing" /root/chat');

  const [, commands = ''] =
    /## Run it as a service.*?```sh\n(.*?)journalctl/s.exec(read('docs/guides/watch.md')) ?? [];
  expect(await sh(`${prepare}\n${commands}\necho installed`)).toContain('installed');
  await expect.poll(readJournal, poll).toContain('Alerts go to chat.');
  await expect.poll(countAlerts, poll).toBe('1');

  for (const [index, command] of ['restart', 'kill --signal=SIGKILL'].entries()) {
    await sh(`systemctl ${command} baton-watch`);
    await expect.poll(countReports, poll).toBe(index + 2);
  }
  await expect
    .poll(() => sh('curl -s 127.0.0.1:9750/metrics'), poll)
    .toMatch(/^baton_validator_verdict\{.*"failing".*\} 1$/m);
  expect(await sh('curl -so /dev/null -w "%{http_code}" 127.0.0.1:9750/healthz')).toBe('200');

  await sh('systemctl reload baton-watch');
  await expect.poll(readJournal, poll).toContain('Reloaded');
  const pause = 'baton pause hub-0 --for 1h --watch --json';
  expect(await sh(`runuser -u nobody -- ${pause}`)).toContain('AccessDenied');
  expect(await sh(pause)).toContain('"paused":true');
  await sh('systemctl restart baton-watch');
  await expect
    .poll(() => sh('curl -s 127.0.0.1:9750/metrics'), poll)
    .toMatch(/^baton_validator_paused\{.*\} 1$/m);
  await sh('systemctl stop baton-watch');
  expect(await sh('systemctl show -p Result --value baton-watch')).toBe('success');
  expect(await countAlerts()).toBe('1');
  const journal = await readJournal();
  expect(journal).toContain('The state is in /var/lib/');
  expect(journal).not.toContain('8080/hook');
}, 700_000);
