import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { findExtracts } from '../../../../client/sdk/reading/extracts/find-extracts.ts';
import { setMarks } from '../../../../client/sdk/records/marks/marks.ts';
import { LineChange } from '../../../../client/sdk/writing/withholding/line-change.ts';
import { ofType, RelatedRecords } from '../../../../client/sdk/writing/withholding/related-records.ts';
import { loadAuditEntries } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { ownChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { linesOf, reasonOf } from '../treating/scene.ts';
import {
  allergy,
  bundle,
  everyWord,
  medicine,
  now,
  openScene,
  potassium,
  RESTRICTED,
  version,
  wordsIn,
} from './scene.ts';

const LINE = { withLine: true };
const NOTICE = 'not shown: contents of documents that are not shared with you';

const condition = (id: string, text: string, more: object = {}) => ({
  resourceType: 'Condition',
  id,
  code: { text },
  ...more,
});
const section = (title: string, text: string, ...references: string[]) => ({
  title,
  text: { status: 'additional', div: `<div>${text}</div>` },
  ...(references.length > 0 && { entry: references.map((reference) => ({ reference })) }),
});
const summary = (id: string, ...sections: object[]) => ({
  resourceType: 'Composition',
  id,
  status: 'final',
  title: `zq${id}`,
  date: now(),
  section: sections,
});
const SUSPECTED = { verificationStatus: { coding: [{ code: 'provisional' }] } };

/** Only the text of this summary has the allergy and the medicine. */
const discharge = () =>
  bundle(
    summary(
      'summary',
      section('Problems', 'zqbipolar, zqasthma', 'Condition/b', 'Condition/a'),
      section('Allergies', 'zqpenicillin anaphylaxis'),
      section('Medicines', 'zqlithium 400 mg for zqbipolar'),
    ),
    condition('b', 'zqbipolar'),
    condition('a', 'zqasthma'),
  );

/** The words in everything that a reader can open, including extracts that are not shown. */
async function opens(chart: Chart): Promise<string> {
  const extracts = await chart.records.open(await findExtracts(chart.records, {}));
  return wordsIn([
    await everyWord(chart),
    extracts.map(({ resource }) => new TextDecoder().decode(resource)),
  ]);
}

async function openDischarged() {
  const scene = await openScene();
  await scene.own.import(discharge());
  const { entries } = await scene.own.search();
  const byId = (id: string) => entries.find(({ resource }) => resource['id'] === id)!;
  return { ...scene, ...(await scene.share()), bipolar: byId('b'), asthma: byId('a'), text: byId('summary') };
}

describe('a withheld line', () => {
  it('takes its repeats, its twins and its summaries, leaves their other entries, and returns with all of them', async () => {
    using scene = await openDischarged();
    const { own, shared, bipolar } = scene;
    await own.create(condition('twin', 'ZQBIPOLAR', SUSPECTED));
    await own.create(condition('past', 'zqbipolar', { abatementDateTime: '2019-01-01' }));
    const before = linesOf(await shared.keyInformation());

    const { entries, documents } = await own.withhold(bipolar, LINE);
    expect(entries.map(({ resource }) => resource['id']).toSorted()).toEqual([
      'b',
      'past',
      'summary',
      'twin',
    ]);
    expect(documents!.map(({ resource }) => resource['id'])).toEqual(['summary']);
    expect(await opens(shared)).toBe('zqasthma');
    const during = linesOf(await shared.keyInformation());
    for (const list of ['allergies', 'drugs']) expect(during).toContain(`${list}: ${NOTICE}`);
    expect(during).not.toMatch(/bipolar/i);

    expect(await own.stopWithholding(bipolar, LINE)).toMatchObject({ entries: { length: 4 }, kept: [] });
    expect(linesOf(await shared.keyInformation())).toBe(before);
    expect(before).toContain('zqpenicillin');
  });

  it('still takes later repeats after the network is restored from backups', async () => {
    using scene = await openDischarged();
    const { world, pat, own, shared, bipolar } = scene;
    const restore = world.network.backUp();
    await own.withhold(bipolar, LINE);
    restore();
    expect((await pat.restarts.check())?.toRedo).toEqual([]);
    await own.create(condition('later', 'zqbipolar'));
    await own.repairShares();
    expect(await opens(shared)).toBe('zqasthma');
  });

  it('is not what the call does without the option, now or later', async () => {
    using scene = await openDischarged();
    const { own, shared, bipolar } = scene;
    expect((await own.withhold(bipolar)).entries).toHaveLength(1);
    await own.create(condition('later', 'zqbipolar', { note: [{ text: 'zqlater' }] }));
    await own.repairShares();
    expect(await opens(shared)).toMatch(/zqlater.*zqsummary/);
  });

  it('takes finished courses and prescriptions that name their drug by reference, but no other drug', async () => {
    using scene = await openScene();
    const { own } = scene;
    const { shared } = await scene.share();
    await own.create(medicine('zqmethadone', { status: 'completed', effectiveDateTime: now() }));
    await own.create(medicine('zqramipril'));
    await own.import(
      bundle(
        { resourceType: 'Medication', id: 'm', code: { text: 'zqmethadone' } },
        {
          resourceType: 'MedicationRequest',
          id: 'r',
          status: 'active',
          intent: 'order',
          medicationReference: { reference: 'Medication/m' },
        },
      ),
    );
    const newest = await own.create(medicine('zqmethadone'));
    await own.withhold(newest, LINE);
    expect(await opens(shared)).toBe('zqramipril');
    await own.stopWithholding(newest, LINE);
    expect(await shared.search({ categories: ['medication'] })).toMatchObject({
      entries: { length: 5 },
      complete: true,
    });
  });

  it('takes a List and the summary that has it, but not a summary of another source with the same id', async () => {
    using scene = await openScene();
    const { own } = scene;
    const { shared } = await scene.share();
    const file = (name: string, ...resources: object[]) => {
      const entry = resources.map((resource) => ({ resource }));
      return new File([JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })], name);
    };
    const item = { reference: 'Condition/1', display: 'zqbipolar' };
    await own.import(
      file(
        'east.json',
        summary('east', section('Problems', 'zqbipolar', 'List/p')),
        { resourceType: 'List', id: 'p', status: 'current', title: 'Problems', entry: [{ item }] },
        condition('1', 'zqbipolar'),
      ),
    );
    await own.import(
      file(
        'west.json',
        summary('west', section('Problems', 'zqgout', 'Condition/1')),
        condition('1', 'zqgout'),
      ),
    );
    const { entries } = await own.search({ type: 'Condition', text: 'zqbipolar' });
    await own.withhold(entries[0]!, LINE);
    expect(await opens(shared)).toBe('zqgout zqwest');
    await own.stopWithholding(entries[0]!, LINE);
    expect(await opens(shared)).toBe('zqbipolar zqeast zqgout zqwest');
  });

  it.each(['this release', '0.5.0'])(
    'is followed by the repeats and summaries that %s writes later',
    async (by) => {
      using scene = await openDischarged();
      const { world, own, shared, bipolar, patient } = scene;
      await own.withhold(bipolar, LINE);
      const client = by === '0.5.0' ? await releasedClient(by, world, 'alice') : scene.alice;
      const writer = client.chart({ patient });
      await writer.create({ resourceType: 'Condition', code: { text: 'zqbipolar' } });
      await writer.import(bundle(summary('second', section('Problems', 'zqbipolar', 'Condition/b'))));
      await writer.import(
        bundle(
          summary('third', section('Problems', 'zqbipolar, zqgout', 'Condition/c', 'Condition/g')),
          condition('c', 'zqbipolar'),
          condition('g', 'zqgout'),
        ),
      );
      if (by === '0.5.0') await own.repairShares();
      expect(await opens(shared)).toBe('zqasthma zqgout');
      await own.stopWithholding(bipolar, LINE);
      await writer.create(condition('last', 'zqbipolar'));
      expect(await shared.search()).toMatchObject({ complete: true });
      expect(await opens(shared)).toMatch(/zqsecond zqsummary zqthird/);
    },
  );

  it('leaves a treating colleague his own prescription', async () => {
    using scene = await openScene();
    const { own, bob, world } = scene;
    await own.withhold(await own.create(medicine('zqmethadone', { note: [{ text: 'zqclinic' }] })), LINE);
    const { grant } = await own.share({
      delegate: bob.keys.id,
      categories: ['allergy', 'medication', 'vital-signs'],
      mayTreat: true,
      expiresAtMs: world.now + DAY_MS,
    });
    await bob.chart({ grant }).create(medicine('zqmethadone'));
    await own.repairShares();
    expect(await opens(bob.chart({ grant }))).toBe('zqmethadone');
  });

  it('gets no extract of its summary, and the two releases do not undo each other', async () => {
    using scene = await openDischarged();
    const { world, own, bipolar, patient } = scene;
    const { shared: lists } = await scene.share('allergy', 'medication', 'condition');
    expect(await opens(lists)).toContain('zqlithium');
    await own.withhold(bipolar, LINE);
    const { height } = world.network;
    for (const name of ['alice', 'pat']) {
      await (await releasedClient(LAST_RELEASE, world, name)).chart({ patient }).repairShares();
      await (await world.fresh(name)).chart({ patient }).repairShares();
    }
    expect(world.network.height).toBe(height);
    expect(await opens(lists)).toBe('zqasthma');
    expect(linesOf(await lists.keyInformation())).toContain(`allergies: ${NOTICE}`);
  });

  it('is finished by repeating a call that was cut off after any of its transactions', async () => {
    using scene = await openDischarged();
    const { world, shared, bipolar } = scene;
    const states = { withhold: 'zqasthma', stopWithholding: await opens(shared) };
    for (let sent = 1, wasCut = true; wasCut; sent += 1) {
      wasCut = false;
      for (const call of ['withhold', 'stopWithholding'] as const) {
        const [tab, chart] = [new AbortController(), (await world.fresh('pat')).chart()];
        let count = 0;
        world.wire.intercept = async (path, send) => {
          const response = await send();
          if (path.startsWith('/transactions') && ++count === sent) tab.abort();
          return response;
        };
        await reasonOf(chart[call](bipolar, { ...LINE, signal: tab.signal }));
        world.wire.intercept = undefined;
        wasCut ||= tab.signal.aborted;
        await (await world.fresh('pat')).chart()[call](bipolar, LINE);
        expect(await opens(shared), `${call} after ${sent}`).toBe(states[call]);
      }
    }
  });
});

describe('a withheld summary', () => {
  it('is collected once, however many of its versions list the entry', async () => {
    using scene = await openScene();
    const { own } = scene;
    for (const year of [2020, 2021]) {
      const text = summary('summary', section('Problems', `Reviewed in ${year}`, 'Condition/b'));
      await own.import(bundle({ ...text, ...version('summary', year) }, condition('b', 'zqbipolar')));
    }
    const marks = await scene.pat.records.marks({ patient: scene.patient });
    const related = new RelatedRecords(own.records, marks, {});
    const entries = ofType('Condition', await related.open(() => true));
    const { documents } = await new LineChange(related, entries[0], new Set()).withhold(entries);
    expect(documents.map(({ records }) => records.length)).toEqual([2]);
  });

  it('returns only with the last of its withheld entries', async () => {
    using scene = await openDischarged();
    const { own, shared, bipolar, asthma, text } = scene;
    for (const entry of [bipolar, asthma]) await own.withhold(entry, LINE);
    expect(await own.stopWithholding(bipolar, LINE)).toMatchObject({
      documents: [],
      kept: [{ id: text.id }],
    });
    expect(await reasonOf(own.stopWithholding(text, LINE))).toBe('summary-lists-withheld');
    expect(await opens(shared)).toBe('zqbipolar');
    await own.stopWithholding(asthma, LINE);
    expect(await opens(shared)).toContain('zqsummary');
  });

  it('stays withheld if that was a choice of its own, also after an earlier return', async () => {
    using scene = await openDischarged();
    const { own, shared, bipolar, text } = scene;
    const withholdAndLift = async () => {
      await own.withhold(bipolar, LINE);
      await own.stopWithholding(bipolar, LINE);
    };
    await withholdAndLift();
    await own.withhold(text);
    await withholdAndLift();
    expect(await opens(shared)).toBe('zqasthma zqbipolar');
  });

  it('stays withheld if its source restricts it, and so does a repeat', async () => {
    using scene = await openScene();
    const { own } = scene;
    const { shared } = await scene.share();
    const entry = await own.create(condition('b', 'zqbipolar'));
    await own.withhold(entry, LINE);
    await own.create({ ...summary('secret', section('Problems', 'x', 'Condition/b')), meta: RESTRICTED });
    await own.create(condition('c', 'zqbipolar', { meta: RESTRICTED, note: [{ text: 'zqnote' }] }));
    await own.stopWithholding(entry, LINE);
    expect(await opens(shared)).toBe('zqbipolar');
  });

  it('stays withheld while the stop of a medicine in its text does', async () => {
    using scene = await openDischarged();
    const { own, doctors, bipolar, text } = scene;
    const [stop] = await doctors.stopMedication('zqlithium');
    await own.withhold(bipolar, LINE);
    await setMarks(scene.pat, { patient: scene.patient, records: [stop.recordId], mark: 'chosen' }, {});
    expect(await own.stopWithholding(bipolar, LINE)).toMatchObject({
      documents: [],
      kept: [{ id: text.id }],
    });
  });

  it('is not returned by a doctor if the patient withheld it', async () => {
    using scene = await openDischarged();
    const { own, doctors, shared, bipolar, asthma } = scene;
    await own.withhold(bipolar, LINE);
    await doctors.withhold(asthma, LINE);
    expect(await reasonOf(doctors.stopWithholding(bipolar, LINE))).toBe('withheld-by-patient');
    expect((await doctors.stopWithholding(asthma, LINE)).kept).toHaveLength(1);
    expect(await opens(shared)).toBe('zqasthma');
  });
});

it('the dialog names the repeats, the summary and what only its text states, and the history has one line', async () => {
  using scene = await openDischarged();
  const { own, pat, shared, bipolar } = scene;
  await own.create(condition('twin', 'zqbipolar', SUSPECTED));
  await own.create(allergy('zqlatex'));
  const her = fakeWorkerContext(pat, 'patient');
  const input = { patient: '', record: toHex(bipolar.id), isWithheld: true };
  const plan = await patientCalls['share.planWithholding'](her, input);
  expect(plan).toMatchObject({ others: [{ type: 'Condition' }], isSafetyRelevant: true, hasLine: true });
  expect(wordsIn(plan.documents.map(({ head }) => head))).toBe('zqsummary');
  expect(plan.textOnly.map((text) => renderPhraseInline(text, ENGLISH_DISPLAY_MESSAGES))).toEqual([
    'zqpenicillin anaphylaxis',
    'zqlithium 400 mg for zqbipolar',
  ]);
  const result = { ...input, record: toHex((await own.create(potassium())).recordId) };
  expect(await patientCalls['share.planWithholding'](her, result)).toMatchObject({ hasLine: false });

  await patientCalls['share.setWithheld'](her, input);
  expect(await opens(shared)).toBe('zqasthma zqlatex zqpotassium');
  await patientCalls['share.setWithheld'](her, { ...input, isWithheld: false });
  const { rows } = await loadAuditEntries(ownChartAccess(her), 50);
  expect(rows.filter(({ act }) => act === 'record.stop-withholding')).toHaveLength(1);
});
