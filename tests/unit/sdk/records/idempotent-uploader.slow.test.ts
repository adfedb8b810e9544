import { beforeAll, expect, it } from 'vitest';
import { createClient, type PhrClient } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { sendChatMessage } from '../../../../dashboard/app/worker/messaging/conversation.ts';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { addObservations } from '../../../../dashboard/app/worker/record/measurements/add-observations.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { openClinic, wearableReadings, type Clinic } from '../support/clinic.ts';

let clinic: Clinic;
/** The number of upcoming transaction responses to drop. */
let lost = 0;
beforeAll(async () => {
  clinic = await openClinic();
});

/** A client of the same person whose connection breaks after the node has processed a request. */
function onBadLine(client: PhrClient): PhrClient {
  const { network } = clinic;
  const plain = network.fetchOf();
  return createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    nodeId: Buffer.from(client.nodeId).toString('hex'),
    backend: client.backend,
    keys: client.keys,
    fetch: async (input, init) => {
      const answer = await plain(input, init);
      if (lost === 0 || typeof input !== 'string' || !input.endsWith('/transactions')) return answer;
      lost -= 1;
      throw new TypeError('fetch failed');
    },
  });
}

async function count(patient: PhrClient): Promise<number> {
  const { hits } = await patient.records.search({
    patient: patient.keys.id,
    categories: CATEGORIES,
    keywords: '*',
  });
  return hits.length;
}

it('records whose response was lost are stored once when a program sends them again', async () => {
  const maria = onBadLine(clinic.maria);
  const before = await count(maria);
  const records = wearableReadings(3);
  // The same content twice in one call makes two records.
  const all = [...records, records[0]!];
  lost = 1;
  await expect(maria.records.upload({ patient: maria.keys.id, records: all })).rejects.toMatchObject({
    code: 'unreachable',
  });
  const again = await maria.records.upload({ patient: maria.keys.id, records: all });
  expect(new Set(again.map(({ recordId }) => recordId.join())).size).toBe(4);
  expect(await count(maria)).toBe(before + 4);
  // After a successful response, the same content makes a new record.
  await maria.records.upload({ patient: maria.keys.id, records });
  expect(await count(maria)).toBe(before + 7);
});

it('a record that was erased between two lost responses is stored once', async () => {
  const maria = onBadLine(clinic.maria);
  const [patient, before] = [maria.keys.id, await count(maria)];
  const send = () => maria.records.upload({ patient, records: wearableReadings(1) });
  lost = 1;
  await expect(send()).rejects.toMatchObject({ code: 'unreachable' });
  const { hits } = await maria.records.search({ patient, categories: CATEGORIES, keywords: '*' });
  await maria.erasure.erase(patient, [hits[0]!.recordId]);
  lost = 1;
  await expect(send()).rejects.toMatchObject({ code: 'unreachable' });
  await send();
  expect(await count(maria)).toBe(before + 1);
});

it('saving a form again after a lost response creates one record, for patients and doctors', async () => {
  const contextOf = (client: PhrClient): WorkerContext =>
    ({
      signedIn: () => ({ client, person: {} }),
      signal: new AbortController().signal,
      progress: () => undefined,
    }) as unknown as WorkerContext;
  const [maria, alice] = [onBadLine(clinic.maria), onBadLine(clinic.alice)];
  const before = await count(maria);
  const reading = {
    submission: '1',
    patient: '',
    readings: [{ code: '8867-4', value: 61 }],
    effective: '2026-11-22T08:00:00+01:00',
  };
  lost = 1;
  // The outbox finds the record on the ledger, although the response is lost.
  await addObservations(contextOf(maria), reading);
  await addObservations(contextOf(maria), reading);
  expect(await count(maria)).toBe(before + 1);
  const patient = Buffer.from(maria.keys.id).toString('hex');
  const note = { submission: '2', patient, title: 'Amlodipine', text: '5 mg each morning' };
  lost = 1;
  await addNote(contextOf(alice), note);
  await addNote(contextOf(alice), note);
  expect(await count(maria)).toBe(before + 3);
  const message = { person: Buffer.from(alice.keys.id).toString('hex'), text: 'Since when?', answers: '' };
  lost = 1;
  await expect(sendChatMessage(contextOf(maria), message)).rejects.toMatchObject({ code: 'unreachable' });
  await sendChatMessage(contextOf(maria), message);
  expect(await count(maria)).toBe(before + 4);
});
