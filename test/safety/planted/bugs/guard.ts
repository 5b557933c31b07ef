import { edit, sim, test, type Bug } from '../bug.ts';

/** The guard, its signers and its drivers. */
export const guardBugs: readonly Bug[] = [
  {
    name: 'deadline-from-the-reply',
    story: 'The deadline counts from the response to a read instead of its request.',
    edits: [
      edit('guard/guard.ts', 'const sentMs = clock.monotonicMs();', ''),
      edit(
        'guard/guard.ts',
        'const step = onRead(this.#hold, { sentMs, lease }',
        'const step = onRead(this.#hold, { sentMs: clock.monotonicMs(), lease }',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'holder-check-ignores-the-deadline',
    story: '/holder responds with 200 until a loop has noticed that the deadline has passed.',
    edits: [
      edit(
        'guard/guard.ts',
        "this.#gate === 'open' && this.#maySignNow()",
        "this.#gate === 'open'",
      ),
    ],
    catchers: [test('guard/status.test.ts')],
  },
  {
    name: 'holder-check-ignores-the-closed-gate',
    story:
      '/holder responds with 200 while the validator is stopped for a restart in the same term.',
    edits: [
      edit('guard/guard.ts', "maySign: this.#gate === 'open' &&", 'maySign: this.#isOpen &&'),
    ],
    catchers: [test('guard/status.test.ts')],
  },
  {
    name: 'start-without-a-stop',
    story:
      'A starting guard does not stop the validator, which may still be signing from before the restart.',
    edits: [edit('guard/guard.ts', 'await this.#driver.demote(signal);', '')],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'restart-forgets-the-relinquished-term',
    story: 'A restarted guard does not read back which term it relinquished.',
    edits: [
      edit(
        'guard/guard.ts',
        '{\n      relinquished: lastReport?.relinquished?.term ?? 0,\n      highestTermSeen: lastReport?.floor ?? 0,\n    }',
        '{ relinquished: 0, highestTermSeen: lastReport?.floor ?? 0 }',
      ),
      edit('guard/guard.ts', 'this.#hold = onRelinquished(this.#hold, relinquished.term);', ''),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'armed-is-reported-after-opening',
    story: 'The guard reports that it is armed only after opening the gate.',
    edits: [
      edit('guard/guard.ts', 'await this.#report({ ...declaration, signing: false });', ''),
      edit(
        'guard/guard.ts',
        'this.#log(`The gate is open in term ${term}.`);\n      await this.#tryReport()',
        'this.#log(`The gate is open in term ${term}.`);\n      await this.#report({ ...declaration })',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'hold-reports-armed',
    story:
      'A guard with policy hold signs through an outage, although its term was declared armed.',
    edits: [edit('guard/reporter.ts', ' && this.lastReport?.armed === false', '')],
    catchers: [test('guard/outage.test.ts')],
  },
  {
    name: 'opens-without-its-watermark',
    story:
      'A guard that lost its watermark file continues in the same term from the starting watermark.',
    edits: [
      edit(
        'guard/guard.ts',
        'if (this.#driver.lostWatermark())',
        'if (this.#driver.lostWatermark() && this.#isOpen)',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'relinquish-before-the-stop-is-verified',
    story: 'The term is relinquished before the stop has been verified.',
    edits: [
      edit(
        'guard/guard.ts',
        'await this.#driver.demote(this.#stopSignal());\n      this.#isOpen = false;\n      if (this.#options.unit)',
        'if (this.#options.unit)',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'relinquish-below-the-lease',
    story: "A holder that never opened reports its own old watermark, which is below the lease's.",
    edits: [
      edit(
        'guard/guard.ts',
        'localWatermark === null\n          ? null\n          : maxWatermark(\n              localWatermark,\n              lease?.watermark?.kind === localWatermark.kind ? lease.watermark : null,\n            )',
        'localWatermark',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'watermark-advances-after-signing',
    story: 'The watermark advances only after the signature has left.',
    edits: [
      edit(
        'chains/cometbft/privval/signer.ts',
        'this.#state.save(next);',
        'queueMicrotask(() => {\n        this.#last = next;\n        try {\n          this.#state.save(next);\n        } catch {\n          this.#key = null;\n        }\n      });',
      ),
      edit('chains/cometbft/privval/signer.ts', 'this.#last = next;\n    return', 'return'),
    ],
    catchers: [test('chains/cometbft/privval/signer.test.ts')],
  },
  {
    name: 'failed-write-signs-on',
    story: 'The signer ignores a failed watermark write and signs anyway.',
    edits: [
      edit(
        'chains/cometbft/privval/signer.ts',
        "this.#key = null;\n      logFailure('Writing the watermark', error);\n      return { ok: false, code: refusalCodes.state, reason: 'the watermark could not be written' };",
        '',
      ),
    ],
    catchers: [test('chains/cometbft/privval/signer.test.ts')],
  },
  {
    name: 'failed-write-is-tried-again',
    story:
      "The signer keeps its key after a failed write, although the file's content is now unknown.",
    edits: [
      edit(
        'chains/cometbft/privval/signer.ts',
        "this.#key = null;\n      logFailure('Writing the watermark', error);\n      return {",
        'return {',
      ),
    ],
    catchers: [test('chains/cometbft/privval/signer.test.ts')],
  },
  {
    name: 'gate-is-not-rechecked',
    story:
      'The gate is not checked again before the signature leaves, although the machine may have been frozen.',
    edits: [
      edit(
        'chains/cometbft/privval/signer.ts',
        'return this.#isOpen()\n      ? { ok: true',
        'return this.#key !== null ? { ok: true',
      ),
    ],
    catchers: [test('chains/cometbft/privval/signer.test.ts')],
  },
  {
    name: 'watermark-without-a-sync',
    story: 'The watermark is written without fsync, for speed.',
    edits: [edit('adapters/os/durable.ts', 'disk.fsyncSync(fd);', '', [1, 2])],
    catchers: [test('chains/watermark-file-disk.test.ts')],
  },
  {
    name: 'unreadable-watermark-is-none',
    story: 'An unreadable watermark file is treated as absent.',
    edits: [
      edit(
        'chains/watermark-file.ts',
        "if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;",
        'if (cause instanceof Error) return null;',
      ),
    ],
    catchers: [test('chains/watermark-file-disk.test.ts')],
  },
  {
    name: 'key-kept-on-demote',
    story: 'The key stays on the node after its daemon has stopped.',
    edits: [edit('chains/systemd/driver.ts', 'this.#keyFolder.empty();', '')],
    catchers: [test('test/integration/node/systemd-driver.slow.test.ts')],
  },
  {
    name: 'silent-systemd-is-a-stopped-unit',
    story: 'A unit counts as stopped when systemd does not respond.',
    edits: [
      edit(
        'adapters/os/commands.ts',
        "if (!['loaded', 'masked'].includes(properties.get('LoadState') ?? '')) return false;",
        'if (properties.size === 0) return true;',
      ),
    ],
    catchers: [test('test/integration/node/systemd-driver.slow.test.ts')],
  },
  {
    name: 'guard-takes-uncounted-tasks-for-none',
    story:
      'The guard reads "[not set]" as no tasks, but systemd also prints it for a running unit without task accounting.',
    edits: [
      edit(
        'adapters/os/commands.ts',
        "tasks === '0' ||\n    areEmpty(",
        'noTasks.includes(tasks) || areEmpty(',
      ),
    ],
    catchers: [test('adapters/os/commands.test.ts')],
  },
  {
    name: 'unreadable-boot-clock-falls-back',
    story:
      'If the boot clock is unreadable, the guard uses one that stands still during a suspend.',
    edits: [edit('adapters/os/clock.ts', 'if (!Number.isFinite(coarse))', 'if (false as boolean)')],
    catchers: [test('adapters/os/clock.test.ts')],
  },
  {
    name: 'crashed-loop-leaves-the-gate-open',
    story: 'A loop that throws leaves the gate open until the deadline.',
    edits: [
      edit(
        'guard/guard.ts',
        'loopSignal),\n      ]);\n    } finally {',
        'loopSignal),\n      ]);\n    } catch (error) {\n      throw error;\n    }\n    {',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'other-loops-outlive-a-crash',
    story: 'The other loops continue after one has thrown, and can open the gate again.',
    edits: [edit('guard/guard.ts', 'stopLoops.abort();', '')],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'one-loop-feeds-the-watchdog-for-all',
    story:
      'Any loop feeds the watchdog, so a guard that no longer reads the lease counts as alive.',
    edits: [edit('guard/watchdog.ts', 'if (late === undefined) this.feed();', 'this.feed();')],
    catchers: [test('guard/watchdog.test.ts')],
  },
  {
    name: 'two-guards-on-one-machine',
    story: 'The lock is shared, so two guards can sign with separate watermarks.',
    edits: [edit('guard/lock.ts', "'--exclusive'", "'--shared'")],
    catchers: [test('guard/lock.test.ts')],
  },
  {
    name: 'key-folder-on-a-disk',
    story: 'A key folder on ext4 counts as memory, so the key survives a power-off.',
    edits: [
      edit(
        'guard/preflight.ts',
        "const memoryTypes: readonly string[] = ['tmpfs', 'ramfs'];",
        "const memoryTypes = ['tmpfs', 'ramfs', 'ext4'];",
      ),
    ],
    catchers: [test('guard/preflight.test.ts')],
  },
  {
    name: 'swappable-tmpfs-is-accepted',
    story: 'A tmpfs is accepted, although the kernel can write it to swap.',
    edits: [
      edit(
        'guard/preflight.ts',
        'if (areFilesExempt && isProcessExemptFromSwap(input)) return [];',
        'if (mount !== null) return [];',
      ),
    ],
    catchers: [test('guard/preflight.test.ts')],
  },
  {
    name: 'key-written-through-a-link',
    story: 'The key file is opened without O_EXCL, so a symlink redirects the key.',
    edits: [
      edit('adapters/os/key-files.ts', "openSync(file, 'wx', 0o400)", "openSync(file, 'w', 0o400)"),
    ],
    catchers: [test('adapters/os/key-files.test.ts')],
  },
  {
    name: 'surround-vote-is-signed',
    story: 'Only the target epoch is checked, so a surround vote is signed.',
    edits: [edit('chains/ethereum/eip3076.ts', '&& vote.source >= previous.source', '')],
    catchers: [test('chains/ethereum/eip3076.test.ts')],
  },
  {
    name: 'vote-repeated-with-another-root',
    story: 'A vote for the same epochs is signed again, although its signing root differs.',
    edits: [
      edit('chains/ethereum/eip3076.ts', '&&\n    previous.signingRoot === vote.signingRoot', ''),
    ],
    catchers: [test('chains/ethereum/eip3076.test.ts')],
  },
  {
    name: 'ceiling-ends-when-the-report-is-sent',
    story:
      'The old ceiling is dropped when the new report is sent, instead of when it is acknowledged.',
    edits: [
      edit(
        'chains/ethereum/signer/ceiling.ts',
        'this.#reports += 1;',
        'this.#reports += 1;\n    this.#possiblyStored.clear();',
      ),
    ],
    catchers: [test('chains/ethereum/signer/ceiling.test.ts')],
  },
  {
    name: 'signer-trusts-the-root',
    story:
      "The signer uses the client's signing root, so a vote can pass a closed gate as a selection proof.",
    edits: [
      edit(
        'chains/ethereum/signer/signer.ts',
        'claimedRoot === undefined || claimedRoot.toLowerCase() === toHex(root)\n      ? root',
        "true ? Buffer.from((claimedRoot ?? toHex(root)).slice(2), 'hex')",
      ),
    ],
    catchers: [test('chains/ethereum/signer/signer.test.ts')],
  },
  {
    name: 'signature-leaves-after-the-lease',
    story: 'The gate is not checked again after signing.',
    edits: [
      edit(
        'chains/ethereum/signer/signer.ts',
        'if (!isOpen() || position === null)',
        'if (position === null)',
      ),
    ],
    catchers: [test('chains/ethereum/signer/signer.test.ts')],
  },
  {
    name: 'record-without-a-sync',
    story: 'The slashing record is written without fsync, for speed.',
    edits: [edit('chains/ethereum/signer/store.ts', 'this.#disk.fsyncSync(fd);', '')],
    catchers: [test('chains/ethereum/signer/store.test.ts')],
  },
  {
    name: 'keymanager-takes-the-first-export',
    story:
      'The export of the first deletion is used, although the client may sign until it restarts.',
    edits: [
      edit(
        'chains/ethereum/keymanager.ts',
        'reply = await this.#delete(publicKeys);',
        'await this.#delete(publicKeys);',
        [2, 2],
      ),
    ],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'keymanager-trusts-deleted',
    story: 'The client\'s "deleted" status is trusted, even if it still lists the keys.',
    edits: [
      edit(
        'chains/ethereum/keymanager.ts',
        'if (remaining.length > 0)',
        'if (remaining.length > publicKeys.length)',
      ),
    ],
    catchers: [test('chains/ethereum/driver-keymanager.slow.test.ts')],
  },
  {
    name: 'unsigned-peer-response-is-trusted',
    story: "A peer's response is accepted without verifying its signature.",
    edits: [
      edit(
        'guard/peers/client.ts',
        "if (!hasValidSignature('answer', challenge, line, peer.publicKey)) {\n      throw new Error('the response is not signed by the expected peer');\n    }",
        'void hasValidSignature;',
      ),
    ],
    catchers: [test('guard/peers/peers.slow.test.ts')],
  },
  {
    name: 'signature-covers-only-known-fields',
    story:
      "The signature is verified over the parsed fields, so a newer guard's message with an extra field fails.",
    edits: [
      edit(
        'guard/peers/wire.ts',
        'signedText(purpose, challenge, line.heard as PromiseRequest | PromiseResponse)',
        'signedText(purpose, challenge, (line as unknown as { said: PromiseRequest }).said)',
      ),
    ],
    catchers: [test('guard/peers/wire.test.ts')],
  },
  {
    name: 'opens-below-a-term-that-fenced-it',
    story: 'The guard opens a term below the one that fenced it, as a restored table may offer.',
    edits: [
      edit(
        'guard/term-file.ts',
        'if (highestTermSeen > term)',
        'if (highestTermSeen > term + 1_000_000)',
      ),
    ],
    catchers: [test('guard/term-file.test.ts')],
  },
  {
    name: 'hibernation-is-not-checked',
    story: 'The guard starts on a machine that can hibernate, which writes the key to disk.',
    edits: [
      edit('guard/preflight.ts', "...runCheck('HibernationUnsafe', checkHibernation, input),", ''),
    ],
    catchers: [test('guard/preflight.test.ts')],
  },
  {
    name: 'resume-option-counts-as-hibernation',
    story:
      'The guard refuses any machine with a `resume` kernel option, which most installers write.',
    edits: [
      edit(
        'guard/hibernation.ts',
        "options.get('resume_offset')",
        "options.get('resume')?.replace(/^/, '1')",
      ),
    ],
    catchers: [test('guard/preflight.test.ts')],
  },
  {
    name: 'guard-kills-with-a-new-option',
    story: 'The guard passes --kill-whom, which older systemctl versions reject.',
    edits: [
      edit(
        'adapters/os/commands.ts',
        "'kill', '--signal=SIGKILL'",
        "'kill', '--kill-whom=all', '--signal=SIGKILL'",
      ),
    ],
    catchers: [test('test/integration/documents/systemctl.test.ts')],
  },
  {
    name: 'neard-never-gets-sighup',
    story: 'SIGHUP is sent with --kill-whom, so on older systems neard never loads its key.',
    edits: [edit('chains/near/driver.ts', "'--kill-who=main'", "'--kill-whom=main'")],
    catchers: [test('test/integration/documents/systemctl.test.ts')],
  },
  {
    name: 'starting-neard-is-restarted',
    story: 'A neard that is still starting is restarted, so it never finishes starting.',
    edits: [
      edit('chains/near/driver.ts', 'if (\n      this.#startedWithoutKey &&', 'if (false &&'),
    ],
    catchers: [test('chains/near/driver.test.ts')],
  },
  {
    name: 'paused-container-counts-as-stopped',
    story: 'A paused container counts as stopped, although it signs again when resumed.',
    edits: [
      edit(
        'adapters/os/containers.ts',
        'stoppedStatuses.includes(status) && pid === 0',
        "status !== 'running'",
      ),
    ],
    catchers: [test('test/integration/documents/stop-cases.slow.test.ts')],
  },
  {
    name: 'ready-is-sent-once',
    story: 'READY is sent only once, but an older systemd can drop it and then kills the guard.',
    edits: [
      edit('guard/systemd-notify.ts', "this.#ready && message === 'WATCHDOG=1' ?", 'false ?'),
    ],
    catchers: [test('guard/systemd-notify.test.ts')],
  },
  {
    name: 'node-is-not-restarted-for-a-vote',
    story:
      'The node is not restarted after the gate opens, although it requests each vote only once and the chain is waiting.',
    edits: [edit('chains/cometbft/vote-replay.ts', 'void restart();', '')],
    catchers: [test('chains/cometbft/vote-replay.test.ts')],
  },
  {
    name: 'two-signatures-for-one-vote',
    story:
      'The node repeats its own signature for a duty, although the handover carries a different one.',
    edits: [
      edit(
        'chains/cometbft/last-vote.ts',
        'else if (own.detail.content !== last.detail.content) {\n    state.save({ watermark: floor, detail: null });\n  }',
        '',
      ),
    ],
    catchers: [test('chains/cometbft/last-vote.test.ts')],
  },
  {
    name: 'lease-alone-lowers-the-watermark',
    story: 'The watermark follows the lease downward, even if the table was merely restored.',
    edits: [edit('chains/cometbft/own-vote.ts', '!isSameWatermark(state.watermark, from) ||', '')],
    catchers: [test('chains/cometbft/own-vote.test.ts')],
  },
  {
    name: 'lowering-ignores-own-votes',
    story: 'The watermark is lowered below votes that this node has signed.',
    edits: [
      edit(
        'chains/cometbft/own-vote.ts',
        'signed !== null && covers(signed.watermark, to) ? signed :',
        '',
      ),
    ],
    catchers: [test('chains/cometbft/own-vote.test.ts')],
  },
  {
    name: 'restored-disk-passes-for-a-new-one',
    story: 'A missing watermark counts as "never signed", even on a restored disk.',
    edits: [
      edit(
        'chains/cometbft/own-vote.ts',
        "return stored === 'none' ? null : 'unknown';",
        'return null;',
      ),
    ],
    catchers: [test('chains/cometbft/own-vote.test.ts')],
  },
  {
    name: 'container-outlives-its-unit',
    story:
      'An empty cgroup counts as stopped, but it held only the docker client and the container signs on.',
    edits: [
      edit(
        'guard/validator-unit.ts',
        "return workload.kind === 'container' ? new Containers(workload, this.#options.host) : null;",
        'return null;',
      ),
    ],
    catchers: [sim('--operator', '--seeds', '80')],
  },
  {
    name: 'relinquished-beside-an-own-key',
    story: 'A guard gives up its term although its node signs with a key file of its own.',
    edits: [
      edit(
        'guard/guard.ts',
        'if (this.#options.requireNoOwnKey) await this.#options.requireNoOwnKey();\n      const localWatermark',
        'const localWatermark',
      ),
    ],
    catchers: [test('guard/guard.test.ts')],
  },
  {
    name: 'handed-back-beside-a-new-lease',
    story: 'The hand-back restores the key without reading the lease again after its report.',
    edits: [
      edit(
        'guard/hand-over/hand-back.ts',
        'checkLease(machine, await machine.readLease())',
        'checkLease(machine, undefined)',
      ),
    ],
    catchers: [test('guard/hand-over/hand-over.test.ts')],
  },
  {
    name: 'handed-back-with-an-old-state',
    story: 'The hand-back trusts the exported state, although the lease shows later votes.',
    edits: [
      edit(
        'guard/hand-over/hand-back.ts',
        'known.reduce(maxWatermark, readGuardWatermark(machine))',
        'readGuardWatermark(machine)',
      ),
    ],
    catchers: [test('guard/hand-over/hand-over.test.ts')],
  },
];
