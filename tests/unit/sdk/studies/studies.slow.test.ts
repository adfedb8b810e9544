import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { monthAt, studyPurpose } from '#client/clinical';
import { Studies } from '../../../../client/sdk/chart/studies/studies.ts';
import { GrantIssuer } from '../../../../client/sdk/records/sharing/grant-issuer.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { serveNode } from '../../servers/fhir/serve-node.ts';
import { phr } from '../../cli/run-phr.ts';
import { linesOf, observation, quantity, readZip, rxnorm } from '../../clinical/research/dataset.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { DAY_MS, recover } from '../support/region.ts';
import { letter } from '../withholding/scene.ts';
import { bundle, exportOf, ODILE, openStudyWorld, PROFILE, PROTOCOL, subject } from './study-world.ts';
import { eraseAccount } from '../support/erasure.ts';

let world, odile, rita, patient;
const potassium = (value = 4.4) =>
  observation('2823-3', { subject, valueQuantity: quantity(value, 'mmol/L') });
const refusal = (reason) => ({ reason });
const statuses = async (researcher) =>
  (await researcher.studies.list()).studies.map(({ participants }) =>
    participants.map(({ status }) => status),
  );
const plainShare = (by, delegate, purpose = 'HRESCH') =>
  by.chart({ patient }).share({
    delegate: delegate.keys.id,
    categories: ['laboratory'],
    purpose,
    expiresAtMs: world.terms.endsAtMs,
  });

beforeAll(async () => {
  world = await openStudyWorld();
  vi.setSystemTime(world.network.timeMs);
});
beforeEach(async () => {
  [odile, rita] = [await world.register(), await world.researcher()];
  patient = odile.keys.id;
});
afterAll(() => vi.useRealTimers());

describe('the export', () => {
  it.each([
    [['medication'], 'unknown', 0],
    [['medication', 'document'], 'documents', 1],
  ])(
    'reports a participant whose only data is in a document, for %j',
    async (categories, cell, onlyDocuments) => {
      await odile.chart().import(letter('Warfarin 5 mg'));
      await world.enrol(odile, rita, { categories });
      const { report, participants } = await exportOf(rita);
      expect(report).toMatchObject({ patients: 1, withoutRows: 1, onlyDocuments });
      expect(participants).toMatchObject([{ no_rows: cell }]);
    },
  );

  it.each([[['vital-signs']], [['vital-signs', 'demographics']]])(
    'has one person, with her death and without her baby, for %j',
    async (categories) => {
      const baby = (id) => ({
        ...ODILE,
        id,
        name: [{ family: 'Quillfeather', given: ['Tam'] }],
        birthDate: '2026-11-01',
      });
      const weight = (kg, id) =>
        observation(
          '29463-7',
          { subject: { reference: `Patient/${id}` }, valueQuantity: quantity(kg, 'kg') },
          'vital-signs',
        );
      const file = bundle([
        { ...ODILE, deceasedDateTime: '2026-11-05' },
        baby('imported'),
        weight(3.2, 'imported'),
        weight(70, 'mrn-7'),
      ]);
      await odile.chart().import(file, { people: ['mrn-7', 'imported'] });
      await odile.chart().withhold(await odile.chart().create(baby('written')));
      await odile.chart().create(weight(3.3, 'written'));
      await world.enrol(odile, rita, { categories });
      const { participants, measurements, omissions, report, text } = await exportOf(rita);
      expect(participants).toMatchObject([{ sex: 'female', born: '1961', consent_by: 'patient' }]);
      expect(measurements).toMatchObject([{ value: '70', doubts: '' }]);
      expect(Date.parse(participants[0].died) - Date.parse(measurements[0].date)).toBe(2 * DAY_MS);
      expect(omissions).toContainEqual(
        expect.objectContaining({ type: 'Observation', reason: 'other-person', entries: '2' }),
      );
      expect(report).toMatchObject({ persons: 1, k: 1, complete: !categories.includes('demographics') });
      expect(text).not.toMatch(new RegExp(`Quillfeather|mrn-7|${toHex(patient).slice(0, 12)}`));
    },
  );

  it('has referenced and typed medicines once, in their current version', async () => {
    const order = {
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      subject,
      medicationReference: { reference: 'Medication/d' },
    };
    await odile
      .chart()
      .import(bundle([ODILE, { resourceType: 'Medication', id: 'd', code: rxnorm('197361') }, order]));
    const chart = world.gp.chart({ patient });
    const typed = (text) =>
      chart.create({
        resourceType: 'MedicationStatement',
        status: 'active',
        medicationCodeableConcept: { text },
        effectivePeriod: { start: '2024-02-01' },
      });
    await chart.stopMedication(await typed('Ramipril from Odile'), { date: '2025-03-01' });
    await odile.chart().changeDose(await typed('Warfarin'), { dose: '9 mg' });
    await world.enrol(odile, rita, { categories: ['medication'] });
    const { medicines, omissions } = await exportOf(rita, PROTOCOL, { dates: 'years' });
    expect(medicines.toSorted((a, b) => a.coding.localeCompare(b.coding))).toMatchObject([
      { code: '197361' },
      { name: 'warfarin', doubts: 'disputed', author: 'doctor' },
      { coding: 'uncoded', state: 'ended', date: '2024', ended: '2025' },
    ]);
    expect(omissions.map(({ reason }) => reason).toSorted()).toEqual(['correction', 'merged']);
  });

  it('has no withheld entry, remark or telephone number, and says that it is incomplete', async () => {
    const message = [
      'MSH|^~\\&|LAB|H|PHR|H|20261101120000||ORU^R01|1|P|2.5.1',
      'PID|1||7^^^H^MR||Quillfeather^Odile||19610417|F',
      'OBR|1||A1|24321-2^Panel^LN|||20261101100000||||||||||||||||||F',
      'OBX|1|NM|2823-3^Potassium^LN||5.4|mmol/L phoned to Odile Quillfeather|||||F',
      'OBX|2|NM|CB^Call-back number^L||3125550142||||||F',
      'OBX|3|NM|2951-2^Sodium^LN||141.0|mmol/l|||||F',
      'OBX|4|NM|NA^Sodium^L||40|mmol/l|||||F',
    ];
    await world.enrol(odile, rita, { from: '2026-10' });
    await odile.chart().import(new File([message.join('\r')], 'result.hl7'), { zone: 'UTC' });
    await odile.chart().withhold(await odile.chart().create(potassium(3.987)));
    const { text, participants, report } = await exportOf(rita);
    expect(text).not.toMatch(/Quillfeather|3125550142|3\.987/);
    expect(participants).toMatchObject([{ gaps: 'withheld' }]);
    expect(report).toMatchObject({ complete: false, uncoded: 2, rows: [{ code: '2951-2', mean: 141 }] });
  });

  it('keeps her code and dates across managers and renewals, but not across studies', async () => {
    await odile.chart().create(potassium());
    const [second, successor] = [await world.researcher(), await world.researcher()];
    await world.enrol(odile, rita, { managers: [second.keys.id] });
    const { measurements } = await exportOf(rita);
    const renewal = {
      title: 'PRESSURE',
      to: world.gp,
      managers: [rita.keys.id],
      endsAtMs: world.terms.endsAtMs + DAY_MS,
    };
    await world.gp.studies.accept(await world.invite(successor, patient, renewal), { basis: 'verbal' });
    await world.enrol(odile, rita, { protocol: 'OTHER-1' });
    for (const manager of [rita, second, successor])
      expect((await exportOf(manager)).measurements).toEqual(measurements);
    const { text } = await exportOf(rita, 'OTHER-1');
    for (const id of [measurements[0].person, measurements[0].entry]) expect(text).not.toContain(id);
  });

  it('goes on without a suspended manager, on a busy network, and shows a later death', async () => {
    world.network.conditions = { roundTripMs: 50, otherBlocksPerSecond: 4 };
    onTestFinished(() => void (world.network.conditions = { roundTripMs: 0, otherBlocksPerSecond: 0 }));
    const second = await world.researcher();
    await world.enrol(odile, rita, { managers: [second.keys.id] });
    await world.office[0].people.suspend(rita.keys.id);
    await odile.chart().create(potassium());
    for (const one of [world.gp, world.office[0]])
      await one.cards.close(patient, { reason: 'death', survivor: null });
    expect((await exportOf(second)).participants).toMatchObject([
      { deceased: 'true', died: '', exported: '1', gaps: '' },
    ]);
  });

  it('gives a share of release 0.4.0 a new pseudonym each time', async () => {
    await odile.chart().create(potassium());
    await plainShare(
      await releasedClientOf('0.4.0', world.network, odile.keys),
      rita,
      studyPurpose(world.terms),
    );
    const [one, two] = [await exportOf(rita), await exportOf(rita)];
    expect(one.participants).toMatchObject([{ stable: 'false', exported: '1' }]);
    expect(two.text).not.toContain(one.participants[0].person);
    expect(one.report.key).not.toContain(toHex(patient));
  });

  it('shows every manager who withdrew, and nothing of an erased participant', async () => {
    const second = await world.researcher();
    const terms = { managers: [second.keys.id] };
    const [leaver, erased, refuser] = [
      await world.register(),
      await world.register(),
      await world.register(),
    ];
    await leaver.chart().create(potassium());
    await world.invite(rita, world.patient, terms);
    await refuser.studies.decline(await world.invite(rita, refuser.keys.id, terms));
    for (const one of [odile, leaver, erased]) await world.enrol(one, rita, terms);
    const [{ person }] = (await exportOf(rita)).measurements;
    await world.withdraw(leaver);
    await eraseAccount(world.network, erased);
    for (const manager of [rita, second]) {
      expect(await statuses(manager)).toEqual([['invited', 'declined', 'taking-part', 'withdrawn']]);
      const { participants, measurements, report } = await exportOf(manager);
      expect(participants).toHaveLength(2);
      expect(participants).toContainEqual(expect.objectContaining({ person, status: 'withdrawn', born: '' }));
      expect([measurements, report.complete]).toEqual([[], true]);
    }
    const [request] = await leaver.sharing.requests();
    expect(await rita.sharing.message(request)).toContain('"run"');
    expect(await leaver.sharing.message(request)).not.toContain('"run"');
  });

  it('is the same from phr, with her cuff readings and without a flagged one', async () => {
    const { network } = world;
    const cwd = mkdtempSync(join(tmpdir(), 'study-'));
    const { url, server } = await serveNode(network);
    onTestFinished(() => {
      server.close().closeAllConnections();
      rmSync(cwd, { recursive: true });
    });
    const passphrase = 'an invented passphrase';
    const terms = JSON.stringify({
      ...world.terms,
      endsAtMs: undefined,
      until: '2027-01-31',
      categories: ['vital-signs'],
    });
    const files = {
      genesis: network.genesisBytes,
      passphrase,
      terms,
      keys: await wrapRoot({ root: rita.keys.root, passphrase }),
    };
    for (const [name, content] of Object.entries(files))
      writeFileSync(join(cwd, name), content, { mode: 0o600 });
    const run = (words) =>
      phr(
        `${words} --node ${url} --genesis genesis --keystore keys --passphrase-file passphrase`.split(' '),
        { cwd },
      );
    const read = (name) => readFileSync(join(cwd, name));

    expect(await run(`study invite --terms terms ${'0'.repeat(64)} ${toHex(patient)}`)).toMatchObject({
      code: 3,
      err: '',
    });
    await odile.studies.accept((await odile.sharing.requests())[0].id);
    const day = (values, flags) => ({ flags, samples: [{ timeMs: network.timeMs - DAY_MS, values }] });
    await (
      await world.cuff(odile)
    )([day([130, 80], []), day([2047, 2047], ['implausible'])]);
    const expected = await exportOf(rita);
    expect(expected.report.rows).toMatchObject([{ code: '8480-6', mean: 130 }, { mean: 80 }]);
    expect((await run('study list')).out).toContain('taking-part  1');
    expect((await run(`study export ${PROTOCOL} --dates moved --out all.zip --key key`)).out).toContain(
      'implausible: 1',
    );
    expect(readZip(read('all.zip')).text).toBe(expected.text);
    expect(String(read('key'))).toContain(`${expected.participants[0].person},${toHex(patient)}`);
    await run(
      `export --grant ${toHex((await rita.sharing.received())[0].id)} --format research --dates moved --out one`,
    );
    expect(linesOf(String(read('one')))).toEqual(expected.resources);

    writeFileSync(join(cwd, 'typo'), JSON.stringify({ ...JSON.parse(terms), managers: ['0'.repeat(64)] }));
    expect((await run(`study invite --terms typo ${toHex(patient)}`)).err).toContain('0'.repeat(64));

    using invite = vi.spyOn(Studies.prototype, 'invite');
    invite.mockResolvedValueOnce({}).mockRejectedValueOnce(new Error('stopped'));
    const stopped = await run(`study invite --terms terms ${toHex(patient)} ${'0'.repeat(64)}`);
    expect.soft(stopped).toMatchObject({ code: 1, out: `${toHex(patient)}  invited\n` });
    using _ = vi.spyOn(Studies.prototype, 'list').mockResolvedValue({ studies: [], unreadable: 1 });
    expect(await run('study list')).toMatchObject({ code: 3, out: '' });
  });
});

describe('consent', () => {
  const enrolByDoctor = async (researcher, more = {}, basis = 'written') =>
    await world.gp.studies.accept(await world.invite(researcher, patient, { to: world.gp, ...more }), {
      basis,
    });

  it.each(['declined', 'withdrew'])('a doctor cannot enrol a patient who %s', async (answer) => {
    const second = await world.researcher();
    const request = await world.invite(rita, patient, { managers: [second.keys.id] });
    if (answer === 'declined') await odile.studies.decline(request);
    else await odile.studies.accept(request).then(() => world.withdraw(odile));
    await expect(
      enrolByDoctor(await world.researcher(), { protocol: 'Bp-2026-1' }, 'waiver'),
    ).rejects.toMatchObject(refusal('study-declined'));
    await expect(plainShare(world.gp, second)).rejects.toMatchObject(refusal('study-declined'));
    await enrolByDoctor(rita, { protocol: 'OTHER-1' });
    await world.enrol(odile, rita);
    await enrolByDoctor(rita);
  });

  it("a refusal with release 0.4.0 binds too, but a doctor's own does not", async () => {
    await world.gp.studies.decline(await world.invite(rita, patient, { to: world.gp }));
    await plainShare(world.gp, rita);
    await world.invite(rita, patient);
    const { sharing } = await releasedClientOf('0.4.0', world.network, odile.keys);
    const [request] = await sharing.requests();
    expect(await sharing.message(request)).toContain('We compare cuffs.');
    await sharing.refuseRequest(request, 'No.');
    await expect(enrolByDoctor(rita)).rejects.toMatchObject(refusal('study-declined'));
  });

  it('a doctor records the basis, and the patient is told', async () => {
    const request = await world.invite(rita, patient, { to: world.gp });
    await expect(world.gp.studies.accept(request)).rejects.toMatchObject(refusal('basis-needed'));
    await world.gp.studies.accept(request, { basis: 'waiver' });
    const call = (name) => patientCalls[name](fakeWorkerContext(odile), { patient: '' });
    expect(await call('patient.countPatientTasks')).toHaveProperty(['/patient/sharing/studies'], 1);
    expect(await call('patient.listGrants')).toMatchObject([{ invitation: { basis: 'waiver' } }]);
    await call('study.markEnrolmentsSeen');
    expect(await call('patient.countPatientTasks')).not.toHaveProperty(['/patient/sharing/studies']);
    expect((await exportOf(rita)).participants).toMatchObject([
      { consent_by: 'doctor', consent_basis: 'waiver' },
    ]);
  });

  it('only her new consent overrides the refusal of a patient with a card', async () => {
    ({ patient } = await world.desk.cards.enrol({
      profile: PROFILE,
      team: world.practice,
      emergency: false,
    }));
    await world.gp.studies.decline(await world.invite(rita, patient));
    const request = await world.invite(rita, patient);
    await expect(world.partner.studies.accept(request, { basis: 'waiver' })).rejects.toMatchObject(
      refusal('study-declined'),
    );
    await world.partner.studies.accept(request, { basis: 'written' });
    expect((await exportOf(rita)).participants).toMatchObject([{ born: '1961' }]);
  });

  it('a minor needs a guardian', async () => {
    const child = await world.register({ birthDate: '2017-05-01' });
    patient = child.keys.id;
    await world.office[0].guardians.propose({
      patient,
      guardian: odile.keys.id,
      untilMs: world.terms.endsAtMs,
    });
    await world.office[1].guardians.confirm(patient, odile.keys.id);
    await world.gp.guardians.vouch(patient, odile.keys.id);
    const [request, other] = [await world.invite(rita, patient), await world.researcher()];
    for (const attempt of [
      () => child.studies.accept(request, { basis: 'guardian' }),
      () => plainShare(child, rita),
      () => enrolByDoctor(other),
    ])
      await expect(attempt()).rejects.toMatchObject(refusal('guardian-needed'));
    await odile.studies.accept(request);
    expect((await exportOf(rita)).participants).toMatchObject([{ born: '2017', consent_by: 'guardian' }]);
  });

  it.each([
    ['accept', 2],
    ['decline', 0],
  ])('after an interrupted answer, %s leaves %i shares', async (answer, running) => {
    const second = await world.researcher();
    const request = await world.invite(rita, patient, { managers: [second.keys.id] });
    const { network } = world;
    const failing = network.clientOver(odile.keys, async (url, init) => {
      if (String(url).endsWith('/store') && (await second.sharing.received()).length > 0)
        throw new TypeError('offline');
      return await network.fetchOf(0)(url, init);
    });
    await expect(failing.studies.accept(request)).rejects.toMatchObject({ code: 'unreachable' });
    await odile.studies[answer](request);
    expect((await odile.chart().shares()).filter(({ state }) => state === 'running')).toHaveLength(running);
  });

  it('a repeated answer completes the shares that were interrupted between their parts', async () => {
    // A share without new records has parts of 64 compartments instead of 1,536.
    const issue = Reflect.get(GrantIssuer.prototype, 'issueInParts');
    const spy = vi.spyOn(GrantIssuer.prototype, 'issueInParts').mockImplementation(function (init, options) {
      return issue.call(this, { ...init, includeNew: false }, options);
    });
    onTestFinished(() => spy.mockRestore());
    const { network } = world;
    const second = await world.researcher();
    const from = monthAt(network.timeMs - 64 * 31 * DAY_MS);
    const request = await world.invite(rita, patient, { from, managers: [second.keys.id] });
    for (const manager of [second, rita]) {
      const failing = network.clientOver(odile.keys, async (url, init) => {
        if (String(url).endsWith('/store') && (await manager.sharing.received()).length > 0)
          throw new TypeError('offline');
        return await network.fetchOf(0)(url, init);
      });
      await expect(failing.studies.accept(request)).rejects.toMatchObject({ code: 'unreachable' });
    }
    expect(await odile.studies.accept(request)).toEqual(await odile.studies.accept(request));
    expect((await odile.chart().shares()).map(({ parts }) => parts.length)).toEqual([2, 2]);
  });

  it('refuses invalid terms', async () => {
    const three = [await world.researcher(), await world.researcher(), await world.researcher()].map(
      ({ keys }) => keys.id,
    );
    for (const terms of [
      { managers: three },
      { managers: [world.gp.keys.id] },
      { categories: [] },
      { form: '2026-01' },
      { from: '2099-01' },
      { endsAtMs: 1 },
      { summary: ' ' },
    ])
      await expect(world.invite(rita, patient, terms)).rejects.toMatchObject({ code: 'input-invalid' });
  });
});

it('a manager who lost her keys invites the participant again, and gets the same rows', async () => {
  await odile.chart().create(potassium());
  await world.enrol(odile, rita);
  const second = { protocol: 'OTHER-1', endsAtMs: world.terms.endsAtMs + DAY_MS };
  await world.enrol(odile, rita, second);
  const { text } = await exportOf(rita);
  const recovered = await recover(world.network, rita.keys.id, 'recovered');
  vi.setSystemTime(world.network.timeMs);
  expect(await recovered.studies.list()).toMatchObject({ unreadable: 2 });
  await expect(exportOf(recovered)).rejects.toThrow('no share of this study can be opened now');
  await world.enrol(odile, recovered, second);
  expect(await recovered.studies.list()).toMatchObject({ unreadable: 1 });
  await world.enrol(odile, recovered);
  expect(await exportOf(recovered)).toMatchObject({ text, report: { complete: true } });
});
