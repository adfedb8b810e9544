import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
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

it('gives a colleague neither the name nor the allergy in a child’s letter as the patient’s', async () => {
  using scene = await openScene();
  const header =
    '<recordTarget><patientRole><patient><name>Tim Lund</name><birthTime value="20150101"/></patient></patientRole></recordTarget>';
  const file = letter(2019, allergyTo('Latex'), { header });
  const { people } = await scene.own.previewImport(file);
  await scene.own.import(file, { people: people.map(({ id }) => id) });
  const { grant } = await scene.share('document', 'allergy');
  const { banner } = await recordCalls['record.getKeyInformation'](fakeWorkerContext(scene.bob, 'doctor'), {
    patient: toHex(scene.patient),
    grant: toHex(grant),
  });
  expect(banner).toMatchObject({ name: 'EXAMPLE, pat', allergies: [] });
});
