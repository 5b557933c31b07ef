import { z } from 'zod';
import { text } from '../../io/json-fields.ts';

export const localJson = z.union([
  z.object({
    page: text,
    slack: text,
    folder: text,
    validators: z.array(
      z.object({
        validator: text,
        chain: text,
        head: z.number(),
        doubleSigned: z.number(),
        nodes: z.array(z.object({ node: text, id: text, state: text })),
      }),
    ),
  }),
  z.object({ variables: z.record(text, text) }),
  z.object({ sentence: text }),
]);
