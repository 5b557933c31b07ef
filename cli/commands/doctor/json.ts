import { z } from 'zod';
import { healthStates } from '../../operations/checks/finding.ts';
import { stageNames, stepNames } from './stage.ts';
import { text, count, validator } from '../../io/json-fields.ts';
import { findingJson } from '../../operations/checks/json.ts';

export const doctorJson = z.object({
  counts: z.record(z.enum(healthStates), count),
  findings: z.array(findingJson),
  /** Each validator's stage and next command. Absent with `--self-test`. */
  stages: z
    .array(
      z.object({
        validator,
        stage: z.enum(stageNames),
        step: z.enum(stepNames),
        next: text.nullable(),
      }),
    )
    .optional(),
});
