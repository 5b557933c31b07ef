import { spawnSync } from 'node:child_process';
import { aroundEach } from 'vitest';
import { currentSockets, type Handler, type Sockets } from '../safety/sim/drivers/loopback.ts';
import { inDriverSandbox } from '../safety/sim/drivers/sandbox.ts';
import { currentMachine, type Exec } from '../safety/sim/operator/sandbox.ts';
import { Prng } from '../safety/sim/prng.ts';
import { VirtualClock } from './virtual-clock.ts';
import { hangMs } from './wait.ts';

/** The current test's clock. */
export let clock: VirtualClock;
/** The current test's folder, which is in memory where the machine allows it. */
export let sandboxFolder: string;

const createSockets = (): Sockets => {
  const servers = new Map<number, Handler | null>();
  let lastPort = 40_000;
  return {
    clock,
    choosePort: () => (lastPort += 1),
    listen: (handler, port = 0) => servers.set(port, handler),
    send: (url, request, reply) => {
      void Promise.resolve(servers.get(Number(url.port))?.(request) ?? null).then(reply);
    },
  };
};

const env = { PATH: process.env['PATH'] };

/** A real program blocks this process, and so takes no virtual time. */
const runBlocking: Exec = ([program = '', ...args], _timeoutMs, reply, readInput) =>
  queueMicrotask(() => {
    const options = { env, input: readInput(), encoding: 'utf8', timeout: hangMs } as const;
    const { status, stdout } = spawnSync(program, args, options);
    reply(status === null ? null : { exitCode: status, stdout });
  });

/**
 * Runs each test of a file, with its hooks, in the simulator's sandbox: HTTP stays in memory, and
 * `clock` jumps whenever every task waits. The sandbox replaces modules of Node, so the file needs a
 * process of its own.
 */
export const useVirtualTime = (): void =>
  aroundEach((runTest) =>
    inDriverSandbox(new Prng(1), (folder) => {
      clock = new VirtualClock();
      sandboxFolder = folder;
      return currentMachine.run(runBlocking, () =>
        currentSockets.run(createSockets(), () => clock.run(runTest())),
      );
    }),
  );
