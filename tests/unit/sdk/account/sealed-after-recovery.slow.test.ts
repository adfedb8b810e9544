import { beforeEach, describe, expect, it, vi } from 'vitest';
import { derivePersonKeys, sha256, utf8 } from '#crypto';
import { RECOVERY_WINDOW_MS, signKeyChange } from '#consensus/ledger';
import { ClientError, deviceAnswer, keysUnderId, type PhrClient } from '#client/sdk';
import { Profiles } from '../../../../client/sdk/people/registration/profile.ts';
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

/** Recovers an account without a deposit, which takes two administrators and seven days. */
async function recover({ network, administrators }: Clinic, lost: PhrClient): Promise<PhrClient> {
  const { id } = lost.keys;
  const next = derivePersonKeys(network.backend, network.backend.random(32));
  const signature = signKeyChange(network.backend, lost.chainId, id, next.publicKeys, next.sign.secretKey);
  await administrators[0]!.recoveries.start({ person: id, keys: next.publicKeys, signature });
  network.timeMs += RECOVERY_WINDOW_MS;
  await administrators[1]!.recoveries.finish(id);
  const again = network.client(keysUnderId(next, id));
  await again.signIn();
  return again;
}

const opened = async (client: PhrClient, patient: Uint8Array): Promise<string[]> => {
  const { hits } = await client.records.search({ ...selectAllRecords(patient), keywords: '*' });
  return resourceTexts(await client.records.openAll(hits));
};

it('lets a recovered doctor open a share that is given afterwards', async () => {
  const clinic = await openClinic();
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(2) });
  const carol = await recover(clinic, await registerAndApprove(network, 'carol', 'doctor'));
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: carol.keys.id,
    categories: ['vital-signs'],
    months: [NOVEMBER],
    expiresAtMs: network.timeMs + 86_400_000,
  });
  expect((await carol.searchResources({ grant })).resources).toHaveLength(2);
});

describe('a record that is sealed to lost keys', () => {
  let clinic: Clinic;
  beforeEach(async () => {
    clinic = await openClinic();
  });

  it('its patient can still decline a doctor and revoke a device', async () => {
    const { network, maria, bob, administrators } = clinic;
    const patient = maria.keys.id;
    const answer = deviceAnswer(
      network.backend,
      { chainId: network.chainId, patient },
      network.person('watch'),
    );
    const { device } = await maria.care.enrolDevice({
      ...answer,
      categories: ['vital-signs'],
      months: [NOVEMBER],
    });
    await administrators[0]!.care.assign(patient, bob.keys.id);
    const { care } = await recover(clinic, maria);
    expect.soft(await failureCode(care.endAssignment(patient, bob.keys.id))).toBe('nothing thrown');
    expect.soft(await failureCode(care.revokeDevice(device))).toBe('nothing thrown');
    expect(await care.assignment(patient, bob.keys.id)).toMatchObject({ status: 'ended' });
    expect(await care.devices(patient)).toMatchObject([{ status: 'revoked' }]);
  });

  it('a record sealed to lost keys is reported as outdated, and a doctor in charge can reseal it to the new keys', async () => {
    const { maria, alice, bob } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(2) });
    const pair = [{ patient, holder: patient }];
    expect(await alice.recoveries.outdated(pair)).toEqual([false]);
    const again = await recover(clinic, maria);
    expect(await failureCode(opened(again, patient))).toBe('record-invalid');
    expect(await again.recoveries.outdated(pair)).toEqual([true]);
    expect(await again.recoveries.helpers(patient)).toEqual([alice.keys.id]);
    // Starting a new record is refused while her doctor has the keys, and a doctor who is not in charge
    // cannot help.
    expect(await failureCode(again.recoveries.startAnew())).toBe('contended');
    expect(await failureCode(bob.care.giveKeys(patient, patient))).toBe('no-access');
    await alice.care.startGeneration(patient);
    expect(await failureCode(opened(again, patient))).toBe('record-invalid');
    await alice.care.giveKeys(patient, patient);
    expect(await opened(again, patient)).toEqual(resourceTexts(wearableReadings(2)));
    expect(await again.recoveries.outdated(pair)).toEqual([false]);
    await again.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 23)) });
    expect(await opened(alice, patient)).toHaveLength(3);
  });

  it('opens with the former root key, and with no other key', async () => {
    const { network, maria } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(2) });
    const again = await recover(clinic, maria);
    await expect(again.recoveries.regainWith(network.backend.random(32))).rejects.toMatchObject({
      code: 'record-invalid',
      reason: 'former-keys',
    });
    // A new record would lock her doctor out.
    expect(await failureCode(again.recoveries.regainWith(maria.keys.root, { startAnew: true }))).toBe(
      'contended',
    );
    const { categories, height } = await again.recoveries.regainWith(maria.keys.root);
    expect(categories).toContain('vital-signs');
    expect(height).toBe((await again.head()).height);
    expect(await opened(again, patient)).toEqual(resourceTexts(wearableReadings(2)));
    expect(await again.recoveries.outdated([{ patient, holder: patient }])).toEqual([false]);
  });

  it('is recovered even if the profile cannot be sealed again, but a bug is not hidden', async () => {
    const { network, maria, administrators } = clinic;
    using profiles = vi.spyOn(Profiles.prototype, 'of');
    const office = { ...clinic, administrators: administrators.map(({ keys }) => network.client(keys)) };
    profiles.mockRejectedValueOnce(new ClientError('unreachable'));
    await recover(office, maria);
    profiles.mockRejectedValueOnce(new TypeError('a bug'));
    await expect(recover(office, maria)).rejects.toThrow('a bug');
  });

  it('can be replaced by a new record if nobody has its keys', async () => {
    const { network, maria } = clinic;
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const patient = tom.keys.id;
    await tom.records.upload({ patient, records: wearableReadings(2) });
    const again = await recover(clinic, tom);
    expect(await again.recoveries.helpers(patient)).toEqual([]);
    const [another] = wearableReadings(1, Date.UTC(2026, 10, 23));
    expect(await failureCode(again.records.upload({ patient, records: [another!] }))).toBe('record-invalid');
    await again.recoveries.startAnew();
    await again.records.upload({ patient, records: [another!] });
    expect(await opened(again, patient)).toEqual(resourceTexts([another!]));
    expect(await failureCode(maria.records.search({ ...selectAllRecords(patient), keywords: '*' }))).toBe(
      'forbidden',
    );
  });

  it('when only the doctor’s keys have changed, the record is reported as outdated for the doctor but not for the patient', async () => {
    const { network, maria, alice } = clinic;
    const patient = maria.keys.id;
    const { keys } = await alice.rotation.rotate(derivePersonKeys(network.backend, sha256(utf8('alice 2'))));
    const pairs = [patient, keys.id].map((holder) => ({ patient, holder }));
    expect(await maria.recoveries.outdated(pairs)).toEqual([false, true]);
    expect(await maria.recoveries.helpers(patient)).toEqual([]);
    await maria.care.acceptAssignment(keys.id);
    expect(await maria.recoveries.outdated(pairs)).toEqual([false, false]);
    const again = network.client(keys);
    expect((await again.care.fetchKeys(patient)).categories).toContain('vital-signs');
  });
});

it('a doctor can restore the new record after a second key loss, and the patient chooses its readers again', async () => {
  const clinic = await openClinic();
  const { network, alice, administrators } = clinic;
  const first = await recover(clinic, await registerAndApprove(network, 'tom', 'patient'));
  const patient = first.keys.id;
  await first.recoveries.startAnew();
  await administrators[0]!.care.assign(patient, alice.keys.id);
  await first.care.acceptAssignment(alice.keys.id);
  await alice.care.giveKeys(patient, patient);
  await alice.records.upload({ patient, records: wearableReadings(1) });
  const second = await recover(clinic, first);
  expect(await second.recoveries.helpers(patient)).toEqual([alice.keys.id]);
  await alice.care.giveKeys(patient, patient);
  await second.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 23)) });
  expect([(await opened(second, patient)).length, (await opened(alice, patient)).length]).toEqual([2, 1]);
  await second.care.giveKeys(patient, alice.keys.id);
  expect(await opened(alice, patient)).toHaveLength(2);
});
