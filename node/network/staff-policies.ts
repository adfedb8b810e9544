/**
 * Members tell each other whether their staff need a second factor, and who stands in for them. A professional can set a
 * passphrase at any member, so every member must know the policy of her institution, also while its node is down.
 */
import * as z from 'zod/mini';
import { MINUTE_MS } from '#base';
import { decode, encode, equalBytes, toHex } from '#crypto';
import type { StaffReport } from '#node/api';
import { StorageError, type LedgerStore } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { Network } from './network.ts';

const PROTOCOL = '/phr/staff-policy/1.0.0';
const BYTES_MAX = 4096;
const LIMITS = { requestBytesMax: BYTES_MAX, responseBytesMax: BYTES_MAX, concurrentMax: 64 };
/** This many ids fit in `BYTES_MAX`. */
const HL7_SERVERS_MAX = 48;
const TIMEOUT_MS = 3_000;
/** member -> its latest policy. */
const ROW_NAMESPACE = 'staff-policies';

/** Unknown fields are dropped, so that a later release can add some. */
const policySchema = z.object({
  secondFactor: z.boolean(),
  standIn: z.optional(z.string()),
  /** The HL7 servers that report their held messages to the member, and so to no other. */
  hl7Servers: z.optional(z.array(z.string())),
});
export type StaffPolicy = z.infer<typeof policySchema>;

type MemberAnswer = StaffReport['members'][number];

interface StaffPoliciesInit {
  readonly self: Uint8Array;
  readonly own: Omit<StaffPolicy, 'hl7Servers'>;
  readonly hl7Servers?: () => string[];
  readonly members: () => readonly { readonly id: Uint8Array; readonly name: string }[];
  readonly network: Pick<Network, 'handle' | 'request' | 'onPeer'>;
  readonly rows: Pick<LedgerStore, 'get' | 'put'>;
  readonly clock: Clock;
}

/** A request has the sender's policy, and the answer has the receiver's. Each member speaks only for itself. */
export class StaffPolicies {
  readonly #init: StaffPoliciesInit;
  /** The policies that a full disk kept from being stored. */
  readonly #unsaved = new Map<string, StaffPolicy>();
  readonly #stopped = new AbortController();
  #cancel: (() => void) | undefined;

  constructor(init: StaffPoliciesInit) {
    this.#init = init;
    init.network.handle(
      PROTOCOL,
      (from, bytes) => {
        this.#keep(from, bytes);
        return Promise.resolve(this.#encodeOwn());
      },
      LIMITS,
    );
    init.network.onPeer((node, state) => void (state === 'up' && this.exchangeWith(node)));
  }

  /** Repeats the exchange, in case the one at the start of a connection failed. */
  start(): void {
    this.#cancel = this.#init.clock.setTimeout(() => {
      this.start();
      void this.exchange();
    }, MINUTE_MS);
  }

  stop(): void {
    this.#cancel?.();
    this.#stopped.abort();
  }

  /** The policy that another member stated last; undefined if it never has. */
  of(member: Uint8Array): StaffPolicy | undefined {
    const stored = this.#init.rows.get(ROW_NAMESPACE, member);
    return this.#unsaved.get(toHex(member)) ?? (stored && policySchema.parse(decode(stored, BYTES_MAX)));
  }

  /** Exchanges policies with every other member now, and says how each of them answered. */
  async exchange(): Promise<MemberAnswer[]> {
    const { members, self } = this.#init;
    const others = members().filter(({ id }) => !equalBytes(id, self));
    return await Promise.all(
      others.map(async ({ id, name }) => ({ name, answer: await this.exchangeWith(id) })),
    );
  }

  async exchangeWith(member: Uint8Array): Promise<MemberAnswer['answer']> {
    const { network } = this.#init;
    const options = { signal: this.#stopped.signal, bytesMax: BYTES_MAX, timeoutMs: TIMEOUT_MS };
    try {
      this.#keep(member, await network.request(member, PROTOCOL, this.#encodeOwn(), options));
      return 'applies';
    } catch {
      return 'silent';
    }
  }

  #encodeOwn(): Uint8Array {
    const hl7Servers = this.#init.hl7Servers?.().slice(0, HL7_SERVERS_MAX) ?? [];
    return encode({ ...this.#init.own, ...(hl7Servers.length > 0 && { hl7Servers }) });
  }

  #keep(member: Uint8Array, bytes: Uint8Array): void {
    const policy = policySchema.parse(decode(bytes, BYTES_MAX));
    if (this.#stopped.signal.aborted) return;
    const [stored, encoded] = [this.#init.rows.get(ROW_NAMESPACE, member), encode(policy)];
    try {
      if (stored === undefined || !equalBytes(stored, encoded))
        this.#init.rows.put(ROW_NAMESPACE, member, encoded);
      this.#unsaved.delete(toHex(member));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#unsaved.set(toHex(member), policy);
    }
  }
}
