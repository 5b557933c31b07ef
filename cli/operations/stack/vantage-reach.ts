import { isIP } from 'node:net';
import { isPublic } from '../../../adapters/alerts/public-address.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { isLoopback } from '../../../adapters/os/proxy.ts';
import type { MonitoredConfig, Vantage } from '../../../core/config/config.ts';
import { listReferences } from '../../../core/config/vantage.ts';
import { groupWarnings, listConfigWarnings } from '../../../core/config/warnings.ts';
import { BatonError } from '../../../core/errors.ts';

/** Whether the stack can use a vantage. A command's own probes succeed from a laptop on the VPN. */

export interface StackNetwork {
  /** Whether the functions that probe run in the operator's VPC. */
  readonly hasSubnets: () => Promise<boolean>;
  /** The addresses of a host name, as this machine resolves it. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
}

/** @throws BatonError ConfigInvalid if a secret is only in an environment variable. */
const requireParameters = ({ id, vantages }: MonitoredConfig): void => {
  for (const { name, auth } of vantages) {
    const env = listReferences(auth).find(({ parameter }) => parameter === undefined)?.env;
    if (env === undefined) continue;
    throw new BatonError(
      'ConfigInvalid',
      `${id}: vantage ${name} takes a secret from the variable ${env}, which only baton watch can read`,
      {
        field: `${id}.vantages`,
        fix: `Store the secret as the SSM parameter /STACK/vantage/NAME, and write {env: ${env}, parameter: NAME} (docs/reference/validators.md).`,
      },
    );
  }
};

const privateNamePattern = /^[^.]+$|\.(local|internal|lan|home\.arpa)$/;

const toHost = (hostname: string): string =>
  hostname.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '');

export const isPrivateHost = async (
  { resolve }: Pick<StackNetwork, 'resolve'>,
  hostname: string,
): Promise<boolean> => {
  const host = toHost(hostname);
  const addresses =
    isIP(host) === 0
      ? await resolve(host).catch(logAndReturn<string[]>(`Resolving ${host}`, []))
      : [host];
  return addresses.length === 0 ? privateNamePattern.test(host) : !addresses.some(isPublic);
};

const findProblem = async (
  network: StackNetwork,
  { name, url }: Vantage,
): Promise<string | null> => {
  const { hostname } = new URL(url);
  if (isLoopback(hostname)) {
    return `Vantage ${name} is at ${hostname}, which the stack can never reach. Use the machine's network address.`;
  }
  if (!(await isPrivateHost(network, hostname))) return null;
  if (await network.hasSubnets().catch(logAndReturn("Reading the stack's subnets", false))) {
    return null;
  }
  return `Vantage ${name} has the private address ${toHost(hostname)}, which the stack reaches only from your VPC. Set the stack parameters VantageSubnetIds and VantageSecurityGroupIds, or use a public endpoint.`;
};

/** @param network undefined in the local cloud, which runs on this machine. */
export const listUnreachable = async (
  network: StackNetwork | undefined,
  { vantages }: { readonly vantages: readonly Vantage[] },
): Promise<string[]> => {
  if (network === undefined) return [];
  const problems = await Promise.all(vantages.map((vantage) => findProblem(network, vantage)));
  return problems.filter((problem) => problem !== null);
};

const listFileWarnings = async (
  network: StackNetwork | undefined,
  configs: readonly MonitoredConfig[],
): Promise<string[]> => {
  const results = await Promise.all(
    configs.map(async (config) => ({
      id: config.id,
      warnings: [...(await listUnreachable(network, config)), ...listConfigWarnings(config)],
    })),
  );
  return groupWarnings(results).map((warning) => `! ${warning}`);
};

/**
 * For `plan` and `apply`: prints the warnings about the file's vantages and durations.
 * @throws BatonError ConfigInvalid if the stack could never read one of their secrets.
 */
export const reviewVantages = async (
  {
    network,
    output,
  }: { readonly network?: StackNetwork; readonly output: { progress(line: string): void } },
  changes: readonly { readonly config: MonitoredConfig | undefined }[],
): Promise<void> => {
  const configs = changes.flatMap(({ config }) => config ?? []);
  for (const config of configs) requireParameters(config);
  for (const warning of await listFileWarnings(network, configs)) output.progress(warning);
};
