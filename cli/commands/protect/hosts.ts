import type { NodeConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { quoteForShell } from '../../io/shell.ts';
import { sshDestination, type SshHost } from '../../operations/ssh/host.ts';

/** @param options each is NODE=DESTINATION. @throws BatonError InputInvalid. */
export const parseDestinations = (options: readonly string[]): [string, string][] =>
  options.map((option) => {
    const fix = 'Write it like this: --ssh amber=ops@203.0.113.7';
    const [, node, destination] = /^([^=]+)=(.*)$/.exec(option) ?? [];
    if (node === undefined) {
      const message = `--ssh is ${option.slice(0, 80)}: expected NODE=DESTINATION`;
      throw new BatonError('InputInvalid', message, { field: '--ssh', fix });
    }
    const what = '--ssh';
    return [node, parseWith(sshDestination, destination, { what, code: 'InputInvalid', fix })];
  });

/** Where the operator's SSH reaches each node. By default that is the node's name. */
export class Hosts {
  readonly #connect: (destination: string) => SshHost;
  readonly #destinations: Map<string, string>;

  constructor(connect: (destination: string) => SshHost, destinations: Iterable<[string, string]>) {
    this.#connect = connect;
    this.#destinations = new Map(destinations);
  }

  /** @param destination is remembered for this run. */
  open(node: string, destination?: string): SshHost {
    if (destination !== undefined) this.#destinations.set(node, destination);
    return this.#connect(this.#destinations.get(node) ?? node);
  }

  /** Runs nothing unless the machine has this node's guard, because a name may lead elsewhere. */
  openGuarded(validator: ValidatorId, { name, id }: NodeConfig): SshHost {
    const host = this.open(name);
    const message = `this machine is not ${validator}/${name} (${id}); name that one with --ssh ${name}=DESTINATION`;
    const check = `grep -qsE '"node": *"${id}"' /etc/baton/${validator}.json || { echo ${quoteForShell(message)} >&2; exit 1; }`;
    return { ...host, run: (script, options) => host.run(`${check}\n${script}`, options) };
  }

  /** The values of `--ssh` with which another run reaches the same machines. */
  listDestinations(): string[] {
    return [...this.#destinations]
      .filter(([node, destination]) => node !== destination)
      .map(([node, destination]) => `${node}=${destination}`);
  }
}
