import type { NodeConfig } from '../../../core/config/config.ts';
import {
  explainMissingLapse,
  getLossProof,
  lossRemedy,
  type LossFacts,
  type LossProof,
} from '../../../core/failover/readiness/machine-loss.ts';
import { describeUnconfirmed } from '../../../core/config/power.ts';
import type { FenceFacts } from '../../../core/failover/readiness/proof-outlook.ts';
import { replaceIdsWithNames } from '../../../core/format.ts';
import { diagnose, ok, type Diagnosis, type Finding } from './finding.ts';

/** What happens to a validator if the machine on which it signs stops responding for good. */

export const machineLossCheck = 'machine-loss';

type Tests = FenceFacts['tests'];
type Outcome = LossProof | 'untested' | 'nothing';

const descriptions: Readonly<Record<Outcome, string>> = {
  'powered-off': 'Baton cuts its power and moves the key',
  untested: 'the key moves if its power switch works, which no test has shown',
  lapsed: 'Baton moves the key once its lease has lapsed',
  attested: 'Baton pages, and moves the key once an approver attests that it is off',
  nothing: 'nothing can prove that it has stopped, so the validator stays down until it is back',
};

const getOutcome = (state: LossFacts, node: NodeConfig, tests: Tests): Outcome => {
  const proof = getLossProof(state, node.id);
  if (proof !== 'powered-off') return proof ?? 'nothing';
  const code = tests.find((test) => test.node === node.id && test.kind === proof)?.code;
  if (code === undefined) return 'untested';
  // The switch has been confirmed since that test.
  if (code === 'works' || code === 'PowerUnconfirmed') return proof;
  return getLossProof({ ...state, brokenSwitches: [node.id] }, node.id) ?? 'nothing';
};

const describeConditions = ({ config: { nodes, policy } }: LossFacts): string[] => {
  if (nodes.length === 1) return ['It has no standby, so a move needs baton recover.'];
  if (policy.mode === 'watch') return ['In mode watch, a move needs baton failover.'];
  return policy.mode === 'approve' ? ['A move needs an approval first.'] : [];
};

const describeMissingLapse = (state: LossFacts, node: NodeConfig): string[] => {
  const reason = explainMissingLapse(state, node.id);
  return reason
    ? [`A lapse of ${node.name} would not count: ${replaceIdsWithNames(state, reason)}.`]
    : [];
};

const adviseProof = (state: LossFacts, node: NodeConfig): string => {
  const awaitsCut =
    getLossProof({ ...state, confirmedSwitches: [node.id] }, node.id) !==
    getLossProof(state, node.id);
  return awaitsCut
    ? describeUnconfirmed(state.config.id, node.name)
    : `${lossRemedy} Then: baton apply validators.yaml`;
};

const diagnoseLoss = (state: LossFacts, tests: Tests): Diagnosis => {
  const { id, custody, nodes } = state.config;
  if (custody === 'gate') {
    return nodes.length > 1
      ? ok('If a machine is lost, the other members keep signing.')
      : diagnose('warn', 'If its only member is lost, nothing signs.', 'baton init --add');
  }
  const groups = Map.groupBy(nodes, (node) => getOutcome(state, node, tests));
  const outcomes = [...groups].map(
    ([outcome, members]) =>
      `If ${members.map(({ name }) => name).join(' or ')} is lost while it signs, ${descriptions[outcome]}.`,
  );
  outcomes.push(...nodes.flatMap((node) => describeMissingLapse(state, node)));
  const [exposed] = groups.get('nothing') ?? [];
  if (exposed) return diagnose('warn', outcomes.join(' '), adviseProof(state, exposed));
  const message = [...outcomes, ...describeConditions(state)].join(' ');
  return groups.has('untested')
    ? diagnose('unchecked', message, `baton fence-test ${id}`)
    : ok(message);
};

/** It covers the standbys too, because each may be the holder after the next move. */
export const checkMachineLoss = (state: LossFacts, tests: Tests): Finding => ({
  check: machineLossCheck,
  validator: state.config.id,
  node: null,
  ...diagnoseLoss(state, tests),
});
