import { edit, full, quick, test, type Bug } from '../bug.ts';

/** The watermark: how it is computed, stored, imported and lowered. */
export const watermarkBugs: readonly Bug[] = [
  {
    name: 'previous-watermark-is-forgotten',
    story: 'The new watermark ignores a higher one in the lease.',
    edits: [edit('core/safety/watermark.ts', 'maxWatermark(options.before, reached)', 'reached')],
    catchers: [quick('watermark')],
  },
  {
    name: 'margin-dropped',
    story: 'No margin is added to the head, although the vantages may lag behind the holder.',
    edits: [edit('core/safety/watermark.ts', '+ options.margin;', ';')],
    catchers: [quick('watermark')],
  },
  {
    name: 'watermark-at-the-start-of-the-height',
    story: 'Round and step of the starting watermark are zero, so that height can be signed again.',
    edits: [
      edit(
        'core/safety/watermark.ts',
        'height: reached, round: maxRound, step: lastStep',
        'height: reached, round: 0, step: 0',
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'other-content-is-signed-again',
    story: 'A second request for the same duty is signed even if its content differs.',
    edits: [
      edit(
        'core/safety/watermark.ts',
        "duty.content === last.content ? 'repeat' : 'refuse'",
        "duty.content === last.content ? 'repeat' : 'sign'",
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'unknown-head-keeps-the-old-watermark',
    story: "If the head is unknown, the previous term's watermark is used.",
    edits: [
      edit(
        'core/safety/watermark.ts',
        'reached === null ? null : maxWatermark(options.before, reached)',
        'maxWatermark(options.before, reached)',
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'watermark-without-its-tag',
    story: 'The file is trusted even if it is behind its tag, as it is after a restore.',
    edits: [
      edit(
        'chains/watermark-file.ts',
        'maxWatermark(state?.watermark ?? null, highestTagged(labels))',
        'state?.watermark ?? highestTagged(labels)',
      ),
      edit(
        'chains/watermark-file.ts',
        'if (!covers(position, parsed.watermark)) return false;',
        'if (!covers(position, parsed.watermark)) return true;',
      ),
    ],
    catchers: [test('guard/restored-files.test.ts')],
  },
  {
    name: 'signature-of-another-message',
    story:
      "At the tag's watermark the stored signature is returned, whichever message it was made for.",
    edits: [
      edit(
        'chains/watermark-file.ts',
        'return (\n      !covers(parsed.watermark, position) || label === formatTag(position, detail?.content ?? null)\n    );',
        'return true;',
      ),
    ],
    catchers: [test('chains/watermark-file-disk.test.ts')],
  },
  {
    name: 'copied-tag-counts',
    story:
      "The tag's creation time is not checked, so a copied folder passes for the current record.",
    edits: [
      edit(
        'adapters/os/tag.ts',
        'birth === unknownBirth || birth === this.#disk.getBirthTime(path)',
        "birth !== ''",
      ),
    ],
    catchers: [test('guard/restored-files.test.ts')],
  },
  {
    name: 'file-before-its-first-tag',
    story:
      'The first file is renamed before its tag, so a power cut leaves an untagged file and the holder stays closed.',
    edits: [
      edit(
        'adapters/os/durable.ts',
        'tag.writer.write(tag.label);\n    syncFolder(dirname(file), disk);',
        '',
      ),
      edit(
        'adapters/os/durable.ts',
        'if (!isFirstTag) tag?.writer.write(tag.label);',
        'tag?.writer.write(tag.label);',
      ),
    ],
    catchers: [test('chains/watermark-file-disk.test.ts')],
  },
  {
    name: 'restored-key-record-is-trusted',
    story: 'A restored slashing record is trusted, although it lacks the later votes.',
    edits: [
      edit(
        'chains/ethereum/signer/store.ts',
        'const isKnown = isCurrent && histories.has(key);',
        'const isKnown = (isCurrent || text !== null) && histories.has(key);',
      ),
    ],
    catchers: [test('chains/ethereum/signer/restore.test.ts')],
  },
  {
    name: 'tmkms-at-the-watermark',
    story: 'The state for tmkms is the last duty itself, at which tmkms signs a nil vote again.',
    edits: [
      edit(
        'chains/cometbft/sign-state.ts',
        'if (step < lastStep) return { height, round, step };',
        'if (step <= lastStep) return { height, round, step: Math.max(0, step - 1) };',
      ),
    ],
    catchers: [test('chains/cometbft/sign-state.test.ts')],
  },
  {
    name: 'one-block-is-the-whole-import',
    story:
      'Only the highest block is imported, as EIP-3076 allows, but Prysm compares with the lowest that it knows.',
    edits: [edit('chains/ethereum/backfill.ts', 'rangeAbove(history.slot, slot, slots)', '[slot]')],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'known-vote-is-imported-again',
    story:
      'A vote that the client already has is imported again, and Prysm bans the key for a double vote.',
    edits: [
      edit(
        'chains/ethereum/backfill.ts',
        'return history.source >= floor.source\n      ? []\n      : [{ source, target: history.target + 1, signingRoot }];',
        'return [{ source, target: floor.target, signingRoot }];',
      ),
    ],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'client-that-lost-its-record',
    story:
      "A client that lost its record gets the term's starting watermark again, which omits what it has signed since.",
    edits: [
      edit(
        'chains/ethereum/driver-keymanager.ts',
        'if (this.#exported !== null) return joinWatermarks(floor, this.#exported);',
        'return joinWatermarks(floor, this.#exported ?? floor);',
      ),
    ],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'kill-is-not-verified',
    story: 'A killed client counts as stopped without a check.',
    edits: [
      edit(
        'chains/ethereum/driver-keymanager.ts',
        "const outcome = isDown\n          ? 'it was stopped'",
        "const outcome = isDown || !isDown ? 'it was stopped'",
      ),
    ],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'restart-is-not-detected',
    story:
      "A restart in the same term uses the term's starting watermark, although a power cut lost later duties.",
    edits: [
      edit(
        'guard/guard.ts',
        'lastReport?.armedTerm === term && this.#declaredTerm !== term',
        'lastReport?.armedTerm === term && this.#declaredTerm === term',
      ),
    ],
    catchers: [test('guard/reopen.test.ts')],
  },
  {
    name: 'head-moves-with-each-try',
    story:
      'Each retry reads the head again and waits for a later one, so the validator never signs.',
    edits: [edit('chains/node.ts', 'if (this.#cached === null || this.#cached.term !== term)', '')],
    catchers: [test('chains/restart-watermark.test.ts')],
  },
  {
    name: 'refused-message-may-win-later',
    story:
      'A message that the arbiter refused is not remembered, so a restored arbiter can let it win.',
    edits: [
      edit(
        'chains/cometbft/privval/member-signer.ts',
        "outcome.found?.phase === 'open') {\n      this.#save",
        "outcome.found?.phase === 'closed') { this.#save",
      ),
    ],
    catchers: [test('chains/arbiter-restore.test.ts')],
  },
  {
    name: 'arbiter-count-only-in-memory',
    story: "The arbiter's write count is kept only in memory, so a restart hides a restored table.",
    edits: [
      edit(
        'chains/arbiter-versions.ts',
        'this.#loaded ??= this.#load();',
        'this.#loaded ??= new Map();',
      ),
    ],
    catchers: [test('chains/arbiter-restore.test.ts')],
  },
  {
    name: 'node-that-is-down-is-a-standby',
    story:
      'A node that is down counts as demoted, and later starts as a standby with keys that the chain still names.',
    edits: [
      edit(
        'chains/polkadot/driver.ts',
        'this.#keepDown ||= !(await this.#isUnregisteredWhileDown(deadline));',
        '',
      ),
    ],
    catchers: [test('chains/polkadot/driver.test.ts')],
  },
  {
    name: 'votes-as-soon-as-it-is-up',
    story: 'A node restarts immediately after a power cut, before its earlier votes are final.',
    edits: [
      edit(
        'chains/polkadot/driver.ts',
        'activation.isResumed === true && this.#wasDown !== false',
        'activation.isResumed === true && this.#wasDown === false',
      ),
    ],
    catchers: [test('chains/polkadot/driver.test.ts')],
  },
  {
    name: 'new-term-starts-below-its-watermark',
    story: 'A new term starts the node before the chain has finalized the starting watermark.',
    edits: [edit('chains/polkadot/driver.ts', '|| this.#finalized < activation.floor.slot', '')],
    catchers: [test('chains/polkadot/driver.test.ts')],
  },
  {
    name: 'bitfield-counts-for-the-block-that-holds-it',
    story: "A bitfield signed for the starting watermark counts as the new holder's signature.",
    edits: [
      edit('chains/polkadot/probe.ts', "'signed' ? height - 1 : null", "'signed' ? height : null"),
    ],
    catchers: [test('chains/polkadot/probe.test.ts')],
  },
  {
    name: 'lost-bitfields-prove-silence',
    story: 'A key counts as silent in blocks that lack the bitfields of most validators.',
    edits: [edit('chains/polkadot/probe.ts', ' && countMisses(later) * 2 > later.length', '')],
    catchers: [test('chains/polkadot/probe.test.ts')],
  },
  {
    name: 'record-below-the-head-is-the-watermark',
    story:
      'The next holder starts right after the recorded vote, however far the chain has moved on.',
    edits: [
      edit(
        'functions/failover/starting-watermark.ts',
        'confirmed && (maxWatermark(confirmed, estimateWatermark(head, duty)) ?? undefined)',
        'confirmed',
      ),
    ],
    catchers: [test('functions/failover/starting-watermark.test.ts')],
  },
  {
    name: 'known-vote-is-lowered-away',
    story: 'The watermark is lowered below a vote that was signed and handed over.',
    edits: [
      edit(
        'core/failover/lower-floor.ts',
        'if (vote === null) return',
        'if (vote === null || head > 0) return',
      ),
    ],
    catchers: [full('needed')],
  },
  {
    name: 'only-a-handover-records-a-vote',
    story: 'The watermark of a `stopped` proof does not count as a recorded vote.',
    edits: [
      edit(
        'core/safety/recorded-votes.ts',
        '...(evidence ? toRecordedVotes(evidence.node, evidence.watermark) : []),',
        '',
      ),
    ],
    catchers: [full('needed')],
  },
  {
    name: 'new-term-forgets-earlier-votes',
    story: 'Votes that were recorded in earlier terms are ignored.',
    edits: [edit('core/failover/lower-floor.ts', '...earlierVotes,', '')],
    catchers: [full('needed')],
  },
];
