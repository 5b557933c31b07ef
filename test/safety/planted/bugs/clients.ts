import { edit, sim, type Bug, type Catcher } from '../bug.ts';

const event = (driver: string, id: string): Catcher =>
  sim('--driver', driver, '--event', id, '--seed', '1');

const guard = 'guard/guard.ts';

export const clientBugs: readonly Bug[] = [
  {
    name: 'loading-client-is-stopped',
    story:
      'The guard offers the key to a loading client, and stops it because it confirms no demotion.',
    edits: [
      edit(
        'core/guard/next-action.ts',
        "return client?.phase === 'ready';",
        'return client !== null && !isDown(client);',
      ),
      edit(guard, "error instanceof NotReadyError ? 'closed' : 'closing'", "'closing'"),
      edit('chains/hot-driver.ts', 'if (await this.#isStillKeyless(signal)) return;', ''),
    ],
    catchers: [event('solana', 'reboot')],
  },
  {
    name: 'demotion-queues-another',
    story:
      'A health check during a demotion finds the key gone, and queues a demotion that undoes the next activation.',
    edits: [
      edit(guard, '#actionsEnded = 0;', '#actionsEnded = 0; #isCloseQueued = false;'),
      edit(
        guard,
        "this.#driver.health(this.#gate === 'open', timeout);",
        `this.#driver.health(['open', 'closing'].includes(this.#gate), timeout);
        if (health.stalled && this.#action) this.#isCloseQueued = true;`,
      ),
      edit(guard, 'isStalled: ', 'isStalled: this.#isCloseQueued || '),
      edit(
        guard,
        'async #close(): Promise<void> {',
        'async #close(): Promise<void> { this.#isCloseQueued = false;',
      ),
    ],
    catchers: [event('solana', 'client-restart')],
  },
  {
    name: 'crashed-voter-keeps-its-keys',
    story: 'A crashed Polkadot node restarts with its keys, although it has lost its last vote.',
    edits: [
      edit('chains/polkadot/driver-insert-key.ts', "onRestart: 'forgets'", "onRestart: 'resumes'"),
    ],
    catchers: [event('polkadot-insert-key', 'crash-without-finality')],
  },
];
