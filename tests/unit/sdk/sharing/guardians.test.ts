import { beforeAll, describe, expect, it } from 'vitest';
import { readKeyring, stateKeys } from '#consensus/ledger';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  resourceTexts,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { mailsOf } from '../support/notifications.ts';

const DAY_MS = 24 * 3_600_000;

describe('covering doctors and guardians', () => {
  let clinic: Clinic;
  beforeAll(async () => {
    clinic = await openClinic();
    await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: wearableReadings(2) });
  });

  it('a covering doctor can read and write once he has the keys, until the cover ends', async () => {
    const { network, maria, alice, bob } = clinic;
    const patient = maria.keys.id;
    expect(await failureCode(bob.care.fetchKeys(patient))).not.toBe('record-invalid');
    const untilMs = network.timeMs + 10 * DAY_MS;
    await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs });
    await alice.care.startGeneration(patient);
    const { hits } = await bob.records.search({ ...selectAllRecords(patient), keywords: '*' });
    expect(resourceTexts(await bob.records.openAll(hits))).toEqual(resourceTexts(wearableReadings(2)));
    await bob.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 23)) });
    expect(await bob.guardians.covers(patient)).toMatchObject([{ doctor: bob.keys.id, by: alice.keys.id }]);
    await maria.guardians.endCover(patient, bob.keys.id);
    expect(await failureCode(bob.records.upload({ patient, records: wearableReadings(1) }))).toBe(
      'not-permitted',
    );
    await alice.care.startGeneration(patient);
    const keys = [patient, alice.keys.id, bob.keys.id].map((id) =>
      stateKeys.keyring(patient, id, id === alice.keys.id ? 'own' : 'custodian'),
    );
    const { get } = await maria.read(keys);
    expect(readKeyring(get, patient, alice.keys.id, 'own')?.kitSerial).toBe(2);
    expect(readKeyring(get, patient, bob.keys.id, 'custodian')?.kitSerial).toBe(1);
  });

  it('a guardian can share the patient’s record once two administrators and her doctor have agreed', async () => {
    const { network, maria, alice, bob, administrators } = clinic;
    const patient = maria.keys.id;
    const gwen = await registerAndApprove(network, 'gwen', 'patient', 1);
    const guardian = gwen.keys.id;
    const proposed = await mailsOf(network, () =>
      administrators[0]!.guardians.propose({ patient, guardian, untilMs: network.timeMs + 90 * DAY_MS }),
    );
    expect.soft([proposed.to(maria), proposed.offices]).toEqual([['alert'], [0]]);
    expect(await failureCode(administrators[0]!.guardians.confirm(patient, guardian))).toBe(
      'already-decided-by-sender',
    );
    await administrators[1]!.guardians.confirm(patient, guardian);
    expect(await gwen.guardians.wards(guardian)).toEqual([patient]);
    expect(await maria.guardians.of(patient)).toMatchObject([{ guardian, status: 'waiting' }]);
    await alice.guardians.vouch(patient, guardian);
    const { categories } = await gwen.care.fetchKeys(patient);
    await gwen.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories: categories.slice(0, 1),
      months: [NOVEMBER],
      expiresAtMs: network.timeMs + DAY_MS,
      purpose: 'TREAT',
    });
    const written = await mailsOf(network, () =>
      gwen.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 22)) }),
    );
    expect([alice, maria, gwen].map(written.to)).toEqual([['news'], ['news'], []]);
    await gwen.guardians.end(patient, guardian);
    expect(await maria.guardians.of(patient)).toMatchObject([{ guardian, status: 'ended' }]);
    expect(await failureCode(gwen.care.startGeneration(patient))).toBe('not-permitted');
  });
});
