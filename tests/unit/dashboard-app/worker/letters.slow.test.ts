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
