import { expect, test } from 'vitest';
import { DOMAIN, signTagged, verifyTagged } from '#crypto';
import { VOTE_KINDS } from '#consensus';
import { blockHashOf, signedBytesOf, type Vote } from '#consensus/pbft';
import type { ConsensusPorts } from '../../../../node/consensus/ports.ts';
import { VoteSigning } from '../../../../node/consensus/vote-signing.ts';
import { fc } from '../../../seeded.ts';
import { backend } from '../../ledger/consortium.ts';

const chainId = new Uint8Array(32).fill(3);
const identity = backend.signatures.keyPair(new Uint8Array(32).fill(7));
const small = fc.integer({ min: 1, max: 2 });
const votes = fc.record({
  kind: fc.constantFrom(...VOTE_KINDS),
  height: small,
  round: small,
  hash: fc.option(small.map((byte) => blockHashOf(new Uint8Array(32).fill(byte)))),
  preparedRound: fc.option(small),
  validator: small,
});

test('a signature is valid only for its own vote, regardless of which vote was hashed before it', async () => {
  const signing = new VoteSigning({ backend, chainId, identity } as ConsensusPorts);
  const property = fc.property(votes, votes, fc.nat(5), (first, other, field) => {
    const name = Object.keys(first)[field] as keyof Vote;
    const second = { ...first, [name]: other[name] };
    const { signature } = signing.sign({ kind: 'commit', vote: first }).vote;
    expect(signature).toEqual(
      signTagged(backend, DOMAIN.vote, signedBytesOf(chainId, first), identity.secretKey),
    );
    expect(signing.isSignedBy({ ...second, signature }, identity.publicKey)).toBe(
      verifyTagged(backend, DOMAIN.vote, signedBytesOf(chainId, second), signature, identity.publicKey),
    );
  });
  await fc.assert(property, { numRuns: 100 });
});
