import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RigMachine } from './machine.ts';

/**
 * The real OpenSSH client, with a key and a configuration of its own. Each connection starts the
 * machine's own sshd on a pipe, so nothing listens on a port.
 */

const user = 'admin';
const setUpMs = 60_000;

export class SshClient {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** Puts an `ssh` and an `scp` into this folder that know only the rig's machines. */
  install(bin: string): void {
    const dir = this.#dir;
    mkdirSync(dir);
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(dir, 'id')]);
    writeFileSync(
      join(dir, 'config'),
      `Include ${dir}/*.host
      Host *
        ProxyCommand false
        IdentityFile ${dir}/id
        IdentityAgent none
        UserKnownHostsFile ${dir}/known_hosts
        StrictHostKeyChecking yes\n`,
    );
    for (const program of ['ssh', 'scp']) {
      const script = `#!/bin/sh\nexec /usr/bin/${program} -F ${dir}/config "$@"\n`;
      writeFileSync(join(bin, program), script, { mode: 0o755 });
    }
  }

  /**
   * Gives the machine a user who may use sudo without a password, as cloud images have.
   * @param env the variables of that user's commands under sudo.
   */
  async connect(
    name: string,
    machine: Pick<RigMachine, 'run' | 'initPid'>,
    env: Readonly<Record<string, string>>,
  ): Promise<void> {
    const variables = Object.entries(env).map((pair) => pair.join('='));
    const { exitCode, stdout, stderr } = await machine.run(
      `set -e
      useradd --create-home --shell /bin/bash ${user}
      mkdir -p /home/${user}/.ssh
      echo '${readFileSync(join(this.#dir, 'id.pub'), 'utf8')}' >/home/${user}/.ssh/authorized_keys
      printf '%s\\n' ${variables.join(' ')} >/etc/environment
      printf '%s\\n' 'Defaults env_file=/etc/environment, !fqdn' '${user} ALL=(ALL) NOPASSWD:ALL' \\
        >/etc/sudoers.d/${user}
      echo "127.0.1.1 $(uname -n)" >>/etc/hosts
      cat /etc/ssh/ssh_host_ed25519_key.pub`,
      {},
      setUpMs,
    );
    if (exitCode !== 0) throw new Error(`setting up SSH on ${name} failed: ${stderr}`);
    appendFileSync(join(this.#dir, 'known_hosts'), `${name} ${stdout}`);
    await this.reconnect(name, machine);
  }

  /** Call it after each boot, because the connection enters the namespaces of that boot. */
  async reconnect(name: string, machine: Pick<RigMachine, 'run' | 'initPid'>): Promise<void> {
    await machine.run('mkdir -p /run/sshd', {}, setUpMs);
    writeFileSync(
      join(this.#dir, `${name}.host`),
      `Host ${name}
        User ${user}
        ProxyCommand nsenter -t ${machine.initPid} -a /usr/bin/env -i /usr/sbin/sshd -i\n`,
    );
  }
}
