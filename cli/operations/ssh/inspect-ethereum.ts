import type { Client, ClientName } from '../../../chains/ethereum/node/clients/client.ts';
import {
  allRules,
  beaconOptions,
  listClients,
} from '../../../chains/ethereum/node/clients/find-client.ts';
import { posix } from 'node:path';
import { toKnownUrl, type ClientReader } from './inspect-clients.ts';
import { ifDefaultApplies, ifKnown, listSettings, type UnitCommand } from './inspect-output.ts';

/** What the settings of an Ethereum validator client show. */

/** Each list has the spellings of all five clients. */
const options = {
  beacon: [
    'beacon-nodes',
    'beacon-node',
    'beacon-rest-api-provider',
    'beacon-node-api-endpoint',
    'beacon-node-api-endpoints',
  ],
  feeRecipient: ['suggested-fee-recipient', 'validators-proposer-default-fee-recipient'],
  apiPort: ['http-port', 'grpc-gateway-port', 'keymanager-port'],
  tokenFile: ['http-token-path', 'keymanager-token-file', 'validator-api-bearer-file'],
};
/** These may give single keys another fee recipient. */
const proposerOptions = [
  'proposer-settings-file',
  'proposer-settings-url',
  'validators-proposer-config',
];
/** So may this file of Lighthouse, which the script can read. */
const definitionsFile = 'validators/validator_definitions.yml';

/** Where a validator client looks for its beacon node by default. Prysm's uses gRPC. */
const beaconPorts: Partial<Record<ClientName, string>> = {
  Lighthouse: '5052',
  Lodestar: '9596',
  Nimbus: '5052',
  Teku: '5051',
};
const prysmHttpPort = '3500';

interface FoundClient {
  readonly client: Client;
  /** From a flag, a variable or the configuration file. `$` if it is set but unknown. */
  readonly get: (names: readonly string[]) => string | undefined;
  /** The same, with the client's default. */
  readonly getOr: (names: readonly string[], fallback: string | undefined) => string | undefined;
}

const findClient = (command: UnitCommand): FoundClient | undefined => {
  const launch = { next: [command], running: [], gaps: [], files: [] };
  const [client] = listClients({ launch, home: undefined }, 'next');
  if (!client) return undefined;
  const file = client.settings.get(...(client.rules.file?.options ?? []));
  const get: FoundClient['get'] = (names) =>
    client.settings.get(...names) ?? listSettings(command, file, ...names)[0];
  const isFileUnread = file !== undefined && !command.files.has(file);
  const getOr: FoundClient['getOr'] = (names, fallback) =>
    get(names) ?? (isFileUnread ? undefined : ifDefaultApplies(command, fallback));
  return { client, get, getOr };
};

const findPrysmBeaconPort = (all: readonly UnitCommand[]): string | undefined => {
  const ports = all
    .flatMap((command) => findClient(command) ?? [])
    .filter(({ client }) => client.name === 'Prysm' && client.isBeaconNode)
    .map(({ getOr }) => getOr(options.apiPort, prysmHttpPort));
  return new Set(ports).size === 1 ? ports[0] : undefined;
};

const listFeeRecipients = (command: UnitCommand, { client, get }: FoundClient): string[] => {
  const definitions = posix.join(client.dataFolder.seen, definitionsFile);
  const fallback = get(options.feeRecipient);
  if (fallback === undefined || get(proposerOptions) !== undefined) return [];
  const all = [fallback, ...listSettings(command, definitions, ...options.feeRecipient)];
  return all.every(ifKnown) ? [...new Set(all)] : [];
};

export const ethereum: ClientReader = {
  query: {
    options: [
      ...Object.values(options).flat(),
      ...allRules.flatMap(({ dataOptions, file }) => [...dataOptions, ...(file?.options ?? [])]),
    ],
    markers: [
      ...allRules.flatMap(({ uniqueOptions }) => uniqueOptions),
      ...beaconOptions,
      ...proposerOptions,
    ].filter((name) => !Object.values(options).flat().includes(name)),
    words: [
      ...allRules.flatMap(({ subcommands }) => subcommands),
      ...['beacon-chain', 'accounts?', 'import', 'tech.pegasys.teku.Teku'],
      '[A-Za-z0-9_./@-]*/lodestar(.js)?',
    ],
    variables: ['(TEKU|LODESTAR|NIMBUS)_[A-Z_]*(NODES?|ENDPOINTS?|RECIPIENT|CONFIG|CONFIG_FILE)'],
    files: [definitionsFile],
  },
  read: (command, { mode }, all) => {
    const found = findClient(command);
    // Baton stops the unit, so one with a beacon node does not count.
    if (!found || found.client.isBeaconNode) return undefined;
    const { client, get, getOr } = found;
    const beacon = getOr(options.beacon, beaconPorts[client.name] ?? findPrysmBeaconPort(all));
    const recipients = listFeeRecipients(command, found);
    const isUsable = mode === 'keymanager' ? recipients.length === 1 : recipients.length > 0;
    const keymanager = {
      url: toKnownUrl(get(options.apiPort)),
      tokenFile: ifKnown(get(options.tokenFile)),
    };
    return {
      name: client.name,
      home: ifKnown(client.dataFolder.seen),
      guard: { beacon: toKnownUrl(beacon), ...(mode === 'keymanager' && { keymanager }) },
      feeRecipients: isUsable ? recipients : undefined,
    };
  },
};
