import { connected } from '../../cloud/network.ts';
import { runDocument } from '../../cloud/documents.ts';
import { statementFile } from '../../node/guard-run.ts';
import { advance } from '../../unattended.ts';
import { writeAllPeers } from '../admin.ts';
import type { ClientMachine } from '../client-machine.ts';
import type { Deployment } from '../deployment.ts';

/** What the operator does on a machine: the printed shell commands, and the repairs in words. */

/** The node that a step is about: the last one after "on", or else the first that it names. */
export const findMachine = ({ machines }: Deployment, text: string): ClientMachine | undefined => {
  const names = machines.map(({ name }) => name).join('|');
  const place = [...text.matchAll(new RegExp(`\\bon (${names})\\b[:,]`, 'gi'))].at(-1)?.[1];
  const name = place ?? new RegExp(`\\b(${names})\\b`).exec(text)?.[1];
  return machines.find((machine) => machine.name === name);
};

interface ShellCommand {
  readonly pattern: RegExp;
  readonly run: (machine: ClientMachine, deployment: Deployment, found: string[]) => unknown;
  /** It needs no shell on the machine. */
  readonly isRemote?: true;
}

const maxShellMs = 120_000;

export const stopGuard = (machine: ClientMachine): void => {
  machine.isGuardStopped = true;
  machine.stopGuardUnit(() => undefined);
};

export const restartGuard = (machine: ClientMachine): void => {
  machine.isGuardStopped = false;
  if (machine.guardMasked) return;
  if (machine.guard) machine.restartGuard();
  else machine.startGuard();
};

const shellCommands: readonly ShellCommand[] = [
  { pattern: /^systemctl unmask baton-guard@/, run: (machine) => (machine.guardMasked = false) },
  { pattern: /^systemctl unmask validator\b/, run: (machine) => (machine.nodeMasked = false) },
  { pattern: /^systemctl restart baton-guard@/, run: restartGuard },
  { pattern: /^systemctl stop baton-guard@/, run: stopGuard },
  {
    pattern: /^systemctl (start|restart) validator\b/,
    run: (machine, deployment, [verb]) => deployment.startByHand(machine, verb as 'start'),
  },
  { pattern: /^systemctl start baton-guard@/, run: (machine) => machine.startGuard() },
  {
    pattern: /^systemctl restart amazon-ssm-agent/,
    run: ({ id }, { world }) => world.ssm.deadAgents.delete(id),
  },
  {
    pattern: /^aws ec2 start-instances /,
    run: (machine) => machine.startInstance(),
    isRemote: true,
  },
  {
    // It is true, because no copy of a machine runs here.
    pattern: /^echo (\w+) \| sudo tee \S+\/ended$/,
    run: ({ disk }, _, [writer = '']) => disk.put(statementFile, writer),
  },
  {
    pattern: /^\/opt\/baton\/fence\.sh --validator (\S+) --node \S+ --term (\d+)$/,
    run: (machine, { world }, [Validator = '', Term = '']) => {
      let hasEnded = false;
      runDocument(machine, 'baton-fence', { Validator, Term }, () => (hasEnded = true));
      return advance(world, maxShellMs, () => hasEnded);
    },
  },
];

interface Shell {
  /** Nobody can log in to a machine that is down. */
  readonly canRun: (machine: ClientMachine) => boolean;
  readonly run: (machine: ClientMachine, deployment: Deployment) => unknown;
}

/** Undefined if the simulated machines have no such command. */
export const findShellCommand = (command: string): Shell | undefined => {
  for (const { pattern, run, isRemote } of shellCommands) {
    const found = pattern.exec(command.replace(/^sudo /, ''));
    if (!found) continue;
    return {
      canRun: ({ up, destroyed }) => (isRemote ? !destroyed : up),
      run: (machine, deployment) => run(machine, deployment, found.slice(1)),
    };
  }
  return undefined;
};

export interface Repair {
  readonly id: string;
  /** The words that ask for it. Their group `node` names the machine, if the step has several. */
  readonly pattern: RegExp;
  /** The condition that those words state, which the operator checks first. */
  readonly applies: (machine: ClientMachine, deployment: Deployment, text: string) => boolean;
  readonly run: (machine: ClientMachine, deployment: Deployment) => void;
  /** The step's command is for the case in which the repair does not apply. */
  readonly replacesCommand?: true;
  /** The step need name no machine. */
  readonly editsFile?: true;
}

interface Policy {
  evidence: string[];
  assumptions?: object;
  onControlPlaneLoss: string;
}

const getPolicy = ({ file }: Deployment): Policy => file.validators[0]['policy'] as Policy;

const acceptAttestations = (_: ClientMachine, deployment: Deployment): void => {
  const policy = getPolicy(deployment);
  policy.evidence = [...new Set([...policy.evidence, 'attested'])];
  policy.assumptions = { attested: 'Whoever attests has seen it.', ...policy.assumptions };
};

export const repairs: readonly Repair[] = [
  {
    id: 'start the machine',
    pattern:
      /\bstart (the machine|it)( of (?<node>\w+))? if it is down|Check that the machine runs/i,
    applies: ({ up, destroyed }) => !up && !destroyed,
    run: (machine, { hosting }) => hosting.setPower(machine, true),
    replacesCommand: true,
  },
  {
    id: 'start the standby instead',
    pattern: /If it does not come back, start the machine of (?<node>\w+)/,
    applies: ({ up, destroyed }, { listed }) =>
      !up && !destroyed && listed.every((other) => !other.up),
    run: (machine, { hosting }) => hosting.setPower(machine, true),
  },
  {
    id: 'turn the machine off',
    pattern: /\bmake sure that it is off, or that the fence command succeeded\b/i,
    // Where it helps, the operator prefers to start the guard.
    applies: ({ up, guard }, _, text) =>
      up && (guard !== null || !text.includes('Start its guard')),
    run: (machine, { hosting }) => hosting.setPower(machine, false),
  },
  {
    id: 'start the guard',
    pattern: /\bStart its guard\b/,
    applies: ({ up, guard }) => up && guard === null,
    run: restartGuard,
  },
  {
    id: 'unmask the client',
    pattern: /if the client's unit is masked too/,
    applies: ({ up, nodeMasked }) => up && nodeMasked,
    run: (machine) => (machine.nodeMasked = false),
  },
  {
    id: 'start the client',
    pattern: /\bstart (its|the) client\b( on (?<node>\w+))?/i,
    applies: ({ up, systemd }) => up && !systemd.isRunning,
    run: (machine, deployment) => deployment.startByHand(machine, 'start'),
  },
  {
    // Half of all routes are broken beyond the operator's reach, and return by themselves.
    id: 'repair the route to AWS',
    pattern: /\broute to AWS\b/,
    applies: ({ up, reachable }, { world }) => up && !reachable && world.random.chance(0.5),
    run: ({ host }) => (host.line = connected),
  },
  {
    id: 'accept attestations',
    pattern: /\badd attested to policy\.evidence/,
    applies: () => true,
    run: acceptAttestations,
    editsFile: true,
  },
  {
    id: 'hold during an outage',
    pattern: /Set policy\.onControlPlaneLoss to hold/,
    applies: () => true,
    run: (_, deployment) => (getPolicy(deployment).onControlPlaneLoss = 'hold'),
    editsFile: true,
  },
  {
    id: "correct the guard's file",
    pattern:
      /(?<node>\w+) is not ready[\w ]*: its guard's file differs .* in onControlPlaneLoss \(correct/,
    applies: ({ up }) => up,
    run: (machine, { config }) => {
      const { onControlPlaneLoss } = config.policy;
      machine.guardFile = { ...machine.guardFile, onControlPlaneLoss };
      restartGuard(machine);
    },
  },
  {
    id: 'list the peers',
    pattern: /"peers" in the guards' files|in peers\.nodes/,
    applies: () => true,
    run: (_, deployment) => writeAllPeers(deployment),
    editsFile: true,
  },
  {
    id: 'set new session keys',
    pattern: /(?<node>\w+)(:| is not ready:) its session keys are not active\..* sign setKeys\b/,
    // A standby lacks the active keys by design, so that is advice only for a move.
    applies: ({ up }, deployment, text) =>
      up &&
      (/CandidateNotReady|No node can take|give it new session keys/.test(text) ||
        deployment.findProblem()?.code === 'NobodySigns'),
    run: ({ name }, { network }) => network.setKeys?.(name),
  },
  {
    id: 'give a waiting holder new session keys',
    pattern: /To let the (move|drain) finish, give (?<node>\w+) new session keys/,
    applies: ({ up }) => up,
    run: ({ name }, { network }) => network.setKeys?.(name),
  },
  {
    id: 'replace lost session keys',
    pattern: /guard of (?<node>\w+) reports: SessionKeysMissing: .* If none has, /,
    applies: (machine, { listed }) =>
      machine.up && listed.every((other) => other === machine || other.destroyed),
    run: ({ name }, { network }) => network.setKeys?.(name),
  },
];
