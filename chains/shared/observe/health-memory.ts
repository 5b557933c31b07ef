import type { HealthMemory } from '../../../core/health/reading.ts';

/** A monitor's memory holds only numbers and strings, so a list of numbers is stored as text. */

export const readNumber = (memory: Partial<HealthMemory>, key: string): number | undefined => {
  const value = memory[key];
  return typeof value === 'number' ? value : undefined;
};

/** Reads what `join()` wrote. Empty if the key is missing or holds anything else. */
export const readNumbers = (memory: Partial<HealthMemory>, key: string): number[] => {
  const value = memory[key];
  if (typeof value !== 'string' || value === '') return [];
  const numbers = value.split(',').map(Number);
  return numbers.every(Number.isFinite) ? numbers : [];
};
