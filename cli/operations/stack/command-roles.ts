import type { WorkingRole } from '../../../core/config/roles.ts';

/** The role that each command needs. Commands that are not listed keep the caller's identity. */

export interface RoleNeed {
  /** `any` for a command that only reads, or that assumes further roles itself. */
  readonly role: WorkingRole | 'any';
  /** The command always uses the stack's KMS key, which not even an administrator may. */
  readonly usesKey?: boolean;
}

/** A command line, as Commander parsed it. */
export interface Invocation {
  readonly name: string;
  readonly args: readonly string[];
  readonly options: Readonly<Record<string, unknown>>;
}

const commandsByRole: Readonly<Record<RoleNeed['role'], readonly string[]>> = {
  any: ['bundle', 'doctor', 'explain', 'history', 'plan', 'protect', 'report', 'status'],
  requester: [
    'alert-test',
    'breaker',
    'cancel',
    'drain',
    'drill',
    'failover',
    'fence-test',
    'lower-floor',
    'pause',
    'readmit',
    'recover',
    'resume',
    'switchover',
  ],
  approver: ['approve', 'attest', 'deny'],
  custodian: ['adopt-table', 'apply', 'export-state', 'gate', 'import-key', 'retire', 'undo'],
};

export const findRoleNeed = ({ name, args, options }: Invocation): RoleNeed | undefined => {
  if (name === 'seal' || name === 'export-key' || (name === 'apply' && options['wait'])) {
    return { role: 'custodian', usesKey: true };
  }
  if (name === 'doctor' && options['vault']) return { role: 'custodian' };
  const suitsSeveralRoles =
    (name === 'approve' && options['show']) ||
    (name === 'alert-test' && (options['ack'] ?? options['status'])) ||
    (name === 'gate' && args[0] === 'show');
  if (suitsSeveralRoles) return { role: 'any' };
  const roles = Object.keys(commandsByRole) as RoleNeed['role'][];
  const role = roles.find((candidate) => commandsByRole[candidate].includes(name));
  return role && { role };
};
