const numericOrder = new Intl.Collator('en', { numeric: true });

/** Compares versions with any number of parts. A release candidate is older than its release. */
export const isOlder = (version: string, other: string): boolean => {
  const [numbers = '', prerelease = 'z'] = version.split('-');
  const [otherNumbers = '', otherPrerelease = 'z'] = other.split('-');
  return (
    (numericOrder.compare(numbers, otherNumbers) ||
      numericOrder.compare(prerelease, otherPrerelease)) < 0
  );
};
