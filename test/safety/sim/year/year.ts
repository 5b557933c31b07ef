import { dayMs } from '../../../../core/safety/time.ts';
import { hourMs, runMinutes, skipHours } from '../decay/schedules.ts';
import type { Prng } from '../prng.ts';
import type { World } from '../world.ts';
import { Ledger } from './ledger.ts';
import { Operator } from './operator.ts';

export type YearEvent = (year: Year) => Promise<void>;

/** A calendar of events, which run one at a time. The idle time between them is skipped. */
export class Year {
  readonly world: World;
  /** For the calendar's own choices. */
  readonly random: Prng;
  readonly folder: string;
  readonly ledger: Ledger;
  readonly operator = new Operator(this);
  readonly counts: Record<string, number> = {};
  readonly #agenda: { readonly atMs: number; readonly event: YearEvent }[] = [];

  constructor(world: World, random: Prng, folder: string) {
    this.world = world;
    this.random = random;
    this.folder = folder;
    this.ledger = new Ledger(world);
  }

  log(message: string): void {
    console.log(`day ${(this.world.scheduler.wallMs / dayMs).toFixed(3)}  ${message}`);
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  plan(atMs: number, event: YearEvent): void {
    this.#agenda.push({ atMs, event });
    this.#agenda.sort((a, b) => a.atMs - b.atMs);
  }

  /** Lets these minutes pass in full, with every schedule. */
  async run(minutes: number, isOver: () => boolean = () => false): Promise<void> {
    for (let minute = 0; minute < minutes && !isOver(); minute += 1) {
      await runMinutes(this.world, 1);
      this.operator.readMessages();
    }
  }

  /** Stops at the first violation. */
  async runUntil(endMs: number): Promise<void> {
    const { world } = this;
    while (world.violations.length === 0) {
      const [next] = this.#agenda;
      if (next === undefined || next.atMs >= endMs) return;
      this.#agenda.shift();
      // The world's log has a limit, and only the last event's lines explain a violation.
      world.lines.length = 0;
      const idleMs = next.atMs - world.scheduler.wallMs;
      if (idleMs > 0) {
        skipHours(world, idleMs / hourMs);
        // Every stored time is out of date after a skip.
        await this.run(1);
      }
      await next.event(this);
    }
  }
}
