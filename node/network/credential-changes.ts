/**
 * A member asks a person's own institution when she last removed a passphrase or a passkey there, so that the ones
 * that she has left at this member do not outlive that change. A question about nobody tells its receiver to ask now.
 */
import * as z from 'zod/mini';
import { decode, encode } from '#crypto';
import type { Network } from './network.ts';

const PROTOCOL = '/phr/credential-changes/1.0.0';
export const PEOPLE_ASKED_MAX = 500;
const BYTES_MAX = 32 * 1024;
const LIMITS = { requestBytesMax: BYTES_MAX, responseBytesMax: BYTES_MAX, concurrentMax: 16 };
const TIMEOUT_MS = 3_000;

const personSchema = z.instanceof(Uint8Array).check(z.refine(({ length }) => length === 32));
const questionSchema = z.object({ people: z.array(personSchema).check(z.maxLength(PEOPLE_ASKED_MAX)) });
const answerSchema = z.object({ times: z.array(z.int()) });

/** The node's accounts, which its HTTP server keeps. */
export interface CredentialChangeSource {
  /** In Unix milliseconds; 0 if she has made no change at this node as one of its own people. */
  changedAtMs(person: Uint8Array): number;
  /** Somebody has made a change at another member. */
  onChange(): void;
}

export class CredentialChanges {
  readonly #network: Pick<Network, 'request' | 'connected'>;
  #source: CredentialChangeSource | undefined;

  constructor(network: Pick<Network, 'handle' | 'request' | 'connected'>) {
    this.#network = network;
    network.handle(PROTOCOL, (_from, bytes) => Promise.resolve(this.#answer(bytes)), LIMITS);
  }

  /** Answers the members from this source; without one, it reports no changes. */
  serve(source: CredentialChangeSource | undefined): void {
    this.#source = source;
  }

  /** The time of each person's latest change. It is empty if the member is away, or runs release 0.8.0 or earlier. */
  async ask(member: Uint8Array, people: readonly Uint8Array[]): Promise<number[]> {
    const options = { bytesMax: BYTES_MAX, timeoutMs: TIMEOUT_MS };
    try {
      const answer = await this.#network.request(member, PROTOCOL, encode({ people: [...people] }), options);
      return answerSchema.parse(decode(answer, BYTES_MAX)).times;
    } catch {
      return [];
    }
  }

  /** Tells the members that somebody has made a change, but not who. */
  announce(): void {
    for (const member of this.#network.connected()) void this.ask(member, []);
  }

  #answer(bytes: Uint8Array): Uint8Array {
    const { people } = questionSchema.parse(decode(bytes, BYTES_MAX));
    if (people.length === 0) this.#source?.onChange();
    return encode({ times: people.map((person) => this.#source?.changedAtMs(person) ?? 0) });
  }
}
