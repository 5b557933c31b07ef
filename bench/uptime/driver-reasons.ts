/** Why Baton is worse than no Baton in an event of `--driver`. The first match counts. */

interface Reason {
  readonly drivers: RegExp;
  readonly events: RegExp;
  readonly text: string;
}

export const reasons: readonly Reason[] = [
  {
    drivers: /keymanager/,
    events: /^(client-crash|power-cut|move-admin-hangs)$/,
    text: 'Safety: the client gives no export of what it signed, so the keys sit out this epoch and the next.',
  },
  {
    drivers: /keymanager/,
    events: /^move$/,
    text: 'Limit: the guard restarts the old client to verify the deletion, and the fence powers its machine off before it has loaded. The export is lost, so the keys sit out this epoch and the next.',
  },
  {
    drivers: /keymanager/,
    events: /guard-|^(client-exit|reboot)$/,
    text: 'Limit: the client stops before the guard can take its export, so the keys sit out this epoch and the next. Without a beacon node, that wait does not begin.',
  },
  {
    drivers: /./,
    events: /guard-/,
    text: "Limit: the client's unit is bound to the guard's, so the client restarts with it.",
  },
  {
    drivers: /polkadot|near/,
    events: /^(reboot|client-restart|client-exit)$/,
    text: 'Limit: the guard waits after an orderly stop as it does after a crash.',
  },
  {
    drivers: /solana|polkadot|near/,
    events: /^(power-cut|client-crash|crash-without-finality)$/,
    text: 'Safety: the client may have lost its last signatures, so it signs only once the chain has passed them by a margin.',
  },
  {
    drivers: /insert-key/,
    events: /^move/,
    text: 'Safety: the new holder lacks the votes of the old one, so it waits until finality has passed them by a margin.',
  },
  {
    drivers: /signer/,
    events: /^move/,
    text: 'Limit: one watermark covers all keys, so the new holder attests from the next epoch on.',
  },
  {
    drivers: /systemd/,
    events: /^move/,
    text: 'Safety: the daemon cannot run without the key, so it begins to load only after the fence.',
  },
];

export const findReason = (job: { driver: string; event: { id: string } }): Reason | undefined =>
  reasons.find(({ drivers, events }) => drivers.test(job.driver) && events.test(job.event.id));
