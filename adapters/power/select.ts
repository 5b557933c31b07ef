import { isProviderPower, type PowerConfig } from '../../core/config/power.ts';
import type { NamedSite } from '../../core/config/site.ts';
import type { Clock } from '../../core/safety/time.ts';
import { ec2Switch, type Ec2Power } from './ec2.ts';
import type { PowerSwitch, RemoteSwitches } from './switch.ts';

/**
 * The switch for a node's power configuration. Each kind of switch is used only for nodes
 * configured with it.
 */
export const getPowerSwitch = (
  switches: {
    readonly clock: Clock;
    readonly power: Ec2Power;
    readonly remotePower: RemoteSwitches;
  },
  power: PowerConfig,
  site?: NamedSite,
): PowerSwitch => {
  if (power.kind === 'ec2') return ec2Switch(switches.power, switches.clock, site);
  return switches.remotePower[isProviderPower(power) ? 'provider' : power.kind];
};
