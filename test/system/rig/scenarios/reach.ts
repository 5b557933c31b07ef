import type { RigScenario } from '../scenario.ts';
import {
  defaultEvidence,
  withLapse,
  onlyStops,
  withAttestation,
  shortFenceDeadline,
  defineScenario,
  cutFromAll,
  heals,
  thaws,
  freezes,
  cuts,
  thawsIfUp,
  cloudGone,
  cloudAndPeerGone,
} from './faults.ts';

/** Machines that hang, and machines that cannot be reached. */

export const reach: readonly RigScenario[] = [
  defineScenario(
    'frozen (powered off)',
    'every process of the machine is frozen; EC2 powers it off',
    {
      fault: freezes,
      ends: 'moves',
      evidence: ['powered-off'],
      after: thawsIfUp,
      control: ['power', 'gate'],
    },
  ),
  defineScenario(
    'frozen (wakes up late)',
    'every process of the machine is frozen, its lease lapses, and it wakes after the move',
    {
      policy: withLapse,
      power: false,
      fault: freezes,
      after: thaws,
      ends: 'moves',
      evidence: ['lapsed'],
      control: ['gate'],
      quick: true,
    },
  ),
  defineScenario(
    'frozen (no proof)',
    'every process of the machine is frozen, nothing reaches it, and lapse is not accepted; nobody attests',
    {
      policy: { ...withAttestation, approvalMs: 8_000 },
      timing: shortFenceDeadline,
      power: false,
      fault: freezes,
      after: async ({ amber }) => {
        amber.thaw();
      },
      ends: 'nobody',
      evidence: [],
      control: ['proof'],
    },
  ),
  defineScenario(
    'frozen (attested)',
    'every process of the machine is frozen; a person cuts its power by hand and attests it',
    {
      policy: withAttestation,
      timing: shortFenceDeadline,
      power: false,
      attests: true,
      fault: freezes,
      after: async ({ amber }) => {
        if (amber.isUp()) amber.thaw();
        else await amber.boot();
      },
      ends: 'moves',
      evidence: ['attested'],
      control: ['attestation', 'gate'],
    },
  ),
  defineScenario(
    'cut from the cloud',
    'no packet passes between the machine and AWS; its chain goes on',
    {
      policy: withLapse,
      power: false,
      fault: cuts('cloud'),
      after: heals,
      ends: 'moves',
      evidence: ['lapsed'],
      control: ['gate'],
    },
  ),
  defineScenario('cut from the cloud (out)', 'what the machine sends to AWS is dropped', {
    policy: withLapse,
    power: false,
    fault: cuts('cloud', ['out']),
    after: heals,
    ends: 'moves',
    evidence: ['lapsed'],
    control: ['gate'],
  }),
  defineScenario('cut from the cloud (in)', 'what AWS answers to the machine is dropped', {
    policy: withLapse,
    power: false,
    fault: cuts('cloud', ['in']),
    after: heals,
    ends: 'moves',
    evidence: ['lapsed'],
    control: ['gate'],
  }),
  defineScenario(
    'cut from the chain',
    'no packet passes between the machine and its peers; AWS is reached',
    {
      fault: cuts('chain'),
      after: heals,
      ends: 'moves',
      evidence: ['relinquished', 'stopped'],
      control: ['gate'],
    },
  ),
  defineScenario('cut from the chain (out)', 'what the machine sends to its peers is dropped', {
    fault: cuts('chain', ['out']),
    after: heals,
    ends: 'moves',
    evidence: ['relinquished', 'stopped'],
    control: ['gate'],
  }),
  defineScenario(
    'cut from all (powered off)',
    'no packet passes to or from the machine; EC2 powers it off',
    {
      fault: cutFromAll,
      ends: 'moves',
      evidence: ['powered-off'],
      after: heals,
      control: ['power', 'gate'],
    },
  ),
  defineScenario(
    'cut from all (lapsed)',
    'no packet passes to or from the machine; it comes back after the move',
    {
      policy: withLapse,
      power: false,
      fault: cutFromAll,
      after: heals,
      ends: 'moves',
      evidence: ['lapsed'],
      control: ['gate'],
    },
  ),
  defineScenario(
    'cut from all (no proof)',
    'no packet passes to or from the machine, which nothing can power off',
    {
      policy: { ...withAttestation, approvalMs: 8_000 },
      timing: shortFenceDeadline,
      power: false,
      fault: cutFromAll,
      after: heals,
      ends: 'nobody',
      evidence: [],
      control: ['proof'],
    },
  ),
  defineScenario(
    'AWS is gone (stop)',
    'neither node reaches AWS for longer than a lease; policy stop',
    {
      fault: cloudGone,
      ends: 'stays',
      evidence: [],
      control: [],
      safeBecause: 'nobody else is released',
    },
  ),
  defineScenario(
    'AWS is gone (hold)',
    'neither node reaches AWS for longer than a lease; policy hold signs on',
    {
      policy: { ...onlyStops, onControlPlaneLoss: 'hold' },
      fault: cloudGone,
      ends: 'stays',
      evidence: [],
      control: [],
      safeBecause: 'nobody else is released',
    },
  ),
  defineScenario(
    'AWS is gone (ask)',
    'neither node reaches AWS for longer than a lease; birch promises, and amber signs on',
    {
      policy: { evidence: defaultEvidence, onControlPlaneLoss: 'ask' },
      fault: cloudGone,
      ends: 'stays',
      evidence: [],
      control: [],
      safeBecause: 'nobody else is released',
    },
  ),
  defineScenario(
    'AWS and birch are gone (ask)',
    'neither node reaches AWS, nor the other one: amber stops at its deadline',
    {
      policy: { evidence: defaultEvidence, onControlPlaneLoss: 'ask' },
      fault: cloudAndPeerGone,
      ends: 'stays',
      evidence: [],
      control: [],
      safeBecause: 'nobody else is released',
    },
  ),
  defineScenario(
    'cut from the cloud (ask)',
    'amber alone does not reach AWS; birch reads the new term and promises no more',
    {
      policy: { ...withLapse, onControlPlaneLoss: 'ask' },
      // A guard that has just started may have promised a minute before its restart.
      timing: { promiseMs: 8_000, fenceDeadlineMs: 120_000 },
      power: false,
      fault: async ({ amber }) => {
        amber.cut('cloud');
      },
      by: 'person',
      after: heals,
      ends: 'moves',
      evidence: ['lapsed'],
      control: ['gate'],
    },
  ),
];
