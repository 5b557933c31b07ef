/** The BLS libraries that the build puts beside the guard, by the architecture of a Linux node. */
export const bundledBlstNames: Readonly<Record<string, string>> = {
  x64: 'blst.node',
  arm64: 'blst-arm64.node',
};
