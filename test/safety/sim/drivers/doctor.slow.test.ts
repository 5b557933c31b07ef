import { expect, test } from 'vitest';
import { doctor } from '../../../../cli/commands/doctor/doctor.ts';
import { fenceTest } from '../../../../cli/operations/fence-test/fence-test.ts';
import { validator } from '../enrolment.ts';
import { robin } from '../operators.ts';
import { SimEnvironment } from './environment.ts';
import { firstStart } from './events.ts';
import { driverNames, models } from './models.ts';
import { planEvent } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

test.each(driverNames)('%s: the doctor finds no failure in a healthy deployment', (name) =>
  withDeployment(
    planEvent(models[name], firstStart, { seed: 1, setup: 'approve' }),
    async (deployment) => {
      const environment = new SimEnvironment(deployment);
      deployment.boot();
      deployment.startSurvey();
      expect(await settle(deployment)).toBe(true);
      await environment.type(robin, (context) => fenceTest(context, validator, {}));
      const { json } = await environment.type(robin, (context) => doctor(context, undefined, {}));
      expect(json.findings.filter(({ state }) => state === 'fail' || state === 'unknown')).toEqual(
        [],
      );
    },
  ),
);
