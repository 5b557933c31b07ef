import { registry } from '../../chains/registry.ts';
import { readValidatorsText, parseYaml } from '../shared/yaml.ts';
import type { Policy } from '../../core/config/config.ts';
import { parseDraftFile } from '../../core/config/validators-file.ts';
import { BatonError } from '../../core/errors.ts';
import { approverEntries } from '../../local/slack/people.ts';

/**
 * What the local cloud takes from an operator's file. Addresses, keys and machine ids stay out, so
 * it can reach nothing real.
 */

export interface WantedValidator {
  readonly id: string;
  readonly chain: 'ticker' | 'cometbft';
  readonly custody: 'release' | 'gate';
  readonly holder: string;
  readonly nodes: readonly { readonly name: string; readonly power: boolean }[];
  readonly policy: Partial<Policy>;
}

/** Each node is three processes. */
const mostNodes = 12;
/** alex and sam. */
const mostQuorum = 2;
const reason = 'Machines, people and Slack are all on this one computer.';

const localPolicy = (
  of: Pick<Policy, 'mode' | 'quorum' | 'evidence' | 'approvalMs'>,
): Partial<Policy> => ({
  ...of,
  approvers: ['role/baton-approver', ...approverEntries],
  assumptions: { lapsed: reason, attested: reason, slack: reason },
  maxLag: 12,
  maxPerDay: 100,
  minDiskFreeBytes: 1_000_000,
  haltAfterMs: 10_000,
});

/** Nobody can cut the power of hub-2's nodes, so a frozen one needs an attestation. */
const usualFleet = (chain: WantedValidator['chain']): WantedValidator[] => {
  const policy = localPolicy({
    mode: 'approve',
    quorum: 1,
    evidence: ['relinquished', 'stopped', 'powered-off', 'attested'],
    approvalMs: 900_000,
  });
  const nodes = (names: string[], power: boolean): WantedValidator['nodes'] =>
    names.map((name) => ({ name, power }));
  return [
    {
      id: 'hub-1',
      chain,
      custody: 'release',
      holder: 'amber',
      nodes: nodes(['amber', 'birch'], true),
      policy,
    },
    {
      id: 'hub-2',
      chain: 'ticker',
      custody: 'release',
      holder: 'cedar',
      nodes: nodes(['cedar', 'dogwood'], false),
      policy,
    },
  ];
};

/**
 * @param tell gets each setting that cannot be kept here.
 * @throws BatonError as `apply` would, or InputInvalid for too many nodes.
 */
export const wantedFleet = async (
  of: { readonly file?: string; readonly chain: WantedValidator['chain'] },
  tell: (line: string) => void,
): Promise<WantedValidator[]> => {
  const { file } = of;
  if (file === undefined) return usualFleet(of.chain);
  const { validators } = parseDraftFile(parseYaml(await readValidatorsText(file), file), registry);
  const tooMany = (message: string): BatonError =>
    new BatonError('InputInvalid', message, {
      field: '--file',
      fix: 'Practise with a copy of the file that has fewer.',
    });
  const count = validators.flatMap(({ nodes }) => nodes).length;
  if (count > mostNodes) {
    throw tooMany(`${file} has ${count} nodes, and one machine runs at most ${mostNodes}`);
  }

  return validators.map(({ id, custody, holder, nodes, policy }, index) => {
    const chain = index === 0 ? of.chain : 'ticker';
    if (chain === 'cometbft' && nodes.length > 2) {
      throw tooMany(`${id} has ${nodes.length} nodes, and the local CometBFT chain has room for 2`);
    }
    const kept = <T extends string | number>(field: string, wanted: T, here: T): T => {
      if (wanted !== here) tell(`${id}: ${field} is ${here} here, not ${wanted}.`);
      return here;
    };
    // The ticker's daemon signs by itself: it has no arbiter, and no lapse proves anything.
    const possible = policy.evidence.filter((kind) => chain === 'cometbft' || kind !== 'lapsed');
    const evidence: Policy['evidence'] = possible.length > 0 ? possible : ['relinquished'];
    kept('evidence', policy.evidence.join(), evidence.join());
    kept('onControlPlaneLoss', policy.onControlPlaneLoss, 'stop');
    const mode = kept('mode', policy.mode, policy.mode === 'auto' ? 'approve' : policy.mode);
    const quorum = kept('quorum', policy.quorum, Math.min(policy.quorum, mostQuorum));
    return {
      id,
      chain,
      holder,
      custody: kept('custody', custody, chain === 'cometbft' ? custody : 'release'),
      nodes: nodes.map(({ name, power }) => ({ name, power: power !== false })),
      policy: localPolicy({ mode, quorum, evidence, approvalMs: policy.approvalMs }),
    };
  });
};
