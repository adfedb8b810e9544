import { equalBytes, toHex } from '#crypto';
import {
  ADMINISTRATORS_MAX,
  epochAt,
  HEIGHT_MAX,
  INSTITUTIONS_MAX,
  LedgerError,
  readEmergency,
  readInstitution,
  readPerson,
  readProposal,
  readRulesProposal,
  REVIEWS_MAX,
  RULES,
  rulesAt,
  SEATS_MAX,
  STATE,
  type DecodedTransaction,
  type Get,
  type MembershipAdmitBody,
  type MembershipUpdateBody,
  type Refusal,
  type Voice,
} from '#consensus/ledger';

const VOTES_MAX = INSTITUTIONS_MAX * ADMINISTRATORS_MAX;

/**
 * Keeps transactions out of a new block if they would store an entry that is too large to decode again. The
 * frozen rules accept them, so this is a local check, and a certified block is valid either way.
 *
 * Use one guard for each block: it counts the votes and reviews that it has passed.
 */
export class EntrySizeGuard {
  readonly #get: Get;
  readonly #height: number;
  readonly #votes = new Map<string, Voice[]>();
  readonly #reviewers = new Map<string, Set<string>>();

  constructor(get: Get, height: number) {
    this.#get = get;
    this.#height = height;
  }

  refusalOf({ transaction }: DecodedTransaction): Refusal | undefined {
    if (
      transaction.kind === 'membership.vote' &&
      !this.#addVote(transaction.sender, transaction.body.proposal)
    )
      return { ok: false, code: 'not-permitted', facts: {} };
    if (transaction.kind === 'membership.admit' && !fitsEntry(transaction.body))
      return { ok: false, code: 'malformed', facts: { field: 'addresses' } };
    if (transaction.kind === 'membership.update' && !this.#fitsUpdated(transaction.body))
      return { ok: false, code: 'malformed', facts: { field: 'change' } };
    if (
      transaction.kind === 'emergency.review' &&
      !this.#addReview(transaction.sender, transaction.body.emergency)
    )
      return { ok: false, code: 'too-many-reviews', facts: { max: REVIEWS_MAX } };
    return undefined;
  }

  /** Whether a peer's block must be refused. Undecodable data is left to the block's execution. */
  refusesAny(wires: readonly Uint8Array[], decode: (wire: Uint8Array) => DecodedTransaction): boolean {
    try {
      return wires.some((wire) => this.refusalOf(decode(wire)) !== undefined);
    } catch (error) {
      if (error instanceof LedgerError) return false;
      throw error;
    }
  }

  /** The rules check an update's size, but leave no room for the height that a removal adds. */
  #fitsUpdated({ institution, change }: MembershipUpdateBody): boolean {
    const member = readInstitution(this.#get, institution);
    return member === undefined || change.kind === 'administrators' || fitsEntry({ ...member, ...change });
  }

  /** For an institution's review, the rules count only the reviews of other institutions. */
  #addReview(reviewer: Uint8Array, emergency: Uint8Array): boolean {
    // Later rules refuse the review that overfills the entry. Counting here would let invalid ones displace it.
    if (rulesAt(this.#get, this.#height) >= RULES.readableWrites) return true;
    const key = toHex(emergency);
    // The rules refuse a second review by the same person, so it takes no room.
    const reviewers = (this.#reviewers.get(key) ?? new Set<string>()).add(toHex(reviewer));
    this.#reviewers.set(key, reviewers);
    return (readEmergency(this.#get, emergency)?.reviews.length ?? 0) + reviewers.size <= REVIEWS_MAX;
  }

  /** An institution can create any number of administrators, so each member gets an equal part of a ballot. */
  #addVote(administrator: Uint8Array, proposal: Uint8Array): boolean {
    const voter = readPerson(this.#get, administrator);
    // A voter who registers in the same block cannot be counted for an institution.
    if (voter === undefined) return false;
    const key = toHex(proposal);
    const votes =
      this.#votes.get(key) ??
      (readProposal(this.#get, proposal) ?? readRulesProposal(this.#get, proposal))?.voices ??
      [];
    const own = votes.filter(({ institution }) => equalBytes(institution, voter.home));
    // The rules refuse these votes, so they take no room.
    if (voter.role !== 'administrator' || own.some((vote) => equalBytes(vote.administrator, administrator)))
      return true;
    const part = VOTES_MAX / epochAt(this.#get, this.#height).members.length;
    // One place stays free for the proposer of a ballot that opens in this block.
    if (own.length + 1 > part || votes.length + 1 >= VOTES_MAX) return false;
    this.#votes.set(key, [...votes, { institution: voter.home, administrator }]);
    return true;
  }
}

/** A member's texts are limited in characters, but its entry is limited in bytes. */
function fitsEntry(
  member: Pick<MembershipAdmitBody, 'name' | 'validatorKey' | 'sealKey' | 'peerId' | 'addresses'>,
): boolean {
  const largest = { index: SEATS_MAX, fromHeight: HEIGHT_MAX, untilHeight: HEIGHT_MAX };
  try {
    STATE.institution.decode(STATE.institution.encode({ ...member, ...largest, id: new Uint8Array(32) }));
    return true;
  } catch (error) {
    if (error instanceof LedgerError) return false;
    throw error;
  }
}
