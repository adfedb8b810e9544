import type { ServiceEvent } from '../services/service-types.ts';

/**
 * Publishes a node's events to its subscribers. A listener that throws is removed, and does not affect the
 * others.
 */
export class NodeEventBus {
  readonly #listeners = new Set<(event: ServiceEvent) => void>();

  subscribe(listener: (event: ServiceEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  emit(event: ServiceEvent): void {
    for (const listener of this.#listeners) {
      try {
        listener(event);
      } catch {
        this.#listeners.delete(listener);
      }
    }
  }
}
