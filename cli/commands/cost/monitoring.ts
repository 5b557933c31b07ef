/** The values of the stack parameter Monitoring. */
export const monitoringLevels = ['essential', 'full'] as const;
export type Monitoring = (typeof monitoringLevels)[number];
