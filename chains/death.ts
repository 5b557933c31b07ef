import type { Systemctl } from '../adapters/os/commands.ts';

/**
 * Detects a unit that is down permanently: systemd has given up on it, or it has crashed again
 * after a restart. A unit that an operator stopped, or that is starting, does not count.
 */
export class Death {
  readonly #readProperties: () => Promise<ReadonlyMap<string, string>>;
  /** systemd's restart count when the unit first became unreachable. */
  #restarts: number | null = null;
  #isDead = false;

  constructor(systemctl: Pick<Systemctl, 'properties'>, unit: string) {
    this.#readProperties = () =>
      systemctl.properties(unit, ['ActiveState', 'SubState', 'NRestarts']);
  }

  async check(isUnreachable: boolean): Promise<boolean> {
    if (!isUnreachable) {
      this.#restarts = null;
      this.#isDead = false;
    } else if (!this.#isDead) {
      const properties = await this.#readProperties();
      const restarts = Number.parseInt(properties.get('NRestarts') ?? '', 10);
      if (!Number.isNaN(restarts)) this.#restarts ??= restarts;
      const isRestartPending = properties.get('SubState')?.startsWith('auto-restart') === true;
      const deaths = restarts - (this.#restarts ?? restarts) + (isRestartPending ? 1 : 0);
      this.#isDead = properties.get('ActiveState') === 'failed' || deaths >= 2;
    }
    return this.#isDead;
  }
}
