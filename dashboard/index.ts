/**
 * The HTTP face of a node: the API of ROUTES under /api/v1, its OpenAPI document, live views, and one page.
 *
 * It sees the node through NodeServices alone and holds no key of a person and no plaintext.
 */
export { ROUTE_TEXTS } from './api/route-summaries.ts';
export { createDashboard } from './server.ts';
export { createMonitor } from './metrics-server.ts';
export { DASHBOARD_ERROR_CODES, DEFAULT_LIMITS, DashboardError } from './options.ts';
export type {
  Answered,
  Clock,
  Dashboard,
  DashboardErrorCode,
  DashboardLimits,
  DashboardOptions,
  Logger,
  Rate,
} from './options.ts';
