/**
 * One tab's view of the store of drafts. A form holds a Web Lock on its draft, so that no other form restores or discards
 * it. The browser releases the lock if the tab dies.
 */
import { computed, signal } from '@preact/signals';
import { SerialQueue } from '#base';
import type { NamedDraft } from '../worker/browser-store/named-drafts.ts';
import type { call } from '../worker/rpc/call.ts';

export interface DraftHost {
  call: typeof call;
  /** Absent in a browser without Web Locks, where only this tab's forms are known. */
  locks: LockManager | undefined;
  /** The hex id of the person who is signed in. */
  user: () => string | undefined;
  onStored: () => void;
  onDropped: (draft: string) => void;
  /** Whether the attempt to send a draft that has just failed is known to have been turned down. */
  takeRejection: (draft: string) => boolean;
}

export interface ShownDraft extends NamedDraft {
  isInOtherTab: boolean;
}

const lockName = (id: string): string => `draft ${id}`;

export class TabDrafts {
  readonly host: DraftHost;
  /** The draft whose link the user has followed. Its form opens it, and not its newest draft. */
  readonly wanted = signal<NamedDraft | undefined>(undefined);
  /** The drafts that no form of this tab shows, oldest first. */
  readonly unsaved = computed(() => this.#stored.value.filter(({ id }) => !this.#held.value.has(id)));
  /** Forms restore and release their drafts in turn, so that one which opens finds what the last one left. */
  readonly turns = new SerialQueue();
  readonly #stored = signal<readonly ShownDraft[]>([]);
  /** By draft, the function that releases its lock. */
  readonly #held = signal<ReadonlyMap<string, () => Promise<unknown>>>(new Map());
  #readsBegun = 0;
  /** The reads up to this one are out of date. */
  #readsOutdated = 0;

  constructor(host: DraftHost) {
    this.host = host;
  }

  /** The id of the wanted draft, once, if it belongs to this form. */
  takeWanted(form: string): string | undefined {
    const wanted = this.wanted.peek();
    if (wanted?.form !== form) return undefined;
    this.wanted.value = undefined;
    return wanted.id;
  }

  /** Returns false if a form has the draft already. */
  async hold(id: string): Promise<boolean> {
    if (this.#held.peek().has(id)) return false;
    const granted = Promise.withResolvers<boolean>();
    const released = Promise.withResolvers<void>();
    const request = this.host.locks?.request(lockName(id), { ifAvailable: true }, async (lock) => {
      granted.resolve(lock !== null);
      if (lock !== null) await released.promise;
    });
    const ended = Promise.allSettled([request]).then(() => granted.resolve(true));
    this.#held.value = new Map(this.#held.peek()).set(id, () => (released.resolve(), ended));
    if (await granted.promise) return true;
    await this.release(id);
    return false;
  }

  async release(id: string): Promise<void> {
    const release = this.#held.peek().get(id);
    if (release === undefined) return;
    await release();
    this.#held.value = new Map([...this.#held.peek()].filter(([other]) => other !== id));
  }

  /** Deletes a draft that this tab holds, and releases it. */
  async drop(id: string): Promise<void> {
    this.host.onDropped(id);
    await this.host.call('draft.drop', { id }).catch(() => undefined);
    this.#readsOutdated = this.#readsBegun;
    this.#stored.value = this.#stored.peek().filter((draft) => draft.id !== id);
    await this.release(id);
  }

  /** Deletes a draft from the notice, unless a form has opened it meanwhile. */
  async discard(id: string): Promise<void> {
    if (await this.hold(id)) await this.drop(id);
    await this.refresh();
  }

  /** Reads the list again. It stays as it is if the storage fails. */
  async refresh(): Promise<void> {
    if (this.host.user() === undefined) return;
    const read = ++this.#readsBegun;
    const locks = await this.host.locks?.query().catch(() => undefined);
    const held = new Set(locks?.held?.map(({ name }) => name));
    const own = this.#held.peek();
    const drafts = await this.host.call('draft.list', undefined).catch(() => undefined);
    if (drafts === undefined || read <= this.#readsOutdated) return;
    this.#readsOutdated = read;
    this.#stored.value = drafts.map((draft) => ({
      ...draft,
      isInOtherTab: held.has(lockName(draft.id)) && !own.has(draft.id),
    }));
  }

  /** Forgets names and texts, as soon as the keys are gone. */
  forget(): void {
    this.#readsOutdated = this.#readsBegun;
    this.#stored.value = [];
    this.wanted.value = undefined;
    // A computed signal keeps its last value until it is read again.
    this.unsaved.peek();
  }
}
