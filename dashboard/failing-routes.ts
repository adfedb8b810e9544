/** Tracks the API routes that repeatedly fail with an unexpected error, whatever its cause. */
import type { NodeStatus } from '#node/api';
import { isReady, type Clock } from '#node/services';
import type { ResponseMetric } from './options.ts';

const FAILURES_IN_A_ROW = 3;
/**
 * Failures expire, because a load balancer sends no requests to an unready node, so no success would ever
 * clear them.
 */
export const FAILURE_KEPT_MS = 60_000;

export class FailingRoutes {
  readonly #clock: Pick<Clock, 'setTimeout'>;
  readonly #failures = new Map<string, { readonly count: number; readonly cancel: () => void }>();

  constructor(clock: Pick<Clock, 'setTimeout'>) {
    this.#clock = clock;
  }

  /**
   * Records a response. Refusals such as `forbidden` are ignored, because they do not show whether the route
   * works.
   */
  answered({ route, code }: Pick<ResponseMetric, 'route' | 'code'>): void {
    if (route === '' || (code !== undefined && code !== 'internal')) return;
    const before = this.#failures.get(route);
    before?.cancel();
    if (code === undefined) return void this.#failures.delete(route);
    const cancel = this.#clock.setTimeout(() => this.#failures.delete(route), FAILURE_KEPT_MS);
    this.#failures.set(route, { count: (before?.count ?? 0) + 1, cancel });
  }

  /** Adds the failing routes to a status, and their effect on its readiness. */
  addTo(status: NodeStatus): NodeStatus {
    const failingRoutes = [...this.#failures].flatMap(([route, { count }]) =>
      count >= FAILURES_IN_A_ROW ? [route] : [],
    );
    if (failingRoutes.length === 0) return status;
    return { ...status, failingRoutes, isReady: isReady({ ...status, failingRoutes }) };
  }

  stop(): void {
    for (const { cancel } of this.#failures.values()) cancel();
  }
}
