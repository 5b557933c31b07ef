/**
 * Gives each applicant its best choice that has room, in order. An applicant whose choices are all
 * full displaces an earlier one that has an alternative, so that as many as possible are placed.
 * This is bipartite matching by augmenting paths.
 * @param choices each applicant's acceptable places, best first.
 * @returns each applicant's place, or undefined if it has none.
 */
export const assignPlaces = <Place>(
  choices: readonly (readonly Place[])[],
  getRoom: (place: Place) => number,
): (Place | undefined)[] => {
  const assigned: (Place | undefined)[] = choices.map(() => undefined);
  const occupants = new Map(choices.flat().map((place) => [place, new Set<number>()]));
  const getOccupants = (place: Place): Set<number> => occupants.get(place) as Set<number>;

  const assign = (applicant: number, visited: Set<Place>): boolean => {
    const options = (choices[applicant] as readonly Place[]).filter((place) => !visited.has(place));
    for (const place of options) visited.add(place);
    const place =
      options.find((option) => getOccupants(option).size < getRoom(option)) ??
      options.find((option) =>
        [...getOccupants(option)].reverse().some((other) => assign(other, visited)),
      );
    if (place === undefined) return false;
    const previous = assigned[applicant];
    if (previous !== undefined) getOccupants(previous).delete(applicant);
    getOccupants(place).add(applicant);
    assigned[applicant] = place;
    return true;
  };

  for (const applicant of choices.keys()) assign(applicant, new Set());
  return assigned;
};
