import type { PowerConfig } from '../../core/config/power.ts';
import { ec2Switch } from '../../power/ec2.ts';
import type { PowerSwitch } from '../../power/switch.ts';
import type { Deps } from '../frame/deps.ts';

/** What cuts this power. Each kind is asked only about nodes that are configured with it. */
export const switchOf = ({ clock, power, remotePower }: Pick<Deps, 'clock' | 'power' | 'remotePower'>, { kind }: PowerConfig): PowerSwitch =>
  kind === 'ec2' ? ec2Switch(power, clock) : remotePower[kind];
