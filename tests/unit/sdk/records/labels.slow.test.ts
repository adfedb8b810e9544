import { beforeAll, describe, expect, it } from 'vitest';
import { isLabel, type PhrClient } from '#client/sdk';
import {
  NOVEMBER,
  openClinic,
  registerAndApprove,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';

let clinic: Clinic;
let researcher: PhrClient;
beforeAll(async () => {
  clinic = await openClinic();
  researcher = await registerAndApprove(clinic.network, 'rosa', 'researcher', 1);
});

const shareStudy = async (label: string) => {
  const { maria } = clinic;
  const { grant } = await maria.sharing.grant({
    patient: maria.keys.id,
    delegate: researcher.keys.id,
    categories: [label],
    months: [NOVEMBER],
    purpose: 'HRESCH',
    expiresAtMs: Date.UTC(2026, 11, 1),
  });
  return grant;
};
const texts = (opened: readonly { resource: Uint8Array }[]) =>
  opened.map(({ resource }) => new TextDecoder().decode(resource)).toSorted();

describe('records labelled for a study', () => {
  it('a grant for a label finds and opens exactly the records with that label', async () => {
    const { maria } = clinic;
    const patient = maria.keys.id;
    const [labelled, plain] = [wearableReadings(3), wearableReadings(4, Date.UTC(2026, 10, 10), 2)];
    await maria.records.upload({
      patient,
      records: [...labelled.map((record) => ({ ...record, labels: ['study-heart'] })), ...plain],
    });
    const grant = await shareStudy('study-heart');
    const found = await researcher.sharing.search({ grant, keywords: '*' });
    expect(found.complete).toBe(true);
    const { records: opened } = await researcher.sharing.openShared({ grant, hits: found.hits });
    expect(texts(opened)).toEqual(texts(labelled));
    // The study's lane has the same keywords as the category's.
    const byCode = await researcher.sharing.search({ grant, keywords: 'category:vital-signs' });
    expect(byCode.hits).toHaveLength(3);
    // The patient and her doctor still find all of them in their category.
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    expect((await maria.records.search(selection)).hits).toHaveLength(7);
  });

  it('a grant for one study exposes neither another study’s records nor the category’s unlabelled records', async () => {
    const { maria } = clinic;
    const patient = maria.keys.id;
    const [first] = wearableReadings(1, Date.UTC(2026, 10, 12), 3);
    await maria.records.upload({ patient, records: [{ ...first!, labels: ['study-lung'] }] });
    const lung = await shareStudy('study-lung');
    const found = await researcher.sharing.search({ grant: lung, keywords: '*' });
    expect(found.hits).toHaveLength(1);
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    const { hits } = await maria.records.search(selection);
    const others = hits.filter(({ sequence }) => sequence !== found.hits[0]!.sequence);
    expect(others.length).toBeGreaterThan(0);
    await expect(researcher.sharing.openShared({ grant: lung, hits: others })).rejects.toMatchObject({
      code: 'no-access',
    });
  });

  it('labelling an existing record makes the doctor in charge seal a new version, and keeps the old version', async () => {
    const { maria, alice } = clinic;
    const patient = maria.keys.id;
    const records = wearableReadings(2, Date.UTC(2026, 10, 14), 4);
    // Labelling needs the study's seed, which comes from the patient.
    const uploaded = await maria.records.upload({ patient, records });
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    const { hits } = await alice.records.search(selection);
    const mine = hits.filter(({ sequence }) => uploaded.some((one) => one.sequence === sequence));
    const labelled = await alice.records.label(mine, ['study-heart']);
    expect(labelled).toHaveLength(2);
    const grant = await shareStudy('study-heart');
    const found = await researcher.sharing.search({ grant, keywords: '*' });
    expect(found.hits).toHaveLength(5);
    const { records: opened } = await researcher.sharing.openShared({ grant, hits: found.hits });
    for (const text of texts(records)) expect(texts(opened)).toContain(text);
    const after = await maria.records.search(selection);
    const old = after.hits.filter(({ sequence, amendedBy }) => amendedBy !== null && sequence >= 0);
    expect(old).toHaveLength(2);
    expect(texts(await maria.records.openAll(old))).toEqual(texts(records));
  });

  it('a record can have at most seven labels, each with a valid name', async () => {
    const { maria } = clinic;
    const [record] = wearableReadings(1);
    for (const labels of [['vital-signs'], ['study-'], Array.from({ length: 8 }, (_, i) => `study-${i}`)]) {
      await expect(
        maria.records.upload({ patient: maria.keys.id, records: [{ ...record!, labels }] }),
      ).rejects.toMatchObject({ code: 'input-invalid' });
    }
    expect(isLabel('study-heart-2026')).toBe(true);
    expect(isLabel('study-Heart')).toBe(false);
    expect(isLabel(`study-${'a'.repeat(59)}`)).toBe(false);
  });
});
