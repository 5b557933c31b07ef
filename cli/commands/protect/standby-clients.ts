import { BatonError } from '../../../core/errors.ts';
import { describeKeyState, getKeyState } from '../../../core/failover/readiness/own-key.ts';
import { quoteForShell } from '../../io/shell.ts';
import { readConfig, readKeyFiles, type Setup } from './phase.ts';

/**
 * An Ethereum client must run on a standby too, and cannot start before its guard is installed.
 * One that may have keys of its own is left alone.
 */
export const startStandbyClients = async (setup: Setup): Promise<void> => {
  const { records, output } = setup.context;
  const { id, chain, holder, nodes } = await readConfig(setup);
  if (chain.kind !== 'ethereum') return;
  for (const node of nodes.filter(({ name }) => name !== holder)) {
    const files = await readKeyFiles(setup, node);
    const report = await records.readReport(id, node.id);
    if (!files || !report) continue;
    if (getKeyState(report, files) !== 'none') {
      const { message, fix } = describeKeyState(id, { node, report, files });
      output.progress(`! ${files.unit} is left alone, because ${message}. ${fix}`);
      continue;
    }
    // The report may be old. A guard before 0.5.0 overlooks other keys, and fails this check.
    const check = `/opt/baton/${id}/current/run --config /etc/baton/${id}.json --hand check-start`;
    const command = `systemctl start ${quoteForShell(files.unit)}`;
    output.progress(`${id}/${node.name}: starting ${files.unit}, which has no key`);
    try {
      await setup.hosts
        .openGuarded(id, node)
        .run(`${check} && ${command}`, { action: 'starting the client' });
    } catch (error) {
      if (!(error instanceof BatonError)) throw error;
      output.progress(
        `! ${error.message}. Once the client has no key at all, run on ${node.name}: sudo ${command}`,
      );
    }
  }
};
