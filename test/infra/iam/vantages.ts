import { resolveFromParameters } from '../../../adapters/aws/secrets/vantage-secrets.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import {
  createClients,
  observeServices,
  type OnCall,
  type Services,
} from '../../safety/sim/cloud/clients.ts';
import { clientsOfFunction, directWire, nobody } from './operators.ts';

/** Reads a vantage's secret as each function that probes, and as each operator. */

const probingFunctions = [
  'Watch',
  'Assess',
  'RequestApproval',
  'TakeTerm',
  'ReleaseKey',
  'Reinstate',
  'Verify',
  'Answer',
  'Slack',
  'SelfTest',
];

export const recordVantageCalls = async (onCall: OnCall): Promise<void> => {
  const services = { ssm: () => ({ Parameter: { Value: 'key' } }) } as unknown as Services;
  const operators = ['requester', 'approver', 'custodian'].map((role) =>
    createClients(directWire, observeServices(services, onCall), {
      ...nobody,
      actor: role,
      arn: `arn:aws:sts::123456789012:assumed-role/${role}/robin`,
    }),
  );
  const functions = probingFunctions.map((name) => clientsOfFunction(name, services, onCall));
  for (const { ssm: client } of [...functions, ...operators]) {
    const connect = () => ({ client, path: '/baton/vantage/' });
    await resolveFromParameters({ connect, clock: systemClock })({ parameter: 'provider' });
  }
};
