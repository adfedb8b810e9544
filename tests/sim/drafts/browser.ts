/** A browser with two origins and several tabs, around the real drafts of the pages and the worker's real store. */
import { vi } from 'vitest';
import { derivePersonKeys, nobleBackend, sha256, toHex, utf8 } from '#crypto';
import { TabDrafts } from '../../../dashboard/app/state/tab-drafts.ts';
import { draftCalls } from '../../../dashboard/app/worker/browser-store/drafts.ts';
import { listNamedDrafts } from '../../../dashboard/app/worker/browser-store/named-drafts.ts';
import { useBrowserStorage } from '../../unit/sdk/scale/browser-storage.ts';

const CALLS = { ...draftCalls, 'draft.list': listNamedDrafts };

export const USERS = ['ada', 'ben'].map((name) => {
  const keys = derivePersonKeys(nobleBackend, sha256(utf8(name)));
  return { name, id: toHex(keys.id), client: { chainId: sha256(utf8('chain')), keys } };
});
export type User = (typeof USERS)[number];

/** The storage, locks and session of one site. */
export class Origin {
  readonly rows = new Map();
  readonly items = new Map<string, string>();
  readonly locks = new Map<string, Tab>();
  tabs: Tab[] = [];
  /** Undefined while the pages are locked or signed out. */
  user: User | undefined;

  /** Makes this the storage that the worker and the pages reach, until the result is disposed of. */
  enter(): Disposable {
    const { items } = this;
    vi.stubGlobal('localStorage', {
      getItem: (key) => items.get(key) ?? null,
      setItem: items.set.bind(items),
    });
    return useBrowserStorage(this.rows);
  }
}

export class Tab {
  readonly drafts: TabDrafts;
  readonly origin: Origin;
  isDead = false;

  /** @param lag waits for a while, so that the tabs' calls and locks interleave */
  constructor(origin: Origin, lag: () => Promise<void>) {
    this.origin = origin;
    origin.tabs.push(this);
    const signedIn = () => {
      if (origin.user === undefined) throw new Error('no keys');
      return { client: origin.user.client, person: { role: 'doctor' } };
    };
    const whileAlive = async (): Promise<void> => {
      await lag();
      if (this.isDead) await Promise.withResolvers().promise;
    };
    this.drafts = new TabDrafts({
      takeRejection: () => false,
      call: async (name, input) => {
        if (this.isDead) await whileAlive();
        return await CALLS[name]({ signedIn }, input).finally(whileAlive);
      },
      locks: {
        query: async () => ({ held: [...origin.locks.keys()].map((name) => ({ name })) }),
        request: async (name, _options, use) => {
          const isFree = !origin.locks.has(name) && !this.isDead;
          if (isFree) origin.locks.set(name, this);
          await whileAlive();
          await use(isFree ? { name } : null);
          await whileAlive();
          if (isFree) origin.locks.delete(name);
        },
      },
      user: () => origin.user?.id,
      onStored() {},
      onDropped() {},
    });
  }

  /** Ends the tab without any clean-up of its own. */
  kill(): void {
    this.isDead = true;
    this.origin.tabs = this.origin.tabs.filter((tab) => tab !== this);
    for (const [name, holder] of this.origin.locks) if (holder === this) this.origin.locks.delete(name);
  }
}
