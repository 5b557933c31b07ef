import type { Bug } from './bug.ts';
import { adviceBugs } from './bugs/advice.ts';
import { approvalBugs } from './bugs/approval.ts';
import { batchBugs } from './bugs/batch.ts';
import { clientBugs } from './bugs/clients.ts';
import { evidenceBugs } from './bugs/evidence.ts';
import { functionBugs } from './bugs/functions.ts';
import { gateBugs } from './bugs/gate.ts';
import { guardBugs } from './bugs/guard.ts';
import { holdBugs } from './bugs/hold.ts';
import { leaseBugs } from './bugs/lease.ts';
import { leavingBugs } from './bugs/leaving.ts';
import { livenessBugs } from './bugs/liveness.ts';
import { oldFileBugs } from './bugs/old-files.ts';
import { pagingBugs } from './bugs/paging.ts';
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
  watermark: watermarkBugs,
  gate: gateBugs,
  guard: guardBugs,
  clients: clientBugs,
  'old files': oldFileBugs,
  functions: functionBugs,
  workflow: workflowBugs,
  liveness: livenessBugs,
  advice: adviceBugs,
  paging: pagingBugs,
};

/** Each bug shows that the explorer or the simulator can detect a fault. */
export const bugs: readonly (Bug & { readonly area: string })[] = Object.entries(
  bugsByArea,
).flatMap(([area, areaBugs]) => areaBugs.map((bug) => ({ ...bug, area })));
