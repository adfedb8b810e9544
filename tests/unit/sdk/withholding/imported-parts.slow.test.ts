import { zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import type { Chart } from '#client/sdk';
import { releasedClient } from '../../../support/released-programs.ts';
import { msh, obr, type Fields } from '../../servers/hl7/messages.ts';
import { letter, RESTRICTED_CODE } from './letters.ts';
import { allergy, bundle, everyWord, found, message, openScene, RESTRICTED, SODIUM } from './scene.ts';

const UTC = { zone: 'UTC' };

const picture = (last: number) => Uint8Array.of(0x89, 0, last);

/** An archive whose XDM metadata restricts the named files. */
function portal(files: Record<string, Uint8Array>, ...restricted: string[]): File {
  const entries = restricted.map(
    (name) =>
      `<ExtrinsicObject><Slot name="URI"><ValueList><Value>${name}</Value></ValueList></Slot><Classification classificationScheme="urn:uuid:f4f85eac-e6cb-4883-b524-f2705394840f" nodeRepresentation="R"/></ExtrinsicObject>`,
  );
  const archive = zipSync({ ...files, 'METADATA.XML': utf8(`<List>${entries.join('')}</List>`) });
  return new File([Uint8Array.from(archive)], 'portal.zip');
}

describe('the unread columns of a table', () => {
  const diary = new File(
    [
      'time,systolic,diastolic,intakes,note\n2025-03-01 08:00,142,91,zqsertraline,zqdizzy\n2025-03-02 08:00,130,80,zqlithium,\n',
    ],
    'diary.csv',
  );
  const answers = { ...UTC, columns: { intakes: 'ignore' } };

  it('stay out of shares, and go with their reading in an erasure and an undo', async () => {
    using scene = await openScene();
    const { own, doctors } = scene;
    expect(await own.import(diary, answers)).toMatchObject({ stored: 2 });
    expect(await own.import(diary, answers)).toMatchObject({ stored: 0 });
    expect(await everyWord(doctors)).toBe('zqdizzy zqlithium zqsertraline');
    const { shared } = await scene.share();
    expect(await everyWord(shared)).toBe('zqdizzy');
    expect(await found(shared, { categories: ['vital-signs'] })).toEqual({
      words: 'zqdizzy',
      complete: true,
    });
    await own.erase(await scene.entry('zqdizzy'));
    expect(await everyWord(own)).toBe('zqlithium');
    expect(await own.undoImport()).toMatchObject({ erased: 1 });
    expect(await everyWord(own)).toBe('');
    await own.import(diary, answers);
    expect(await everyWord(own)).toBe('zqlithium');
    await own.import(diary, { ...answers, isRestoring: true });
    expect(await everyWord(own)).toBe('zqdizzy zqlithium zqsertraline');
  });

  it('add nothing to a table that release 0.4.0 imported', async () => {
    using scene = await openScene();
    await (await releasedClient('0.4.0', scene.world, 'pat')).chart().import(diary, UTC);
    const { hits } = await scene.own.records.find({});
    for (const chart of [scene.own, scene.doctors]) await chart.import(diary, answers);
    expect((await scene.own.records.find({})).hits).toHaveLength(hits.length);
  });
});

describe('a restriction by the source', () => {
  it.each(['this release', '0.4.0'] as const)(
    'holds for what %s imported, under the same ids',
    async (release) => {
      using scene = await openScene();
      const importer = release === '0.4.0' ? await releasedClient(release, scene.world, 'pat') : scene.pat;
      const files = [
        letter(2020, { Course: 'zqwhole' }, { header: RESTRICTED_CODE }),
        letter(2021, { Course: 'zqsection' }, { section: RESTRICTED_CODE }),
        letter(2022, { Course: 'zqnormal' }, { header: '<confidentialityCode code="N"/>' }),
        message(1, SODIUM, `OBX|2|ST|H^zqhiv||Reactive||||||F${'|'.repeat(15)}SWTH`),
      ];
      for (const file of files) await importer.chart().import(file, UTC);
      expect(await everyWord((await scene.share()).shared)).toBe('zqnormal zqsodium zqtitle');
      expect(await everyWord(scene.doctors)).toBe('zqhiv zqnormal zqraw zqsection zqsodium zqtitle zqwhole');
      for (const file of files) expect(await scene.own.import(file, UTC)).toMatchObject({ stored: 0 });
    },
  );

  it('holds when a later message adds nothing else', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    await scene.own.import(message(1, SODIUM), UTC);
    expect(await everyWord(shared)).toBe('zqsodium');
    await scene.own.import(message(2, SODIUM, 'ARV|1|A|ALL'), UTC);
    expect(await everyWord(shared)).toBe('');
  });

  it('is read from a CDA that arrives as a FHIR attachment', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    const file = {
      contentType: 'text/xml',
      data: btoa(await letter(2020, {}, { header: RESTRICTED_CODE }).text()),
    };
    const reference = (id: string, attachment: object) => ({
      resourceType: 'DocumentReference',
      id,
      content: [{ attachment }],
    });
    await scene.own.create(reference('zqinline', file));
    await scene.own.import(
      bundle(
        reference('zqlinked', { contentType: 'text/xml', url: 'Binary/b' }),
        { resourceType: 'Binary', id: 'b', ...file },
        reference('zqopen', {}),
      ),
    );
    expect(await everyWord(shared)).toBe('zqopen');
  });

  it('reaches a letter that is stored apart from its CDA, in either order', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    const contentType = 'text/xml';
    const file = async (id: string, header = RESTRICTED_CODE) =>
      await scene.own.create({
        resourceType: 'Binary',
        id,
        contentType,
        data: btoa(await letter(2020, {}, { header }).text()),
      });
    const reference = (description: string, id: string) =>
      scene.own.create({
        resourceType: 'DocumentReference',
        description,
        content: [{ attachment: { contentType, url: `Binary/${id}` } }],
      });
    await reference('zqopen', 'a');
    await file('a', '');
    await reference('zqearlier', 'b');
    await file('b');
    const { recordId } = await file('c');
    await reference('zqlater', 'c');
    await reference('zqserved', toHex(recordId));
    expect(await everyWord(shared)).toBe('zqopen zqtitle');
  });

  it('costs a resumed import no document', async () => {
    using scene = await openScene();
    const file = portal({ 'zqopen.png': picture(1), 'zqsealed.png': picture(2) }, 'zqsealed.png');
    const stop = new AbortController();
    let resume: Awaited<ReturnType<typeof scene.own.import>> | undefined;
    const interrupted = scene.own.import(file, {
      signal: stop.signal,
      onProgress: ({ report }) => {
        resume = report;
        if (report.position.documents === 1) stop.abort();
      },
    });
    await expect(interrupted).rejects.toMatchObject({ code: 'aborted' });
    await scene.own.import(file, { resume: { ...resume, isDone: false } });
    expect(await everyWord(scene.own)).toBe('zqopen zqsealed');
  });

  it('reaches the documents that were imported without their metadata', async () => {
    using scene = await openScene();
    const files = {
      'a.xml': utf8(await letter(2020, { Course: 'zqcourse' }).text()),
      'zqopen.png': picture(1),
      'zqsealed.png': picture(2),
    };
    await scene.own.import(portal(files));
    await scene.own.import(portal(files, 'a.xml', 'zqsealed.png'));
    expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
  });

  it('reaches a stored letter and a file in another zip, but leaves an allergy that was given openly', async () => {
    using scene = await openScene();
    const content = [{ attachment: { url: 'zqsealed.png' } }];
    const open = bundle(
      { resourceType: 'DocumentReference', id: 'zqletter', content },
      allergy('zqlatex', { id: 'a' }),
    );
    await scene.own.import(open);
    const files = [
      { path: 'a.json', file: new File([JSON.stringify({ ...open, meta: RESTRICTED })], 'a.json') },
      { path: 'b.zip', file: portal({ 'zqopen.png': picture(1), 'zqsealed.png': picture(2) }) },
    ];
    await scene.own.import({ files });
    expect(await everyWord((await scene.share()).shared)).toBe('zqlatex zqopen');
  });

  it('reaches a copy beside its zipped package', async () => {
    using scene = await openScene();
    const copy = utf8(await letter(2020, { Course: 'zqcourse' }).text());
    const files = [
      { path: 'a.xml', file: new File([Uint8Array.from(copy)], 'a.xml') },
      { path: 'b.zip', file: portal({ 'a.xml': copy, 'zqopen.png': picture(1) }, 'a.xml') },
    ];
    await scene.own.import({ files });
    expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
  });

  it('costs no document of an import that was begun in the order of its files', async () => {
    using scene = await openScene();
    const resume = await scene.own.import(portal({ 'zqopen.png': picture(1) }, 'zqsealed.png'));
    const file = portal({ 'zqopen.png': picture(1), 'zqsealed.png': picture(2) }, 'zqsealed.png');
    await scene.own.import(file, { resume });
    expect(await everyWord(scene.own)).toBe('zqopen zqsealed');
  });

  it('is read from an uploaded CDA file', async () => {
    using scene = await openScene();
    await scene.own.addDocument(letter(2020, {}, { header: RESTRICTED_CODE }), { title: 'zqsealed' });
    await scene.own.addDocument(letter(2021, {}), { title: 'zqopen' });
    const words = await everyWord((await scene.share()).shared);
    expect(words).toContain('zqopen');
    expect(words).not.toContain('zqsealed');
  });

  it("is read from an XDM package's metadata", async () => {
    using scene = await openScene();
    const entries = Object.entries({ 'a.xml': 'V', 'zqsealed.png': 'R', 'zqopen.png': 'N' }).map(
      ([name, code]) =>
        `<ExtrinsicObject id="${name}"><Slot name="URI"><ValueList><Value>${name}</Value></ValueList></Slot><Classification classificationScheme="urn:uuid:f4f85eac-e6cb-4883-b524-f2705394840f" nodeRepresentation="${code}"/></ExtrinsicObject>`,
    );
    const archive = zipSync({
      'copy.xml': utf8(await letter(2020, { Course: 'zqcourse' }).text()),
      'IHE_XDM/S/METADATA.XML': utf8(`<List>${entries.join('')}</List>`),
      'IHE_XDM/S/a.xml': utf8(await letter(2020, { Course: 'zqcourse' }).text()),
      'IHE_XDM/S/zqsealed.png': Uint8Array.of(0x89, 0, 1),
      'zqcopy.png': Uint8Array.of(0x89, 0, 1),
      'IHE_XDM/S/zqopen.png': Uint8Array.of(0x89, 0, 2),
    });
    await scene.own.import(new File([Uint8Array.from(archive)], 'portal.zip'));
    expect(await everyWord(scene.own)).toBe('zqcourse zqopen zqsealed zqtitle');
    expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
  });
});

it('withholds the susceptibilities that name a withheld organism', async () => {
  using scene = await openScene();
  const { own } = scene;
  const isolate = (n: number, name: string, mark = ''): string[] => [
    `OBX|1|ST|O${n}^Organism|${n}|Neisseria ${name}||||||F||${mark}`,
    `OBX|2|ST|Cipro|${n}|R||||||F`,
  ];
  await own.import(
    message(1, ...isolate(1, 'zqsealed', 'R'), ...isolate(2, 'zqchosen'), ...isolate(3, 'zqopen')),
  );
  const { entries } = await own.search();
  await own.withhold(
    entries.find(({ resource }) => JSON.stringify(resource).includes('"valueString":"Neisseria zqchosen"'))!,
  );
  await own.import(message(2, 'OBX|1|ST|zqlater|2|S||||||F'));
  expect(await everyWord(own)).toContain('zqlater');
  expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
});

describe('a susceptibility panel from the month after its culture', () => {
  const order = (day: string, fields: Fields, result: string): string =>
    [
      msh({ 7: day, 10: day }),
      'PID|1||77^^^NORTH^MR||Example^pat||19610412|F',
      obr({ 7: day, 25: 'F', ...fields }),
      `OBX|1|ST|${result}||||||F\r`,
    ].join('\r');
  const culture = order('20250130', { 4: 'C^Culture' }, 'O^Organism|1|Neisseria zqname');
  const panel = order('20250202', { 4: 'MIC^Panel', 26: 'O^1^Neisseria zqname' }, 'Cipro||R');
  async function importIsolate(own: Chart) {
    await own.import(new File([culture, panel], 'lab.hl7'), UTC);
    const { entries } = await own.search();
    return entries.find(({ resource }) => JSON.stringify(resource).includes('"valueString":"Neisseria'))!;
  }

  it('leaves shares and returns with its organism', async () => {
    using scene = await openScene();
    const isolate = await importIsolate(scene.own);
    await scene.own.withhold(isolate);
    expect(await everyWord((await scene.share()).shared)).toBe('');
    await scene.own.stopWithholding(isolate);
    const { shared } = await scene.share();
    expect((await shared.search({ type: 'Observation' })).entries).toHaveLength(2);
  });

  it('counts as a copy when its organism is erased', async () => {
    using scene = await openScene();
    const isolate = await importIsolate(scene.own);
    expect.soft((await scene.own.erase(isolate, { dryRun: true })).kept).toHaveLength(3);
    const { kept } = await scene.own.erase(isolate, { includeShared: true });
    expect((await scene.own.search({ type: 'Observation' })).entries).toHaveLength(1);
    for (const { id } of kept) await scene.own.erase(id);
    expect(await everyWord(scene.own)).toBe('');
  });
});

it("leaves out another patient's letter in a Bundle with sorted keys", async () => {
  using scene = await openScene();
  const entry = ['a', 'b'].map((id) => ({
    resource: {
      content: [{ attachment: { contentType: 'image/png', data: 'A'.repeat(2 ** 16) } }],
      resourceType: 'DocumentReference',
      subject: { reference: `Patient/${id}` },
    },
  }));
  const file = new File([JSON.stringify({ entry, resourceType: 'Bundle' })], 'a.json');
  await expect(scene.own.import(file)).rejects.toMatchObject({ code: 'somebody-else' });
});
