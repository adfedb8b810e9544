/** A chart with both kinds of version: the old ones are filed under September 2026, and the current ones under October. */
import { toHex, utf8 } from '#crypto';
import { documentReference } from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { NETWORK_START_MS } from './fake-network.ts';

export const CURRENT = ['methotrexate weekly', 'warfarin stopped'];
const EXPIRES_AT_MS = Math.max(NETWORK_START_MS, Date.now()) + 86_400_000;

export const prescription = (dose, more = {}) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  medicationCodeableConcept: {
    coding: [
      {
        system: 'http://www.nlm.nih.gov/research/umls/rxnorm',
        code: dose.startsWith('warfarin') ? '11289' : '6851',
      },
    ],
  },
  dosageInstruction: [{ text: dose }],
  ...more,
});

export const dosesIn = (json) =>
  [...json.matchAll(/"dosageInstruction":\[\{"text":"([^"]+)"/g)].map(([, dose]) => String(dose)).toSorted();

export async function writeVersions(writer, patient = writer.keys.id, options = {}) {
  const chart = writer.chart({ patient });
  const subject = { reference: `Patient/${toHex(patient)}` };
  const daily = await chart.create(prescription('methotrexate daily', { subject }), {
    ...options,
    month: '2026-09',
  });
  await chart.update(daily, prescription('methotrexate weekly', { subject }), {
    ...options,
    month: '2026-10',
  });
  const origin = { server: 'https://portal.example', fullUrl: 'https://portal.example/MedicationRequest/1' };
  for (const [dose, status, versionId, month] of [
    ['warfarin running', 'active', '1', '2026-09'],
    ['warfarin stopped', 'stopped', '2', '2026-10'],
  ]) {
    const resource = prescription(dose, { id: '1', meta: { versionId }, status, subject });
    await writer.records.upload(
      { patient, records: [{ ...resourceRecord(resource, { month }), origin }] },
      options,
    );
  }
}

export async function shareWith(patient, delegate, more = {}) {
  const { grant } = await patient.sharing.grant({
    patient: patient.keys.id,
    delegate: delegate.keys.id,
    categories: ['medication', 'document'],
    expiresAtMs: EXPIRES_AT_MS,
    ...more,
  });
  return grant;
}

/** Uploads a file under October 2026, with `title` as its contents too. */
export async function uploadLetter(client, title) {
  const [patient, bytes] = [client.keys.id, utf8(title)];
  const letter = {
    id: crypto.randomUUID(),
    subject: `Patient/${toHex(patient)}`,
    contentType: 'text/plain',
    title,
    date: '2026-10-05T10:00:00Z',
  };
  const { file } = await client.files.upload({
    patient,
    mediaType: letter.contentType,
    source: { size: bytes.length, read: async (from, to) => bytes.slice(from, to) },
    describe: (place) => resourceRecord(documentReference({ ...letter, ...place })),
  });
  const { entries } = await client.chart().search({ type: 'DocumentReference' });
  return { file, entry: entries.find(({ resource }) => resource.content[0].attachment.title === title) };
}
