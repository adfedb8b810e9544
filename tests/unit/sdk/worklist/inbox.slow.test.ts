/** What reaches the inbox, whose it is, and what adds nothing to it. */
import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { parseLocalCodes, type Resource } from '#client/clinical';
import { resourceRecord, type PhrClient } from '#client/sdk';
import { openLetterToReview } from '../../../../dashboard/app/worker/alerts/letter-to-review.ts';
import { openResultsToReview } from '../../../../dashboard/app/worker/alerts/results-to-review.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { hl7Time } from '../support/hospital.ts';
import { openRoutes } from './result-routes.ts';
import {
  add,
  ago,
  blankDevice,
  enrolForStay,
  expectListed,
  listed,
  potassium,
  pulse,
  results,
} from './support.ts';

const attachment = (text: string) => ({ contentType: 'text/plain', data: btoa(text) });
const letter = (more: object = {}) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  date: ago(0),
  content: [{ attachment: attachment('GP to repeat CT') }],
  ...more,
});
const report = (more: object = {}) => ({
  resourceType: 'DiagnosticReport',
  status: 'final',
  code: { text: 'Biopsy' },
  effectiveDateTime: ago(0),
  conclusion: 'Invasive carcinoma',
  ...more,
});
const finding = (code: string, more: object = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'exam' }] }],
  code: { text: code, coding: [{ system: 'https://ward.example', code }] },
  effectiveDateTime: ago(0),
  valueString: 'Soft',
  ...more,
});
const pdf = (name: string): File =>
  new File([`%PDF-1.4 ${name}`], `${name}.pdf`, { type: 'application/pdf' });

async function addFile(world: World, by: string, name = 'discharge'): Promise<void> {
  await (await world.as(by)).chart({ patient: world.patient }).addDocument(pdf(name));
}

async function importAs(client: PhrClient, patient: Uint8Array, ...resources: object[]): Promise<void> {
  const text = resources.map((one) => JSON.stringify(one)).join('\n');
  await client.chart({ patient }).import(new File([text], 'export.ndjson'));
}

const texts = async (client: PhrClient): Promise<string[]> =>
  (await client.worklist.list()).items.map(({ text }) => text);

async function fileAll(client: PhrClient): Promise<void> {
  for (const item of (await client.worklist.list()).items) await client.worklist.acknowledge(item);
}

describe('the inbox', () => {
  it('names the marked records and the letters, and a client of 0.10.0 lists them too', async () => {
    using world = await World.open();
    await world.assign('alice');
    const ids = [];
    for (const one of [potassium(4.2), potassium(5.4), letter()]) ids.push(await add(world, 'pat', one));
    const [, high, document] = ids.map((id) => fromHex(id));
    world.wait(400);
    expect((await (await blankDevice(world, 'alice')).worklist.list()).items).toMatchObject([
      { text: '2 results and 1 letter to review, 1 marked', marked: [high], letters: [document] },
    ]);
    expect(await listed(await releasedClient('0.10.0', world, 'alice'))).toEqual([results(...ids)]);
  });

  it("has a colleague's typed report and added file, but not her notes or bedside findings", async () => {
    using world = await World.open();
    await world.enrol();
    const partner = await world.as('partner');
    await partner.outbox.create({
      patient: world.patient,
      note: { title: 'Visit', text: 'Well', date: ago(0) },
    });
    for (const one of [letter(), finding('Abdomen')]) await add(world, partner, one);
    await expectListed(world, 'gp');
    await add(world, partner, report());
    await addFile(world, 'partner');
    expect(await texts(await world.as('gp'))).toEqual(['1 result and 1 letter to review']);
  });

  it("has what a team's program creates", async () => {
    using world = await World.open();
    await enrolForStay(world);
    const { teams } = await world.as('chief');
    await teams.addMembers(await world.team('ward'), [await world.id('trainee')], { job: 'program' });
    const ids = [await add(world, 'trainee', letter()), await add(world, 'trainee', finding('Abdomen'))];
    await add(world, 'night', finding('Chest'));
    await expectListed(world, 'nurse', results(...ids));
  });

  it('has what was issued late, and an old flagged value that is typed late', async () => {
    using world = await World.open();
    await world.assign('alice');
    const stay = { period: { start: ago(400), end: ago(2) } };
    const late = [
      report({ effectiveDateTime: ago(12) }),
      report({ effectiveDateTime: ago(70), issued: ago(1) }),
      letter({ context: { period: { start: ago(90) } } }),
      letter({ context: stay, date: undefined }),
      potassium(7.1, { effectiveDateTime: ago(200) }),
    ];
    const ids = [];
    for (const one of late) ids.push(await add(world, 'pat', one));
    for (const one of [report({ effectiveDateTime: ago(40) }), letter({ date: ago(40) })])
      await add(world, 'pat', one);
    await expectListed(world, 'alice', results(...ids));
  });

  it('has what a feed delivers late, and its withdrawal after the review', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const time = hl7Time(ago(44));
    const send = (status: string): Promise<void> =>
      hospital.send(
        'ORU^R01',
        ago(0),
        `OBR|||A1|P^Panel|||${time}`,
        `OBX|1|NM|2823-3^Potassium^LN||4.4|mmol/L|3.5-5.0||||${status}`,
      );
    await send('F');
    await hospital.send(
      'MDM^T02',
      ago(0),
      `TXA|1|CN|TX|${time}||${time}||||||D1|||||AU`,
      'OBX|1|TX|N^Letter^L||GP to repeat MRI||||||F',
    );
    expect(await texts(gp)).toEqual(['2 results and 1 letter to review']);
    await fileAll(gp);
    world.wait(1);
    await send('W');
    expect(await texts(gp)).toEqual([expect.stringMatching(/^\d results? to review$/)]);
  });

  it('has what is posted late to the FHIR server, but no history', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const { subject } = hospital;
    const entry = [50, 400].map((days) => ({
      resource: report({ subject, effectiveDateTime: ago(days) }),
      request: { method: 'POST', url: 'DiagnosticReport' },
    }));
    expect((await hospital.transaction(...entry)).status).toBe(200);
    await hospital.create(report({ subject, effectiveDateTime: ago(100) }));
    await hospital.create(report({ subject, effectiveDateTime: ago(45), issued: ago(44) }));
    await hospital.pull([report({ subject, id: 'pulled', effectiveDateTime: ago(46) })]);
    expect(await texts(gp)).toEqual([]);
    await hospital.create(report({ subject, effectiveDateTime: ago(40) }));
    await hospital.create(letter({ subject, date: ago(40) }));
    expect(await texts(gp)).toEqual(['1 result and 1 letter to review']);
  });

  it('of a colleague has a report in a share without laboratory results', async () => {
    using world = await World.open();
    await world.assign('alice');
    await world.share('pat', 'bob', { categories: ['imaging'] });
    const id = await add(world, 'pat', report({ category: [{ coding: [{ code: 'RAD' }] }] }));
    await addFile(world, 'pat');
    await expectListed(world, 'bob', results(id));
  });
});

describe('a letter', () => {
  it('goes to her own doctors, and to neither a ward nor a treating colleague', async () => {
    using world = await World.open();
    await world.enrol();
    await world.admit('nurse', 'ward');
    const grant = await world.share('gp', 'bob', { categories: ['document', 'laboratory'] });
    await (await world.as('gp')).submit('grant.treat', { grant });
    await addFile(world, 'chief');
    const id = await add(world, 'chief', report());
    for (const name of ['nurse', 'bob']) await expectListed(world, name, results(id));
    await fileAll(await world.as('nurse'));
    expect(await texts(await world.as('gp'))).toEqual(['1 letter to review']);
  });

  it.each([[[]], [['study-heart']]])(
    'is found by all its words, however long, with the labels %j',
    async (labels) => {
      using world = await World.open();
      await world.assign('alice');
      const words = Array.from({ length: 80 }, (_, i) => `unremarkable${i}`);
      const long = letter({ content: [{ attachment: attachment([...words, 'rib'].join(' ')) }] });
      const chart = (await world.as('pat')).chart();
      const { recordId } = await chart.create(long, { labels });
      await expectListed(world, 'alice', results(toHex(recordId)));
      expect((await chart.search({ text: 'rib' })).entries).toHaveLength(1);
    },
  );

  it('goes to the ward if she has no doctor', async () => {
    using world = await World.open();
    await enrolForStay(world);
    await addFile(world, 'chief');
    expect(await texts(await world.as('nurse'))).toEqual(['1 letter to review']);
  });

  it.each(['suspend', 'recover'] as const)(
    'goes to the ward once her doctor cannot read it (%s)',
    async (act) => {
      using world = await World.open();
      await world.assign('alice');
      const pat = await world.as('pat');
      const stay = {
        patient: world.patient,
        team: await world.team('ward'),
        untilMs: world.now + 60 * 86_400_000,
      };
      await pat.carePeriods.open(stay);
      const id = await add(world, 'pat', letter());
      await expectListed(world, 'nurse');
      await world[act]('alice');
      // Nothing tells a ward of a doctor's recovery before its weekly check.
      if (act === 'recover') world.wait(7);
      await expectListed(world, 'nurse', results(id));
    },
  );

  it("is opened by itself, and the patient's own files are offered together", async () => {
    using world = await World.open();
    await world.assign('alice');
    for (const name of ['2019', '2020', '2021']) await addFile(world, 'pat', name);
    const alice = await world.as('alice');
    await addFile(world, 'alice');
    const { letters } = await alice.alerts.toReview({ patient: world.patient });
    const input = { patient: toHex(world.patient), records: letters.map(({ recordId }) => toHex(recordId)) };
    const { letter: first, own, left } = await openLetterToReview(fakeWorkerContext(alice, 'doctor'), input);
    expect(new TextDecoder().decode(first?.contents?.attachments[0]?.bytes)).toBe('%PDF-1.4 discharge');
    expect([own.length, left]).toEqual([3, 3]);
  });
});

describe('nothing is added by', () => {
  it('a history, undated letters or a diary, apart from its abnormal reading', async () => {
    using world = await World.open();
    await world.assign('alice');
    const pat = await world.as('pat');
    const old = [potassium(5.4, { effectiveDateTime: ago(100) }), letter({ date: ago(40) })];
    await importAs(
      pat,
      world.patient,
      ...old,
      letter({ date: undefined }),
      report({ effectiveDateTime: undefined }),
    );
    const time = `${ago(1).slice(0, 10)} 08:00:00 +0000`;
    const sample = (type: string, unit: string, value: number): string =>
      `<Record type="HKQuantityTypeIdentifier${type}" sourceName="Watch" unit="${unit}" startDate="${time}" endDate="${time}" value="${value}"/>`;
    const diary = [
      sample('StepCount', 'count', 900),
      sample('BodyMass', 'kg', 70),
      ...[95, 130, 250].map((value) => sample('BloodGlucose', 'mg/dL', value)),
    ];
    const xml = `<?xml version="1.0" encoding="UTF-8"?><HealthData locale="en_GB">${diary.join('')}</HealthData>`;
    await pat.chart().import(new File([xml], 'export.xml'));
    expect((await pat.chart().search({ text: 'type:Observation' })).entries).toHaveLength(6);
    expect(await texts(await world.as('alice'))).toEqual(['1 result to review, 1 marked']);
  });

  it('an export that is stamped anew, unless a record has changed', async () => {
    using world = await World.open();
    await world.assign('alice');
    const alice = await world.as('alice');
    const [normal, high, document] = [potassium(4.2), potassium(5.4), letter({ type: { text: 'Letter' } })];
    const send = (version: number, ...resources: object[]): Promise<void> => {
      const meta = { versionId: `${version}`, lastUpdated: ago(0), source: `urn:export:${version}` };
      return importAs(alice, world.patient, ...resources.map((one, i) => ({ ...one, id: `r${i}`, meta })));
    };
    await send(1, normal, high, document);
    const waiting = await listed(alice);
    await send(2, normal, high, document);
    await expectListed(world, 'alice', ...waiting);
    await fileAll(alice);
    await send(3, normal, high, document);
    await expectListed(world, 'alice');
    await send(4, { ...normal, note: [{ text: 'Haemolysed' }] }, high, document);
    expect(await texts(alice)).toEqual(['1 result to review']);
    await fileAll(alice);
    await send(5, normal, high, document);
    expect(await texts(alice)).toEqual(['1 result to review']);
  });

  it('a repeated message, pull or update', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const [time, { subject }] = [ago(0.1), hospital];
    const pulled = { ...potassium(4.2), id: 'k', subject };
    const posted = { ...potassium(4.3), id: 'sent', subject };
    const send = async (version: number): Promise<void> => {
      const meta = { versionId: `${version}`, lastUpdated: ago(0), source: `urn:export#${version}` };
      await hospital.send(
        'ORU^R01',
        ago(0),
        `OBR|||A1|P^Panel|||${hl7Time(time)}`,
        'OBX|1|NM|2823-3^Potassium^LN||4.4|mmol/L|3.5-5.0||||F',
      );
      await hospital.pull([{ ...pulled, meta } as Resource]);
      await hospital.put({ ...posted, meta });
    };
    await send(1);
    expect(await texts(gp)).toEqual(['4 results to review']);
    await fileAll(gp);
    world.wait(1);
    await send(2);
    expect(await texts(gp)).toEqual([]);
  });

  it('a reviewed result with another tag, unless it has changed', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const sent = [4.2, 5.4, 7.1].map((value, i) => ({
      ...potassium(value),
      id: `k${i}`,
      subject: hospital.subject,
    }));
    const send = async (code: string, more: object = {}): Promise<void> => {
      for (const one of sent)
        await hospital.put({ ...one, ...more, meta: { tag: [{ system: 'urn:export', code }] } });
    };
    await send('first');
    await send('second');
    expect(await texts(gp)).toEqual([expect.stringContaining('7.1'), '2 results to review, 1 marked']);
    await fileAll(gp);
    for (const code of ['third', 'fourth']) await send(code);
    await expectListed(world, 'gp');
    expect((await hospital.get('Observation/k0')).body).toMatchObject({
      meta: { tag: [{ code: 'fourth' }] },
    });
    await send('fourth', { note: [{ text: 'Haemolysed' }] });
    expect(await texts(gp)).toEqual([expect.stringContaining('7.1'), '2 results to review, 1 marked']);
  });

  it('a reviewed result with another tag, unless it now has an alert that nobody has seen', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const sent = { ...potassium(5), id: 'k', subject: hospital.subject };
    const send = async (code: string): Promise<string[]> => {
      await hospital.put({ ...sent, meta: { tag: [{ system: 'urn:export', code }] } });
      return await texts(gp);
    };
    await send('first');
    await fileAll(gp);
    await gp.alerts.setLimits(world.patient, { limits: { '2823-3': { low: null, high: 4.9 } } });
    await send('second');
    expect(await gp.worklist.list()).toMatchObject({ items: [{ kind: 'urgent-value' }] });
    await fileAll(gp);
    expect(await send('third')).toEqual([]);
    expect(await send('fourth')).toEqual([]);
  });

  it('a reviewed report that a message repeats beside a new one', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { hospital, gp } = routes;
    const time = hl7Time(ago(0.2));
    const order = (number: number, value = '4.4'): string[] => [
      `OBR|||A${number}|P^Panel|||${time}`,
      `OBX|1|NM|2823-3^Potassium^LN||${value}|mmol/L|3.5-5.0||||P`,
    ];
    const send = async (days: number, ...orders: string[][]): Promise<string[]> => {
      await hospital.send('ORU^R01', ago(days), ...orders.flat());
      return await texts(gp);
    };
    await send(0.15, order(1));
    await fileAll(gp);
    expect(await send(0.1, order(1), order(2))).toEqual(['2 results to review']);
    // The second report still waits, and the first stays reviewed.
    expect(await send(0.05, order(1), order(2), order(3))).toEqual(['4 results to review']);
    await fileAll(gp);
    expect(await send(0, order(1, '4.5'), order(2), order(3))).toEqual(['2 results to review']);
  });

  it('a report’s routing flags, and its printout marks nothing', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const normal = 'OBX|1|NM|2823-3^Potassium^LN||4.4|mmol/L|3.5-5.0||||F';
    const printout = 'OBX|2|FT|TXT^Display format in text^AUSPDI||Potassium 4.4||||||F';
    const flag = (code: string, answer: string): string => `OBX|2|CE|${code}^^MetaDMPMSS||${answer}||||||F`;
    const cases: [string[], string][] = [
      [[normal, flag('MASQUE_PS', 'N'), flag('DESTDMP', 'Y')], '2 results to review'],
      [[normal, flag('INVISIBLE_PATIENT', 'Y')], '3 results to review, 1 marked'],
      [[normal, printout], '3 results to review'],
      [[printout], '2 results to review, 1 marked'],
    ];
    for (const [i, [segments, expected]] of cases.entries()) {
      await routes.hospital.send(
        'ORU^R01',
        ago(0),
        `OBR|||A${i}|P^Panel|||${hl7Time(ago(0.1))}`,
        ...segments,
      );
      expect(await texts(routes.gp)).toEqual([expected]);
      await fileAll(routes.gp);
    }
  });

  it('a study’s label on reviewed results', async () => {
    using world = await World.open();
    await world.assign('alice');
    const alice = await world.as('alice');
    const unchecked = potassium(5, { code: { text: 'T41' }, referenceRange: undefined });
    for (const one of [potassium(5.4), potassium(7.1), unchecked]) await add(world, alice, one);
    await fileAll(alice);
    // The patient’s first use of a label gives her doctor its keys.
    await (await world.as('pat')).chart().create(pulse(70), { labels: ['study-heart'] });
    for (let round = 0; round < 2; round += 1) {
      const { entries } = await alice
        .chart({ patient: world.patient })
        .search({ categories: ['laboratory'] });
      expect(
        await alice.records.label(
          entries.map(({ hit }) => hit),
          ['study-heart'],
        ),
      ).toHaveLength(3);
      await expectListed(world, 'alice');
    }
  });

  it('the codes that a site calls bedside charting, unless they are abnormal', async () => {
    using world = await World.open();
    await world.assign('alice');
    const codes = ['Abdomen', 'Braden'].map((code) => ({ code, loinc: null, bedside: true }));
    const file = { version: 1, sources: [{ system: 'https://ward.example', codes }] };
    const localCodes = parseLocalCodes(JSON.stringify(file));
    const feed = world.network.clientOver(world.person('alice').keys, world.wire.fetchOf(0), 0, {
      localCodes,
    });
    const sheet = report({ result: [{ reference: 'Observation/a' }], conclusion: undefined });
    const score = { category: undefined, valueString: undefined, valueQuantity: { value: 18 } };
    const sent = [
      finding('Wound'),
      finding('Abdomen', { interpretation: [{ coding: [{ code: 'A' }] }] }),
      finding('Abdomen', { id: 'a' }),
      finding('Braden', score),
      sheet,
    ];
    const stored = await feed.records.upload({
      patient: world.patient,
      records: sent.map((one) => resourceRecord(one)),
    });
    await expectListed(world, 'alice', results(...stored.slice(0, 2).map(({ recordId }) => toHex(recordId))));
  });
});

it("shows a report's file, and its urgent result beside those that wait", async () => {
  using world = await World.open();
  await world.assign('alice');
  const [alice, { patient }] = [await world.as('alice'), world];
  const panel = report({
    result: ['a', 'b'].map((id) => ({ reference: `Observation/${id}` })),
    presentedForm: [{ contentType: 'application/pdf', data: btoa('%PDF-1.4') }],
  });
  const sent = [potassium(7.1, { id: 'a' }), potassium(4.2, { id: 'b' }), panel];
  await alice.records.upload({ patient, records: sent.map((one) => resourceRecord(one)) });
  const records = (await alice.worklist.list({ kinds: ['results'] })).items.flatMap((item) => item.records);
  const input = { patient: toHex(patient), records: records.map((id) => toHex(id)) };
  const { results: shown, left } = await openResultsToReview(fakeWorkerContext(alice, 'doctor'), input);
  expect([shown.length, left]).toEqual([2, 0]);
  expect(shown[0]?.contents?.attachments).toMatchObject([{ mediaType: 'application/pdf' }]);
  expect(JSON.stringify(shown[1]?.report?.others)).toContain('7.1');
});
