import { DOMAIN, hash } from '#crypto';
import { bodyMatchesHeader, type ValidatorSet } from '#consensus';
import {
  ownMessage,
  signedBytesOf,
  type BlockBody,
  type Draft,
  type Message,
  type SignedVote,
  type Verifier,
  type Vote,
} from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';

/** Signs and checks votes, as `signTagged` and `verifyTagged` do under `DOMAIN.vote`. */
export class VoteSigning {
  readonly #ports: ConsensusPorts;
  /**
   * The last digest for each kind of vote. All validators sign the same bytes, so they are hashed only once.
   */
  readonly #last = new Map<Vote['kind'], { readonly vote: Vote; readonly digest: Uint8Array }>();

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  /** Signs a draft. The caller must write the message to disk before sending it. */
  sign(draft: Draft<BlockBody>): Message<BlockBody> {
    const { backend, identity } = this.#ports;
    const signature = backend.signatures.sign(this.#digestOf(draft.vote), identity.secretKey);
    const { kind, height, round, hash: block, preparedRound, validator } = draft.vote;
    const vote = { kind, height, round, hash: block, preparedRound, validator, signature };
    return ownMessage({ ...draft, vote });
  }

  isSignedBy(vote: SignedVote, publicKey: Uint8Array): boolean {
    return this.#ports.backend.signatures.verify(vote.signature, this.#digestOf(vote), publicKey);
  }

  /** The checks of `verifyMessage` with the chain's real hashes and the keys of the message's height. */
  verifier(validators: ValidatorSet): Verifier<BlockBody> {
    return {
      validatorCount: validators.length,
      verifyVote: (vote) => {
        const signer = validators[vote.validator];
        return signer !== undefined && this.isSignedBy(vote, signer.publicKey);
      },
      verifyBlock: ({ body }) => bodyMatchesHeader(body.block),
    };
  }

  #digestOf(vote: Vote): Uint8Array {
    const last = this.#last.get(vote.kind);
    if (last !== undefined && isSameVote(last.vote, vote)) return last.digest;
    const digest = hash(DOMAIN.vote, signedBytesOf(this.#ports.chainId, vote));
    this.#last.set(vote.kind, { vote, digest });
    return digest;
  }
}

const isSameVote = (a: Vote, b: Vote): boolean =>
  a.height === b.height && a.round === b.round && a.hash === b.hash && a.preparedRound === b.preparedRound;
