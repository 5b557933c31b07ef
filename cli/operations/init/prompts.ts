import { z } from 'zod';
import { registry } from '../../../chains/registries/chains.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import type {
  ChainConfig,
  MonitoredConfig,
  ValidatorConfig,
  Vantage,
} from '../../../core/config/config.ts';
import { listRoleApprovers, namesOperatorRole } from '../../../core/config/roles.ts';
import { parseDraftFile } from '../../../core/config/validators-file.ts';
import { BatonError } from '../../../core/errors.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { checkNetwork } from '../discovery/discover.ts';
import { toUniqueName, toVantages } from '../discovery/endpoint.ts';
import type { InitAnswers } from '../draft/answers.ts';
import { withAttestation } from '../draft/attestation.ts';
import { promptChain } from './chain-prompts.ts';
import { promptGuards, type GuardSubject } from './guard-prompts.ts';
import {
  printEndpointWarnings,
  promptLookup,
  splitUrls,
  type LookupDeps,
} from '../discovery/lookup.ts';
import {
  promptAnotherNode,
  promptNodes,
  type DraftNode,
  type KnownMachine,
} from './node-prompts.ts';
import { withOutagePolicy } from '../draft/outage-policy.ts';
import {
  promptAttestation,
  promptChoices,
  promptSingleOperator,
  type Choices,
} from './policy-prompts.ts';
import { prompt, promptUntilAccepted, promptUntilValid, type Terminal } from '../../io/prompt.ts';

/** The order of the questions of `baton init`. Each answer is validated before the next question. */

/** What the file holds already. */
export interface Fleet {
  readonly validators: readonly ValidatorConfig[];
  readonly monitored: readonly MonitoredConfig[];
  readonly groups?: unknown;
  /** A validator's entry as it is written, without defaults. */
  readonly readEntry: (id: string) => Entry;
  readonly readSibling: (config: ValidatorConfig) => GuardSubject['sibling'];
}

export interface PromptDeps {
  readonly lookup: LookupDeps;
  /** The stack's name, with which the names of its roles begin. */
  readonly stackName: string;
  readonly fleet: Fleet;
}

export interface Entry extends Choices {
  readonly id: string;
  readonly chain: ChainConfig;
  readonly vantages: readonly Vantage[];
}

export const minVantages = 2;

const proposeTiming = (chain: ChainConfig): Choices['timing'] => {
  // Solana's guard waits for quiet slots before it reports a stop.
  if (chain.kind === 'solana') return { stopMs: 5_000 };
  // Prysm encrypts its wallet again before it confirms that a key is deleted.
  if (chain.kind === 'ethereum' && chain['mode'] === 'keymanager') return { stopMs: 7_000 };
  return undefined;
};

/** An endpoint that does not respond may be one that only the stack can reach. */
const checkVantage = async (
  terminal: Terminal,
  deps: LookupDeps,
  chain: ChainConfig,
  vantage: Vantage,
): Promise<void> => {
  try {
    await checkNetwork(deps, chain, vantage);
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'EndpointUnreachable') throw error;
    terminal.print(
      `  ! ${endWithPeriod(error.message)} Baton keeps this endpoint. Type < to enter another.`,
    );
  }
};

const promptVantages = async (
  terminal: Terminal,
  deps: LookupDeps,
  entry: Entry,
): Promise<Vantage[]> => {
  const vantages = [...entry.vantages];
  if (vantages.length >= minVantages) return vantages;
  terminal.print(
    '\nA failover needs two endpoints that agree. They must be independent of each other and of the nodes.',
  );
  while (vantages.length < minVantages) {
    const added = await promptUntilAccepted(terminal, async () => {
      const line = await prompt(terminal, {
        field: 'vantages',
        text: vantages.length === 0 ? 'First RPC endpoint' : 'Second RPC endpoint',
        schema: z.string().min(1, 'expected a URL').max(5_000),
      });
      const urls = [...vantages.map(({ url }) => url), ...splitUrls(line)];
      const given = toVantages(urls).slice(vantages.length);
      // Without a first endpoint the operator works offline.
      if (entry.vantages.length > 0 && entry.chain.kind in deps.monitors) {
        await Promise.all(
          given.map((vantage) => checkVantage(terminal, deps, entry.chain, vantage)),
        );
      }
      return given;
    });
    const named = added.map(({ name, url }) => {
      const taken = vantages.map((vantage) => vantage.name);
      const vantage = { name: toUniqueName(name, taken, name), url };
      vantages.push(vantage);
      return vantage;
    });
    await printEndpointWarnings(terminal, deps, named);
  }
  return vantages;
};

const proposeChoices = (entry: Entry, approvers: string[] | undefined): Choices => {
  const { verdict } = entry.policy ?? {};
  const timing = { ...proposeTiming(entry.chain), ...entry.timing };
  return {
    policy: {
      mode: 'approve',
      ...entry.policy,
      ...(approvers && { approvers, quorum: 1 }),
      ...(verdict?.vantages === 1 && { verdict: { ...verdict, vantages: minVantages } }),
    },
    ...(Object.keys(timing).length > 0 && { timing }),
  };
};

/** No later answer could correct this. */
export const requireSignable = ({ id, chain }: Entry): void => {
  const withNodes = registry[chain.kind]?.withNodes;
  if (!withNodes || withNodes.config.safeParse(chain).success) return;
  const { message, field, fix } = withNodes.problem;
  throw new BatonError('InputInvalid', `${id}: ${message}`, { field, fix });
};

/** @throws BatonError if the entry with these fields would be invalid. */
export const checkEntry = ({ groups }: Fleet, entry: Entry, fields: object): ValidatorConfig => {
  const validators = [withOutagePolicy({ ...entry, ...fields })];
  const file = parseDraftFile({ version: 1, groups, validators }, registry);
  return file.validators[0] as ValidatorConfig;
};

export interface Machines {
  readonly holder: string | undefined;
  readonly nodes: readonly DraftNode[];
  readonly vantages: readonly Vantage[];
}

export const promptMachines = async (
  terminal: Terminal,
  { lookup, fleet }: PromptDeps,
  entry: Entry,
  inspect?: (name: string) => Promise<KnownMachine>,
): Promise<Machines> => {
  const vantages = await promptVantages(terminal, lookup, entry);
  return promptUntilValid(
    terminal,
    async () => {
      const nodes = await promptNodes(terminal, lookup, inspect);
      return { holder: nodes[0]?.name, nodes, vantages };
    },
    (machines) => checkEntry(fleet, entry, { ...machines, policy: { mode: 'watch' } }),
  );
};

/** The two choices of a policy that have no safe default. */
export interface ApprovalSource {
  readonly isSingleOperator: (isSingleElsewhere: boolean) => Promise<boolean>;
  readonly acceptsAttestation: (config: ValidatorConfig) => Promise<boolean>;
}

export const promptApproval = (terminal: Terminal): ApprovalSource => ({
  isSingleOperator: (isSingleElsewhere) => promptSingleOperator(terminal, isSingleElsewhere),
  acceptsAttestation: (config) => promptAttestation(terminal, config),
});

export const choosePolicy = async (
  source: ApprovalSource,
  { stackName, fleet }: PromptDeps,
  entry: Entry,
  machines: Machines,
): Promise<{ readonly proposed: Choices; readonly singleOperator: boolean }> => {
  const hasApprovers = (entry.policy?.approvers ?? []).length > 0;
  const singleOperator =
    !hasApprovers &&
    (await source.isSingleOperator(
      fleet.validators.some(({ policy }) => namesOperatorRole(policy.approvers, stackName)),
    ));
  const ofRole = listRoleApprovers(stackName, singleOperator ? 'operator' : 'approver');
  const proposed = proposeChoices(entry, hasApprovers ? undefined : ofRole);
  // The rest of the policy is left out, because the next questions can still correct it.
  const { approvers, quorum, evidence, assumptions } = proposed.policy ?? {};
  const proofs = { approvers, quorum, assumptions, ...(evidence && { evidence }) };
  const config = checkEntry(fleet, entry, { ...machines, policy: { ...proofs, mode: 'watch' } });
  if (await source.acceptsAttestation(config)) {
    proposed.policy = withAttestation(proposed.policy, config.policy);
  }
  return { proposed, singleOperator };
};

/** Everything that a validator with a chain still needs for failover. */
const promptProtection = async (
  terminal: Terminal,
  deps: PromptDeps,
  entry: Entry,
): Promise<InitAnswers> => {
  requireSignable(entry);
  const { id, chain } = entry;
  const machines = await promptMachines(terminal, deps, entry);
  const { vantages, nodes } = machines;
  const names = nodes.map(({ name }) => name);
  const install = await promptGuards(terminal, deps.lookup, { chain, vantages, names });
  const approval = promptApproval(terminal);
  const { proposed, singleOperator } = await choosePolicy(approval, deps, entry, machines);
  const choices = await promptChoices(terminal, { chain, proposed }, (given) =>
    checkEntry(deps.fleet, entry, { ...machines, ...given }),
  );
  return { validator: { id, chain, ...machines, ...choices }, ...install, singleOperator };
};

const promptNodeFor = async (
  terminal: Terminal,
  { lookup, fleet }: PromptDeps,
  config: ValidatorConfig,
): Promise<InitAnswers> => {
  const { id, chain, vantages, nodes } = config;
  const withNode = (given: DraftNode): ValidatorConfig => {
    const validators = [{ ...config, nodes: [...nodes, given] }];
    return parseDraftFile({ version: 1, validators }, registry).validators[0] as ValidatorConfig;
  };
  const node = await promptUntilValid(
    terminal,
    () => promptAnotherNode(terminal, lookup, nodes),
    withNode,
  );
  const attest = await promptAttestation(terminal, withNode(node));
  const sibling = fleet.readSibling(config);
  const subject = { chain, vantages, names: [node.name], sibling };
  return {
    node: { ...node, validator: id },
    attest,
    ...(await promptGuards(terminal, lookup, subject)),
  };
};

const promptFor = async (
  terminal: Terminal,
  deps: PromptDeps,
  id: string,
): Promise<InitAnswers> => {
  const config = deps.fleet.validators.find((known) => known.id === id);
  if (config) return promptNodeFor(terminal, deps, config);
  return promptProtection(terminal, deps, deps.fleet.readEntry(id));
};

const listKeys = (chain: ChainConfig): readonly string[] =>
  (registry[chain.kind]?.listKeys(chain) ?? []).map((key) => canonicalJson([chain.kind, key]));

const promptNewValidator = async (terminal: Terminal, deps: PromptDeps): Promise<InitAnswers> => {
  const known = [...deps.fleet.validators, ...deps.fleet.monitored];
  const ids = known.map(({ id }) => String(id));
  const [found] = await promptLookup(terminal, deps.lookup, {
    ifSkipped: 'Press Enter to work offline, or for any other daemon.',
  });
  const chain = found?.chain ?? (await promptChain(terminal));
  const keys = new Set(listKeys(chain));
  const same = known.find((config) => listKeys(config.chain).some((key) => keys.has(key)));
  if (same) {
    terminal.print(
      `  This validator is already in the file as ${same.id}, so the nodes are added to that entry.`,
    );
    return promptFor(terminal, deps, same.id);
  }
  const id = await prompt(terminal, {
    field: 'id',
    help: 'Commands and alerts name the validator by this id.',
    text: 'Id of the validator',
    schema: validatorId.refine((given) => !ids.includes(given), 'it is already in the file'),
    fallback: found && toUniqueName(found.id, ids, found.id),
  });
  const entry = { id, chain, vantages: found?.vantages ?? [] };
  return promptProtection(terminal, deps, entry);
};

/** @throws BatonError InputInvalid after twenty invalid answers to one prompt. */
export const promptAnswers = async (terminal: Terminal, deps: PromptDeps): Promise<InitAnswers> => {
  const { validators, monitored } = deps.fleet;
  const ids = [...monitored, ...validators].map(({ id }) => String(id));
  if (ids.length === 0) return promptNewValidator(terminal, deps);
  const another = ids.includes('new') ? '+' : 'new';
  const shown = `${ids.slice(0, 20).join(', ')}${ids.length > 20 ? ' and others' : ''}`;
  const id = await prompt(terminal, {
    field: 'validator',
    help: `The file lists ${shown}. To add another validator instead, type ${another}.`,
    text: 'Add nodes to',
    schema: z.enum([...ids, another], `expected ${another}, or one of ${shown}`),
    fallback: monitored[0]?.id ?? (ids.length === 1 ? ids[0] : undefined),
  });
  return id === another ? promptNewValidator(terminal, deps) : promptFor(terminal, deps, id);
};
