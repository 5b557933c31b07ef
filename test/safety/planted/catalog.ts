import type { Bug } from './bug.ts';
import { adapterBugs } from './bugs/adapters.ts';
import { answerBugs } from './bugs/answers.ts';
import { approvalBugs } from './bugs/approval.ts';
import { arbiterBugs } from './bugs/arbiter.ts';
import { breakerBugs } from './bugs/breaker.ts';
import { cloneBugs } from './bugs/clone.ts';
import { consoleBugs } from './bugs/console.ts';
import { doctorBugs } from './bugs/doctor.ts';
import { documentBugs } from './bugs/documents.ts';
import { ethereumBugs } from './bugs/ethereum.ts';
import { evidenceBugs } from './bugs/evidence.ts';
import { functionBugs } from './bugs/functions.ts';
import { guardBugs } from './bugs/guard.ts';
import { leaseBugs } from './bugs/lease.ts';
import { marksBugs } from './bugs/marks.ts';
import { memberSignerBugs } from './bugs/member-signer.ts';
import { neededBugs } from './bugs/needed.ts';
import { offBugs } from './bugs/off.ts';
import { operatorBugs } from './bugs/operator.ts';
import { askBugs } from './bugs/peer-promises.ts';
import { powerBugs } from './bugs/power.ts';
import { recoverBugs } from './bugs/recover.ts';
import { relayBugs } from './bugs/relay.ts';
import { releasedBugs } from './bugs/released.ts';
import { holdBugs } from './bugs/right-to-sign.ts';
import { slackBugs } from './bugs/slack.ts';
import { statedBugs } from './bugs/stated.ts';
import { stopBugs } from './bugs/stop.ts';
import { stormBugs } from './bugs/storm.ts';
import { surveyBugs } from './bugs/survey.ts';
import { tableBugs } from './bugs/table.ts';
import { termBugs } from './bugs/terms.ts';
import { watermarkBugs } from './bugs/watermark.ts';
import { workflowBugs } from './bugs/workflow.ts';

/** Every planted bug, in the order of the table. */
export const museum: readonly Bug[] = [
  ...leaseBugs,
  ...holdBugs,
  ...evidenceBugs,
  ...approvalBugs,
  ...answerBugs,
  ...relayBugs,
  ...slackBugs,
  ...watermarkBugs,
  ...arbiterBugs,
  ...memberSignerBugs,
  ...guardBugs,
  ...ethereumBugs,
  ...askBugs,
  ...cloneBugs,
  ...functionBugs,
  ...surveyBugs,
  ...breakerBugs,
  ...termBugs,
  ...powerBugs,
  ...doctorBugs,
  ...recoverBugs,
  ...consoleBugs,
  ...adapterBugs,
  ...workflowBugs,
  ...documentBugs,
  ...releasedBugs,
  ...tableBugs,
  ...offBugs,
  ...stopBugs,
  ...statedBugs,
  ...stormBugs,
  ...marksBugs,
  ...neededBugs,
  ...operatorBugs,
];
