/** A value that was read, or the reason why it is unknown or invalid. */
export type Observed<T> =
  { readonly value: T } | { readonly unknown: string } | { readonly broken: string };

export const observedValue = <T>(observed: Observed<T>): T | undefined =>
  'value' in observed ? observed.value : undefined;
