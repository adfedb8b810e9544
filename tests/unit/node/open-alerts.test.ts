import { expect, it } from 'vitest';
import { deriveNodeKeys, nobleBackend as backend, sha256, utf8 } from '#crypto';
import { decodeTransaction, MAILED_DOCTORS_MAX } from '#consensus/ledger';
import { signMailReport } from '../../../node/services/open-alerts.ts';

const idOf = (name: string): Uint8Array => sha256(utf8(name));

it('reports as many mailed doctors of a large team as the ledger keeps', () => {
  const signer = { backend, keys: deriveNodeKeys(backend, idOf('node')), chainId: idOf('chain') };
  const doctors = Array.from({ length: MAILED_DOCTORS_MAX + 1 }, (_, i) => idOf(`doctor ${i}`));
  const wire = signMailReport(
    signer,
    { get: () => undefined, height: 1 },
    { patient: idOf('maria'), doctors },
  );
  expect(decodeTransaction(wire).transaction.body).toHaveProperty('doctors.length', MAILED_DOCTORS_MAX);
});
