import { expect, it } from 'vitest';
import { derivePersonKeys } from '#crypto';
import { OBJECTION_WINDOW_MS, RECOVERY_WINDOW_MS, signKeyChange } from '#consensus/ledger';
import { keysUnderId, type PhrClient } from '#client/sdk';
import {
  failureCode,
  openClinic,
  registerAndApprove,
  selectAllRecords,
  wearableReadings,
} from '../support/clinic.ts';

const DAY_MS = 24 * 3_600_000;

async function opened(client: PhrClient, patient: Uint8Array): Promise<number> {
  const { categories } = await client.care.fetchKeys(patient).catch(() => ({ categories: [] }));
  if (categories.length === 0) return 0;
  const { hits } = await client.records.search({ ...selectAllRecords(patient), keywords: '*' });
  return (await client.records.openAll(hits)).length;
}

it('does not let a guardian appointed only by administrators read or erase until the patient accepts him', async () => {
  const { network, maria, administrators } = await openClinic();
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(5) });
  const [straw, brief] = [
    await registerAndApprove(network, 'straw', 'patient'),
    await registerAndApprove(network, 'brief', 'patient'),
  ];
  const appoint = async ({ keys }: PhrClient, days: number): Promise<void> => {
    await administrators[0]!.guardians.propose({
      patient,
      guardian: keys.id,
      untilMs: network.timeMs + days * DAY_MS,
    });
    await administrators[1]!.guardians.confirm(patient, keys.id);
  };
  await appoint(straw, 90);
  // This guardianship expires, which makes the patient's client start a new generation automatically.
  await appoint(brief, 7.5);
  expect(await failureCode(straw.erasure.request(patient, 'person'))).toBe('not-permitted');
  network.timeMs += OBJECTION_WINDOW_MS + DAY_MS;
  await straw.erasure.request(patient, 'person');
  await network.client(maria.keys).care.renewKeys(patient);
  expect(await opened(straw, patient)).toBe(0);
  expect(await failureCode(straw.erasure.erasePerson(patient))).toBe('window-open');
  expect(await maria.erasure.requests(patient)).toMatchObject([{ by: straw.keys.id, records: null }]);
  await maria.erasure.cancel(patient);
  await maria.guardians.end(patient, straw.keys.id);
  expect(await failureCode(maria.guardians.accept(straw.keys.id))).toBe('not-found');

  await appoint(straw, 90);
  await maria.guardians.accept(straw.keys.id);
  expect(await opened(straw, patient)).toBe(5);
});

it('accepts a suspended patient’s veto of a recovery, and gives the new keys no access until her doctor grants it', async () => {
  const { network, maria, alice, administrators } = await openClinic();
  const { backend, chainId } = network;
  const [one, two] = administrators as [PhrClient, PhrClient];
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(5) });
  const keys = derivePersonKeys(backend, backend.random(32));
  const signature = signKeyChange(backend, chainId, patient, keys.publicKeys, keys.sign.secretKey);
  await one.people.suspend(patient);
  await one.recoveries.start({ person: patient, keys: keys.publicKeys, signature });
  await maria.recoveries.veto(patient);
  network.timeMs += RECOVERY_WINDOW_MS;
  expect(await failureCode(two.recoveries.finish(patient))).toBe('recovery-disputed');

  await alice.recoveries.endorse((await alice.recoveries.find(patient))!);
  await two.recoveries.finish(patient);
  await one.people.reinstate(patient);
  await network.client(alice.keys).care.renewKeys(patient);
  const recovered = network.client(keysUnderId(keys, patient));
  expect(await opened(recovered, patient)).toBe(0);
  await alice.care.giveKeys(patient, patient);
  expect(await opened(recovered, patient)).toBe(5);
});

it('gives a guardian the keys when the patient accepts him, under the earlier rules too', async () => {
  const { network, maria, administrators } = await openClinic(3);
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(1) });
  const gwen = await registerAndApprove(network, 'gwen', 'patient');
  await administrators[0]!.guardians.propose({
    patient,
    guardian: gwen.keys.id,
    untilMs: network.timeMs + DAY_MS,
  });
  await administrators[1]!.guardians.confirm(patient, gwen.keys.id);
  await maria.guardians.accept(gwen.keys.id);
  expect(await opened(gwen, patient)).toBe(1);
});
