/** Takes a vault apart into boxes that can be kept, and puts them back. */

export { restoreBatches, selectUnused } from '../../../adapters/aws/stores/unused-boxes.ts';
export { splitVault } from '../seal/split-vault.ts';
