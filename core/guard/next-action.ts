/** What a guard does next to its client. It is decided anew from each observation, on every chain. */

export type ClientPhase =
  /** Stopped on request, or never started. */
  | 'stopped'
  /** It has ended by itself, with any exit code. */
  | 'failed'
  /** It runs, and has not responded since it was started. */
  | 'starting'
  | 'catching-up'
  /** In sync, and without the key. */
  | 'ready'
  | 'signing'
  | 'unknown';

export interface ClientStatus {
  readonly phase: ClientPhase;
  readonly mayHaveKey: boolean;
  /** Starting it as it is now is safe, and overrules neither an operator nor a fence. */
  readonly mayStart: boolean;
}

/**
 * How a client comes to sign.
 * - `remote`: it asks the guard for each signature, so the gate does not depend on it.
 * - `hot`: it takes the key while it runs.
 * - `cold`: the activation starts it.
 */
export type KeyMode = 'remote' | 'hot' | 'cold';

export interface GuardSituation {
  readonly keyMode: KeyMode;
  /** `closing` lasts until a demotion has been verified. */
  readonly gate: 'closed' | 'open' | 'closing';
  /** The result of core/safety/right-to-sign.ts. */
  readonly holdsTerm: boolean;
  readonly mustRelinquish: boolean;
  /** Null if it has not been observed since the last action. */
  readonly client: ClientStatus | null;
  /** It cannot go on signing without a new activation. */
  readonly isStalled: boolean;
  /** It has crashed, and its restart is not due yet. */
  readonly isBackingOff: boolean;
}

export type GuardAction = 'relinquish' | 'demote' | 'open' | 'start' | 'wait';

export const isDown = ({ phase }: Pick<ClientStatus, 'phase'>): boolean =>
  phase === 'stopped' || phase === 'failed';

const mustDemote = ({ gate, holdsTerm, client, isStalled }: GuardSituation): boolean => {
  if (gate === 'closed') return client?.mayHaveKey === true;
  if (gate === 'closing' || !holdsTerm || isStalled) return true;
  // A crash may have erased the record of its last signatures, so it must not return with the key.
  return client?.phase === 'failed' && !client.mayStart;
};

const canTakeKey = ({ keyMode, client, isBackingOff }: GuardSituation): boolean => {
  if (keyMode === 'hot') return client?.phase === 'ready';
  return keyMode === 'remote' || !isBackingOff;
};

export const chooseAction = (situation: GuardSituation): GuardAction => {
  const { gate, holdsTerm, mustRelinquish, client, isBackingOff } = situation;
  // It begins with a demotion.
  if (mustRelinquish) return 'relinquish';
  if (mustDemote(situation)) return 'demote';
  if (gate === 'closed' && holdsTerm && canTakeKey(situation)) return 'open';
  if (client && isDown(client) && client.mayStart && !isBackingOff) return 'start';
  return 'wait';
};
