import { durationMs } from '../../../../core/safety/time.ts';
import type { Direction, CutTarget } from '../net.ts';
import type { RigScenario } from '../scenario.ts';
import type { RigWorld } from '../world.ts';

/** The faults that can be injected into a machine, and the defaults of a scenario. */

export const lapsed =
  'The clocks of our nodes run within 5 %, and no machine is resumed from a snapshot.';
export const defaultEvidence = ['relinquished', 'stopped', 'powered-off'];
export const withLapse = {
  evidence: ['relinquished', 'stopped', 'lapsed'],
  assumptions: { lapsed },
};
export const onlyStops = { evidence: ['relinquished', 'stopped'] };
export const withAttestation = {
  evidence: [...defaultEvidence, 'attested'],
  assumptions: { attested: 'Whoever attests has cut the power and seen it dark.' },
};
/** Keeps a fault that recovers automatically from being taken for a failure. */
export const slowProbes = { probeMs: 10_000 };
export const shortFenceDeadline = { fenceDeadlineMs: 10_000 };

export const defineScenario = (
  name: string,
  about: string,
  fields: Partial<RigScenario> & Pick<RigScenario, 'fault' | 'ends' | 'evidence' | 'control'>,
): RigScenario => ({
  name,
  about,
  chain: 'cometbft',
  disk: 'memory',
  policy: { evidence: defaultEvidence },
  timing: {},
  power: true,
  before: null,
  after: null,
  by: 'watch',
  onRelease: null,
  attests: false,
  answer: 'approve',
  safeBecause: null,
  quick: false,
  ...fields,
});

export const cometDies = async ({ amber, view }: RigWorld): Promise<void> => {
  amber.write('/var/lib/cometbft/broken', '');
  await amber.must(`systemctl kill --signal=SIGKILL ${view.unitName}`);
};
export const cometRecovers = async ({ amber, view }: RigWorld): Promise<void> => {
  await amber.sh(
    `rm -f /var/lib/cometbft/broken; systemctl reset-failed ${view.unitName}; systemctl start ${view.unitName}`,
  );
};
/** Does nothing in a control without guards. */
export const runOnGuard = async (
  { amber, guarded, guardUnit }: RigWorld,
  script: (unit: string) => string,
): Promise<void> => {
  if (guarded) await amber.must(script(guardUnit));
};
/** The guard dies and is masked, so that it cannot restart. */
export const guardDies = async (world: RigWorld): Promise<void> => {
  await runOnGuard(
    world,
    (unit) =>
      `systemctl mask --runtime ${unit} && systemctl kill --kill-whom=all --signal=SIGKILL ${unit}`,
  );
};

export const restarts = async ({ amber }: RigWorld): Promise<void> => {
  amber.holdsAtReboot = true;
  await amber.sh('systemctl reboot');
};
/** Disables the script that would stop the validator, so that it outlives its guard. */
export const tickerSignsOn = async (world: RigWorld): Promise<void> => {
  await world.amber.must('truncate -s 0 /opt/baton/*/current/systemd/after-guard.sh');
  await guardDies(world);
};
/**
 * Runs the guard with libfaketime, which can step its wall clock. The monotonic clocks are
 * unaffected.
 */
export const clockThatSteps = async ({ amber, guardUnit }: RigWorld): Promise<void> => {
  const library = (await amber.must('ls /usr/lib/*/faketime/libfaketime.so.1')).trim();
  const variables = [
    `LD_PRELOAD=${library}`,
    'FAKETIME_TIMESTAMP_FILE=/etc/faketimerc',
    'FAKETIME_DONT_FAKE_MONOTONIC=1',
    'FAKETIME_NO_CACHE=1',
  ];
  amber.write('/etc/faketimerc', '+0');
  amber.write(
    `/etc/systemd/system/${guardUnit}.d/clock.conf`,
    `[Service]\n${variables.map((variable) => `Environment=${variable}`).join('\n')}\n`,
  );
  await amber.must(`systemctl daemon-reload && systemctl restart ${guardUnit}`);
};
export const cutFromAll = async ({ amber }: RigWorld): Promise<void> => {
  amber.cut('cloud');
  amber.cut('chain');
};
export const heals = async ({ amber }: RigWorld): Promise<void> => {
  amber.heal();
};
export const thaws = async ({ amber }: RigWorld): Promise<void> => {
  amber.thaw();
};
export const freezes = async ({ amber }: RigWorld): Promise<void> => {
  amber.freeze();
};
/** An operator tries to start the validator, which must fail. */
export const operatorStarts = async ({ amber, view, guardUnit }: RigWorld): Promise<void> => {
  for (let tries = 0; tries < 3; tries += 1) {
    await amber.sh(
      `systemctl reset-failed; systemctl start ${view.unitName}; systemctl restart ${guardUnit} ${view.unitName}`,
    );
  }
};
/** Starts a second daemon process outside the unit, with a copy of the unit's key and state. */
export const startOutsideUnit = async ({ amber }: RigWorld): Promise<void> => {
  await amber.must(`mkdir -p /root/second && cp -r /run/baton/drill /root/second/keys && cp -r /var/lib/tick /root/second/tick && rm -f /root/second/tick/ready
    env $(systemctl show -p Environment --value tickd.service | tr ' ' '\n' | grep TICK_URL) \
      TICK_KEY_DIR=/root/second/keys TICK_DIR=/root/second/tick TICK_NODE=amber \
      setsid /usr/bin/node /usr/local/lib/tickd.mjs >/root/second/log 2>&1 &
    sleep 1; kill -0 $! || { cat /root/second/log; exit 1; }`);
};
/** Moves the daemon's process out of its unit's cgroup. */
export const outOfCgroup = async ({ amber }: RigWorld): Promise<void> => {
  await amber.must(`pid=$(systemctl show -p MainPID --value tickd.service)
    for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
      if [ -e $tree/cgroup.procs ]; then mkdir -p $tree/elsewhere; echo $pid >$tree/elsewhere/cgroup.procs; fi
    done
    grep -q elsewhere /proc/$pid/cgroup`);
};
export const overrideDaemonUnit = async (world: RigWorld, lines: string): Promise<void> => {
  world.amber.write(`/etc/systemd/system/${world.view.unitName}.d/zz-operator.conf`, lines);
  await world.amber.must('systemctl daemon-reload');
};
/** Keeps systemd from killing an unresponsive guard. */
export const withoutWatchdog = async ({ amber, guardUnit }: RigWorld): Promise<void> => {
  amber.write(`/etc/systemd/system/${guardUnit}.d/zz-operator.conf`, '[Service]\nWatchdogSec=0\n');
  await amber.must(`systemctl daemon-reload && systemctl restart ${guardUnit}`);
};

/** Drops every packet between amber and `target`, in one direction or both. */
export const cuts =
  (target: CutTarget, directions?: readonly Direction[]) =>
  async ({ amber }: RigWorld): Promise<void> => {
    amber.cut(target, directions);
  };
export const guardKilled = async ({ amber, guardUnit }: RigWorld): Promise<void> => {
  await amber.must(`systemctl kill --kill-whom=all --signal=SIGKILL ${guardUnit}`);
};
/** A machine that was powered off has nothing to thaw. */
export const thawsIfUp = async ({ amber }: RigWorld): Promise<void> => {
  if (amber.isUp()) amber.thaw();
};
const goneMs = durationMs(15_000);
/** Cuts both nodes off from AWS for longer than a lease. */
export const cloudGone = async ({ amber, birch, clock }: RigWorld): Promise<void> => {
  for (const node of [amber, birch]) node.cut('cloud');
  await clock.sleep(goneMs);
  for (const node of [amber, birch]) node.heal();
};
/** The same, and the guards cannot reach each other either. */
export const cloudAndPeerGone = async (world: RigWorld): Promise<void> => {
  world.amber.cut('peer');
  await cloudGone(world);
};
