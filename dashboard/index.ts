/**
 * The HTTP face of a node: the API of ROUTES under /api/v1, its OpenAPI document, live views, and one page.
 *
 * It sees the node through NodeServices alone and holds no key of a person and no plaintext.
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
