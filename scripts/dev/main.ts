/** `npm run dev`. It is apart from the devnet's commands, which ship in the package without Vite. */
import type { Command } from '#cli';
import { runDevnetCommandLine } from '../devnet/commands/index.ts';
import { NETWORK_OPTIONS, startScenario, watch } from '../devnet/commands/up.ts';
import { stopNodes } from '../devnet/processes/lifecycle.ts';
import { clinicInvitation, sampleAccounts } from '../devnet/scenario/accounts.ts';
import { pagesUrl } from './api-proxy.ts';
import { startPageServer } from './page-server.ts';

/** The port in the first node's range that follows those of the hospital systems. */
const PORT_OFFSET = 7;

const devCommand: Command = {
  name: 'dev',
  summary: 'start the sample clinic, and serve its pages with hot reload; Ctrl-C stops it',
  options: NETWORK_OPTIONS,
  async run({ options, io }) {
    const { dataDir, plan } = await startScenario('clinic', options, io);
    const port = plan.basePort + PORT_OFFSET;
    const nodes = plan.nodes.map((node) => ({ ...node, dashboardUrl: pagesUrl(node, port) }));
    const accounts = sampleAccounts({ ...plan, nodes });
    const stopPages = await startPageServer(plan.nodes, port, accounts).catch(async (error: unknown) => {
      await stopNodes(dataDir);
      throw error;
    });
    io.out(`\n${clinicInvitation({ ...plan, nodes })}`);
    io.out(`Port ${port} serves every institution's pages with hot reload.\n`);
    try {
      return await watch(dataDir, io);
    } finally {
      await stopPages();
    }
  },
};

await runDevnetCommandLine(['dev', ...process.argv.slice(2)], { name: 'npm run', commands: [devCommand] });
