import type { ErrorHelp } from './error-help.ts';

/** Of `DashboardError`: a test compares them with its codes, since nothing here may know the dashboard. */
export const DASHBOARD_ERROR_TEXTS: Readonly<Record<string, ErrorHelp>> = {
  'bind-refused': [
    'Without TLS the dashboard binds to a loopback address only.',
    'Set api.tls, or put a proxy with TLS in front and set behindProxy.',
  ],
  'name-invalid': ['The name is no lowercase DNS label.', 'Choose letters, digits and hyphens.'],
  'origin-invalid': [
    'The public origin is no https origin, or nothing serves it.',
    'Write it as https://host, with behindProxy or tls.',
  ],
  'assets-invalid': ['The files of the pages are not complete.', 'Install the node again.'],
  'assets-missing': [
    'The pages were never built. The node serves its API all the same.',
    'In a checkout, run "npm run build" and start the node again.',
  ],
  'accounts-failed': [
    'The file of the wrapped keys of accounts cannot be opened, or is of another version.',
    'Check the permissions of the data directory, and start the version that wrote it. People sign in with their recovery codes meanwhile.',
  ],
  state: ['The dashboard runs already.', 'Stop it first.'],
};
