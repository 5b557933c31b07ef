import {
  describeFacts,
  failedFenceAdvice,
  formatFenceCommand,
  stoppedClientWarning,
} from '../approvals/attestation.ts';
import { noPowerCut, type RequestText } from '../request-text.ts';
import { nodeLabel, nodeName, type ValidatorConfig } from '../config/config.ts';
import { findNodePower } from '../config/power.ts';
import { describeLoweringRisk } from '../failover/lower-floor.ts';
import { needsProof, type Plan } from '../failover/plan.ts';
import { endWithPeriod, pluralize } from '../format.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { NodeId, Term } from '../safety/ids.ts';

/** The text of a request about one validator. `batch.ts` has that of a list of moves. */

const describeCause = (config: ValidatorConfig, plan: Plan): string => {
  const { kind, by } = plan.cause;
  const reason = endWithPeriod(plan.cause.reason);
  switch (kind) {
    case 'operator':
      return `${getPrincipalName(by)} requested ${plan.lower ? 'a lower watermark' : `a ${plan.kind}`}: ${reason}`;
    case 'alarm':
      return `The alarm ${by} fired: ${reason}`;
    case 'drill':
      return reason;
    case 'verdict':
    case 'distress':
      return plan.resumes
        ? reason
        : `${plan.validator} is not signing on ${nodeName(config, plan.holder)}. ${reason}`;
  }
};

const canCutPower = (config: ValidatorConfig, plan: Plan, node: NodeId): boolean =>
  plan.accepts.includes('powered-off') && findNodePower(config, node) !== null;

const describeWayBack = (config: ValidatorConfig, plan: Plan): string => {
  const how = canCutPower(config, plan, plan.candidate) ? ', by a power cut if need be,' : '';
  return `If ${nodeName(config, plan.candidate)} fails to take over, Baton stops it${how} and returns to ${nodeName(config, plan.holder)}.`;
};

const describeEffect = (config: ValidatorConfig, plan: Plan): string => {
  const { validator } = plan;
  const holder = nodeName(config, plan.holder);
  const candidate = nodeName(config, plan.candidate);
  if (plan.lower) return `Baton lets ${holder} sign for ${validator} from a lower watermark.`;
  if (plan.candidate === plan.holder) {
    return plan.fencesHolder
      ? `Baton stops ${holder}, then gives it the key of ${validator} again.`
      : `Baton gives ${holder} the key of ${validator} again, in a new term.`;
  }
  const move = needsProof(plan)
    ? `Baton stops ${holder}, then lets ${candidate} sign for ${validator}.`
    : `Baton lets ${candidate} sign for ${validator}, because ${holder} has stopped.`;
  return [
    move,
    plan.lastResort && `The machine of ${candidate} is being drained.`,
    plan.wayBack && describeWayBack(config, plan),
  ]
    .filter(Boolean)
    .join(' ');
};

/** The count comes first, so that a shortened line still shows how many validators stop. */
export const describeNeighbours = (neighbours: readonly string[]): string =>
  neighbours.length === 1
    ? `That also stops ${neighbours.join()}.`
    : `That also stops ${pluralize(neighbours.length, 'other validator')}: ${neighbours.join(', ')}.`;

/** Hetzner's switch is a button, and its state is shown late. */
export const withPanelWarning = (text: string, config: ValidatorConfig, node: NodeId): string =>
  findNodePower(config, node)?.kind === 'hetzner-robot'
    ? `${text} Do not turn it off in Hetzner's panel: Baton's order would start it again.`
    : text;

const describePowerCut = (config: ValidatorConfig, plan: Plan): string => {
  if (!needsProof(plan) || !canCutPower(config, plan, plan.holder)) return noPowerCut;
  const machine = nodeLabel(config, plan.holder);
  const hasGentlerFence = plan.accepts.includes('relinquished') || plan.accepts.includes('stopped');
  const cut = hasGentlerFence
    ? `Baton powers off ${machine} if it does not confirm the stop.`
    : `Baton powers off ${machine}.`;
  const text = plan.neighbours ? `${cut} ${describeNeighbours(plan.neighbours)}` : cut;
  return withPanelWarning(text, config, plan.holder);
};

/** @param missed what a planned move may miss. */
export const describePlanRequest = (
  config: ValidatorConfig,
  plan: Plan,
  missed: string | null,
): RequestText => ({
  cause: describeCause(config, plan),
  effect: describeEffect(config, plan),
  powerCut: describePowerCut(config, plan),
  risk: plan.lower
    ? describeLoweringRisk(plan.lower)
    : [...(plan.overrides ?? []).map(({ message }) => message), missed].filter(Boolean).join(' ') ||
      undefined,
});

/** The fence has begun, and only a power cut that stops other validators can complete it. */
export const describePowerCutRequest = (
  config: ValidatorConfig,
  plan: Plan,
  { node, neighbours }: { readonly node: NodeId; readonly neighbours: readonly string[] },
): RequestText => ({
  cause: `Baton has no proof that ${nodeName(config, node)} has stopped signing for ${plan.validator}, and other validators share its machine.`,
  effect: `Baton cuts the power, then lets ${nodeName(config, plan.candidate)} sign for ${plan.validator}.`,
  powerCut: withPanelWarning(
    `Baton powers off ${nodeLabel(config, node)}. ${describeNeighbours(neighbours)}`,
    config,
    node,
  ),
});

/** `parseAttestedNode` finds the node's name in this text, before its id. */
export const describeAttestationRequest = (
  config: ValidatorConfig,
  plan: Plan,
  { node, term }: { readonly node: NodeId; readonly term: Term },
): RequestText => ({
  cause: `Baton has no proof that ${nodeLabel(config, node)} has stopped signing for ${plan.validator}.`,
  effect: `You attest that ${describeFacts(nodeName(config, node))}. ${stoppedClientWarning} ${failedFenceAdvice} Baton then lets ${nodeName(config, plan.candidate)} sign.`,
  fence: formatFenceCommand({ validator: plan.validator, node, term }),
});
