/** What each code in a guard's report means for the decisions that read it. */

export type DistressTrait =
  /** The node works: an operator caused this, or no move could cure it. */
  | 'faultless'
  /** An operator has announced it, so it pages nobody while Watch runs. */
  | 'planned'
  /** A new holder reports it while it waits for the chain, an operator or its client. */
  | 'waiting'
  /** The wait ends only while the client runs. */
  | 'awaitsClient'
  /** The client is stopped, or on its way back. */
  | 'restarting'
  /** A first holder reports it until its client is ready. */
  | 'loading'
  /** Nothing is signed, whatever the state of the gate and of the client. */
  | 'refusing'
  /** A new term for the same holder cures it. */
  | 'needsTerm'
  /** A new term may cure it, once an operator has corrected the cause. */
  | 'rejectsTerm'
  /** It says nothing against a client that runs only with the key. */
  | 'sparesClient'
  /** The node, or a copy of it, can sign outside Baton's control. No maintenance excuses it. */
  | 'risksTwoSigners';

/** A code without traits is a plain fault of its node. So is one that only a later release knows. */
const traitsByCode = {
  /** The client does not run or does not respond. A guard that is the signer also reports a start so. */
  ValidatorDown: ['restarting', 'loading'],
  Starting: ['restarting', 'loading', 'sparesClient'],
  PlannedRestart: ['faultless', 'planned'],
  /** The client has confirmed that its keys are deleted, and restarts to prove it. */
  VerifyingStop: ['restarting'],
  /** The guard could not check its node. */
  HealthUnknown: ['waiting', 'restarting', 'sparesClient'],
  UnitUnavailable: [],
  StartRefused: [],
  NodeCloned: ['risksTwoSigners'],
  ClockLost: [],

  /** The guard has relinquished the term that the lease gives it. */
  RecordLost: ['needsTerm', 'sparesClient'],
  /** A full disk or an outage of AWS keeps the guard from opening its gate. */
  OpenInterrupted: ['refusing', 'sparesClient'],
  /** The guard could not open its term, or its file contradicts that term. */
  OpenFailed: ['rejectsTerm'],
  GuardRefused: ['refusing', 'rejectsTerm'],
  KeyInvalid: ['refusing', 'rejectsTerm'],
  /** The guard failed to sign with a throwaway key when it started. */
  CannotSign: ['refusing'],

  /** The validator can sign without its guard. */
  OwnKey: ['risksTwoSigners'],
  /** The guard only reports, because it cannot tell whether the validator has its own key. */
  KeyUnknown: [],
  /** The guard only reports: the validator has no key of its own, but is not bound to it yet. */
  NotHandedOver: [],

  /** The chain waits for a duty at or below the watermark, which no holder may sign. */
  FloorHolds: ['waiting', 'refusing'],
  /** The gate is open, but the guard has refused every duty for longer than a move explains. */
  DutiesRefused: ['refusing'],
  /** The node asked for a signature that no guard can give. It still votes. */
  RequestUnsupported: ['faultless'],
  /** The watermark could not be written. */
  SignerStopped: ['refusing'],

  // Active-active.
  /** The node's membership is void, because the table was restored or replaced. */
  TableReplaced: ['refusing'],
  ArbiterClosed: [],
  ArbiterSilent: [],
  ArbiterWentBack: ['risksTwoSigners'],
  KeyServiceFailed: [],

  // CometBFT.
  /** The node responds, but is not connected to its guard. */
  SignerNotDialled: [],
  /** The node has stored a block that it cannot apply, as an old binary does at an upgrade. */
  BlockNotApplied: [],
  NodeUnreadable: [],
  WrongChain: [],

  // Ethereum.
  CallerRefused: ['refusing'],
  /** The machine's clock is so far ahead that the client would sign future duties. */
  ClockAhead: ['refusing'],
  SignerDown: ['refusing'],
  ClientUnreachable: ['waiting'],
  /** The client signs with its earlier list of keys, because a restart might stop it. */
  RestartPending: ['faultless'],
  ClientUnknown: [],
  ClientWiped: [],
  KeysPresent: ['risksTwoSigners'],
  ProposerNotSet: [],
  VotesUnsupported: [],

  // Solana.
  /** The holder waits until the chain has passed every vote that it may lack. */
  TowerMissing: ['waiting', 'awaitsClient', 'restarting', 'loading'],
  AdminCallFailed: [],
  IdentityLost: [],
  IdentityUnasked: ['risksTwoSigners'],
  IdentityUnknown: [],

  // NEAR.
  ShardsNotTracked: [],
  ValidatorLost: [],
  ValidatorUnasked: ['risksTwoSigners'],

  // Polkadot.
  KeysLost: [],
  KeysUnasked: ['risksTwoSigners'],
  /** Distinct keys: the chain has made this standby the signer. */
  KeysActive: ['faultless', 'risksTwoSigners'],
  /** The stash has registered this node's keys, which are not active yet. */
  KeysPending: ['faultless'],
  KeysInactive: [],
  /** The holder lacks the active keys, or a node has only part of a set. */
  SessionKeysMissing: [],
  SetKeysNeeded: ['waiting'],
  /** The node has the active keys, and stays stopped until it is activated. */
  StoppedWithKeys: ['waiting', 'risksTwoSigners'],
  NodeKeptDown: ['waiting'],
} as const satisfies Record<string, readonly DistressTrait[]>;

export type DistressCode = keyof typeof traitsByCode;

const isKnown = (code: string): code is DistressCode => Object.hasOwn(traitsByCode, code);

/** @param code null for a message without one, with which a guard explains a wait. */
export const listDistressTraits = (code: string | null): readonly DistressTrait[] => {
  if (code === null) return ['waiting'];
  return isKnown(code) ? traitsByCode[code] : [];
};
