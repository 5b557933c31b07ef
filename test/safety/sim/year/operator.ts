import { dayMs } from '../../../../core/safety/time.ts';
import { runStep } from '../advice-commands.ts';
import { hourMs } from '../decay/schedules.ts';
import type { Year } from './year.ts';

/** An operator who never looks for problems, and repairs only what a message has named. */

const maxDelayMs = 4 * dayMs;

export class Operator {
  readonly #year: Year;
  /** The latest message about each cause that they have yet to deal with. */
  readonly #todo = new Map<string, string>();
  #read = 0;

  constructor(year: Year) {
    this.#year = year;
  }

  /** A warning may wait for days. */
  readMessages(): void {
    const year = this.#year;
    const { published, scheduler } = year.world;
    for (const { attributes, subject, message } of published.slice(this.#read)) {
      const { cause, severity, over } = attributes;
      year.log([`  ${subject}`, ...message.split('\n')].join('\n      '));
      if (cause === undefined || over !== undefined) continue;
      if (!this.#todo.has(cause)) {
        const delayMs = severity === 'critical' ? 0 : year.random.between(hourMs, maxDelayMs);
        year.plan(scheduler.wallMs + delayMs, () => this.#repair(cause));
      }
      this.#todo.set(cause, message);
    }
    this.#read = published.length;
  }

  /** Before planned work, and while a validator is down, nothing waits. */
  async repairAll(): Promise<void> {
    for (const cause of Array.from(this.#todo.keys())) await this.#repair(cause);
  }

  async #repair(cause: string): Promise<void> {
    const year = this.#year;
    const message = this.#todo.get(cause);
    if (message === undefined) return;
    this.#todo.delete(cause);
    year.log(`The operator deals with ${cause}.`);
    if (!year.ledger.repair(cause)) this.#typeAdvice(message);
    await year.run(1);
  }

  /** For what an outage has left behind, such as a quarantine. */
  #typeAdvice(text: string): void {
    const { world, folder } = this.#year;
    const { operators, lambda } = world;
    for (const entry of world.validators.filter(({ id }) => text.includes(id))) {
      const desk = { operators, lambda, folder, inspect: () => entry.inspect() };
      for (const [, advice = ''] of text.matchAll(/^Next: (.+)$/gm)) {
        const command = advice.replaceAll('VALIDATOR', entry.id);
        runStep(desk, { command, text }).catch((error: unknown) => {
          this.#year.log(`${command} fails: ${String(error)}`);
        });
      }
    }
  }
}
