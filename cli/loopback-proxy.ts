const LOOPBACK = 'localhost,.localhost,127.0.0.1,[::1]';

/**
 * With NODE_USE_ENV_PROXY, Node sends even requests for this machine to the company's proxy, which cannot deliver them.
 * `fetch` reads the exceptions again for each request, and child processes inherit them.
 */
export function exemptLoopbackFromProxy(env: NodeJS.ProcessEnv = process.env): void {
  const listed = env['no_proxy'] ?? env['NO_PROXY'] ?? '';
  if (listed === '*' || listed.includes(LOOPBACK)) return;
  env['no_proxy'] = env['NO_PROXY'] = listed === '' ? LOOPBACK : `${listed},${LOOPBACK}`;
}
