import * as z from 'zod';

/** Schemas for the basic SSZ types, as they appear in a JSON request. */

export const hexBytes = (bytes: number): z.ZodString =>
  z.string().regex(new RegExp(`^0x[0-9a-fA-F]{${bytes * 2}}$`));
export const root = hexBytes(32);
export const signature = hexBytes(96);
export const uint64 = z
  .string()
  .regex(/^\d{1,20}$/, { abort: true })
  .refine((text) => BigInt(text) < 2n ** 64n);
/**
 * A slot or epoch that is compared as a number. 15 digits are exact, and far beyond any chain's
 * age.
 */
export const count = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);
export const byteList = (maxBytes: number): z.ZodString =>
  z
    .string()
    .max(2 + maxBytes * 2)
    .regex(/^0x[0-9a-fA-F]*$/)
    .refine((text) => text.length % 2 === 0);
