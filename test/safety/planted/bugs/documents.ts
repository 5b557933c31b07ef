import { edit, test, type Bug } from '../bug.ts';

/** The SSM documents that fence and rejoin a node. */
export const documentBugs: readonly Bug[] = [
  {
    name: 'old-term-rejoin-unmasks',
    story: 'A rejoin command of an old term is obeyed, so a delayed one undoes the next fence.',
    edits: [
      edit(
        'infra/documents/rejoin.yaml',
        '[ "$before" -le "$SSM_Term" ] || refuse',
        '[ -n "$before" ] || refuse',
      ),
    ],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'old-term-fence-stops-the-holder',
    story: 'A fence command of an old term is obeyed, and stops the current holder.',
    edits: [edit('infra/documents/fence.yaml', 'if [ "$before" -gt "$SSM_Term" ] ||', 'if')],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'fence-of-the-term-that-it-holds',
    story: 'A fence command is obeyed for the term that this node now holds.',
    edits: [edit('infra/documents/fence.yaml', '[ "$seen" != "$before fenced" ]', 'false')],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'unsaved-term-is-a-proof',
    story: 'The fence succeeds although the term could not be saved, so an old rejoin can undo it.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'keep_term || refuse "the term cannot be kept on this node"',
        'keep_term || true',
      ),
    ],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'concurrent-commands',
    story: 'Commands run without the lock, so a slow rejoin can unmask the unit after a fence.',
    edits: [edit('infra/documents/rejoin.yaml', 'flock -w 10 9 ||', 'flock -w 10 9 || true ||')],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'rejoin-with-a-restored-disk',
    story: 'A node rejoins with a watermark below what it is known to have signed.',
    edits: [edit('infra/documents/rejoin.yaml', 'if [ "$SSM_Least" != none ] &&', 'if false &&')],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'rejoin-after-signing-past-the-fence',
    story: 'A node rejoins with a watermark that shows that it signed after its fence.',
    edits: [edit('infra/documents/rejoin.yaml', 'if [ "$SSM_Most" != none ] &&', 'if false &&')],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'rejoin-without-a-watermark',
    story: 'A node rejoins although its watermark is gone.',
    edits: [
      edit('infra/documents/rejoin.yaml', 'refuse "its watermark is gone" WatermarkUnknown', ':'),
    ],
    catchers: [test('test/integration/documents/terms.slow.test.ts')],
  },
  {
    name: 'fence-does-not-wait-for-the-stop',
    story: 'The fence does not verify that the validator has stopped.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'wait_stopped "$unit" || refuse "the validator still runs: $active, tasks $tasks$trouble"',
        'wait_stopped "$unit" || active=inactive',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'fence-leaves-the-guard-alive',
    story: 'The fence succeeds while the guard still runs and can restart the validator.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'wait_stopped "$guard" || refuse "the guard still runs: $active, tasks $tasks$trouble"',
        'wait_stopped "$guard" || active=inactive',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'mask-is-not-verified',
    story: 'The mask is not verified, so with a read-only /etc the next boot starts the validator.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        '          [ "$(property "$unit" LoadState)" = masked ] || refuse "the validator is not masked"\n',
        '',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'unknown-tasks-are-none',
    story: 'An unknown task count is treated as zero.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'case "$tasks" in \'[not set]\' |',
        "case \"$tasks\" in '' | unknown | '[not set]' |",
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'unit-file-blocks-the-mask',
    story: 'A unit file in /etc is not moved aside, so masking fails and no fence ever succeeds.',
    edits: [edit('infra/documents/fence.yaml', 'mv -f "$file" "$file.fenced"', ':')],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'process-outside-the-unit-is-missed',
    story: 'The fence misses a validator that was started by hand.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        '*"/${ran##*/}:"*) [ -n "$ran" ] || continue ;;',
        '*"/${ran##*/}:"*) continue ;;',
      ),
    ],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'any-service-is-another-validator',
    story:
      'A process in any systemd service is ignored, including one started through the SSM agent.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'case "$starts" in \'\') return 1 ;;',
        'case "$starts" in ?*) return 0 ;;',
      ),
    ],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'uncounted-tasks-are-none',
    story:
      '"[not set]" is read as no tasks, but systemd also prints it for a running unit without task accounting.',
    edits: [edit('infra/documents/fence.yaml', 'if counted; then', 'tasks=0; if false; then')],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'inactive-stays-inactive',
    story: 'An inactive unit counts as stopped, even between two attempts of Restart=.',
    edits: [edit('infra/documents/fence.yaml', 'inactive:0:dead |', 'inactive:0:* | failed:0:* |')],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'watermark-is-not-validated',
    story:
      'The first line of the watermark file is copied into the result, even if it is truncated.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        '; then watermark=$found; fi',
        '; then watermark=$found; else watermark=$found; fi',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'rejoin-with-a-key-on-the-disk',
    story: 'A node rejoins with a key left on its disk.',
    edits: [
      edit(
        'infra/documents/rejoin.yaml',
        '          [ "$left" = 0 ] || systemctl is-active "$guard" >/dev/null 2>&1 || refuse "a key file is left on a node without a guard"\n',
        '',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'fence-kills-with-a-new-option',
    story: 'The fence passes --kill-whom, which systemctl on Debian 11 rejects.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'systemctl kill --signal=SIGKILL "$1"',
        'systemctl kill --kill-whom=all --signal=SIGKILL "$1"',
      ),
    ],
    catchers: [test('test/integration/documents/documents.slow.test.ts')],
  },
  {
    name: 'container-is-not-stopped',
    story: 'The fence stops only the docker client, and the container signs on.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'stop_containers || refuse "$(printable "$failure")"',
        'true',
      ),
    ],
    catchers: [test('test/integration/documents/stop-cases.slow.test.ts')],
  },
  {
    name: 'mount-of-the-key-is-missed',
    story: 'A container that has mounted the key, but has no file open, is missed.',
    edits: [edit('infra/documents/fence.yaml', 'if [ "$has" = 0 ]; then', 'if false; then')],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'key-on-a-command-line-is-missed',
    story: "A process with the key's path on its command line is missed.",
    edits: [
      edit(
        'infra/documents/fence.yaml',
        'grep -Elsz -f - "$proc"/[0-9]*/cmdline',
        'grep -Elsz -f - /dev/null',
      ),
    ],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'every-sandbox-has-the-key',
    story:
      'Every sandboxed service counts as having the key, because it copies all mounts, so no fence ever succeeds.',
    edits: [edit('infra/documents/fence.yaml', ' && !(at == top && theirs[$2] == above)', '')],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'transient-unit-is-another-validator',
    story: "A transient unit from systemd-run counts as another validator's service.",
    edits: [edit('infra/documents/fence.yaml', ' || [ "$(property "$1" Transient)" = yes ]', '')],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'second-guard-is-missed',
    story: 'A guard that was started by hand is missed, although it has the key in memory.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        '            have_key\n            second_guard\n',
        '            have_key\n',
      ),
    ],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
  {
    name: 'old-signer-is-missed',
    story:
      'Where the guard is the signer, an earlier signer that still has its key file is missed.',
    edits: [
      edit(
        'infra/documents/fence.yaml',
        '= cometbft ]; then second_signer; fi',
        '= cometbft ]; then :; fi',
      ),
    ],
    catchers: [test('test/integration/documents/outside.slow.test.ts')],
  },
];
