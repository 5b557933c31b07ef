import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { ValidatorUnit, type ValidatorUnitOptions } from './validator-unit.ts';

/** Rejects, with the cause and the fix, if the client must not start. */
export type StartCheck = () => Promise<void>;

/** The unit as the drivers get it: every start and restart must first pass a check. */
export class CheckedUnit extends ValidatorUnit {
  readonly #check: StartCheck;
  #stops = 0;

  constructor(options: ValidatorUnitOptions, check: StartCheck) {
    super(options);
    this.#check = check;
  }

  /** @throws the check's error. */
  override async start(unit: string): Promise<boolean> {
    const stops = this.#stops;
    await this.#check();
    // The check can take seconds, and a start must not overtake a stop that was ordered after it.
    return stops === this.#stops && super.start(unit);
  }

  override restart(unit: string): Promise<boolean> {
    return this.#check().then(() => super.restart(unit), logAndReturn(`Restarting ${unit}`, false));
  }

  override stop(unit: string): Promise<void> {
    this.#stops += 1;
    return super.stop(unit);
  }

  override kill(unit: string): Promise<void> {
    this.#stops += 1;
    return super.kill(unit);
  }
}
