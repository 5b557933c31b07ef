import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { closeServer, listen } from '../../../local/loopback.ts';
import type { Inventory } from '../../integration/accounts/inventory.ts';

/**
 * Stand-ins for the unit `amazon-ssm-agent` and for `ssm-setup-cli` on a machine. They tell the local
 * account that the agent has restarted, or that the machine registers with an activation.
 */

export class SsmPrograms {
  readonly #server;
  #url: Promise<string> | undefined;

  constructor(getInventory: () => Inventory) {
    this.#server = createServer((request, response) => {
      const [, action, id = ''] = (request.url ?? '').split('/');
      void text(request)
        .then((command) =>
          action === 'register'
            ? getInventory().register(command, id)
            : getInventory().restartAgent(id),
        )
        .then(
          () => response.end(),
          () => response.writeHead(400).end(),
        );
    });
  }

  listen(): Promise<string> {
    return (this.#url ??= listen(this.#server));
  }

  /** @param id the instance id, or the id that a machine outside EC2 gets when it registers. */
  async buildInstallScript(id: string): Promise<string> {
    const url = await this.listen();
    const post = '/usr/bin/curl --fail --silent --show-error --noproxy 127.0.0.1';
    return `cat >/etc/systemd/system/amazon-ssm-agent.service <<'END'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${post} -X POST ${url}/restart/${id}
END
cat >/usr/bin/ssm-setup-cli <<'END'
#!/bin/sh -e
${post} --data "$1 $2 '$3' $4 $5 $6 $7" ${url}/register/${id}
mkdir -p /var/lib/amazon/ssm
printf '{"ManagedInstanceID":"${id}","Region":"%s"}' "$7" >/var/lib/amazon/ssm/registration
END
chmod +x /usr/bin/ssm-setup-cli
systemctl start amazon-ssm-agent`;
  }

  async close(): Promise<void> {
    if (this.#url) await closeServer(this.#server);
  }
}
