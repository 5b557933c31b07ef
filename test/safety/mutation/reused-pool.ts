import { EventEmitter } from 'node:events';
import {
  ThreadsPoolWorker,
  type PoolRunnerInitializer,
  type PoolWorker,
  type WorkerRequest,
} from 'vitest/node';

/**
 * A Vitest pool whose one thread outlives each run. Stryker starts a run for every mutant, and a new
 * thread would load Vitest, zod and the source again, which takes far longer than the tests.
 * Modules keep their state between mutants, so this pool cannot test static mutants.
 */

type StartRequest = Extract<WorkerRequest, { type: 'start' }>;

let thread: ThreadsPoolWorker | undefined;

const createPoolWorker: PoolRunnerInitializer['createPoolWorker'] = (options): PoolWorker => {
  const isNew = thread === undefined;
  const worker = (thread ??= new ThreadsPoolWorker(options));
  const events = new EventEmitter();
  const forwarders = ['message', 'error', 'exit'].map(
    (event) => [event, (value: unknown): void => void events.emit(event, value)] as const,
  );
  const respond = (type: 'started' | 'stopped'): void =>
    queueMicrotask(() => events.emit('message', { __vitest_worker_response__: true, type }));
  let config: StartRequest['context']['config'] | undefined;

  return {
    name: 'reused',
    on: (event, callback) => void events.on(event, callback),
    off: (event, callback) => void events.off(event, callback),
    deserialize: (data) => data,
    start: async () => {
      if (isNew) await worker.start();
      for (const [event, forward] of forwarders) worker.on(event, forward);
    },
    stop: () => {
      for (const [event, forward] of forwarders) worker.off(event, forward);
      return Promise.resolve();
    },
    send: (request) => {
      if (request.type === 'start') config = request.context.config;
      if (request.type === 'start' && !isNew) respond('started');
      else if (request.type === 'stop') respond('stopped');
      else if (request.type === 'run') {
        // The configuration selects this mutant's tests, and the thread knows only the first one.
        const context = { ...request.context, config };
        worker.send({ ...request, context });
      } else worker.send(request);
    },
  };
};

export const reusedPool: PoolRunnerInitializer = { name: 'reused', createPoolWorker };
