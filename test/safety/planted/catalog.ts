import type { Bug } from './bug.ts';
import { alertBugs } from './bugs/alerts.ts';
import { approvalBugs } from './bugs/approval.ts';
import { batchBugs } from './bugs/batch.ts';
import { consoleBugs } from './bugs/console.ts';
import { documentBugs } from './bugs/documents.ts';
import { drainBugs } from './bugs/drain.ts';
import { evidenceBugs } from './bugs/evidence.ts';
import { functionBugs } from './bugs/functions.ts';
import { gateBugs } from './bugs/gate.ts';
import { guardBugs } from './bugs/guard.ts';
import { holdBugs } from './bugs/hold.ts';
import { leaseBugs } from './bugs/lease.ts';
import { leavingBugs } from './bugs/leaving.ts';
import { livenessBugs } from './bugs/liveness.ts';
import { powerBugs } from './bugs/power.ts';
import { watermarkBugs } from './bugs/watermark.ts';
import { workflowBugs } from './bugs/workflow.ts';

const bugsByArea = {
  lease: leaseBugs,
  leaving: leavingBugs,
  hold: holdBugs,
  evidence: evidenceBugs,
  power: powerBugs,
  approval: approvalBugs,
  lists: batchBugs,
  drain: drainBugs,
  watermark: watermarkBugs,
  gate: gateBugs,
  guard: guardBugs,
  functions: functionBugs,
  alerts: alertBugs,
  console: consoleBugs,
  workflow: workflowBugs,
  liveness: livenessBugs,
  documents: documentBugs,
};

/**
 * Every planted bug. Code that is a target of mutation testing has only bugs that the explorer, the
 * simulator or the workflow tests must catch, because Stryker already checks its unit tests.
 */
export const bugs: readonly (Bug & { readonly area: string })[] = Object.entries(
  bugsByArea,
).flatMap(([area, areaBugs]) => areaBugs.map((bug) => ({ ...bug, area })));
