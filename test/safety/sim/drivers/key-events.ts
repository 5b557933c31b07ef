import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientEvent } from './events.ts';
import type { DriverModel } from './network.ts';

/** What operators do where each node has its own keys, and the stash chooses among them. */

const events: readonly ClientEvent[] = [
  {
    id: 'early-switchover',
    title: 'Switchover before the new keys are active',
    isMove: true,
    begin: (_, deployment) => deployment.requestMove({ isEarly: true }),
  },
  {
    id: 'rotation',
    title: "Rotation of the holder's keys, then a crash of its client",
    isMove: true,
    begin: (_, deployment) => {
      const { holder, network } = deployment;
      deployment.after(network.setKeys?.(holder.name) ?? 0, () => holder.process.end('crash', 1));
    },
  },
  {
    id: 'keys-before-guard',
    title: "A standby's guard first sees its node with the active keys",
    isMove: true,
    begin: (_, deployment) => {
      const { standby, network } = deployment;
      if (!standby) return;
      deployment.after(network.setKeys?.(standby.name) ?? 0, () => {
        for (const name of ['session-keys.json', 'unnamed']) {
          rmSync(join(standby.guardFile.paths.stateDir, name), { force: true });
        }
        if (standby.up) standby.killGuard();
        deployment.after(10_000, () => deployment.moveTo(standby, 'failover'));
      });
    },
  },
];

export const listKeyEvents = ({ hasDistinctKeys }: DriverModel): readonly ClientEvent[] =>
  hasDistinctKeys ? events : [];
