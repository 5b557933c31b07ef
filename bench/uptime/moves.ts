import type { ServiceName } from '../../test/safety/sim/faults/service-outages.ts';
import { daemonCrash, guardCrash, machineLost, reset, returnsAfterCut } from './machine-faults.ts';
import { services, toOutageId } from './outages.ts';
import type { Role, Stage, UptimeEvent } from './stage.ts';

/**
 * Every fault at every step of a move.
 *
 * A planned move is no fault. A fault that is there before the move takes the term counts as one,
 * because Baton can see it and leave the holder signing. A fault that begins in the seconds after
 * that is a coincidence of two events. After a crash, every further fault is the second.
 */

/** `start` is shortly before the move begins. The others are states of the workflow. */
const stepsBeforeTerm = ['start', 'RequestApproval', 'CheckRelease', 'TakeTerm'];
const stepsAfterTerm = ['Fence', 'ReleaseKey', 'Verify', 'Settle', 'Rejoin'];

/** Longer than the workflow's own retries. */
const outageMs = 90_000;
const leadMs = 10_000;

interface Disturbance {
  readonly id: string;
  readonly title: string;
  readonly inject: (stage: Stage) => () => void;
  /** Why a planned move that has taken the term suffers from it. */
  readonly reason?: string | undefined;
}

const needsService =
  'The holder has given up the key, and no node gets it without DynamoDB, KMS, Lambda and Step Functions.';
const needsVantages = "The release retries for some seconds to read the chain's head.";
const needsNewHolder =
  'The key has left the old holder, and returns only when the new one is fenced.';
const passesCheck = 'A service that browns out can pass the check, and then fail the release.';

const explainOutage = (service: ServiceName): string | undefined => {
  if (service.startsWith('vantage')) return needsVantages;
  return ['dynamo', 'kms', 'lambda', 'sfn'].includes(service) ? needsService : undefined;
};

const toOutages = (service: ServiceName): Disturbance[] =>
  (['down', 'brownout'] as const).map((kind) => ({
    id: toOutageId(service, kind),
    title: 'a service or vantage fails for 90 s',
    inject: (stage) => () => stage.takeAway(service, outageMs, kind),
    reason: explainOutage(service),
  }));

const explainHolderFault = (fault: typeof reset): string | undefined =>
  fault === reset ? returnsAfterCut : undefined;

const describeCrash = (role: Role, fault: typeof reset): string => {
  const node = role === 'holder' ? 'old holder' : role;
  return fault === machineLost ? `the ${node} is lost` : `the ${node} restarts`;
};

const toCrashes = (role: Role, faults: readonly (typeof reset)[]): Disturbance[] =>
  faults.map((fault) => ({
    id: `${role}-${fault.id}`,
    title: describeCrash(role, fault),
    inject: (stage) => {
      // The role is the one before the move.
      const machine = stage.machine(role);
      return () => fault.inject(stage, machine);
    },
    reason: role === 'standby' ? needsNewHolder : explainHolderFault(fault),
  }));

const restarts = [daemonCrash, guardCrash, reset];

const schedule = (stage: Stage, step: string, inject: () => void, move: () => void): void => {
  if (step === 'start') {
    inject();
    stage.after(leadMs, move);
  } else {
    move();
    stage.atStep(step, inject);
  }
};

const explainEarly = (id: string): Pick<UptimeEvent, 'reason' | 'isOccasional'> => {
  if (id === `holder-${reset.id}`) return { reason: returnsAfterCut, isOccasional: true };
  return /^(kms|lambda)-brownout$/.test(id) ? { reason: passesCheck, isOccasional: true } : {};
};

const toPlannedMove = (step: string, disturbance: Disturbance): UptimeEvent => {
  const isEarly = stepsBeforeTerm.includes(step);
  return {
    id: `planned/${step}/${disturbance.id}`,
    title: `Planned move, ${isEarly ? 'before' : 'after'} the term is taken: ${disturbance.title}`,
    faults: isEarly ? 1 : 2,
    ...(isEarly ? explainEarly(disturbance.id) : { reason: disturbance.reason }),
    quick: step === 'CheckRelease' && /^(kms-down|east-down|standby-lost)$/.test(disturbance.id),
    begin: (stage) => schedule(stage, step, disturbance.inject(stage), () => stage.requestMove()),
  };
};

const toFailover = (step: string, disturbance: Disturbance): UptimeEvent => ({
  id: `failover/${step}/${disturbance.id}`,
  title: `The holder is lost, and ${disturbance.title} at some step`,
  faults: 2,
  quick: step === 'Fence' && /^(dynamo|lambda)-down$/.test(disturbance.id),
  begin: (stage) => {
    const holder = stage.machine('holder');
    schedule(stage, step, disturbance.inject(stage), () => machineLost.inject(stage, holder));
  },
});

const duringPlannedMove = [
  ...services.flatMap(toOutages),
  ...toCrashes('holder', [...restarts, machineLost]),
  ...toCrashes('standby', [...restarts, machineLost]),
];
// If the standby is lost as well, no machine is left for any tool.
const duringFailover = [
  ...[...services, 'ec2' as const].flatMap(toOutages),
  ...toCrashes('standby', restarts),
];
const steps = [...stepsBeforeTerm, ...stepsAfterTerm];

export const moveEvents: readonly UptimeEvent[] = [
  {
    id: 'planned/undisturbed',
    title: 'Planned move',
    faults: 1,
    quick: true,
    begin: (stage) => stage.requestMove(),
  },
  ...[stepsBeforeTerm, stepsAfterTerm].flatMap((someSteps) =>
    duringPlannedMove.flatMap((fault) => someSteps.map((step) => toPlannedMove(step, fault))),
  ),
  ...duringFailover.flatMap((fault) => steps.map((step) => toFailover(step, fault))),
];
