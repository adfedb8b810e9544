/**
 * The ledger's state as one action sees it. A view travels in `CallOptions.known` and proves each entry once, after
 * the action began. It empties itself as soon as it may be outdated: when its client commits a change, when any other
 * proof contradicts it, and after `VIEW_AGE_MS_MAX`. Reads then go to the node again.
 */
import { equalBytes } from '#crypto';
import type { CallOptions, KnownValue } from '../transport/call-options.ts';

/** Limits how long an action may wait or compute before it proves its keys and rights again. */
export const VIEW_AGE_MS_MAX = 5_000;

type Value = Uint8Array | undefined;
type Known = NonNullable<CallOptions['known']>;

/** Proven values by hex key, with their head. */
export type Answer = KnownValue['head'] & { readonly values: ReadonlyMap<string, Value> };
type Prove = (names: readonly string[]) => Promise<Answer>;

export class ProvenView extends Map<string, KnownValue> {
  /** The patient for whom the action seals something, if it does. */
  readonly writesFor: Uint8Array | undefined;

  constructor(writesFor?: Uint8Array) {
    super();
    this.writesFor = writesFor;
  }
}

export const viewOf = ({ known }: CallOptions): ProvenView | undefined =>
  known instanceof ProvenView ? known : undefined;

/** Starts a view for a reading, unless the caller has a view or a cache. */
export const withView = <T extends CallOptions>(options: T): T & { readonly known: Known } => ({
  ...options,
  known: options.known ?? new ProvenView(),
});

/** Starts the view of a write, or continues it. A reading's values may be from before a revocation, so they are never used. */
export function withWriteView(patient: Uint8Array, options: CallOptions): CallOptions {
  const current = viewOf(options)?.writesFor;
  return current && equalBytes(current, patient) ? options : { ...options, known: new ProvenView(patient) };
}

/** Options for a read that must go to the node. */
export const withoutView = ({ known: _known, ...options }: CallOptions): CallOptions => options;

/** A view's bookkeeping since it was last empty. All keys are hex. */
class Filling {
  readonly expiresAtMs = performance.now() + VIEW_AGE_MS_MAX;
  readonly inFlight = new Map<string, Promise<unknown>>();
  /** The values that any proof has shown for the view's keys, even before its own proof arrived. */
  readonly seen = new Map<string, Value>();
  /** The counters that the client's own transactions advance, which contradict nothing. */
  readonly advancing = new Set<string>();
}

/** Fills one client's views and keeps them current. A program's own `known` is filled alike, but never emptied. */
export class ProvenViews {
  readonly #views = new Map<ProvenView, Filling>();
  readonly #caches = new WeakMap<Known, Filling>();

  /** @param names at least one */
  async read(known: Known, names: readonly string[], prove: Prove): Promise<Answer> {
    const { inFlight } = this.#fillingOf(known);
    const lacking = names.filter((name) => !known.has(name));
    const awaited = new Set(lacking.flatMap((name) => inFlight.get(name) ?? []));
    const unasked = lacking.filter((name) => !inFlight.has(name));
    // A write that has to ask anyway proves the whole read, so that related keys come from one block.
    const isWrite = known instanceof ProvenView && known.writesFor !== undefined;
    await Promise.all([
      unasked.length > 0 ? this.#fill(known, isWrite ? names : unasked, prove) : undefined,
      Promise.allSettled(awaited),
    ]);
    const found = names.flatMap((name) => known.get(name) ?? []);
    // The view was emptied meanwhile, or a concurrent call that was proving some keys has aborted.
    if (found.length < names.length) return await this.#fill(known, names, prove);
    const { head } = found.reduce((oldest, one) => (one.head.height < oldest.head.height ? one : oldest));
    return { ...head, values: new Map(names.map((name, i) => [name, found[i]?.value])) };
  }

  /** Adds a proof that arrived with another response. */
  add(view: ProvenView, { values, ...head }: Answer): void {
    this.#fillingOf(view);
    for (const [name, value] of values) view.set(name, { value, head });
  }

  /** Empties the views that a new proof contradicts, and those that have expired. */
  compare(values: Answer['values']): void {
    for (const [view, filling] of this.#views)
      if (performance.now() > filling.expiresAtMs || contradicts(values, filling)) this.#empty(view);
  }

  /** Announces the counters that a transaction of this client is about to advance. */
  expectAdvance(names: readonly string[]): void {
    for (const { advancing } of this.#views.values()) for (const name of names) advancing.add(name);
  }

  /** @param patient the only patient whom the change concerns; writes for others then keep their views */
  invalidate(patient?: Uint8Array): void {
    for (const view of this.#views.keys())
      if (!patient || !view.writesFor || equalBytes(view.writesFor, patient)) this.#empty(view);
  }

  async #fill(known: Known, names: readonly string[], prove: Prove): Promise<Answer> {
    const filling = this.#fillingOf(known);
    const proving = prove(names)
      .then((answer) => {
        const { values, ...head } = answer;
        if (!(known instanceof ProvenView) || this.#views.get(known) === filling)
          for (const name of names) known.set(name, { value: values.get(name), head });
        return answer;
      })
      .finally(() => {
        for (const name of names) filling.inFlight.delete(name);
      });
    for (const name of names) filling.inFlight.set(name, proving);
    return await proving;
  }

  #fillingOf(known: Known): Filling {
    const isView = known instanceof ProvenView;
    const last = isView ? this.#views.get(known) : this.#caches.get(known);
    if (last && (!isView || performance.now() <= last.expiresAtMs)) return last;
    const filling = new Filling();
    if (isView) {
      // An unknown view may come from before a restart of the network.
      known.clear();
      this.#views.set(known, filling);
    } else this.#caches.set(known, filling);
    return filling;
  }

  #empty(view: ProvenView): void {
    view.clear();
    this.#views.delete(view);
  }
}

/** Compares a proof with what a view has seen, and notes the values for which it still waits. */
function contradicts(values: Answer['values'], { advancing, inFlight, seen }: Filling): boolean {
  for (const [name, value] of values) {
    if (advancing.has(name)) continue;
    const before = seen.get(name);
    if (seen.has(name) && (before && value ? !equalBytes(before, value) : before !== value)) return true;
    if (inFlight.has(name)) seen.set(name, value);
  }
  return false;
}
