import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { referencesIn } from '#client/clinical';
import { MemorySpool } from '#client/sdk';
import { failureCode, openClinic } from '../support/clinic.ts';
import { administratorsAt, openRegion } from '../support/region.ts';
import {
  CURRENT,
  dosesIn,
  prescription,
  shareWith,
  uploadLetter,
  writeVersions,
} from '../support/versions.ts';

const textOf = async (exported) => JSON.stringify(await exported.bundle());
const reasonsOf = ({ missing }) => missing.map(({ reason }) => reason);
const logged = async (reader, patient, wanted) =>
  (await reader.audit.whoHasSeen(patient)).lines.flatMap(({ action, records }) =>
    action === wanted ? records : [],
  );

async function openEmergency(network, doctor, patient) {
  const request = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: 3_600_000 };
  const { emergency } = await doctor.emergencies.request(request);
  await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
  return doctor.chart({ emergency });
}

describe('chart.export', () => {
  it('exports the current versions for the patient, her doctor and a delegate, even after a key change', async () => {
    const { maria, alice, bob } = await openClinic();
    const patient = maria.keys.id;
    await writeVersions(maria);
    const revoked = await shareWith(maria, bob);
    await maria.sharing.revoke(revoked);
    await maria.chart().create(prescription('aspirin'));
    const grant = await shareWith(maria, bob);
    for (const chart of [maria.chart(), alice.chart({ patient }), bob.chart({ grant })]) {
      const exported = await chart.export({ categories: ['medication'] });
      expect(dosesIn(await textOf(exported))).toEqual(['aspirin', ...CURRENT]);
      expect(exported).toMatchObject({ count: 3, complete: true });
      expect(chart.records.opened.size).toBe(0);
    }
    expect(await logged(maria, patient, 'export')).toHaveLength(3);
    expect(await failureCode(bob.chart({ grant: revoked }).export())).toBe('no-access');
    expect(await failureCode(bob.chart({ patient }).export())).toBe('no-access');
  });

  it('exports a card-only patient’s chart for the care team and for an emergency doctor', async () => {
    const { network, gp, partner, consultant, patient } = await openRegion();
    await writeVersions(gp, patient);
    const whole = await partner.chart({ patient }).export();
    expect([...new Set(dosesIn(await textOf(whole)))]).toEqual(CURRENT);
    expect(await logged(gp, patient, 'export')).toHaveLength(whole.count);
    const urgent = await (await openEmergency(network, consultant, patient)).export();
    expect(await textOf(urgent)).toContain('methotrexate weekly');
    expect(await textOf(urgent)).not.toMatch(/methotrexate daily|warfarin running/);
    expect((await logged(gp, patient, 'export')).length).toBeGreaterThan(whole.count);
  });

  it('includes referenced entries for an emergency doctor, and never marks the export as complete', async () => {
    const { network, maria, bob } = await openClinic();
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    await writeVersions(maria);
    const exported = await (await openEmergency(network, bob, patient)).export();
    const { entry } = await exported.bundle();
    expect(dosesIn(JSON.stringify(entry))).toContain('methotrexate weekly');
    expect(entry.map(({ fullUrl }) => fullUrl)).toEqual(
      expect.arrayContaining(entry.flatMap(({ resource }) => referencesIn(resource))),
    );
    expect(reasonsOf(exported)).toEqual(['not-shared']);
    expect(Buffer.from((await exported.summary()).bytes).toString()).toContain('methotrexate weekly');
  });

  it('leaves out versions whose successors are filed under other months', async () => {
    const { maria } = await openClinic();
    await writeVersions(maria);
    expect(await maria.chart().export({ months: ['2026-09'] })).toMatchObject({ count: 0 });
  });

  it('tells a delegate what the share does not cover', async () => {
    const { maria, bob } = await openClinic();
    await writeVersions(maria);
    const chart = bob.chart({ grant: await shareWith(maria, bob, { months: ['2026-09'] }) });
    const exported = await chart.export();
    expect(await textOf(exported)).not.toContain('methotrexate');
    expect(reasonsOf(exported)).toContain('replaced');
    expect(reasonsOf(await exported.summary())).toContain('not-shared');
    expect(reasonsOf(await chart.export({ months: ['2026-09', '2026-10'] }))).toContain('not-shared');
  });

  it('reports a record that is marked as FHIR but is not valid FHIR, and exports the rest', async () => {
    const { maria } = await openClinic();
    const record = { category: 'document', month: '2026-11', keywords: [], resource: utf8('{ cut off') };
    const records = [record, { ...record, mediaType: 'text/plain' }];
    await maria.records.upload({ patient: maria.keys.id, records });
    const exported = await maria.chart().export();
    expect(exported).toMatchObject({ count: 1, missing: [{ reason: 'unreadable', records: [{}] }] });
    expect(await textOf(exported)).toContain(btoa('{ cut off'));
  });

  it('includes a document’s file after the document was moved to a month in another part of the share', async () => {
    const { maria, bob } = await openClinic();
    const { entry } = await uploadLetter(maria, 'Dear colleague');
    await maria.chart().update(entry, entry.resource, { month: '2026-09' });
    const grant = await shareWith(maria, bob, { months: ['2026-09'] });
    await shareWith(maria, bob, { months: ['2026-10'], letter: { partOf: toHex(grant) } });
    for (const chart of [maria.chart(), bob.chart({ grant })]) {
      const exported = await chart.export();
      const { found: files } = await exported.openFiles();
      expect((await exported.bundle({ files })).entry.at(-1).resource.data).toBe(btoa('Dear colleague'));
    }
  });

  it('links a correction that was made after its entry was spooled', async () => {
    const { maria, alice } = await openClinic();
    const [chart, spool] = [maria.chart(), new MemorySpool()];
    const allergy = { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } };
    const entry = await alice.chart({ patient: maria.keys.id }).create(allergy);
    await chart.export({}, { spool });
    await chart.refute(entry);
    expect(await textOf(await chart.export({}, { spool }))).toContain('correctionOf');
  });

  it('rejects an unsupported scope', async () => {
    const { maria } = await openClinic();
    for (const scope of [{ type: 'Observation' }, { months: ['May'] }, { categories: ['labs'] }, 'ips'])
      expect(await failureCode(maria.chart().export(scope))).toBe('input-invalid');
  });
});
