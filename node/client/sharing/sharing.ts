import { toHex } from '#crypto';
import type { CID, GrantTerms } from '#crypto';
import { ACCESS_ITEMS_MAX, readGrant, stateKeys } from '#consensus/ledger';
import type { Grant, GrantRequest } from '#consensus/ledger';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import { readEach, readList } from '../proven/counted-list.ts';
import type { Newest, NewestOptions } from '../proven/newest.ts';
import type { CallOptions } from '../wire/deadline.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import type { Selection } from '../records/records.ts';
import type { OpenedRecord } from '../records/opening.ts';
import { search, SEARCH_WINDOW_MS } from '../search/search.ts';
import type { Hit, SearchInit, SearchResult } from '../search/search.ts';
import type { CoveringLetter } from './covering-letter.ts';
import { openSharedEach, openSharedHits } from './shared-opening.ts';
import type { SharedOpening } from './shared-opening.ts';
import type { Submitted } from '../wire/submission.ts';
import { newestRequests } from './requests.ts';
import type { RequestWay } from './requests.ts';
import { openNote, storeNote } from '../account/sealed-note.ts';
import { issueGrant } from './grant-issue.ts';
import { openGrantTerms } from './grant-terms.ts';

export interface GrantInit extends Selection {
  readonly delegate: Uint8Array;
  readonly expiresAtMs: number;
  /** Sealed to the delegate; for instance a v3-ActReason code. */
  readonly purpose: string;
  /** t; default the ledger's least threshold, q(n). */
  readonly threshold?: number;
  /** The request that this answers. */
  readonly request?: Uint8Array;
  /** Some of it in other months as well, as allergies that began long ago. */
  readonly further?: readonly Omit<Selection, 'patient'>[];
  /** For the delegate alone. */
  readonly letter?: Partial<CoveringLetter>;
}

/** A grant as its delegate sees it: the ledger's entry and the opened terms. */
export interface ReceivedGrant {
  readonly grant: Grant;
  readonly terms: GrantTerms;
}

/** Conditional sharing (SCHEME 5): requests, grants, revocations, and reading what was shared. */
export class Sharing {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  /** When searches under a grant (hex id) were announced last. */
  readonly #announced = new Map<string, number>();
  readonly #received = new Map<string, GrantTerms>();

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /** Asks the patient or a custodian; the message is sealed to whom is asked. `request` is the id to answer. */
  async requestAccess(
    init: { patient: Uint8Array; to: Uint8Array; message?: string },
    options: CallOptions = {},
  ): Promise<Submitted & { request: Uint8Array }> {
    const { patient, to, message } = init;
    let link: CID | null = null;
    if (message !== undefined) {
      link = await storeNote(this.#connection, message, await this.#keyrings.person(to, options), options);
    }
    const submitted = await this.#connection.submission.submit(
      'grant.request',
      { patient, to, message: link },
      options,
    );
    return { ...submitted, request: submitted.hash };
  }

  /** Requests that were addressed to this person, answered ones too. */
  async requests(options: CallOptions = {}): Promise<GrantRequest[]> {
    return await this.#allRequests('received', options);
  }

  /** Requests that this person sent, answered ones too. */
  async sent(options: CallOptions = {}): Promise<GrantRequest[]> {
    return await this.#allRequests('sent', options);
  }

  async #allRequests(way: 'received' | 'sent', options: CallOptions): Promise<GrantRequest[]> {
    return (
      await this.newestRequests(way, { ...options, limit: Number.POSITIVE_INFINITY })
    ).entries.toReversed();
  }

  /** The newest requests that this person got or sent, answered ones too. */
  async newestRequests(way: RequestWay, options: NewestOptions = {}): Promise<Newest<GrantRequest>> {
    return await newestRequests(this.#connection, way, options);
  }

  /** Why a request of this person was refused; undefined when no reason was given. */
  async refusal(request: GrantRequest, options: CallOptions = {}): Promise<string | undefined> {
    if (!request.reason) return undefined;
    return await this.#note(request.reason, request.to, options);
  }

  /** What the requester wrote; undefined when nothing. */
  async message(request: GrantRequest, options: CallOptions = {}): Promise<string | undefined> {
    if (!request.message) return undefined;
    return await this.#note(request.message, request.from, options);
  }

  async #note(link: CID, from: Uint8Array, options: CallOptions): Promise<string> {
    return await openNote(this.#connection, link, await this.#keyrings.person(from, options), options);
  }

  /** Refuses a request; the reason is sealed to the requester. */
  async refuseRequest(request: GrantRequest, reason?: string, options: CallOptions = {}): Promise<Submitted> {
    const recipient = await this.#keyrings.person(request.from, options);
    const link = reason === undefined ? null : await storeNote(this.#connection, reason, recipient, options);
    return await this.#connection.submission.submit(
      'grant.refuse',
      { request: request.id, reason: link },
      options,
    );
  }

  /**
   * Grants categories and months to a delegate, in all generations that exist now. Shares go to every institution,
   * terms to the delegate; the ledger sees neither categories nor months.
   * @throws ClientError `no-access`, `input-invalid` above 64 compartments.
   */
  async grant(init: GrantInit, options: CallOptions = {}): Promise<Submitted & { grant: Uint8Array }> {
    return await issueGrant(this.#connection, this.#keyrings, init, options);
  }

  /** Grants of a patient, revoked and expired ones too. */
  async grantsOf(patient: Uint8Array, options: CallOptions = {}): Promise<Grant[]> {
    return await this.#grantsIn('grants-of', patient, options);
  }

  /** Grants to this person. */
  async received(options: CallOptions = {}): Promise<Grant[]> {
    return await this.#grantsIn('grants-to', this.#connection.keys.id, options);
  }

  async #grantsIn(
    list: 'grants-of' | 'grants-to',
    owner: Uint8Array,
    options: CallOptions,
  ): Promise<Grant[]> {
    const ids = await readList(this.#connection, list, owner, options);
    return await readEach(this.#connection, ids, stateKeys.grant, readGrant, options);
  }

  /**
   * Ends a grant, or others of the same patient with it: every proxy refuses from that block on. Then a new generation
   * starts, for what is written afterwards.
   */
  async revoke(
    grantId: Uint8Array,
    options: CallOptions & { readonly others?: readonly Uint8Array[] } = {},
  ): Promise<Submitted> {
    const { patient } = await this.#grant(grantId, options);
    const { submission } = this.#connection;
    for (const grant of options.others ?? []) await submission.submit('grant.revoke', { grant }, options);
    const revoked = await submission.submit('grant.revoke', { grant: grantId }, options);
    await this.#keyrings.loadToSeal(patient, options);
    return revoked;
  }

  /**
   * Opens the terms of a grant to us and checks them against the ledger: the issuer's signature, the commitment, and
   * for every compartment that its re-encryption key is one for it (d * C_0 = A).
   */
  async open(grantId: Uint8Array, options: CallOptions = {}): Promise<ReceivedGrant> {
    const grant = await this.#grant(grantId, options);
    const known = this.#received.get(toHex(grantId));
    if (known) return { grant, terms: known };
    const terms = await openGrantTerms(this.#connection, grant, options);
    this.#received.set(toHex(grantId), terms);
    return { grant, terms };
  }

  /**
   * Says on the ledger that searches under this grant begin, before the first of them and again after an hour: what the
   * patient sees is that there were some, not how many or what for. Nodes can not tell a search from another read, so
   * this is the client's word.
   * @throws ClientError `refused` with the ledger's reason when the grant is over.
   */
  async #announceSearch(grantId: Uint8Array, options: CallOptions): Promise<void> {
    const { clock, submission } = this.#connection;
    const name = toHex(grantId);
    const sinceMs = this.#announced.get(name);
    if (sinceMs !== undefined && clock.now() - sinceMs < SEARCH_WINDOW_MS) return;
    await submission.submit('access.search', { grant: grantId }, options);
    this.#announced.set(name, clock.now());
  }

  /** Search in what a grant covers, narrowed to categories and months if given: the same code as the owner's. */
  async search(
    init: {
      grant: Uint8Array;
      categories?: readonly string[];
      months?: readonly string[];
    } & Pick<SearchInit, 'keywords' | 'anyOf' | 'isByPeople' | 'limit' | 'sinceMs' | 'isFirstLook'>,
    options: CallOptions = {},
  ): Promise<SearchResult> {
    const { grant: id, categories, months, ...wanted } = init;
    const { grant, terms } = await this.open(id, options);
    const compartments = terms.compartments
      .map(({ compartment }) => compartment)
      .filter(({ name }) => categories?.includes(name.category) ?? true)
      .filter(({ name }) => months?.includes(name.period) ?? true);
    if (compartments.length === 0) throw new ClientError('no-access', { what: 'outside the grant' });
    await this.#announceSearch(grant.id, options);
    return await search(this.#connection, { ...wanted, patient: grant.patient, compartments }, options);
  }

  /**
   * Opens records under a grant, through the proxies of other institutions: one committed access request (the audit
   * entry), t conversions, combination. Every access yields a receipt. False conversions are found, dropped and named.
   * `access`: a request of exactly these hits, at most 64, that was committed before; nothing new is asked for then.
   * @throws ClientError `no-access` outside the grant, `refused` by ledger or node, `not-enough-conversions`.
   */
  async openShared(
    init: { grant: Uint8Array; hits: readonly Hit[]; purpose?: string; access?: Submitted },
    options: CallOptions = {},
  ): Promise<SharedOpening> {
    const received = await this.open(init.grant, options);
    const { hits, access } = init;
    if (access && hits.length > ACCESS_ITEMS_MAX)
      throw new ClientError('input-invalid', { what: 'more hits than one request' });
    const asked = access ? { access } : {};
    const purpose = init.purpose ?? received.terms.purpose;
    return await openSharedHits(this.#connection, { ...received, hits, purpose, ...asked }, options);
  }

  /** As `openShared`, one record after the other: for what is too large to be held together. */
  async *openSharedEach(
    init: { grant: Uint8Array; hits: readonly Hit[] },
    options: CallOptions = {},
  ): AsyncGenerator<OpenedRecord> {
    const received = await this.open(init.grant, options);
    const { purpose } = received.terms;
    yield* openSharedEach(this.#connection, { ...received, hits: init.hits, purpose }, options);
  }

  async #grant(id: Uint8Array, options: CallOptions): Promise<Grant> {
    const proven = await this.#connection.state.read([stateKeys.grant(id)], options);
    const grant = readGrant(proven.get, id);
    if (!grant) throw new ClientError('not-found', { what: 'grant', id: toHex(id) });
    return grant;
  }
}
