import { getChain } from '../../../chains/registries/chains.ts';
import type { ChainConfig, NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { FieldError } from '../../../core/config/field-error.ts';
import { lossRemedy } from '../../../core/failover/readiness/machine-loss.ts';
import { parseFields } from '../../../core/config/parse-fields.ts';
import type { InitAnswers } from '../draft/answers.ts';
import { listUnprovableNodes } from '../draft/attestation.ts';
import type { Draft } from '../draft/file.ts';
import { proposeSocket, proposeUnit } from '../draft/guard-settings.ts';
import { findNetwork } from '../../../core/config/networks.ts';
import {
  buildNodeSteps,
  guardFilePath,
  listPlaceholders,
  listStages,
  type GuardStack,
  type NodeSteps,
  type Stage,
} from '../draft/next-steps.ts';

/** What follows from a draft: the guards' files, what is still wrong with them, and the next steps. */

export interface Summary {
  readonly config: ValidatorConfig;
  readonly nodes: NodeSteps[];
  readonly stages: readonly Stage[];
  readonly warnings: readonly string[];
}

interface Target {
  readonly file: string;
  readonly stack: GuardStack | undefined;
  readonly stackName: string;
}

/** @throws BatonError InputInvalid if the answers make a file that the guard would refuse. */
const parseGuardChain = (
  config: ValidatorConfig,
  { node, guard }: NodeSteps,
  { guards }: InitAnswers,
): ChainConfig => {
  try {
    return parseFields(getChain(config).node, guard['chain'], {
      what: 'guard',
      code: 'InputInvalid',
    });
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    const isOwn = String(error.path[0]) in (guards?.[node] ?? {});
    const path = [...(isOwn ? ['guards', node] : ['guard']), ...error.path];
    const message = `guard of ${node}: ${error.message}`;
    throw new FieldError(error.code, message, { path, field: path.join('.'), fix: error.fix });
  }
};

const reviewGuard = (
  config: ValidatorConfig,
  { node, steps }: { readonly node: NodeConfig; readonly steps: NodeSteps },
  { answers, file }: { readonly answers: InitAnswers; readonly file: string },
): string[] => {
  const placeholders = new Set(listPlaceholders(config, node, steps.guard));
  if (placeholders.size > 0) {
    return [
      `! In ${guardFilePath(file, config.id, node.name)}, replace ${[...placeholders].join(', ')}.`,
    ];
  }
  const chain = parseGuardChain(config, steps, answers);
  const warning = getChain(config).getWarning?.(chain);
  const { rpc } = chain;
  const answered = answers.guards?.[node.name]?.['rpc'] ?? answers.guard?.['rpc'];
  return [
    ...(warning ? [`! In the guard files, ${warning}`] : []),
    ...(typeof rpc === 'string' && answered === undefined
      ? [
          `The guard files assume that a node’s RPC is at ${rpc}. If it is not, change chain.rpc there.`,
        ]
      : []),
  ];
};

const reviewChainId = ({ chain: { kind, chainId } }: ValidatorConfig): string[] => {
  const network = findNetwork(chainId, kind);
  return network === undefined || network.chain['chainId'] === chainId
    ? []
    : [
        `! The chain id is ${String(chainId)}, but the network ${network.name} has ${String(network.chain['chainId'])}.`,
      ];
};

const reviewMachineLoss = (config: ValidatorConfig, added: readonly string[]): string[] => {
  const names = listUnprovableNodes(config).filter((name) => added.includes(name));
  if (names.length === 0) return [];
  return [
    `! If ${names.join(' or ')} is lost while it signs, ${config.id} stays down until that machine is back. ${lossRemedy}`,
  ];
};

/** @throws BatonError InputInvalid. */
export const summarize = (draft: Draft, answers: InitAnswers, target: Target): Summary => {
  const isJoining = 'node' in answers;
  const id = isJoining ? answers.node.validator : String(answers.validator['id']);
  const config = draft.file.validators.find((validator) => validator.id === id);
  if (!config) {
    throw new FieldError('InputInvalid', `${id} has no nodes; nothing was written`, {
      path: ['validator'],
      field: 'validator.nodes',
      fix: 'Give holder and nodes. A validator without nodes needs no init: see docs/reference/validators.md.',
    });
  }
  const added = config.nodes.filter(({ name }) => !isJoining || name === answers.node.name);
  const names = added.map(({ name }) => name);
  const stranger = Object.keys(answers.guards ?? {}).find((name) => !names.includes(name));
  if (stranger !== undefined) {
    throw new FieldError(
      'InputInvalid',
      `guards names ${stranger.slice(0, 80)}, which is not one of the new nodes`,
      {
        path: ['guards', stranger],
        field: 'guards',
        fix: `Name one of these: ${names.join(', ')}`,
      },
    );
  }
  const unit = answers.unit ?? proposeUnit(config.chain);
  const socket = answers.socket ?? (unit === undefined ? undefined : proposeSocket(unit));
  const install = { ...answers, unit, socket, stack: target.stack };
  const guards = added.map((node) => ({ node, steps: buildNodeSteps(config, node, install) }));
  const warnings = guards.flatMap((guard) =>
    reviewGuard(config, guard, { answers, file: target.file }),
  );
  const guessed =
    unit === answers.unit
      ? []
      : [`! The answers name no systemd unit, so the guard files use ${unit}. Check that name.`];
  return {
    config,
    nodes: guards.map(({ steps }) => steps),
    stages: listStages(config, {
      ...target,
      added: names,
      isJoining: names.length < config.nodes.length,
      singleOperator: !isJoining && answers.singleOperator === true,
    }),
    warnings: [
      ...new Set([
        ...reviewChainId(config),
        ...guessed,
        ...warnings,
        ...reviewMachineLoss(config, names),
      ]),
    ],
  };
};
