import { ec2StopMs } from './profile.ts';
import type { ScenarioName } from './scenarios.ts';
import type { Tool } from './tool.ts';
import { batonControl, batonTools } from './tools/baton.ts';
import { keepalivedTools } from './tools/keepalived.ts';
import { lockTools } from './tools/locks.ts';
import { pacemakerTools } from './tools/pacemaker.ts';

const onEc2 = (tool: Tool): Tool => ({
  ...tool,
  name: `${tool.name}-ec2`,
  label: `${tool.label}, on EC2`,
  settings: `the same; the power switch takes ${ec2StopMs / 1_000} s`,
  fenceMs: ec2StopMs,
});
const fencedByEc2 = ['baton-default', 'baton-both-init', 'pacemaker-default'];

/** The tools that `--defaults` runs, each with its default settings. */
export const atDefaults: Readonly<Partial<Record<ScenarioName, readonly string[]>>> = {
  crash: [
    'baton-default',
    'pacemaker-default',
    'keepalived-default',
    'etcd',
    'dynamodb-lock',
    'baton-default-ec2',
    'pacemaker-default-ec2',
    'baton-both-init-ec2',
    'baton-lapse-init',
    'baton-lapse-default',
  ],
  dies: ['baton-default', 'pacemaker-default'],
  'cut-both': ['baton-default'],
};

/** All compared tools, and the control. */
export const tools: readonly Tool[] = [
  ...batonTools,
  ...pacemakerTools,
  ...[...batonTools, ...pacemakerTools].filter(({ name }) => fencedByEc2.includes(name)).map(onEc2),
  ...keepalivedTools,
  ...lockTools,
  batonControl,
];
