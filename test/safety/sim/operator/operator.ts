import type { Context } from '../../../../cli/operations/context.ts';
import { BatonError } from '../../../../core/errors.ts';
import { jo } from '../operators.ts';
import { applyCommand, commands, type Command, type Invocation, type Target } from './commands.ts';
import { shutDownSigners } from './outages.ts';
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
const misfitFactor = 0.015;
/** The same for a command that this run neglects. */
const neglectFactor = 0.03;
/** How much less likely a command is after each refusal in a row. */
const refusalFactor = 0.2;
/** After these the operator just tries again. */
const transientErrors = /LeaseUnreachable|PlanChanged|KeyServiceFailed|StaleTerm/;
const chances = { overlap: 0.15, disruption: 0.25, twoApplies: 0.3, neglect: 0.4, shutDown: 0.7 };
const maxSuspendedMs = 30_000;

/** Ctrl-C, or a laptop that sleeps, just before the command's nth write to the table. */
interface Disruption {
  readonly kind: 'interrupted' | 'suspended';
  readonly nth: number;
}

export const delayWrite = ({ table }: Context, nth: number, delay: () => Promise<void>): void => {
  const send = table.client.send.bind(table.client) as (...args: object[]) => Promise<unknown>;
  let writes = 0;
  Object.assign(table.client, {
    send: async (command: object, options: object) => {
      if (/^(Put|Update|Delete)Item/.test(command.constructor.name)) {
        writes += 1;
        if (writes === nth) await delay();
      }
      return send(command, options);
    },
  });
};

export class Operator {
  readonly counts: CommandCounts = {};
  readonly #shared: Shared;
  readonly #targets: readonly Target[];
  /** Each run neglects other commands, so that the rest are combined in depth. */
  readonly #neglected: readonly Command[];
  /** Refusals in a row, by command, stack and id. */
  readonly #refusals = new Map<string, number>();

  constructor(shared: Shared, targets: readonly Target[]) {
    this.#shared = shared;
    this.#targets = targets;
    this.#neglected = commands.filter(
      ({ isFollowUp }) => !isFollowUp && shared.random.chance(chances.neglect),
    );
  }

  /** Resolves when the last command has ended. */
  async work(steps: number): Promise<void> {
    const { random } = this.#shared;
    const running: Promise<void>[] = [];
    for (let step = 0; step < steps; step += 1) {
      await this.sleep(random.between(0, random.chance(0.7) ? 2_000 : 10_000));
      const { command, target } = this.#draw();
      const targets = [target];
      if (command === applyCommand && random.chance(chances.twoApplies)) {
        targets.push(random.pick(this.#targets.filter(({ stack }) => stack === target.stack)));
      }
      const disruption = this.#drawDisruption();
      const started = targets.map(async (each, index) => {
        const invocation = command.prepare(each);
        this.#react(
          await this.type(command.name, each, invocation, index === 0 ? disruption : null),
        );
      });
      running.push(...started);
      const movesOn = disruption?.kind === 'suspended' || random.chance(chances.overlap);
      if (!movesOn) await Promise.all(started);
    }
    await Promise.all(running);
  }

  /** The error says to stop the signer. The operator only switches its machine off for a while. */
  #react(result: string): void {
    if (!result.includes('HolderSigns') || !this.#shared.random.chance(chances.shutDown)) return;
    shutDownSigners(this.#shared);
    this.#refusals.clear();
  }

  sleep(lengthMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#shared.scheduler.after(lengthMs, 'operator', resolve);
    });
  }

  #countRefusals(name: string, { stack, id }: Target): number {
    return this.#refusals.get(`${name} ${stack.name} ${id}`) ?? 0;
  }

  #drawDisruption(): Disruption | null {
    const { random } = this.#shared;
    if (!random.chance(chances.disruption)) return null;
    const kind = random.chance(0.3) ? 'interrupted' : 'suspended';
    return { kind, nth: 1 + random.int(1 + random.int(6)) };
  }

  #draw(): { command: Command; target: Target } {
    const choices = this.#targets.flatMap((target) =>
      commands.map((command) => ({
        command,
        target,
        weight:
          (this.#neglected.includes(command) ? neglectFactor : 1) *
          (command.fits(target) ? command.weight : misfitFactor) *
          refusalFactor ** this.#countRefusals(command.name, target),
      })),
    );
    return this.#shared.random.weighted(choices);
  }

  /** Runs one command. Resolves with `accepted`, `interrupted` or the refusal. */
  async type(
    name: string,
    target: Target,
    { detail = '', variant = name, by = jo, run }: Invocation,
    disruption: Disruption | null = null,
  ): Promise<string> {
    const { scheduler, random, log, checker } = this.#shared;
    const { stack, id } = target;
    const counts = (this.counts[variant] ??= { drawn: 0, accepted: 0, refused: 0 });
    const line = `[${stack.name}] baton ${variant} ${id} ${detail}`.trim();
    const proc = stack.operators.newProcess();
    counts.drawn += 1;
    log(line);
    const context = stack.operators.createContext(by, proc);
    const interrupted = new Promise<null>((resolve) => {
      if (disruption === null) return;
      delayWrite(context, disruption.nth, () => {
        log(`${line}: ${disruption.kind} before write ${disruption.nth}.`);
        if (disruption.kind === 'suspended') return this.sleep(random.between(0, maxSuspendedMs));
        resolve(null);
        return new Promise(() => undefined);
      });
    });
    const finished = run(context).then(
      ({ exitCode = 0 }) => (exitCode === 0 ? 'accepted' : `refused with exit code ${exitCode}`),
      (error: unknown) => {
        if (!(error instanceof BatonError))
          checker.violateLiveness(`${line} crashed: ${String(error)}`);
        return `refused with ${String(error).slice(0, 200)}`;
      },
    );
    scheduler.fileUsers += 1;
    const result = await Promise.race([finished, interrupted]);
    scheduler.fileUsers -= 1;
    proc.kill();
    if (result === null) return 'interrupted';
    counts[result === 'accepted' ? 'accepted' : 'refused'] += 1;
    const isRefused = result !== 'accepted' && !transientErrors.test(result);
    const refusals = isRefused ? this.#countRefusals(name, target) + 1 : 0;
    this.#refusals.set(`${name} ${stack.name} ${id}`, refusals);
    log(`${line}: ${result}.`);
    return result;
  }
}
