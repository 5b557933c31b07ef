import { runCommand } from '../../adapters/os/commands.ts';

const timeoutMs = 5_000;

export interface User {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** @param nameOrUid empty for root, as in a unit without `User=`. */
export const findUser = async (nameOrUid: string): Promise<User | null> => {
  const argv = ['getent', 'passwd', nameOrUid === '' ? 'root' : nameOrUid];
  const { exitCode, stdout } = await runCommand(argv, { timeoutMs });
  const [name = '', , uid, gid, , home] = stdout.split(':');
  if (exitCode !== 0 || home === undefined) return null;
  return { name, uid: Number(uid), gid: Number(gid), home };
};
