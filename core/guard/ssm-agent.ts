/** The SSM agent on a node, in each of its packages. */

export const agentPackages = {
  /** The deb and the rpm. */
  system: { program: '/usr/bin/amazon-ssm-agent', unit: 'amazon-ssm-agent' },
  snap: {
    program: '/snap/amazon-ssm-agent/current/amazon-ssm-agent',
    unit: 'snap.amazon-ssm-agent.amazon-ssm-agent',
  },
} as const;

export const agentFiles = {
  settings: '/etc/amazon/ssm/amazon-ssm-agent.json',
  registration: '/var/lib/amazon/ssm/registration',
  vault: '/var/lib/amazon/ssm/Vault',
  /** `ID ACCOUNT REGION NAME;` of Baton's last registration. The agent's files name no account. */
  origin: '/var/lib/amazon/ssm/baton-registration',
} as const;

/** The first agent that passes parameters as environment variables. */
export const minAgentVersion = '3.3.2746.0';
/** The first that knows `Ssm.CredentialRetryMaxSleepSeconds`, and the least that it accepts. */
export const agentRetry = { minVersion: '3.3.3050.0', maxSleepSeconds: 60 } as const;
