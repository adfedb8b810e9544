import {
  concatBytes,
  DOMAIN,
  fromBase64Url,
  fromHex,
  kdf,
  openAccountBox,
  recoveryCodeOf,
  rootFromRecoveryCode,
  sealAccountBox,
  secretsOfFormerRoots,
  secretsOfView,
  toBase64Url,
  toHex,
  utf8,
  wipe,
  type AccountSecrets,
  type PersonKeys,
} from '#crypto';
import {
  ClientError,
  keptViewSchema,
  LABEL_LENGTH_MAX,
  sessionsSchema,
  unlockedSchema,
  VIEW_BYTES_MAX,
  wrapsSchema,
  type SessionInfo,
  type WrapKind,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { NewCredential } from './credentials.ts';
import { foldAccountName } from './known-device.ts';
import {
  deriveAccountSecrets,
  legacyPassphrases,
  unlockThrough,
  type AccountNode,
  type Unlock,
} from './unlock.ts';

export const ACCOUNT_NAME_LENGTH_MAX = 64;

/** Returns the name without surrounding white space. @throws ClientError `input-invalid` */
export function checkAccountName(input: unknown): string {
  const name = typeof input === 'string' ? input.trim() : '';
  if (name.length < 1 || name.length > ACCOUNT_NAME_LENGTH_MAX)
    throw new ClientError('input-invalid', { what: 'account name' });
  return name;
}

/** A passphrase, passkey or recovery code that the node stores for an account. */
export interface CredentialInfo {
  /** The credential's id, in hex. */
  readonly lookup: string;
  readonly kind: WrapKind;
  /** The owner's name for it, such as an account name or a device. Empty if it cannot be decrypted. */
  readonly label: string;
  /** True if the credential was stored under other keys, and does not unlock the current ones. */
  readonly isStale: boolean;
  readonly createdAtMs: number;
  /** @internal True for a passphrase at another member that is deleted when her own node is back. */
  readonly isTemporary?: boolean | undefined;
}

/** The signed-in person's credentials and sessions, which her node stores. */
export class Account {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Adds an account name and passphrase that unlock the account.
   *
   * @throws ClientError `input-invalid`, `refused`, `unreachable`
   */
  async addPassphrase(
    init: { readonly name: string; readonly passphrase: string },
    options: CallOptions = {},
  ): Promise<{ lookup: string }> {
    const name = checkAccountName(init.name);
    return await this.#add({ kind: 'passphrase', ...init, name }, name, options);
  }

  /** Adds this passphrase and removes all others. */
  async changePassphrase(
    init: { readonly name: string; readonly passphrase: string },
    options: CallOptions = {},
  ): Promise<void> {
    const before = await this.wraps(options);
    const { lookup } = await this.addPassphrase(init, options);
    const others = before.filter((wrap) => wrap.kind === 'passphrase' && wrap.lookup !== lookup);
    for (const wrap of others) await this.removeWrap(wrap.lookup, options);
  }

  /** Adds a passkey that unlocks the account, and wipes `prf`. */
  async addPasskey(
    init: { readonly prf: Uint8Array; readonly label: string },
    options: CallOptions = {},
  ): Promise<void> {
    // Anybody could unlock an account whose passkey was wiped before this call.
    if (init.prf.every((byte) => byte === 0))
      throw new ClientError('input-invalid', { what: 'prf must not be all zeros' });
    await this.#add({ kind: 'passkey', prf: init.prf }, init.label.slice(0, LABEL_LENGTH_MAX), options);
    wipe(init.prf);
  }

  /**
   * Stores the account's id at the node, encrypted under the recovery code. After a key change, the id can no longer be
   * derived from the code alone.
   */
  async addRecoveryCode(options: CallOptions = {}): Promise<void> {
    await this.#add({ kind: 'recovery-code', code: this.recoveryCode() }, '', options);
  }

  /** Marks keys that somebody else made for their owner. They get no passphrase or passkey, so she must replace them. @internal */
  async markHandedOver(options: CallOptions): Promise<void> {
    await this.#add({ kind: 'recovery-code', code: this.recoveryCode() }, 'handed-over', options);
  }

  /**
   * Stores the person's previous root keys at the node, where `withFormerKeys` finds them.
   * `rotation.replaceKeys` and `recoveries.regainWith` call this automatically.
   */
  async keepFormerRoots(options: CallOptions = {}): Promise<void> {
    const { root, former = [] } = this.#connection.keys;
    const contents = concatBytes(...former.map((keys) => keys.root));
    const secrets = secretsOfFormerRoots(root);
    await this.#store({ kind: 'recovery-code', secrets, label: '', contents }, options);
    wipe(contents);
  }

  /** Returns the recovery code, in 14 groups of 4 characters, for the person to write down. */
  recoveryCode(): string {
    return recoveryCodeOf(this.#root);
  }

  /** Checks whether a typed recovery code belongs to this account. */
  isRecoveryCode(code: string): boolean {
    try {
      return toHex(rootFromRecoveryCode(code)) === toHex(this.#connection.keys.root);
    } catch {
      return false;
    }
  }

  /**
   * Like `unlockAccount`, but within this session, in which the node asks for no second factor.
   * @internal
   */
  async unlockInSession(node: AccountNode, unlock: Unlock, options: CallOptions): Promise<PersonKeys> {
    return await unlockThrough(this.#connection.api, node, unlock, options);
  }

  /** Lists the account's credentials. */
  async wraps(options: CallOptions = {}): Promise<CredentialInfo[]> {
    const { api } = this.#connection;
    const { wraps } = await api.get('/wraps', wrapsSchema, options);
    return wraps.map((wrap) => {
      const label = this.#openLabel(wrap.lookup, wrap.label);
      return { ...wrap, label: label ?? '', isStale: label === undefined };
    });
  }

  /**
   * Removes the credential with this `lookup`, as `wraps` lists it.
   * @param lookup the credential's id in hex
   */
  async removeWrap(lookup: string, options: CallOptions = {}): Promise<void> {
    // A pending renewal must not bring a removed passphrase back.
    legacyPassphrases.delete(this.#connection.keys.root);
    const { changeCredential } = await import('./credentials.ts').catch(throwUnreachable);
    await changeCredential(this.#connection, '/wraps/removal', { lookup }, options);
  }

  /**
   * Returns the view that `keepView` stored under this name, or undefined if these keys stored none. It may
   * be stale, so show it only until you have rebuilt the view.
   */
  async lastView(name: string, options: CallOptions = {}): Promise<Uint8Array | undefined> {
    return await this.#viewUnder(this.#root, name, options);
  }

  /**
   * Like `lastView`, for a view that cannot be rebuilt: it is also looked for under the account's former keys.
   * @internal
   */
  async lastingView(name: string, options: CallOptions = {}): Promise<Uint8Array | undefined> {
    let view = await this.lastView(name, options);
    for (const { root } of this.#connection.keys.former ?? [])
      view ??= await this.#viewUnder(root, name, options);
    return view;
  }

  async #viewUnder(root: Uint8Array, name: string, options: CallOptions): Promise<Uint8Array | undefined> {
    const secrets = secretsOfView(root, name);
    const path = `/views/${toHex(secrets.lookup)}`;
    const { box } = await this.#connection.api.get(path, keptViewSchema, options);
    try {
      return box === null ? undefined : openAccountBox(secrets, fromBase64Url(box), VIEW_BYTES_MAX);
    } catch {
      return undefined;
    }
  }

  /**
   * Caches up to VIEW_BYTES_MAX bytes at the node, encrypted, for the account's other devices. The node sees their
   * size.
   * @param contents the bytes to cache
   * @throws CryptoError `too-large`, ClientError `refused`
   */
  async keepView(name: string, contents: Uint8Array, options: CallOptions = {}): Promise<void> {
    const secrets = secretsOfView(this.#root, name);
    const box = toBase64Url(sealAccountBox(secrets, contents, VIEW_BYTES_MAX));
    const json = { view: toHex(secrets.lookup), box };
    await this.#connection.api.bytes({ method: 'POST', path: '/views', json }, 1024, options);
  }

  /**
   * Refuses to work once the client is locked: locking zeroes the root key. Anybody could decrypt data
   * sealed under zeros, and their recovery code would open nothing.
   * @throws ClientError `no-keys`
   */
  get #root(): Uint8Array {
    const { root } = this.#connection.keys;
    if (root.every((byte) => byte === 0)) throw new ClientError('no-keys');
    return root;
  }

  /** Lists the account's sessions at this node. */
  async sessions(options: CallOptions = {}): Promise<SessionInfo[]> {
    const { api } = this.#connection;
    return (await api.get('/sessions', sessionsSchema, options)).sessions;
  }

  /** Ends one of the account's sessions. */
  async endSession(id: string, options: CallOptions = {}): Promise<void> {
    await this.#connection.api.bytes({ method: 'DELETE', path: `/sessions/${id}` }, 1024, options);
  }

  /** Ends all of a person's sessions at this node, as an administrator of that person's institution. @throws ClientError */
  async endSessionsOf(person: Uint8Array, options: CallOptions = {}): Promise<void> {
    const path = `/people/${toHex(person)}/sessions`;
    await this.#connection.api.bytes({ method: 'DELETE', path }, 1024, options);
  }

  /** Ends all of the account's sessions except this one. */
  async endOtherSessions(options: CallOptions = {}): Promise<void> {
    await this.#connection.api.bytes({ method: 'DELETE', path: '/sessions' }, 1024, options);
  }

  async #add(unlock: Unlock, label: string, options: CallOptions): Promise<{ lookup: string }> {
    const { chainId, nodeId } = this.#connection;
    const secrets = await deriveAccountSecrets({ chainId, nodeId: fromHex(nodeId) }, unlock);
    return await this.#store({ kind: unlock.kind, secrets, label }, options);
  }

  async #store(
    credential: Omit<NewCredential, 'labelKey'>,
    options: CallOptions,
  ): Promise<{ lookup: string }> {
    const { addCredential, requireOwnKeys } = await import('./credentials.ts').catch(throwUnreachable);
    await requireOwnKeys(this, credential, options);
    return await addCredential(this.#connection, { ...credential, labelKey: this.#labelKey }, options);
  }

  /**
   * Hardens the passphrase that opened this account with the other institutions' present keys, if it dates from an earlier
   * release or from before one of them joined or replaced its node key. Call it after signing in. It does nothing if the
   * passphrase needs no update.
   */
  async strengthenPassphrase(options: CallOptions = {}): Promise<void> {
    const legacy = legacyPassphrases.get(this.#connection.keys.root);
    if (legacy === undefined) return;
    legacyPassphrases.delete(this.#connection.keys.root);
    const named = async () =>
      (await this.wraps(options)).filter(
        ({ kind, label }) => kind === 'passphrase' && foldAccountName(label) === foldAccountName(legacy.name),
      );
    const before = await named();
    // Another device may have changed the passphrase since the sign-in.
    if (!(await this.#isStored(legacy.wrapSecrets, options))) return;
    const { lookup } = await this.#store(
      { kind: 'passphrase', secrets: legacy.secrets, label: legacy.name },
      options,
    );
    // Remove the old wrap, which a replaced node key could still open. Skip this if several wraps share the
    // name, because the old one cannot be identified.
    if (before.length !== 1 || before[0]?.lookup === lookup) return;
    const former = (await named()).find((wrap) => wrap.lookup === before[0]?.lookup);
    if (former === undefined) return;
    const removal = { lookup: former.lookup, isRenewal: true };
    const { changeCredential } = await import('./credentials.ts').catch(throwUnreachable);
    await changeCredential(this.#connection, '/wraps/removal', removal, options);
  }

  async #isStored(secrets: AccountSecrets, options: CallOptions): Promise<boolean> {
    const json = { lookup: toHex(secrets.lookup) };
    const { box } = await this.#connection.api.post('/unlock', json, unlockedSchema, options);
    try {
      openAccountBox(secrets, fromBase64Url(box));
      return true;
    } catch {
      return false;
    }
  }

  get #labelKey(): Uint8Array {
    return kdf(DOMAIN.account, this.#root, [utf8('label')], 32);
  }

  #openLabel(lookup: string, label: string): string | undefined {
    // An account that was locked meanwhile must not pass for one whose credentials are stale.
    const key = this.#labelKey;
    try {
      const secrets = { lookup: fromHex(lookup), key };
      return new TextDecoder('utf-8', { fatal: true })
        .decode(openAccountBox(secrets, fromBase64Url(label)))
        .trimEnd();
    } catch {
      return undefined;
    }
  }
}
