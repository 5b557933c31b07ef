import {
  type FailoverPrediction,
  type PredictionState,
  predictFailover,
} from '../../../core/failover/assess/predict.ts';
import type { ValidatorState } from '../../../core/failover/readiness/validator-state.ts';
import { diagnose, ok, type Diagnosis, type Finding } from './finding.ts';
import type { FenceFacts } from '../../../core/failover/readiness/proof-outlook.ts';
import { lacksOnlyActiveKeys } from '../../../core/failover/readiness/standby.ts';

/** An operator has caused the obstacle on purpose, or it ends by itself. */
const isIntended = (state: ValidatorState, { code }: FailoverPrediction): boolean =>
  code === 'Paused' ||
  code === 'ClaimRunning' ||
  (code === 'CandidateNotReady' &&
    (lacksOnlyActiveKeys(state) ||
      state.config.nodes.every(
        ({ id }) => id === state.lease?.holder || state.drains?.[id] !== undefined,
      )));

const diagnosePrediction = (state: ValidatorState, prediction: FailoverPrediction): Diagnosis => {
  const { answer, message, code } = prediction;
  if (answer === 'yes') return ok(message);
  const { id } = state.config;
  const details =
    code === 'CandidateNotReady' ? `baton explain gates ${id}` : `baton fence-test ${id}`;
  const next =
    prediction.next === `baton doctor ${id}` ? details : (prediction.next ?? `baton status ${id}`);
  if (answer === 'unknown') return diagnose('unknown', message, next);
  return diagnose(isIntended(state, prediction) ? 'warn' : 'fail', message, next);
};

/** The answer of Assess, for a validator whose key can move. The other checks give the details. */
export const checkFailover = (state: PredictionState, fences: FenceFacts): Finding[] => {
  const { id: validator, custody, nodes } = state.config;
  if (custody === 'gate' || nodes.length < 2) return [];
  const diagnosis = diagnosePrediction(state, predictFailover(state, fences));
  return [{ check: 'failover', validator, node: null, ...diagnosis }];
};
