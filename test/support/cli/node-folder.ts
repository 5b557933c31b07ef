import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { openLocalHost } from '../ssh.ts';

/** The disk of a node of hub-1, as a folder. Its shell is real, but its installer is a model. */
export class NodeFolder {
  handOvers = 0;
  /** The action that refuses, and changes nothing. */
  refuses: '' | 'check-over' | 'hand-over' = '';
  /** The next hand-over ends after it has stopped the client and the guard. */
  failsHalfway = false;
  readonly keyFile: string;
  readonly keptFile: string;
  readonly guardFile: string;
  readonly #root: string;
  readonly #onStop: (restarts: boolean) => void;

  /** @param onStop is called when a hand-over stops the client and the guard. */
  constructor(root: string, onStop: (restarts: boolean) => void) {
    this.keyFile = join(root, 'priv_validator_key.json');
    this.keptFile = join(root, 'var/lib/baton/hub-1/hand-over/0-priv_validator_key.json');
    this.guardFile = join(root, 'etc/baton/hub-1.json');
    this.#root = root;
    this.#onStop = onStop;
  }

  /** What the guard's search reports. @param hasOwnKey the client has not restarted without it. */
  findKeyFiles(hasOwnKey: boolean): KeyFiles {
    const search = { unit: 'gaiad.service', searched: ['/home/gaia'], isComplete: true };
    if (hasOwnKey) {
      return { ...search, handOver: 'pending', files: [{ path: this.keyFile, role: 'loaded' }] };
    }
    if (!existsSync(this.keptFile)) return { ...search, handOver: 'none', files: [] };
    return { ...search, handOver: 'reversible', files: [{ path: this.keptFile, role: 'kept' }] };
  }

  /** @returns a script that prints and exits as the installer did. */
  #runInstaller(action: string): string {
    const failure = 'printf "install.sh: the unit is unknown.\\nNext: Correct it.\\n"';
    if (this.refuses === action) return `${failure}; exit 4`;
    if (action !== 'hand-over' || !existsSync(this.keyFile)) return 'true';
    const isFinished = !this.failsHalfway;
    this.failsHalfway = false;
    this.handOvers += 1;
    const keptFolder = dirname(this.keptFile);
    mkdirSync(keptFolder, { recursive: true });
    const record = { files: [{ path: this.keyFile, kept: this.keptFile }], plan: { isFinished } };
    writeFileSync(join(keptFolder, 'record.json'), JSON.stringify(record, null, 2));
    this.#onStop(isFinished);
    if (!isFinished) return `${failure}; exit 3`;
    renameSync(this.keyFile, this.keptFile);
    return 'echo Handed over.';
  }

  connect(destination: string): SshHost {
    const host = openLocalHost({ destination });
    const run: SshHost['run'] = async (given, options) => {
      const script = given.replaceAll(/(?<= )\/(etc|var\/lib)\/baton\//g, `${this.#root}$&`);
      const [command, action = ''] = /\/opt\/baton\/.*(hand-over|check-over)/.exec(script) ?? [];
      if (command === undefined) return host.run(script, options);
      const [checkOfMachine = ''] = script.split('\n');
      await host.run(checkOfMachine, options);
      return host.run(script.replace(command, `{ ${this.#runInstaller(action)}; }`), options);
    };
    return { destination, run };
  }
}
