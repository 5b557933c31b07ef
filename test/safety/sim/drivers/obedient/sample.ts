/** Plain `.ci/run` runs this many of the first seeds. coverage.test.ts says what they must meet. */
export const sampleSeeds = 180;
