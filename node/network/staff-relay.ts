/**
 * Lets a member that was down learn from the others what an institution has since said about its staff, while that
 * institution's own node is away: that it requires the second factor, and which passphrases its stand-in must no longer
 * accept. Nothing is guessed from elapsed time, so a power cut that changed nothing refuses nobody.
 *
 * A withdrawal is the hash of a wrapped root. Only the institution and its stand-in have that box, so no other member can
 * forge a withdrawal, or learn whose it is.
 */
import * as z from 'zod/mini';
import { decode, encode, equalBytes, fromHex, sha256, toHex } from '#crypto';
import { StorageError, type LedgerStore } from '#storage';
import type { Network } from './network.ts';
import type { StaffPolicies } from './staff-policies.ts';

const PROTOCOL = '/phr/staff-relay/1.0.0';
const MARK_BYTES = 16;
/** Enough for every passphrase of a full guest list, as hardened by three members. */
const MARKS_BYTES_MAX = 60_000 * MARK_BYTES;
const BYTES_MAX = MARKS_BYTES_MAX + 1024;
const LIMITS = { requestBytesMax: BYTES_MAX, responseBytesMax: BYTES_MAX, concurrentMax: 32 };
const TIMEOUT_MS = 3_000;
/** member -> the marks that it has withdrawn. */
const ROW_NAMESPACE = 'withdrawn-wraps';

const marksSchema = z.custom<Uint8Array>(
  (value) => value instanceof Uint8Array && value.length <= MARKS_BYTES_MAX,
);
const requestSchema = z.object({
  /** The sender's own withdrawals, which replace its earlier ones. */
  withdrawn: z.optional(marksSchema),
  /** The institution that the sender asks about. */
  about: z.optional(z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length === 32)),
});
const answerSchema = z.object({ secondFactor: z.optional(z.boolean()), withdrawn: z.optional(marksSchema) });
type Answer = z.infer<typeof answerSchema>;

/** What the members know of an institution's staff. */
export interface StaffNews {
  /** Undefined if no member that answers has heard its policy. */
  readonly secondFactor: boolean | undefined;
  isWithdrawn(box: Uint8Array): boolean;
}

interface StaffRelayInit {
  readonly self: Uint8Array;
  readonly members: () => readonly { readonly id: Uint8Array }[];
  readonly isAway: (member: Uint8Array) => boolean;
  readonly policies: Pick<StaffPolicies, 'of' | 'exchangeWith'>;
  readonly network: Pick<Network, 'handle' | 'request'>;
  readonly rows: Pick<LedgerStore, 'get' | 'put'>;
}

export class StaffRelay {
  readonly #init: StaffRelayInit;
  /** The withdrawals that a full disk kept from being stored. */
  readonly #unsaved = new Map<string, Uint8Array>();
  /** What each member has confirmed of this node's own withdrawals. */
  readonly #told = new Map<string, Uint8Array>();

  constructor(init: StaffRelayInit) {
    this.#init = init;
    init.network.handle(
      PROTOCOL,
      (from, bytes) => Promise.resolve(encode(this.#answer(from, bytes))),
      LIMITS,
    );
  }

  /** Gives this institution's withdrawals to every member in reach that lacks them. */
  async tell(marks: ReadonlySet<string>): Promise<void> {
    this.#keep(this.#init.self, packMarks(marks).subarray(-MARKS_BYTES_MAX));
    await Promise.all(this.#inReach().map((member) => this.#update(member)));
  }

  /** The marks of the last `tell`, which outlast a restart. */
  ownMarks(): string[] {
    return unpackMarks(this.#known(this.#init.self).withdrawn);
  }

  /** Asks the institution for its policy, or else every member in reach. The strictest answer counts. */
  async about(home: Uint8Array): Promise<StaffNews> {
    const { policies, isAway } = this.#init;
    const isHeard = !isAway(home) && (await policies.exchangeWith(home)) === 'applies';
    const others = isHeard ? [] : this.#inReach().filter((member) => !equalBytes(member, home));
    const answers = await Promise.all(others.map((member) => this.#request(member, { about: home })));
    const all = [this.#known(home), ...answers];
    const stated = all.flatMap((answer) => answer?.secondFactor ?? []);
    const marks = new Set(all.flatMap((answer) => unpackMarks(answer?.withdrawn)));
    return {
      secondFactor: stated.length === 0 ? undefined : stated.includes(true),
      isWithdrawn: (box) => marks.has(markOf(box)),
    };
  }

  /** Repeats until the member has confirmed the latest marks, because an older request may overtake a newer one. */
  async #update(member: Uint8Array): Promise<void> {
    const { withdrawn = new Uint8Array() } = this.#known(this.#init.self);
    const told = this.#told.get(toHex(member));
    if (told !== undefined && equalBytes(told, withdrawn)) return;
    if (await this.#request(member, { withdrawn })) {
      this.#told.set(toHex(member), withdrawn);
      await this.#update(member);
    } else this.#told.delete(toHex(member));
  }

  #inReach(): Uint8Array[] {
    const { members, self, isAway } = this.#init;
    return members().flatMap(({ id }) => (equalBytes(id, self) || isAway(id) ? [] : [id]));
  }

  /** Undefined if the member does not answer. */
  async #request(member: Uint8Array, request: z.infer<typeof requestSchema>): Promise<Answer | undefined> {
    const options = { bytesMax: BYTES_MAX, timeoutMs: TIMEOUT_MS };
    try {
      const answer = await this.#init.network.request(member, PROTOCOL, encode(request), options);
      return answerSchema.parse(decode(answer, BYTES_MAX));
    } catch {
      return undefined;
    }
  }

  #answer(from: Uint8Array, bytes: Uint8Array): Answer {
    const { withdrawn, about } = requestSchema.parse(decode(bytes, BYTES_MAX));
    if (withdrawn !== undefined) this.#keep(from, withdrawn);
    return about === undefined ? {} : this.#known(about);
  }

  #known(home: Uint8Array): Answer {
    const policy = this.#init.policies.of(home);
    const withdrawn = this.#unsaved.get(toHex(home)) ?? this.#init.rows.get(ROW_NAMESPACE, home);
    return { ...(policy && { secondFactor: policy.secondFactor }), ...(withdrawn && { withdrawn }) };
  }

  #keep(home: Uint8Array, withdrawn: Uint8Array): void {
    if (equalBytes(this.#known(home).withdrawn ?? new Uint8Array(), withdrawn)) return;
    try {
      this.#init.rows.put(ROW_NAMESPACE, home, withdrawn);
      this.#unsaved.delete(toHex(home));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#unsaved.set(toHex(home), withdrawn);
    }
  }
}

/** The name under which a wrapped root is withdrawn, in hex. */
export const markOf = (box: Uint8Array): string => toHex(sha256(box).subarray(0, MARK_BYTES));

export const packMarks = (marks: Iterable<string>): Uint8Array => fromHex([...marks].join(''));

export const unpackMarks = (bytes: Uint8Array | undefined): string[] =>
  toHex(bytes ?? new Uint8Array()).match(new RegExp(`.{${2 * MARK_BYTES}}`, 'g')) ?? [];
