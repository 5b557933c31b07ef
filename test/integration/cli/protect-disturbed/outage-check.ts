import type { Run, Terminal } from './terminal.ts';
import type { World } from './world.ts';

const sampleMs = 250;
/** A wait repeats its reason after two minutes, and a request may then take its time. */
const maxQuietMs = 135_000;
const maxMoveMs = 60_000;

const isHeading = (line: string): boolean => /^\[\d\/9\]/.test(line);
const saysDown = (lines: readonly string[]): boolean =>
  /NOT (\w+ )?signing.*\n.*baton protect hub-1.*\n.*(--hand-back|#leave-active-active)/.test(
    lines.join('\n'),
  );

/** Compares what the machines do with what the screen says. */
export class OutageCheck {
  /** The first time that hub-1 was down and the screen did not say so. */
  violation: string | undefined;
  readonly #world: World;
  readonly #terminal: Terminal;
  /** From when no machine could sign, until the next signature. */
  #outage: { readonly sinceMs: number; readonly signatures: number } | undefined;
  /** The last run that has read the stack. One that fails earlier leaves its words standing. */
  #informed: Run | undefined;
  #sampledMs = 0;

  constructor(world: World, terminal: Terminal) {
    this.#world = world;
    this.#terminal = terminal;
    world.observers.push(() => {
      if (world.scheduler.nowMs - this.#sampledMs >= sampleMs) this.#sample();
    });
  }

  #violate(message: string): void {
    if (this.violation) return;
    this.violation = message;
    this.#terminal.note(`VIOLATION: ${message}`);
  }

  /** The plan that the operators have approved says that the signing stops. */
  #isInAnnouncedMove(downMs: number): boolean {
    const isShown = this.#terminal.lines.some((line) => line.includes('Baton stops amber'));
    return isShown && this.#world.stack.states.running && downMs < maxMoveMs;
  }

  /** @returns whether hub-1 is down outside a planned move. */
  #isDown(): boolean {
    const { nodes, checker, scheduler } = this.#world;
    const { signatures } = checker;
    if (this.#outage?.signatures !== signatures) this.#outage = undefined;
    if (!nodes.some(({ maySign }) => maySign)) {
      this.#outage ??= { sinceMs: scheduler.nowMs, signatures };
    }
    if (!this.#outage) return false;
    return !this.#isInAnnouncedMove(scheduler.nowMs - this.#outage.sinceMs);
  }

  #sample(): void {
    const { run, printedMs } = this.#terminal;
    this.#sampledMs = this.#world.scheduler.nowMs;
    if (run.lines.some(isHeading) || saysDown(run.lines)) this.#informed = run;
    if (!this.#isDown()) return;
    const lines = this.#informed?.lines ?? [];
    const sinceSigning = lines.slice(lines.findLastIndex((line) => /^hub-1 signs/.test(line)) + 1);
    if (!saysDown(sinceSigning)) this.#violate('the screen has no notice');
    if (!run.process.proc.dead && this.#sampledMs - printedMs > maxQuietMs) {
      this.#violate('the command has printed nothing for minutes');
    }
  }

  /** Nothing can be printed after SIGKILL. Any other end must repeat the notice. */
  onEnd(run: Run): void {
    this.#sample();
    if (!this.#isDown() || run !== this.#informed || run.signal === 'SIGKILL') return;
    if (!saysDown(run.lines.slice(-3))) this.#violate('the last words have no notice');
  }
}
