import type { HealthReading } from '../../../core/health/reading.ts';

/** One subject's part of a reading. */
export interface Findings extends Partial<Pick<HealthReading, 'conditions' | 'gauges' | 'memory'>> {
  readonly summary?: string;
}

const numberFormat = new Intl.NumberFormat('en-US');

export const formatCount = (count: number): string => numberFormat.format(count);
