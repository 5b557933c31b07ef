import { bugsOf, type Bug } from '../bug.ts';

/**
 * A command that stops: on every systemd, again when it came to nothing, and with nothing left that
 * has the key.
 */

const document = 'infra/documents/fence.yaml';
const commands = 'functions/failover/fence-command.ts';
const outside = 'test/integration/documents/outside.slow.test.ts';
const stopCases = 'test/integration/documents/stop-cases.slow.test.ts';
const documentTests = 'test/integration/documents/documents.slow.test.ts';
const systemctlTests = 'test/integration/documents/systemctl.test.ts';
const commandTests = 'functions/failover/fence-command.test.ts';

const of = bugsOf('documents');

export const stopBugs: readonly Bug[] = [
  of(
    'an-option-of-todays-systemctl',
    'The manual says --kill-whom; systemctl of Debian 11 refuses it, and what does not stop is never killed there (systemd#29793).',
    [
      {
        file: document,
        find: 'systemctl kill --signal=SIGKILL "$1"',
        replace: 'systemctl kill --kill-whom=all --signal=SIGKILL "$1"',
      },
    ],
    documentTests,
    'a validator that does not stop is killed before it is waited for again',
  ),
  of(
    'the-guard-kills-with-todays-option',
    'The same in the guard: the unit is killed by an option that half of the systems do not know, and nobody looks at the exit code.',
    [
      {
        file: 'adapters/os/commands.ts',
        find: "'kill', '--signal=SIGKILL'",
        replace: "'kill', '--kill-whom=all', '--signal=SIGKILL'",
      },
    ],
    systemctlTests,
    'kills a unit that does not stop',
  ),
  of(
    'neard-is-never-told',
    'SIGHUP goes to the main process by an option of today: on an older system neard never takes up its key.',
    [{ file: 'chains/near/driver.ts', find: "'--kill-who=main'", replace: "'--kill-whom=main'" }],
    systemctlTests,
    'tells neard to look for its key',
  ),
  of(
    'a-starting-neard-is-started-again',
    'A neard that does not answer may be a validator, so it is restarted; it needs two minutes to answer, and gets twenty seconds each time.',
    [{ file: 'chains/near/driver.ts', find: 'if (this.#keyless && ', replace: 'if (false && ' }],
    'chains/near/driver.test.ts',
    'one that was started without its key is not started again by the next demotion',
  ),
  of(
    'a-container-ends-with-its-client',
    'The unit runs docker, and docker is gone; the container is a child of the daemon and signs on.',
    [
      {
        file: document,
        find: 'stop_containers || refuse "$(printable "$failure")"',
        replace: 'true',
      },
    ],
    stopCases,
    'a container that survives its kill',
  ),
  of(
    'a-paused-container-is-stopped',
    'The container is not running, so it signs nothing; it is paused, and signs again when it is thawed.',
    [
      {
        file: 'adapters/os/containers.ts',
        find: 'stoppedStatuses.includes(status) && pid === 0',
        replace: "status !== 'running'",
      },
    ],
    stopCases,
    'a container that is paused',
  ),
  of(
    'a-mount-of-the-key-is-not-seen',
    'Whoever has the key open is found by its files; a container has read it and closed it, and only its mount still tells.',
    [{ file: document, find: 'if [ "$has" = 0 ]; then', replace: 'if false; then' }],
    outside,
    'by a mount, from a container is no proof, also where the guard is the signer',
  ),
  of(
    'a-key-on-a-command-line-is-not-seen',
    'A process that was started with the path of the key is none of the unit, so it is somebody else’s.',
    [
      {
        file: document,
        find: 'grep -Elsz -f - "$proc"/[0-9]*/cmdline',
        replace: 'grep -Elsz -f - /dev/null',
      },
    ],
    outside,
    'by its command line is no proof, also where the guard is the signer',
  ),
  of(
    'every-sandbox-has-the-key',
    'A process whose mounts show the folder of the key may read it; each service with a sandbox has a copy of all mounts, and nothing is ever proven.',
    [{ file: document, find: ' && !(at == top && theirs[$2] == above)', replace: '' }],
    outside,
    'where Baton’s folder is a mount of its own, only a mount made on purpose counts',
  ),
  of(
    'a-unit-of-the-moment-is-another-validators',
    'The process is in a service of its own that starts the same program, as another validator’s would be: systemd-run made it an hour ago.',
    [{ file: document, find: ' || [ "$(property "$1" Transient)" = yes ]', replace: '' }],
    outside,
    'in a unit that somebody made for the moment (systemd-run) is no proof',
  ),
  of(
    'a-second-guard-is-not-seen',
    'The guard’s unit is down, so no guard runs; the one that somebody started by hand holds the key in its memory.',
    [
      {
        file: document,
        find: '            have_key\n            second_guard\n',
        replace: '            have_key\n',
      },
    ],
    outside,
    'a second guard is no proof',
  ),
  of(
    'an-old-signer-beside-the-guard',
    'The guard is the signer, so what else runs cannot sign; the signer that was there before it still has its key file.',
    [
      {
        file: document,
        find: '= cometbft ]; then second_signer; else',
        replace: '= cometbft ]; then :; else',
      },
    ],
    outside,
    'a signer of its own for the same chain is no proof, one for another chain is left alone',
  ),
  of(
    'one-command-in-a-term',
    'The command was sent, so it is not sent again; SSM had given it up while the machine was busy, and nobody is fenced in this term.',
    [
      {
        file: commands,
        find: 'sent.length < mostTries && waitedMs >= dueMs',
        replace: 'sent.length === 0 && waitedMs >= dueMs',
      },
    ],
    commandTests,
    'because it was given up is followed by others, further and further apart',
  ),
  of(
    'a-command-at-each-look',
    'What failed is sent again at once: four commands a second to a machine that is in trouble.',
    [{ file: commands, find: 'againMs * 2 ** last', replace: '0' }],
    commandTests,
    'because it failed is followed by others, further and further apart',
  ),
  of(
    'a-late-success-is-forgotten',
    'The last command is the one that counts; the first one, which SSM had given up, has stopped the node meanwhile.',
    [
      {
        file: commands,
        find: "proofs.find(({ outcome }) => outcome === 'proof')",
        replace: "proofs.slice(-1).find(({ outcome }) => outcome === 'proof')",
      },
    ],
    commandTests,
    'is proof when it ends well after all',
  ),
  of(
    'the-output-of-another-command-of-the-term',
    'Every command of a term stops the same node, so the output of any is proof for each: the evidence names a command that never ran.',
    [
      {
        file: 'core/safety/proofs.ts',
        find: 'data.term !== lease.term || data.nonce !== of.nonce',
        replace: 'data.term !== lease.term',
      },
    ],
    commandTests,
    'lends its proof to no other, nor takes one',
  ),
  of(
    'what-was-never-delivered-has-failed-there',
    'SSM says Failed, so the document ran and did not do its work; only the details say that it never arrived.',
    [
      {
        file: 'adapters/aws/ssm-command.ts',
        find: "status === 'Failed' && details === status",
        replace: "status === 'Failed'",
      },
    ],
    'adapters/aws/ssm-command-ends.test.ts',
    'Failed, Undeliverable: it may never have run there',
  ),
  of(
    'ready-is-said-once',
    'READY is sent when the guard is ready; an older systemd drops what a process has sent that is gone, and ends the guard after its start time.',
    [
      {
        file: 'guard/systemd-notify.ts',
        find: "this.#ready && message === 'WATCHDOG=1' ?",
        replace: 'false ?',
      },
    ],
    'guard/systemd-notify.test.ts',
    'READY is said again with each feeding, for the first one may be lost, but not before it and not at the end',
  ),
];
