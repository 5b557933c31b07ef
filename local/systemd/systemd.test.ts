import { expect, test } from 'vitest';
import { durationMs } from '../../core/safety/time.ts';
import { systemdCases } from '../../test/support/systemd/cases.ts';
import { MemoryHost } from '../../test/support/systemd/memory-host.ts';
import { runCase } from '../../test/support/systemd/run-case.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';

/** Plays the programs that the cases name. */
const createHost = (clock: VirtualClock): MemoryHost => {
  const host: MemoryHost = new MemoryHost(({ argv: [program, folder, trait], onExit, onReady }) => {
    const followOrders = (): void => {
      if (host.exists(`${folder}/ready`)) onReady();
      if (host.exists(`${folder}/succeed`)) onExit(0);
      else if (host.exists(`${folder}/fail`)) onExit(7);
      else host.after(100, followOrders);
    };
    if (program === 'client') followOrders();
    else if (program !== '/bin/sleep') onExit(program === '/bin/false' ? 1 : 0);
    return {
      pid: 7,
      signal: (name) => {
        if (name === 'SIGKILL' || trait !== 'stubborn') onExit(name);
      },
    };
  }, clock);
  return host;
};

test.each(systemdCases)('$title', async (systemdCase) => {
  const clock = new VirtualClock();
  const host = createHost(clock);
  const running = runCase(systemdCase, {
    clock,
    root: '',
    define: async (unit, text) => host.define(unit, text),
    setFile: async (path, exists) => (exists ? host.files.add(path) : host.files.delete(path)),
    systemctl: (args, timeoutMs) =>
      Promise.race([
        host.systemctl(...args),
        clock.sleep(durationMs(timeoutMs)).then(() => ({ exitCode: 124, stdout: '' })),
      ]),
  });
  await clock.run(running);
});

test.each([
  'kill --kill-whom=all a.service',
  'mask --now a.service',
  'reload a.service',
  'mask ../a',
])('systemctl %s is refused, and not ignored', async (command) => {
  const host = createHost(new VirtualClock());
  host.define('a.service', '[Service]\nExecStart=/bin/sleep');
  expect(await host.systemctl(...command.split(' '))).toMatchObject({ exitCode: 1 });
});
