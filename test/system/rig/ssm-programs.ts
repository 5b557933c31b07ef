import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { closeServer, listen } from '../../../local/loopback.ts';
import type { LocalMachine, ScriptResult } from '../../../local/machines.ts';
import { buildFakeAgent } from '../../support/ssm-agent.ts';

/** The stand-in for the SSM agent on a machine: its unit, its program, and how it runs a script. */

const notWritten = 199;
const agentPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The agent runs a script from a file, so on a full disk it runs nothing. */
export const runAsAgent = async (
  machine: Pick<LocalMachine, 'run'>,
  { script, env, limitMs }: { script: string; env: Record<string, string>; limitMs: number },
): Promise<ScriptResult> => {
  const result = await machine.run(
    `file=/var/lib/amazon/ssm/orchestration/$$.sh
    trap 'rm -f "$file"' EXIT
    mkdir -p "\${file%/*}" && printenv SCRIPT >"$file" && chmod 700 "$file" || exit ${notWritten}
    unset SCRIPT; cd /usr/bin; umask 022
    timeout --signal=KILL ${limitMs / 1_000} "$file" </dev/null`,
    { ...env, PATH: agentPath, SCRIPT: script },
    limitMs,
  );
  if (result.exitCode !== notWritten) return result;
  return { exitCode: 1, stdout: '', stderr: '', neverStarted: true };
};

interface AgentEvents {
  restart(machine: string): void;
  /** @returns the machine's new id. */
  register(machine: string, args: string): string;
}

export class SsmPrograms {
  readonly #server;
  #url: Promise<string> | undefined;

  constructor(events: AgentEvents) {
    this.#server = createServer((request, response) => {
      const [, event, machine = ''] = (request.url ?? '').split('/');
      void text(request)
        .then((args) => events[event as keyof AgentEvents](machine, args))
        .then(
          (reply) => response.end(reply),
          () => response.writeHead(400).end(),
        );
    });
  }

  listen(): Promise<string> {
    return (this.#url ??= listen(this.#server));
  }

  async buildInstallScript(machine: string): Promise<string> {
    const url = await this.listen();
    const post = '/usr/bin/curl --fail --silent --show-error --noproxy 127.0.0.1';
    return `cat >/etc/systemd/system/amazon-ssm-agent.service <<'END'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${post} -X POST ${url}/restart/${machine}
END
cat >/usr/bin/amazon-ssm-agent <<'END'
${buildFakeAgent(`${post} ${url}/register/${machine} --data`)}END
chmod +x /usr/bin/amazon-ssm-agent
systemctl start amazon-ssm-agent`;
  }

  async close(): Promise<void> {
    if (this.#url) await closeServer(this.#server);
  }
}
