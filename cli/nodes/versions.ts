const byNumbers = new Intl.Collator('en', { numeric: true });

/** Versions with any count of numbers. A release candidate is older than its release. */
export const isOlder = (version: string, than: string): boolean => {
  const [numbers = '', early = 'z'] = version.split('-');
  const [thanNumbers = '', thanEarly = 'z'] = than.split('-');
  return (byNumbers.compare(numbers, thanNumbers) || byNumbers.compare(early, thanEarly)) < 0;
};
