/**
 * What a run has found. Safety is what must never happen, such as a second signer, and its violation
 * ends the run. Liveness is what must happen in the end, such as a recovery or a page. A run goes on
 * after that has failed, because a violation of safety may follow.
 */

export const properties = ['safety', 'liveness'] as const;
export type Property = (typeof properties)[number];

/** The violations of each property. */
export type Verdict = Readonly<Record<Property, readonly string[]>>;

const maxPerProperty = 5;

export class Violations implements Verdict {
  readonly safety: string[] = [];
  readonly liveness: string[] = [];
  /** Both kinds, oldest first. */
  readonly all: string[] = [];

  /** @returns false if it is known already, or if this property has enough of them. */
  add(property: Property, message: string): boolean {
    const known = this[property];
    if (known.length >= maxPerProperty || known.includes(message)) return false;
    known.push(message);
    this.all.push(message);
    return true;
  }
}

/** The base of every checker. */
export class ViolationReporter {
  readonly verdict: Violations;
  readonly #log: (message: string) => void;
  readonly #prefix: string;

  /** @param prefix begins each entry, where several checkers share one verdict. */
  constructor(log: (message: string) => void, verdict = new Violations(), prefix = '') {
    this.verdict = verdict;
    this.#log = log;
    this.#prefix = prefix;
  }

  get violations(): string[] {
    return this.verdict.all;
  }

  get isUnsafe(): boolean {
    return this.verdict.safety.length > 0;
  }

  /** Reports a violation of safety. */
  violate(message: string): void {
    this.#report('safety', message);
  }

  violateLiveness(message: string): void {
    this.#report('liveness', message);
  }

  #report(property: Property, message: string): void {
    if (this.verdict.add(property, `${this.#prefix}${message}`)) this.#log(`VIOLATION: ${message}`);
  }
}
