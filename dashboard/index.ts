/**
 * A node's HTTP server: the API of ROUTES under /api/v1, its OpenAPI document, live events, and the app's
 * page. It accesses the node only through NodeServices, and holds no user keys and no plaintext.
 */
export { openApiDocument } from './api/openapi.ts';
export { ROUTE_SUMMARIES } from './api/route-summaries.ts';
export { MailError, sendMail, verifyMailServer } from './mail/smtp-client.ts';
export { createDashboard } from './server.ts';
export { createMetricsServer } from './metrics-server.ts';
export {
  DASHBOARD_ERROR_CODES,
  DashboardError,
  DEFAULT_LIMITS,
  limitsForStreams,
  type Dashboard,
  type DashboardErrorCode,
  type DashboardLimits,
  type DashboardOptions,
  type ResponseMetric,
  type TokenBucketRate,
} from './options.ts';
export { createStartupMonitor } from './startup-monitor.ts';
