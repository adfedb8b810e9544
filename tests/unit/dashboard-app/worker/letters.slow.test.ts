import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { letter, RESTRICTED_CODE } from '../../sdk/withholding/letters.ts';
import { openScene } from '../../sdk/withholding/scene.ts';
import { fakeWorkerContext } from './helpers.ts';

const AUTHOR =
  '<author><assignedAuthor><assignedPerson><name><given>Paula</given><family>Imhof</family></name></assignedPerson></assignedAuthor></author>';
const allergyTo = (name: string) => ({
  Allergies: `<table><tr><th>Substance</th><th>Status</th></tr><tr><td>${name}</td><td>Inactive</td></tr></table>`,
});

it('shows an imported letter as its author’s, and offers its rows unless it is restricted', async () => {
  using scene = await openScene();
  const { alice, doctors } = scene;
  await doctors.import(
    letter(2019, allergyTo('Latex'), { header: `<effectiveTime value="20190412101500+0000"/>${AUTHOR}` }),
  );
  await doctors.import(letter(2018, allergyTo('Abacavir'), { header: RESTRICTED_CODE }));
  const [context, patient] = [fakeWorkerContext(alice, 'doctor'), toHex(scene.patient)];

  const { banner, sections, lastNote } = await recordCalls['record.getKeyInformation'](context, { patient });
  const quotes = sections.flatMap(({ lines }) => lines.filter(({ table }) => table));
  expect(banner.allergies).toEqual(['Latex (Inactive)', 'Abacavir (Inactive)']);
  expect(lastNote).toBeUndefined();
  expect(quotes.map(({ table }) => table?.rows[0]?.proposal?.entry)).toMatchObject([
    { name: 'Latex', isOver: true },
    undefined,
  ]);

  expect(
    await recordCalls['record.recordView'](context, { patient, record: quotes[0]?.record ?? '' }),
  ).toMatchObject({
    read: { value: '', author: { isImported: true } },
    attachments: [
      {
        mediaType: 'application/octet-stream',
        letter: {
          author: 'Paula Imhof',
          rows: [{ style: 'title' }, { isHeading: true }, { cells: ['Latex', 'Inactive'] }],
        },
      },
    ],
  });
});

it('names a letter beside the last note only if it is newer', async () => {
  using scene = await openScene();
  const { alice, doctors } = scene;
  await doctors.import(letter(2018, allergyTo('Abacavir')));
  await doctors.import(letter(2020, allergyTo('Latex')));
  await doctors.create({
    resourceType: 'DocumentReference',
    status: 'current',
    date: '2019-06-01T10:00:00Z',
    content: [{ attachment: { contentType: 'text/plain', data: btoa('Feels well.') } }],
  });
  const view = await recordCalls['record.getKeyInformation'](fakeWorkerContext(alice, 'doctor'), {
    patient: toHex(scene.patient),
  });
  expect(view.lastNote).toBeDefined();
  expect(view.newerLetters?.map(({ title }) => JSON.stringify(title))).toEqual([
    expect.stringContaining('2020'),
  ]);
});

const letterAbout = (name: string, born: string, allergen: string) =>
  letter(2019, allergyTo(allergen), {
    header: `<recordTarget><patientRole><patient><name>${name}</name><birthTime value="${born}"/></patient></patientRole></recordTarget>`,
  });

it.each(['this release', '0.6.0'])(
  'tells the patient from her child, whose letter %s imported',
  async (release) => {
    using scene = await openScene();
    const { world, patient } = scene;
    const importer = release === '0.6.0' ? (await releasedClient(release, world, 'pat')).chart() : scene.own;
    for (const file of [
      letterAbout('Tim Lund', '20150101', 'Latex'),
      letterAbout('pat Example', '19610412', 'Codeine'),
      letterAbout('Tim Lund', '20150101', 'Peanut'),
    ]) {
      const { people } = await importer.previewImport(file);
      await importer.import(file, { people: people.map(({ id }) => id) });
    }
    const { grant, shared } = await scene.share('document', 'allergy');
    const { banner } = await recordCalls['record.getKeyInformation'](fakeWorkerContext(scene.bob, 'doctor'), {
      patient: toHex(patient),
      grant: toHex(grant),
    });
    expect(banner).toMatchObject({ name: 'EXAMPLE, pat', allergies: ['Codeine (Inactive)'] });

    await scene.pat.emergencies.optIn({ patient });
    const emergency = await world.emergency('erik');
    for (const chart of [
      shared,
      await scene.own.viewShare(grant),
      (await world.as('erik')).chart({ emergency }),
    ]) {
      const lines = (await chart.keyInformation()).sections.flatMap((section) => section.lines);
      const { bytes } = await (await chart.export()).summary();
      for (const text of [lines.join(), new TextDecoder().decode(bytes)])
        expect([...new Set(text.match(/Latex|Codeine|Peanut|Tim Lund/g))]).toEqual(['Codeine']);
    }
  },
);
