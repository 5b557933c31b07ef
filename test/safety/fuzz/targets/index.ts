import type { Target } from '../target.ts';
import { alarmTargets } from './alarm.ts';
import { decisionTargets } from './decisions.ts';
import { beacon } from './beacon.ts';
import { bundle } from './bundle.ts';
import { cli } from './cli.ts';
import { cometbftProbe } from './cometbft-probe.ts';
import { cometbftRound } from './cometbft-round.ts';
import { contractTargets } from './contract.ts';
import { ethereumTargets } from './ethereum.ts';
import { frames } from './frames.ts';
import { fileTargets } from './guard-files.ts';
import { http } from './http.ts';
import { itemTargets } from './items.ts';
import { rpcProbes } from './rpc-probes.ts';
import { regexes } from './regexes.ts';
import { relayTargets } from './relay.ts';
import { serviceTargets } from './services.ts';
import { signer } from './signer.ts';
import { slackTargets } from './slack.ts';
import { ssm } from './ssm.ts';
import { systemdProbe } from './systemd-probe.ts';
import { validatorsFile } from './validators-file.ts';
import { yamlText } from './yaml-text.ts';

/** Every parser of untrusted input. To add a target, add a file in this folder and a line here. */
export const targets: readonly Target[] = [
  cometbftProbe,
  cometbftRound,
  systemdProbe,
  rpcProbes,
  beacon,
  ...ethereumTargets,
  http,
  ssm,
  ...itemTargets,
  frames,
  signer,
  yamlText,
  bundle,
  validatorsFile,
  ...fileTargets,
  ...contractTargets,
  ...decisionTargets,
  ...slackTargets,
  ...relayTargets,
  cli,
  ...serviceTargets,
  ...alarmTargets,
  regexes,
];
