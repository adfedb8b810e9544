import { DAY_MS } from '#base';
import { DOMAIN, equalBytes, fromBase64Url, fromHex, hash, toHex } from '#crypto';
import type { SignatureCheck } from '#crypto/words';
import {
  commitSignatures,
  decodeCertificate,
  termOf,
  validatorsHashOf,
  type Header,
  type ValidatorSet,
} from '#consensus';
import { LedgerError, ValidatorHistory, type Genesis, type SetChange } from '#consensus/ledger';
import { ClientError, errorFor, setChangesSchema, toProofError } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import type { SignaturePreverifier } from './signature-preverifier.ts';
import type { NodeHttpClient } from '../transport/http-client.ts';
import type { Vault } from '../vault/vault.ts';

/**
 * How long a client trusts its cached member list without human confirmation. Former members could later
 * forge a history that forks from the time of their membership, and no proof would distinguish it from the
 * real one. A client that has been offline for longer must therefore confirm the current members'
 * fingerprint.
 */
export const MEMBERS_TRUST_MS = 30 * DAY_MS;

/**
 * Value of the `members` option that accepts the node's chain of certified member changes without a fingerprint. The chain is
 * still verified from the genesis and must not contradict the vault.
 */
export const TRUST_NODE = 'trust-node';

/**
 * The vault's record of the members: the newest verified set, and the time of the newest head that it
 * certified.
 */
export interface MemberTrust {
  fromHeight: number;
  /** The 32-byte `validatorsHash` of the headers. Its hex form is the fingerprint that people compare. */
  hash: Uint8Array;
  timeMs: number;
}

export interface MemberHistoryInit {
  readonly api: NodeHttpClient;
  readonly signatures: SignaturePreverifier;
  readonly genesis: Genesis;
  readonly vault: Vault;
  readonly clock: { now(): number };
  /** See `ConnectionInit.members`. */
  readonly members: string | undefined;
}

/**
 * The validator sets that this client trusts. They follow from the genesis through the chain of certified
 * changes, and never roll back past the set in the vault.
 */
export class MemberHistory {
  readonly #init: MemberHistoryInit;
  #history: ValidatorHistory;

  constructor(init: MemberHistoryInit) {
    this.#init = init;
    this.#history = new ValidatorHistory(init.signatures.backend, init.genesis);
  }

  /** The validator set at a height, according to the changes followed so far. */
  validatorsAt(height: number): ValidatorSet {
    return this.#history.setAt(height);
  }

  get changes(): readonly SetChange[] {
    return this.#history.changes;
  }

  /**
   * Verifies a certified head. If its validator set is unknown, it first follows the changes that the node
   * provides.
   *
   * @throws ClientError `proof-invalid`, `members-unconfirmed`
   */
  async verifiedHead(header: Uint8Array, certificate: Uint8Array, options: CallOptions): Promise<Header> {
    if (this.#mayHaveLostChanges(certificate)) await this.#followRestart(header, certificate, options);
    if (this.#isBehindVault()) await this.#follow(options);
    await this.expect([{ header, certificate }]);
    try {
      return this.#accept(this.#history.verifyHead(header, certificate));
    } catch (cause) {
      const isOther = cause instanceof LedgerError && cause.facts['field'] === 'validatorsHash';
      if (!isOther) throw toProofError('certificate', cause);
    }
    await this.#follow(options);
    try {
      return this.#accept(this.#history.verifyHead(header, certificate));
    } catch (cause) {
      throw toProofError('certificate', cause);
    }
  }

  /** Pre-verifies the signatures of heads that are about to be verified; see `SignaturePreverifier`. */
  async expect(heads: readonly { header: Uint8Array; certificate: Uint8Array }[]): Promise<void> {
    await this.#init.signatures.expect(heads.flatMap(({ certificate }) => this.#checksOf(certificate)));
  }

  /** Returns no checks for a malformed certificate. The error is raised when the head is verified. */
  #checksOf(bytes: Uint8Array): SignatureCheck[] {
    try {
      const certificate = decodeCertificate(bytes);
      const validators = this.#history.setAt(certificate.height);
      const signatures = commitSignatures(certificate, this.#history.chainId, validators) ?? [];
      return signatures.map(({ message, ...rest }) => ({ ...rest, message: hash(DOMAIN.vote, message) }));
    } catch {
      return [];
    }
  }

  #isBehindVault(): boolean {
    const { trust } = this.#init.vault;
    return trust !== null && !containsTrustedSet(this.#history, trust);
  }

  #accept(header: Header): Header {
    const { vault } = this.#init;
    const { trust } = vault;
    const validators = this.#history.setAt(header.height);
    const fromHeight = this.#history.fromHeightAt(header.height);
    const isNewer = trust === null || fromHeight > trust.fromHeight;
    if (isNewer || (fromHeight === trust.fromHeight && header.time > trust.timeMs))
      vault.trust = { fromHeight, hash: validatorsHashOf(validators), timeMs: header.time };
    return header;
  }

  #mayHaveLostChanges(certificate: Uint8Array): boolean {
    const { term = 0, trust } = this.#init.vault;
    if (this.changes.length === 0 && (trust?.fromHeight ?? 1) === 1) return false;
    try {
      return termOf(decodeCertificate(certificate).round) > term;
    } catch (cause) {
      throw toProofError('certificate', cause);
    }
  }

  /**
   * A restart may have abandoned a membership change. Former members could forge such a restart, so rolling
   * back past the member set that this device knows always needs the `members` option.
   */
  async #followRestart(header: Uint8Array, certificate: Uint8Array, options: CallOptions): Promise<void> {
    const { members, vault } = this.#init;
    const history = await this.#fetchHistory(() => [], options);
    let height: number;
    try {
      ({ height } = history.verifyHead(header, certificate));
    } catch (cause) {
      throw toProofError('certificate', cause);
    }
    const { trust } = vault;
    if (trust === null || (containsTrustedSet(history, trust) && height >= trust.fromHeight)) {
      this.#requireTrust(history);
    } else {
      const fingerprint = toHex(validatorsHashOf(history.setAt(height)));
      if (members !== TRUST_NODE && members?.toLowerCase() !== fingerprint)
        throw new ClientError('members-unconfirmed', {
          what: 'a restart undid a change of members',
          fingerprint,
        });
      vault.trust = null;
    }
    this.#history = history;
  }

  /**
   * Atomic: the history is unchanged if the chain of changes is broken or does not include the trusted set.
   */
  async #follow(options: CallOptions): Promise<void> {
    const { vault } = this.#init;
    const history = await this.#fetchHistory(() => this.changes, options);
    if (vault.trust !== null && !containsTrustedSet(history, vault.trust)) throw errorFor('another-history');
    this.#requireTrust(history);
    this.#history = history;
  }

  /**
   * @param known returns the changes that are already verified when the response arrives. A response that
   * contradicts them is refused.
   */
  async #fetchHistory(known: () => readonly SetChange[], options: CallOptions): Promise<ValidatorHistory> {
    const { api, genesis, signatures } = this.#init;
    const answer = await api.get('/changes', setChangesSchema, options, 'no-session');
    const history = new ValidatorHistory(signatures.backend, genesis);
    try {
      for (const change of known()) history.follow(change);
      for (const { header, certificate, validators } of answer.changes) {
        history.follow({
          header: fromBase64Url(header),
          certificate: fromBase64Url(certificate),
          validators: validators.map(({ id, publicKey }) => ({
            id: fromHex(id),
            publicKey: fromHex(publicKey),
          })),
        });
      }
    } catch (cause) {
      throw toProofError('change of the members', cause);
    }
    return history;
  }

  #requireTrust(history: ValidatorHistory): void {
    const { clock, genesis, members, vault } = this.#init;
    const fingerprint = toHex(validatorsHashOf(history.setAt(Number.MAX_SAFE_INTEGER)));
    const isNew = history.changes.length > this.#history.changes.length;
    const known = vault.trust !== null && toHex(vault.trust.hash) === fingerprint;
    const sinceMs = clock.now() - (vault.trust?.timeMs ?? genesis.timeMs);
    if (!isNew || known || sinceMs <= MEMBERS_TRUST_MS) return;
    if (members === TRUST_NODE || members?.toLowerCase() === fingerprint) return;
    const reason = members === undefined ? 'fingerprint-missing' : 'fingerprint-wrong';
    throw errorFor(reason, { fingerprint, changes: history.changes.length });
  }
}

function containsTrustedSet(history: ValidatorHistory, { fromHeight, hash }: MemberTrust): boolean {
  return (
    history.fromHeightAt(fromHeight) === fromHeight &&
    equalBytes(validatorsHashOf(history.setAt(fromHeight)), hash)
  );
}
