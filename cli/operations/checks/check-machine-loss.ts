import type { NodeConfig } from '../../../core/config/config.ts';
import { getLossProof, lossRemedy, type LossProof } from '../../../core/failover/readiness/machine-loss.ts';
import { describeUnconfirmed } from '../../../core/config/power.ts';
import type { FenceFacts } from '../../../core/failover/readiness/proof-outlook.ts';
import type { ValidatorState } from '../../../core/failover/readiness/validator-state.ts';
import { diagnose, ok, type Diagnosis, type Finding } from './finding.ts';

/** What happens to a validator if the machine on which it signs stops responding for good. */

export const machineLossCheck = 'machine-loss';

type State = Pick<ValidatorState, 'config' | 'confirmedSwitches'>;
type Tests = FenceFacts['tests'];
type Outcome = LossProof | 'untested' | 'nothing';

const descriptions: Readonly<Record<Outcome, string>> = {
  'powered-off': 'Baton cuts its power and moves the key',
  untested: 'the key moves if its power switch works, which no test has shown',
  lapsed: 'Baton moves the key once its lease has lapsed',
  attested: 'Baton pages, and moves the key once an approver attests that it is off',
  nothing: 'nothing can prove that it has stopped, so the validator stays down until it is back',
};

const getOutcome = (
  { config, confirmedSwitches }: State,
  node: NodeConfig,
  tests: Tests,
): Outcome => {
  const proof = getLossProof(config.policy, node, confirmedSwitches);
  if (proof !== 'powered-off') return proof ?? 'nothing';
  const code = tests.find((test) => test.node === node.id && test.kind === proof)?.code;
  if (code === undefined) return 'untested';
  // The switch has been confirmed since that test.
  if (code === 'works' || code === 'PowerUnconfirmed') return proof;
  return getLossProof(config.policy, { ...node, power: false }, []) ?? 'nothing';
};

const describeConditions = ({ config: { nodes, policy } }: State): string[] => {
  if (nodes.length === 1) return ['It has no standby, so a move needs baton recover.'];
  if (policy.mode === 'watch') return ['In mode watch, a move needs baton failover.'];
  return policy.mode === 'approve' ? ['A move needs an approval first.'] : [];
};

const adviseProof = ({ config, confirmedSwitches }: State, node: NodeConfig): string => {
  const { id, policy } = config;
  const awaitsCut =
    getLossProof(policy, node, [node.id]) !== getLossProof(policy, node, confirmedSwitches);
  return awaitsCut ? describeUnconfirmed(id, node.name) : lossRemedy;
};

const diagnoseLoss = (state: State, tests: Tests): Diagnosis => {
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
  const [exposed] = groups.get('nothing') ?? [];
  if (exposed) return diagnose('warn', outcomes.join(' '), adviseProof(state, exposed));
  const message = [...outcomes, ...describeConditions(state)].join(' ');
  return groups.has('untested')
    ? diagnose('unchecked', message, `baton fence-test ${id}`)
    : ok(message);
};

/** It covers the standbys too, because each may be the holder after the next move. */
export const checkMachineLoss = (state: State, tests: Tests): Finding => ({
  check: machineLossCheck,
  validator: state.config.id,
  node: null,
  ...diagnoseLoss(state, tests),
});
