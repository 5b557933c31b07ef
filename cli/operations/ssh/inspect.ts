import { getProgramName } from '../../../chains/shared/node/client-search.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { accountId, regionName, type NamedSite } from '../../../core/config/site.ts';
import { nodeId } from '../../../core/safety/ids.ts';
import type { GuardSettings } from '../draft/guard-settings.ts';
import type { SshHost } from './host.ts';
import {
  cometbft,
  near,
  polkadot,
  solana,
  type ClientFindings,
  type ClientReader,
} from './inspect-clients.ts';
import { ethereum } from './inspect-ethereum.ts';
import { parseScriptOutput, type ScriptOutput, type UnitCommand } from './inspect-output.ts';
import { buildInspectScript } from './inspect-script.ts';

/** Finds out over SSH which machine a node is, and how it runs the chain's client. */

export interface FoundUnit extends ClientFindings {
  readonly unit: string;
  readonly user: string;
  readonly isRunning: boolean;
}

export interface NodeFindings {
  /** Null for a machine that AWS does not know yet, and undefined if its files do not tell. */
  readonly id: string | null | undefined;
  /** Undefined if its files name no Region. */
  readonly site: NamedSite | undefined;
  /** Each unit that runs a client of the chain, or would. */
  readonly units: readonly FoundUnit[];
}

const readers: Readonly<Record<string, ClientReader>> = {
  cometbft,
  ethereum,
  near,
  polkadot,
  solana,
};

const containerRuntime = /^(docker|podman|nerdctl)/;

const identifyMachine = (facts: ScriptOutput['machine']): Omit<NodeFindings, 'units'> => {
  const readId = (tag: string): string | undefined => nodeId.safeParse(facts.get(tag)).data;
  const readSite = (regionTag: string, account?: string): NamedSite | undefined => {
    const region = regionName.safeParse(facts.get(regionTag)).data;
    return region === undefined ? undefined : { region, ...(account && { account }) };
  };
  // The SSM agent prefers its registration, also on EC2.
  const registered = readId('ssm-id');
  if (registered !== undefined) return { id: registered, site: readSite('ssm-region') };
  // Other clouds also give ids of the form i-…, so an id alone proves nothing.
  const isEc2 =
    facts.get('vendor') === 'Amazon EC2' ||
    facts.get('firmware')?.endsWith('.amazon') === true ||
    facts.get('cloud')?.startsWith('aws') === true;
  if (!isEc2) return { id: null, site: {} };
  return {
    // cloud-init's file may be that of the instance from which the image was made.
    id: readId('asset-tag') ?? readId('instance-id'),
    site: readSite('region', accountId.safeParse(facts.get('account')).data),
  };
};

const omitUnknown = (settings: GuardSettings): GuardSettings =>
  Object.fromEntries(
    Object.entries(settings)
      .filter(([, value]) => value !== undefined)
      .map(([field, value]) => [field, isRecord(value) ? omitUnknown(value) : value]),
  );

/** A launcher such as Cosmovisor comes before its client, so the last command of a unit counts. */
const listUnits = (commands: readonly UnitCommand[], chain: ChainConfig): FoundUnit[] => {
  const units = new Map<string, FoundUnit>();
  for (const command of commands) {
    const { unit, user, isRunning } = command;
    // The paths and ports in a container's command are not the machine's.
    if (containerRuntime.test(getProgramName(command))) continue;
    const client = readers[chain.kind]?.read(command, chain, commands);
    if (!client || (units.get(unit)?.isRunning && !isRunning)) continue;
    units.set(unit, { ...client, guard: omitUnknown(client.guard), unit, user, isRunning });
  }
  return [...units.values()];
};

/** Changes nothing, and transfers no secret. @throws BatonError SetupFailed. */
export const inspectNode = async (host: SshHost, chain: ChainConfig): Promise<NodeFindings> => {
  const script = buildInspectScript(readers[chain.kind]?.query);
  const output = await host.run(script, { action: 'inspecting the machine' });
  const { machine, commands } = parseScriptOutput(output.toString());
  return { ...identifyMachine(machine), units: listUnits(commands, chain) };
};
