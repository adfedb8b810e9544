import { beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, sha256, utf8 } from '#crypto';
import { RECOVERY_WINDOW_MS, signKeyChange } from '#consensus/ledger';
import { keysUnderId, verifyReceipt, type Hit } from '#client/sdk';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  resourceTexts,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';

describe('after a key replacement', () => {
  let clinic: Clinic;
  beforeAll(async () => {
    clinic = await openClinic();
  });

  it('a doctor can keep working, and everything she signed and sealed before stays readable', async () => {
    const { network, maria, alice } = clinic;
    const patient = maria.keys.id;
    await alice.records.upload({ patient, records: wearableReadings(2) });
    const next = derivePersonKeys(network.backend, sha256(utf8('alice 2')));
    await maria.care.startGeneration(patient);
    await alice.care.fetchKeys(patient);
    await alice.care.startGeneration(patient);
    const { keys } = await alice.rotation.rotate(next);
    expect(keys.id).toEqual(alice.keys.id);
    // Maria's keyring entry was sealed with Alice's former key.
    await maria.care.fetchKeys(patient);
    await maria.care.startGeneration(patient);
    const again = network.client(keys);
    const found = await again.records.search({ ...selectAllRecords(patient), keywords: '*' });
    expect(resourceTexts(await again.records.openAll(found.hits))).toEqual(
      resourceTexts(wearableReadings(2)),
    );
    expect(resourceTexts(await maria.records.openAll(found.hits))).toEqual(
      resourceTexts(wearableReadings(2)),
    );
    const report = { patient, records: [], action: 'open' } as const;
    expect(await failureCode(alice.submit('access.report', report))).toBe('signature-invalid');
  });

  it('a delegate’s receipts stay valid, whether they were built before or after the change', async () => {
    const { network, maria, bob } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(1) });
    const { grant } = await maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      purpose: 'TREAT',
      expiresAtMs: network.timeMs + 86_400_000,
    });
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const before = await bob.sharing.openShared({ grant, hits });
    const { terms } = await bob.sharing.open(grant);
    const rekeyOf = (hit: Hit): number =>
      terms.compartments.find(({ compartment: { name } }) => name.generation === hit.compartment.generation)!
        .rekey;
    const items = hits.map((hit) => ({ record: hit.recordId, slot: 0, rekey: rekeyOf(hit) }));
    const purpose = network.backend.random(32);
    const access = await bob.submit('access.request', { grant, items, purpose });
    const { keys } = await bob.rotation.rotate(derivePersonKeys(network.backend, sha256(utf8('bob 2'))));
    // The old root can still complete an earlier request, which is verified against the key of its own block.
    const after = await bob.sharing.openShared({ grant, hits, access });
    for (const receipt of [...before.receipts, ...after.receipts]) {
      const shown = verifyReceipt(network.backend, network.genesisBytes, receipt);
      expect(shown.delegate).toEqual(keys.id);
    }
    expect(after.receipts).toHaveLength(1);
    // The former key can no longer sign, so it cannot request access again.
    const late = bob.submit('access.request', { grant, items, purpose });
    expect(await failureCode(late)).toBe('signature-invalid');
  });

  it.each([true, false])(
    'a delegate can open a share that is created afterwards (includeNew: %s)',
    async (includeNew) => {
      const { network, maria, alice, bob: before } = await openClinic();
      const patient = maria.keys.id;
      await maria.records.upload({ patient, records: wearableReadings(2) });
      const { keys } = await before.rotation.rotate(derivePersonKeys(network.backend, sha256(utf8('bob 2'))));
      const bob = network.client(keys, { node: 1 });
      const { grant } = await alice.sharing.grant({
        patient,
        delegate: keys.id,
        categories: ['vital-signs'],
        months: [NOVEMBER],
        expiresAtMs: network.timeMs + 86_400_000,
        includeNew,
      });
      await alice.care.startGeneration(patient);
      await alice.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 23)) });

      expect((await bob.searchResources({ grant })).resources).toHaveLength(includeNew ? 3 : 2);
      // Whoever stole the former keys gains nothing from the new share.
      expect(await failureCode(before.sharing.open(grant))).toBe('record-invalid');
    },
  );

  it('two administrators can install new keys after the waiting period, unless somebody vetoes', async () => {
    const { network, maria, administrators } = clinic;
    const next = derivePersonKeys(network.backend, sha256(utf8('maria 2')));
    const { id } = maria.keys;
    const signature = signKeyChange(
      network.backend,
      network.chainId,
      id,
      next.publicKeys,
      next.sign.secretKey,
    );
    const start = () => administrators[0]!.recoveries.start({ person: id, keys: next.publicKeys, signature });
    await start();
    await maria.recoveries.veto(id);
    expect((await maria.recoveries.find(id))?.status).toBe('vetoed');
    await start();
    expect(await failureCode(administrators[1]!.recoveries.finish(id))).toBe('window-open');
    network.timeMs += RECOVERY_WINDOW_MS;
    expect(await failureCode(administrators[0]!.recoveries.finish(id))).toBe('already-decided-by-sender');
    await administrators[1]!.recoveries.finish(id);
    const again = network.client(keysUnderId(next, id));
    await again.signIn();
    expect((await again.people.myself())?.keys.sign).toEqual(next.publicKeys.sign);
  });
});
