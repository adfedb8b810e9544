/** Serves the pages from their sources, with hot reload and source maps, in front of unchanged nodes. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { join } from 'node:path';
import prefresh from '@prefresh/vite';
import { createServer as createVite, type Plugin } from 'vite';
import { RENDER_GUIDES } from '#dashboard/build';
import { SAMPLE_ACCOUNTS_PATH, type SampleAccount } from '#node/api/sample-accounts.ts';
import { ROOT } from '../devnet/entry-points.ts';
import type { NodePlan } from '../devnet/plan.ts';
import { apiProxy } from './api-proxy.ts';

/** Modules that work only with a build, and their replacements. */
const REPLACED_MODULES = {
  // The service worker would serve outdated scripts.
  'dashboard/app/offline/register.ts': 'export function registerServiceWorker() {}',
  // The policy allows only the hashed names of a build.
  'dashboard/app/trusted-types.ts': 'export const trustedScriptUrl = (url) => url;',
};
const REPLACE_MODULES: Plugin = {
  name: 'replace-modules',
  load: (id) => Object.entries(REPLACED_MODULES).find(([path]) => id.endsWith(path))?.[1],
};

/** @returns a function that stops the server */
export async function startPageServer(
  nodes: readonly NodePlan[],
  port: number,
  accounts: readonly SampleAccount[] = [],
): Promise<() => Promise<void>> {
  // Vite's own server would end the process on SIGTERM, before the nodes have stopped.
  const server = createServer();
  const vite = await createVite({
    configFile: false,
    root: join(ROOT, 'dashboard/app'),
    cacheDir: join(ROOT, 'node_modules/.cache/dev-pages'),
    publicDir: false,
    clearScreen: false,
    plugins: [REPLACE_MODULES, RENDER_GUIDES, await prefresh()],
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    css: { devSourcemap: true },
    // Vite reloads the page whenever it discovers a library, so it must find the worker's at the start.
    optimizeDeps: { entries: ['index.html', 'worker/worker.ts'] },
    server: { middlewareMode: true, ws: { server }, cors: false },
  });
  const stop = async (): Promise<void> => {
    server.close().closeAllConnections();
    await vite.close();
  };
  const servePage: RequestListener = (request, response) => {
    if (request.url === SAMPLE_ACCOUNTS_PATH) response.end(JSON.stringify(accounts));
    else vite.middlewares(request, response);
  };
  server.on('request', apiProxy(nodes, port, servePage));
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch (error) {
    await stop();
    throw error;
  }
  return stop;
}
