import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { armor, Decrypter } from 'age-encryption';
import { beforeEach } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Context } from '../../../cli/operations/context.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import { amber, hubKey } from '../core.ts';
import { openLocalHost } from '../ssh.ts';
import * as cli from './cli-harness.ts';
import { createContext, path, useHandOverWorld, world, writeKeyFiles } from './hand-over-world.ts';

/** The hand-over's world, with amber as a folder. Its shell is real, but its installer is a model. */

interface Entry {
  id: string;
  chain: object;
  vantages: unknown;
  nodes?: unknown[];
  timing?: object;
}

export const inFolder = (...names: string[]): string => join(cli.dir, ...names);
export const getKeyFile = (): string => inFolder('priv_validator_key.json');
const getKeptFolder = (): string => inFolder('var/lib/baton/hub-1/hand-over');
export const getKeptFile = (): string => join(getKeptFolder(), '0-priv_validator_key.json');

const createInstaller = () => ({
  handOvers: 0,
  /** The action that refuses, and changes nothing. */
  refuses: '' as '' | 'check-over' | 'hand-over',
  /** The next hand-over ends after it has stopped the client and the guard. */
  failsHalfway: false,
});
export let installer = createInstaller();

export const editFile = (edit: (validators: [Entry, ...Entry[]]) => unknown): void => {
  const file = parse(readFileSync(path, 'utf8')) as { validators: [Entry, ...Entry[]] };
  edit(file.validators);
  writeFileSync(path, stringify(file));
};

export const openRecoveryCopy = (): Promise<string> => {
  const decrypter = new Decrypter();
  decrypter.addIdentity(readFileSync(inFolder('hub-1.identity.txt'), 'utf8').trim());
  return decrypter.decrypt(armor.decode(readFileSync(inFolder('hub-1.key.age'), 'utf8')), 'text');
};

const reportKeyFiles = (): Promise<void> => {
  if (world.nowMs < world.stoppedMs + world.restartMs) {
    return writeKeyFiles(amber, {
      handOver: 'pending',
      files: [{ path: getKeyFile(), role: 'loaded' }],
    });
  }
  if (!existsSync(getKeptFile())) return writeKeyFiles(amber, {});
  return writeKeyFiles(amber, {
    handOver: 'reversible',
    files: [{ path: getKeptFile(), role: 'kept' }],
  });
};

/** @returns a script that prints and exits as the installer did. */
const runInstaller = (action: string): string => {
  const failure = 'printf "install.sh: the unit is unknown.\\nNext: Correct it.\\n"';
  if (installer.refuses === action) return `${failure}; exit 4`;
  if (action !== 'hand-over' || !existsSync(getKeyFile())) return 'true';
  const isFinished = !installer.failsHalfway;
  installer.failsHalfway = false;
  installer.handOvers += 1;
  mkdirSync(getKeptFolder(), { recursive: true });
  const record = { files: [{ path: getKeyFile(), kept: getKeptFile() }], plan: { isFinished } };
  writeFileSync(join(getKeptFolder(), 'record.json'), JSON.stringify(record, null, 2));
  world.stoppedMs = Math.min(world.stoppedMs, world.nowMs);
  world.restartMs = isFinished ? world.nowMs - world.stoppedMs + 8_000 : Infinity;
  if (!isFinished) return `${failure}; exit 3`;
  renameSync(getKeyFile(), getKeptFile());
  return 'echo Handed over.';
};

export const connect = (destination: string): SshHost => {
  const host = openLocalHost({ destination });
  return {
    destination,
    run: async (given, options) => {
      const script = given.replaceAll(/(?<= )\/(etc|var\/lib)\/baton\//g, `${cli.dir}$&`);
      const [command, action = ''] = /\/opt\/baton\/.*(hand-over|check-over)/.exec(script) ?? [];
      if (command === undefined) return host.run(script, options);
      const [checkOfMachine = ''] = script.split('\n');
      await host.run(checkOfMachine, options);
      return host.run(script.replace(command, `{ ${runInstaller(action)}; }`), options);
    },
  };
};

/** Whenever the command sleeps, amber's guard reports what is on its disk. */
export const createProtectContext = (): Context => {
  const context = createContext();
  const sleep: Context['clock']['sleep'] = (ms) => context.clock.sleep(ms).then(reportKeyFiles);
  return { ...context, clock: { ...context.clock, sleep } };
};

/** Before each test, hub-1 is prepared and its fences are tested. Call it once, after `useCli`. */
export const useProtectWorld = (): void => {
  useHandOverWorld({ isSealed: false });
  beforeEach(async () => {
    installer = createInstaller();
    world.reactionMs = null;
    for (const name of readdirSync(cli.dir).filter((entry) =>
      /^(hub-1\.|var$|\.git)/.test(entry),
    )) {
      rmSync(inFolder(name), { recursive: true });
    }
    editFile(([{ chain }]) => {
      for (const folder of ['etc/baton', 'guards/amber', 'guards/birch']) {
        mkdirSync(inFolder(folder), { recursive: true });
        const guard = { validator: cli.hub, node: amber, unit: 'gaiad.service', chain };
        writeFileSync(inFolder(folder, 'hub-1.json'), JSON.stringify(guard));
      }
    });
    writeFileSync(getKeyFile(), hubKey.file);
    await reportKeyFiles();
  });
};
