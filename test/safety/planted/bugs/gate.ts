import { edit, quick, sim, type Bug } from '../bug.ts';

/** Active-active signing: the arbiter and its members. */
export const gateBugs: readonly Bug[] = [
  {
    name: 'arbiter-accepts-the-same-duty',
    story: 'The arbiter accepts a claim for a duty that is already claimed.',
    edits: [
      edit(
        'core/safety/arbiter.ts',
        'compareWatermarks(duty, current) > 0;',
        'compareWatermarks(duty, current) >= 0;',
      ),
    ],
    catchers: [quick('gate')],
  },
  {
    name: 'arbiter-repeats-another-content',
    story:
      'The arbiter returns the stored signature for a claimed duty, even if the content differs.',
    edits: [
      edit('core/safety/arbiter.ts', '&&\n  stored.claimed.content === claim.claimed.content', ''),
    ],
    catchers: [quick('gate')],
  },
  {
    name: 'arbiter-repeats-the-callers-signature',
    story:
      "For the same content the caller's signature is returned instead of the stored one, but its timestamp differs.",
    edits: [
      edit(
        'core/safety/arbiter.ts',
        "{ outcome: 'repeat', claimed: stored.claimed }",
        "{ outcome: 'repeat', claimed: claim.claimed }",
      ),
    ],
    catchers: [quick('gate')],
  },
  {
    name: 'first-claim-ignores-the-watermark',
    story: 'The first claim always wins, even below the starting watermark.',
    edits: [
      edit(
        'core/safety/arbiter.ts',
        'isAbove(claim.duty, stored.watermark);',
        '(stored.claimed === null || isAbove(claim.duty, stored.watermark));',
      ),
    ],
    catchers: [quick('gate')],
  },
  {
    name: 'member-sends-a-refused-signature',
    story: 'A member sends its own signature, although the arbiter holds another.',
    edits: [
      edit(
        'chains/cometbft/node/privval/member-signer.ts',
        "if (outcome.outcome === 'refused') return explainRefusal(outcome, prepared.claim.duty);",
        "const claimed = outcome.outcome === 'refused' ? prepared.claim.claimed : outcome.claimed;",
      ),
      edit(
        'chains/cometbft/node/privval/member-signer.ts',
        'return this.#release(duty, outcome.claimed, {\n      key,\n      extensionSignature: prepared.extensionSignature,\n    });',
        'return this.#release(duty, claimed, { key, extensionSignature: prepared.extensionSignature });',
      ),
    ],
    catchers: [sim('--gate', '--seeds', '10')],
  },
  {
    name: 'member-signs-without-the-arbiter',
    story: 'A member sends its signature when the arbiter does not respond.',
    edits: [
      edit(
        'chains/cometbft/node/privval/member-signer.ts',
        "if (outcome === null) return refuse(refusalCodes.arbiter, 'the arbiter does not answer');",
        'if (outcome === null) return this.#release(duty, prepared.claim.claimed, { key, extensionSignature: prepared.extensionSignature });',
      ),
    ],
    catchers: [sim('--gate', '--seeds', '10')],
  },
];
