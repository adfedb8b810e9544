import { expect, test } from 'vitest';
import { DOMAIN, nobleBackend, prf } from '#crypto';
import { LANE_KEY_WORDS, searchTagsOf } from '#crypto/words';
import { goodSignatures } from '../../../../crypto/backend/platform-signatures.ts';
import { SequenceMeter } from './sequence-meter.ts';

test('the meter counts the client’s HMACs and signature checks, and not those of the nodes', async () => {
  const message = new Uint8Array(32);
  const { publicKey, secretKey } = nobleBackend.signatures.keyPair(message);
  const signature = nobleBackend.signatures.sign(message, secretKey);
  const meter = new SequenceMeter(() => {
    searchTagsOf(new Int32Array(100 * LANE_KEY_WORDS), 0);
    nobleBackend.signatures.verify(signature, message, publicKey);
    return Promise.resolve(Response.json({}));
  });
  const cost = await meter.measure(async () => {
    prf(DOMAIN.searchTag, secretKey, message);
    await meter.fetch('http://node.test/api/v1/store/read');
    searchTagsOf(new Int32Array(5 * LANE_KEY_WORDS), 0);
    meter.counting(nobleBackend).signatures.verify(signature, message, publicKey);
    await goodSignatures([{ signature, message, publicKey }]);
  });
  expect(cost).toMatchObject({ hmacs: 6, signatureChecks: 2, requests: 1, blockReads: 1 });
});
