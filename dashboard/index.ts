/**
 * The HTTP face of a node: the API of ROUTES under /api/v1, its OpenAPI document, live views, and one page.
 *
 * It sees the node through NodeServices alone and holds no key of a person and no plaintext.
 */
export { ROUTE_SUMMARIES } from './api/route-summaries.ts';
export { createDashboard } from './server.ts';
export { createMetricsServer } from './metrics-server.ts';
export { DASHBOARD_ERROR_CODES, DEFAULT_LIMITS, DashboardError } from './options.ts';
export type {
  ResponseMetric,
  DashboardClock,
  Dashboard,
  DashboardErrorCode,
  DashboardLimits,
  DashboardOptions,
  DashboardLogger,
  TokenBucketRate,
} from './options.ts';
