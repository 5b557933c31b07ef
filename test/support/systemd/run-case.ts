import { expect } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { Systemctl, type CommandResult } from '../../../adapters/os/commands.ts';
import { UnitMonitor } from '../../../chains/shared/node/unit-monitor.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { LocalMachine } from '../../../local/machines.ts';
import type { Step, SystemdCase } from './cases.ts';

/** Runs one case of the table on a machine with the real systemd, or with the model. */

export interface CaseMachine {
  readonly clock: Clock;
  /** Precedes every path. */
  readonly root: string;
  define(unit: string, text: string): Promise<unknown>;
  setFile(path: string, exists: boolean): Promise<unknown>;
  /** Exits with 124 at the timeout. */
  systemctl(args: readonly string[], timeoutMs: number): Promise<CommandResult>;
}

const patienceMs = 60_000;
const pollMs = durationMs(50);

/** The program `client` of the cases. A file orders each of its steps, so no case races a timer. */
const clientScript = `
[ "$2" != stubborn ] || trap '' TERM
until [ -e "$1/ready" ] || [ -e "$1/succeed" ] || [ -e "$1/fail" ]; do sleep 0.1; done
[ ! -e "$1/ready" ] || [ -z "$NOTIFY_SOCKET" ] || systemd-notify --ready
until [ -e "$1/succeed" ] || [ -e "$1/fail" ]; do sleep 0.1; done
[ -e "$1/succeed" ] || exit 7
`;

export const openShellMachine = (machine: Pick<LocalMachine, 'run'>, root = ''): CaseMachine => {
  const run = (script: string, TEXT = '') => machine.run(script, { TEXT }, 2 * patienceMs);
  const write = (path: string, text = '') =>
    run(`mkdir -p "$(dirname '${path}')" && printf %s "$TEXT" >'${path}'`, text);
  return {
    clock: systemClock,
    root,
    define: async (unit, text) => {
      await write(`${root}/run/client`, clientScript);
      const resolved = text.replaceAll('=client ', `=/bin/sh ${root}/run/client `);
      await write(`${root}/usr/lib/systemd/system/${unit}`, resolved);
    },
    setFile: (path, exists) => (exists ? write(path) : run(`rm '${path}'`)),
    systemctl: (args, timeoutMs) => run(`timeout ${timeoutMs / 1_000} systemctl ${args.join(' ')}`),
  };
};

/** Adds what the guard concludes from the properties, since timestamps and ids differ. */
const observe = async (machine: CaseMachine, unit: string, names: string[]): Promise<object> => {
  const systemctl = new Systemctl({
    timeoutMs: patienceMs,
    cgroupsEmpty: () => true,
    run: ([, ...args]) => machine.systemctl(args, patienceMs),
  });
  const properties = await systemctl.properties(unit, [...names, 'Job']);
  return {
    ...Object.fromEntries(properties),
    ...(await new UnitMonitor(systemctl, unit, machine.clock).read()),
    isDown: await systemctl.isDown(unit),
  };
};

let runs = 0;

export const runCase = async (
  { units, steps }: SystemdCase,
  machine: CaseMachine,
): Promise<void> => {
  runs += 1;
  const id = `case${runs}`;
  const expand = (text: string): string =>
    text
      .replaceAll(/=client\b/g, '=client /run/CASE')
      .replaceAll(/\/run\/|\/var\/lib\//g, `${machine.root}$&`)
      .replaceAll(/\bUNIT\b/g, 'CASE.service')
      .replaceAll(/\bOTHER\b/g, 'baton-guard@CASE.service')
      .replaceAll('CASE', id);
  const systemctl = (command: string, timeoutMs = patienceMs): Promise<CommandResult> =>
    machine.systemctl(expand(command).split(' '), timeoutMs);

  /** On a busy machine, a short timeout may end the command before systemd has its job. */
  const abandon = async (command: string, timeoutMs = 1_000): Promise<CommandResult> => {
    const result = await systemctl(command, timeoutMs);
    const { stdout } = await systemctl(`show -p Job ${command.split(' ').at(-1)}`);
    const isEarly = result.exitCode === 124 && !/Job=[1-9]/.test(stdout) && timeoutMs < patienceMs;
    return isEarly ? abandon(command, 2 * timeoutMs) : result;
  };

  const take = async (step: Step, label: string): Promise<void> => {
    if ('run' in step) {
      const { exitCode } = await (step.exitCode === 124 ? abandon : systemctl)(step.run);
      expect(exitCode, label).toBe(step.exitCode);
    } else if ('file' in step) {
      await machine.setFile(expand(step.file), step.exists);
    } else {
      const deadlineMs = machine.clock.monotonicMs() + (step.waits ? patienceMs : 0);
      for (;;) {
        const observed = await observe(machine, expand(step.unit), Object.keys(step.expected));
        try {
          return expect(observed, label).toMatchObject(step.expected);
        } catch (error) {
          if (machine.clock.monotonicMs() >= deadlineMs) throw error;
        }
        await machine.clock.sleep(pollMs);
      }
    }
  };

  // systemd forgets a stopped unit to which nothing refers. On a node, the guard's unit does.
  const keeper = 'ExecStart=/bin/true\nRemainAfterExit=yes\n[Unit]\nBefore=UNIT OTHER';
  for (const [name, text] of Object.entries({ ...units, 'keep-CASE.service': keeper })) {
    await machine.define(expand(name), expand(`[Service]\n${text}\n`));
  }
  await systemctl('daemon-reload');
  await systemctl('start keep-CASE.service');
  try {
    for (const [index, step] of steps.entries()) await take(step, `step ${index + 1}`);
  } finally {
    await systemctl('stop --no-block UNIT OTHER');
  }
};
