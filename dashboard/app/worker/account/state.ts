import { toHex, wipe, type PersonKeys } from '#crypto';
import { ClientError } from '#client/sdk';
import type { SignedIn } from '../rpc/context.ts';
import { saveVerifiedHeight } from '../browser-store/verified-heights.ts';
import type { LockReason, SessionView } from '../rpc/protocol.ts';

/** The keys of an unfinished application, which a retry reuses. */
export interface PendingRegistration {
  readonly keys: PersonKeys;
  /** The role, institution and profile as JSON. These keys can never apply with any others. */
  readonly application: string;
  isRegistered: boolean;
}

/** Overwrites the secrets of these keys and of those that they replaced. */
export function wipeKeys(keys: PersonKeys): void {
  for (const { root, sign, seal, delegate } of [keys, ...(keys.former ?? [])])
    wipe(root, sign.secretKey, seal.secretKey, delegate.secret);
}

/** The account whose keys the worker holds. None of this state is ever persisted. */
export class AccountState {
  #signedIn: SignedIn | undefined;
  #locked: { name: string; reason: LockReason } | undefined;
  readonly #announce: (session: SessionView) => void;
  readonly #stopWork: () => void;
  readonly #otherTabs: BroadcastChannel | undefined;
  draft: PendingRegistration | undefined;
  #keptHeight = 0;

  /** @param stopWork aborts work that uses the keys, before they are overwritten */
  constructor(announce: (session: SessionView) => void, stopWork: () => void = () => undefined) {
    this.#announce = announce;
    this.#stopWork = stopWork;
    // The tabs of a browser share one session at the node, so only one person can be signed in.
    this.#otherTabs = 'BroadcastChannel' in globalThis ? new BroadcastChannel('phr-session') : undefined;
    this.#otherTabs?.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
      // Ignore messages that are not account ids; those are meant for the pages.
      if (typeof data !== 'string' || this.#signedIn === undefined) return;
      if (data !== this.#signedIn.person.id) this.lock('other-person');
    });
  }

  /** @throws ClientError `no-keys` */
  get signedIn(): SignedIn {
    if (this.#signedIn === undefined) throw new ClientError('no-keys');
    return this.#signedIn;
  }

  /** Binds `signedIn` to the current user, so that her call never continues with the next user's keys. */
  forCaller(): () => SignedIn {
    const caller = this.#signedIn?.person.id;
    return () => {
      if (caller !== undefined && this.signedIn.person.id !== caller) throw new ClientError('no-keys');
      return this.signedIn;
    };
  }

  get view(): SessionView {
    if (this.#signedIn !== undefined) return { kind: 'signed-in', person: this.#signedIn.person };
    if (this.#locked !== undefined) return { kind: 'locked', ...this.#locked };
    return { kind: 'signed-out' };
  }

  enter(signedIn: SignedIn): void {
    this.#signedIn = signedIn;
    this.#locked = undefined;
    this.draft = undefined;
    this.#otherTabs?.postMessage(signedIn.person.id);
    this.#announce(this.view);
  }

  /** Wipes the keys. The page stays open and asks for the passphrase again. */
  lock(reason: LockReason = 'idle'): void {
    // Abort any restore of keys from another tab that is still in progress.
    if (this.#signedIn === undefined) return this.#stopWork();
    this.#locked = { name: this.#signedIn.person.name, reason };
    this.#forget();
  }

  leave(): void {
    this.#locked = undefined;
    this.#forget();
  }

  /** Stores the newest verified height and members, so that the next visit accepts nothing that contradicts them. */
  async saveHeight(): Promise<void> {
    const client = this.#signedIn?.client;
    if (client === undefined) return;
    const { newestHeight } = client.vault;
    if (newestHeight === this.#keptHeight) return;
    this.#keptHeight = newestHeight;
    await saveVerifiedHeight(toHex(client.chainId), client.vault);
  }

  /** Whether these keys belong to the signed-in user. */
  isSelf(keys: PersonKeys): boolean {
    return (
      toHex(keys.id) === this.signedIn.person.id && toHex(keys.root) === toHex(this.signedIn.client.keys.root)
    );
  }

  #forget(): void {
    this.#stopWork();
    const keys = this.#signedIn?.client.keys;
    // Overwrite the keys that this code holds. Any copies made by the engine remain until they are
    // garbage-collected.
    if (keys !== undefined) {
      wipeKeys(keys);
      for (const keyring of this.#signedIn?.client.vault.keyrings ?? []) {
        for (const { seed } of keyring.seeds) wipe(seed);
        wipe(...(keyring.committed?.secrets ?? []));
      }
    }
    this.#signedIn = undefined;
    this.#announce(this.view);
  }
}
