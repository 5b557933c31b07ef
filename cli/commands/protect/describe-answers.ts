import { z } from 'zod';
import { validatorConfig, type ChainConfig, type Vantage } from '../../../core/config/config.ts';
import { FieldError, type FieldPath } from '../../../core/config/field-error.ts';
import { getEndpointId, listVantageWarnings } from '../../../core/config/vantage.ts';
import { formatList } from '../../../core/format.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Discovery } from '../../../core/guard/discovery.ts';
import { readPath } from '../../../core/parse.ts';
import { listStopLossWarnings } from '../../../core/view/stop-loss.ts';
import type { Context } from '../../operations/context.ts';
import { toUniqueName, toVantages } from '../../operations/discovery/endpoint.ts';
import {
  draftNode,
  installFields,
  unitAnswer,
  type InstallAnswers,
} from '../../operations/draft/answers.ts';
import { supportsActiveActive } from '../../operations/draft/custody.ts';
import { mergeSettings, type GuardSettings } from '../../operations/draft/guard-settings.ts';
import { proposeWitness, type GuardSubject } from '../../operations/init/guard-prompts.ts';
import type { DraftNode } from '../../operations/init/node-prompts.ts';
import { minVantages, type Entry } from '../../operations/init/prompts.ts';
import { sshDestination } from '../../operations/ssh/host.ts';
import type { DescribeSource } from './describe-source.ts';
import {
  describeInspection,
  findOnlyUnit,
  inspectHost,
  listCandidates,
  noFindings,
  toKnownAnswers,
  type Findings,
  type OpenHost,
} from './describe-survey.ts';

/** Describes the nodes from an answers file. An answer overrides what a node shows. */

const nodeAnswer = draftNode.extend({
  ssh: sshDestination.optional(),
  unit: unitAnswer.optional(),
  // An absent value must stay absent, because its default depends on the machine.
  power: draftNode.shape.power.unwrap().optional(),
});
type NodeAnswer = z.infer<typeof nodeAnswer>;

export const describeAnswers = z.strictObject({
  /** The first is the holder, unless the machines show another. */
  nodes: z.array(nodeAnswer).min(1).optional(),
  /** Added to the vantages that the validator has. */
  vantages: z.array(z.url({ protocol: /^https?$/ })).optional(),
  mode: z.enum(['signer', 'keymanager']).optional(),
  custody: validatorConfig.shape.custody.unwrap().optional(),
  singleOperator: z.boolean().optional(),
  attest: z.boolean().optional(),
  ...installFields,
});
export type DescribeAnswers = z.infer<typeof describeAnswers> & {
  /** Starts the message with the file, line and column of the answer, or of its closest parent. */
  readonly placeError: (error: FieldError) => BatonError;
};

/** Of the errors in the drafted validators.yaml, only those in `nodes` surely come from an answer. */
export const rethrowAtAnswer = (answers: DescribeAnswers, error: unknown): never => {
  if (!(error instanceof FieldError)) throw error;
  const { code, message, fix, reason, field, path } = error;
  if (path[0] !== 'validators') throw answers.placeError(error);
  if (path[2] !== 'nodes') throw error;
  const parts = { fix, reason, field, path: path.slice(2) };
  throw answers.placeError(new FieldError(code, message, parts));
};

const refuse = (path: FieldPath, message: string, fix: string): FieldError =>
  new FieldError('InputInvalid', `${message}; nothing was written`, {
    path,
    field: path.join('.'),
    fix,
  });

const withMode = (entry: Entry, { mode }: DescribeAnswers): Entry => {
  if (mode === undefined) return entry;
  if (entry.chain.kind === 'ethereum') return { ...entry, chain: { ...entry.chain, mode } };
  const message = `mode is for Ethereum, not for ${entry.chain.kind}`;
  throw refuse(['mode'], message, 'Remove it from the answers file.');
};

const chooseCustody = ({ chain }: Entry, { custody }: DescribeAnswers): Pick<Entry, 'custody'> => {
  if (custody !== 'gate') return {};
  if (supportsActiveActive(chain)) return { custody };
  throw refuse(
    ['custody'],
    'custody is gate, which works only on CometBFT, and on Ethereum in mode signer',
    'Remove it from the answers file.',
  );
};

const addVantages = (entry: Entry, urls: readonly string[] = []): Vantage[] => {
  const vantages = [...entry.vantages];
  for (const { name, url } of urls.flatMap((given) => toVantages([given]))) {
    if (vantages.some((other) => getEndpointId(other.url) === getEndpointId(url))) continue;
    const taken = vantages.map((vantage) => vantage.name);
    vantages.push({ name: toUniqueName(name, taken, name), url });
  }
  if (vantages.length >= minVantages) return vantages;
  throw refuse(
    ['vantages'],
    `a failover needs ${minVantages} endpoints that agree, and ${entry.id} has ${vantages.length}`,
    'Add "vantages": ["https://…"] to the answers file, with an endpoint that is independent of the other one and of the nodes.',
  );
};

const toNode = (answer: NodeAnswer, index: number, found: Findings): DraftNode => {
  const { name, ssh: _ssh, unit: _unit, id: givenId, power: givenPower, ...given } = answer;
  const id = givenId ?? found.id;
  if (id === undefined) {
    throw refuse(
      ['nodes', index],
      `Baton could not find out the instance id of ${name}`,
      `In the answers file, give ${name} its "id", or an "ssh" destination that works.`,
    );
  }
  if (givenId !== undefined && typeof found.id === 'string' && givenId !== found.id) {
    throw refuse(
      ['nodes', index, 'id'],
      `the answers give ${name} the id ${givenId}, but SSH leads to ${found.id}`,
      'Correct its "id" or its "ssh" destination in the answers file.',
    );
  }
  const power = givenPower ?? (id?.startsWith('i-') === true && found.stopLoss?.disks !== 'erased');
  return { name, ...(id !== null && { id }), ...found.site, ...given, ...(power && { power }) };
};

/** Nobody can be asked, and a file that does not mention `power` has accepted no loss. */
const explainDefaultSwitch = ({ name, id, power }: DraftNode, { stopLoss }: Findings): string[] => {
  if (!id?.startsWith('i-') || stopLoss?.disks === 'none') return [];
  return [
    ...listStopLossWarnings([{ name, loss: stopLoss }]),
    power
      ? `  ${name} gets a power switch. If it has local disks that you need, remove its power: true from validators.yaml.`
      : `  So ${name} gets no power switch, and a failover needs other evidence if its machine is lost. To accept the loss, set power: true for it in validators.yaml.`,
  ];
};

const chooseUnit = (
  node: string,
  answers: DescribeAnswers,
  found: Discovery,
  chain: ChainConfig,
): string => {
  const own = answers.nodes?.find(({ name }) => name === node)?.unit;
  // An unrelated script that cannot be followed must not stop an unattended run.
  const unit = own ?? answers.unit ?? findOnlyUnit({ ...found, unreadUnits: [] }, chain);
  if (unit !== undefined) return unit;
  const candidates = listCandidates(found);
  throw refuse(
    ['unit'],
    found.units.length === 0
      ? `Baton could not find out the validator's systemd unit on ${node}`
      : `the validator's systemd unit on ${node} may be any of ${formatList(candidates)}`,
    `Add "unit" to the answers file, for all nodes or in the entry of ${node}.`,
  );
};

/** The fields of a guard's `chain` whose default is a placeholder, or too often wrong. */
const listRequiredFields = ({ kind, mode }: ChainConfig): string[] => {
  const keymanager = ['keymanager.url', 'keymanager.tokenFile', 'keymanager.keystoreDirs'];
  const fields: Readonly<Record<string, string[]>> = {
    ethereum: ['beacon', ...(mode === 'keymanager' ? keymanager : [])],
    near: ['publicKey', 'home'],
    polkadot: mode === 'insert-key' ? ['sessionKeys', 'babeKey'] : [],
    solana: ['command', 'ledger', 'spareKeypair', 'spareIdentity'],
    systemd: ['healthCommand', 'readinessCommand'],
  };
  return fields[kind] ?? [];
};

const requireFields = (node: string, chain: ChainConfig, settings: GuardSettings): void => {
  const missing = listRequiredFields(chain).filter(
    (field) => readPath(settings, field.split('.')) === undefined,
  );
  const [first] = missing;
  if (first === undefined) return;
  throw refuse(
    ['guards', node, ...first.split('.')],
    `Baton could not find out ${formatList(missing)} on ${node}`,
    `In the answers file, add the missing fields to "guards": {"${node}": {…}}, or to "guard" for all nodes.`,
  );
};

const toInstall = (
  node: string,
  subject: GuardSubject,
  answers: DescribeAnswers,
  found: Discovery,
): InstallAnswers => {
  const { chain, vantages } = subject;
  const known = toKnownAnswers(subject, found, chooseUnit(node, answers, found, chain));
  const witness = chain['mode'] === 'distinct-keys' ? proposeWitness(vantages) : undefined;
  const guard = mergeSettings({ ...(witness && { witness }), ...known.guard }, answers.guard);
  const own = answers.guards?.[node];
  requireFields(node, chain, mergeSettings(guard, own));
  return {
    unit: known.unit,
    companions: answers.companions,
    launches: answers.launches ?? known.launches,
    socket: answers.socket,
    feeRecipients: answers.feeRecipients ?? known.feeRecipients,
    guard,
    guards: own && { [node]: own },
  };
};

const requireNodes = ({ id }: Entry, { nodes, guards = {} }: DescribeAnswers): NodeAnswer[] => {
  if (nodes === undefined) {
    throw refuse(
      ['nodes'],
      `${id} has no nodes yet, and the answers name none`,
      'Add "nodes": [{"name": "amber"}, {"name": "birch"}] to the answers file, first the node that signs today.',
    );
  }
  const names = nodes.map(({ name }) => name);
  const stranger = Object.keys(guards).find((name) => !names.includes(name));
  if (stranger === undefined) return nodes;
  throw refuse(
    ['guards', stranger],
    `guards names ${stranger.slice(0, 80)}, which is not one of the nodes`,
    `Name one of these: ${names.join(', ')}`,
  );
};

export const createAnswersSource = (
  context: Context,
  answers: DescribeAnswers,
  openHost: OpenHost,
): DescribeSource => {
  const findings = new Map<string, Discovery>();
  const survey = async (node: string, chain: ChainConfig): Promise<Findings> => {
    const result = await inspectHost(context, openHost(node), chain);
    for (const line of describeInspection(node, result)) context.output.progress(line);
    const found = result instanceof BatonError ? noFindings : result;
    findings.set(node, found);
    return found;
  };
  return {
    withMode: (entry) => withMode(entry, answers),
    getMachines: async (entry) => {
      const given = requireNodes(entry, answers);
      const vantages = addVantages(entry, answers.vantages);
      for (const warning of listVantageWarnings({ vantages }))
        context.output.progress(`! ${warning}`);
      const nodes: DraftNode[] = [];
      for (const [index, answer] of given.entries()) {
        const found = await survey(answer.name, entry.chain);
        const node = toNode(answer, index, found);
        nodes.push(node);
        if (answer.power !== undefined) continue;
        for (const line of explainDefaultSwitch(node, found)) context.output.progress(line);
      }
      return { holder: nodes[0]?.name, nodes, vantages };
    },
    getCustody: async (entry) => chooseCustody(entry, answers),
    getInstall: async (node, subject) =>
      toInstall(node, subject, answers, findings.get(node) ?? (await survey(node, subject.chain))),
    isSingleOperator: async (isSingleElsewhere) => answers.singleOperator ?? isSingleElsewhere,
    acceptsAttestation: async () => answers.attest === true,
    findings,
  };
};
