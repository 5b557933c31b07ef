import { BatonError } from '../../../core/errors.ts';
import { jo } from '../people.ts';
import { applyCommand, commands, type Command, type Invocation, type Target } from './commands.ts';
import type { Shared } from './stack.ts';

/** A careless operator, who types random commands, overlaps them and interrupts them. */

/** A command that is neither accepted nor refused was interrupted, or outlasted its run. */
export type CommandCounts = Record<string, { drawn: number; accepted: number; refused: number }>;

export const addCounts = (total: CommandCounts, more: CommandCounts): void => {
  for (const [name, counts] of Object.entries(more)) {
    const sum = (total[name] ??= { drawn: 0, accepted: 0, refused: 0 });
    for (const field of ['drawn', 'accepted', 'refused'] as const) sum[field] += counts[field];
  }
};

/** How much less likely a command is where it does not fit. */
const misfitFactor = 0.03;
/** How much less likely a command is after each refusal in a row. */
const refusalFactor = 0.4;
const chances = { overlap: 0.15, interrupt: 0.05, twoApplies: 0.3 };

export class Operator {
  readonly counts: CommandCounts = {};
  readonly #shared: Shared;
  readonly #targets: readonly Target[];
  /** Each run favors other commands. */
  readonly #habits: ReadonlyMap<Command, number>;

  /** Refusals in a row, by command, stack and id. */
  readonly #refusals = new Map<string, number>();

  constructor(shared: Shared, targets: readonly Target[]) {
    this.#shared = shared;
    this.#targets = targets;
    this.#habits = new Map(commands.map((command) => [command, shared.random.pick([0.2, 1, 2])]));
  }

  /** Resolves when the last command has ended. */
  async work(steps: number): Promise<void> {
    const { random } = this.#shared;
    const running: Promise<void>[] = [];
    for (let step = 0; step < steps; step += 1) {
      await this.#sleep(random.between(0, random.chance(0.7) ? 2_000 : 10_000));
      const { command, target } = this.#draw();
      const targets = [target];
      if (command === applyCommand && random.chance(chances.twoApplies)) {
        targets.push(random.pick(this.#targets.filter(({ stack }) => stack === target.stack)));
      }
      const started = targets.map((each) => {
        const interruptMs = random.chance(chances.interrupt) ? random.next() ** 3 * 12_000 : null;
        return this.type(command.name, each, command.prepare(each), interruptMs);
      });
      running.push(...started);
      if (!random.chance(chances.overlap)) await Promise.all(started);
    }
    await Promise.all(running);
  }

  #sleep(lengthMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#shared.scheduler.after(lengthMs, 'operator', resolve);
    });
  }

  #countRefusals(name: string, { stack, id }: Target): number {
    return this.#refusals.get(`${name} ${stack.name} ${id}`) ?? 0;
  }

  #draw(): { command: Command; target: Target } {
    const choices = this.#targets.flatMap((target) =>
      [...this.#habits].map(([command, habit]) => ({
        command,
        target,
        weight:
          habit *
          (command.fits(target) ? command.weight : misfitFactor) *
          refusalFactor ** this.#countRefusals(command.name, target),
      })),
    );
    return this.#shared.random.weighted(choices);
  }

  /** Runs one command to its end, or until Ctrl-C after `interruptMs`. */
  async type(
    name: string,
    target: Target,
    { detail = '', variant = name, run }: Invocation,
    interruptMs: number | null = null,
  ): Promise<void> {
    const { scheduler, log, checker } = this.#shared;
    const { stack, id } = target;
    const counts = (this.counts[variant] ??= { drawn: 0, accepted: 0, refused: 0 });
    const line = `[${stack.name}] baton ${variant} ${id} ${detail}`.trim();
    const proc = stack.people.newProcess();
    counts.drawn += 1;
    log(line);
    const finished = run(stack.people.contextOf(jo, proc)).then(
      ({ exitCode = 0 }) => (exitCode === 0 ? 'accepted' : `refused with exit code ${exitCode}`),
      (error: unknown) => {
        if (!(error instanceof BatonError)) checker.violate(`${line} crashed: ${String(error)}`);
        return `refused with ${String(error).slice(0, 200)}`;
      },
    );
    const interrupted = interruptMs === null ? [] : [this.#sleep(interruptMs).then(() => null)];
    scheduler.fileUsers += 1;
    const result = await Promise.race([finished, ...interrupted]);
    scheduler.fileUsers -= 1;
    proc.kill();
    if (result !== null) counts[result === 'accepted' ? 'accepted' : 'refused'] += 1;
    const refusals = result === 'accepted' ? 0 : this.#countRefusals(name, target) + 1;
    this.#refusals.set(`${name} ${stack.name} ${id}`, refusals);
    log(`${line}: ${result ?? 'interrupted'}.`);
  }
}
