import { mkdirSync, rmSync } from 'node:fs';
import type { InheritedClient } from '../../../../chains/interface/node/driver.ts';
import type { Succession } from '../../../../guard/machine/succession.ts';
import type { MachineSystemd } from './systemd.ts';
import type { After } from '../../../../local/systemd/host.ts';

const maxWaitMs = 30_000;
const killMs = 1_500;

interface AfterGuardOptions {
  readonly systemd: MachineSystemd;
  readonly after: After;
  readonly keyDir: string;
}

/** guard/systemd/after-guard.sh and the files of guard/machine/succession.ts, during one boot. */
export class AfterGuard {
  /** The guard's unit has a restart job. */
  isRestarting = false;
  readonly #options: AfterGuardOptions;
  #client: InheritedClient | null = null;
  #readyGuards = 0;

  constructor(options: AfterGuardOptions) {
    this.#options = options;
  }

  open(): Succession {
    const { systemd } = this.#options;
    if (this.#client?.kind === 'signing' && !systemd.isActive) this.#stopClient();
    this.isRestarting = false;
    return {
      inherited: this.#client,
      record: (client) => (this.#client = client),
      hasSuccessor: async () => this.isRestarting,
    };
  }

  onGuardReady(): void {
    this.#readyGuards += 1;
  }

  onGuardExit(): void {
    const readyGuards = this.#readyGuards;
    if (this.#client === null) this.#stopClient();
    if (this.#client?.kind !== 'signing') return;
    this.#options.after(maxWaitMs, () => {
      if (readyGuards === this.#readyGuards && this.#client?.kind !== 'keyless') this.#stopClient();
    });
  }

  wipeKey(): void {
    rmSync(this.#options.keyDir, { recursive: true, force: true });
    mkdirSync(this.#options.keyDir, { recursive: true });
  }

  #stopClient(): void {
    const { systemd, after } = this.#options;
    this.#client = null;
    systemd.stop();
    this.wipeKey();
    after(killMs, () => {
      // The script ends before the next guard can start another run.
      if (systemd.isStopping) systemd.kill();
    });
  }
}
