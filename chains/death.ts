import type { Systemctl } from '../adapters/os/commands.ts';

/**
 * Whether a unit that is away stays away: systemd has given it up, or it has died again after a
 * restart. A unit that a person stopped, and one that is starting, are not dead.
 */
export class Death {
  readonly #ask: () => Promise<ReadonlyMap<string, string>>;
  /** systemd's count of restarts when the unit was first missed. */
  #restarts: number | null = null;
  #isDead = false;

  constructor(systemctl: Pick<Systemctl, 'properties'>, unit: string) {
    this.#ask = () => systemctl.properties(unit, ['ActiveState', 'SubState', 'NRestarts']);
  }

  async look(isAway: boolean): Promise<boolean> {
    if (!isAway) {
      this.#restarts = null;
      this.#isDead = false;
    } else if (!this.#isDead) {
      const told = await this.#ask();
      const restarts = Number.parseInt(told.get('NRestarts') ?? '', 10);
      if (!Number.isNaN(restarts)) this.#restarts ??= restarts;
      const waits = told.get('SubState')?.startsWith('auto-restart') === true;
      const deaths = restarts - (this.#restarts ?? restarts) + (waits ? 1 : 0);
      this.#isDead = told.get('ActiveState') === 'failed' || deaths >= 2;
    }
    return this.#isDead;
  }
}
