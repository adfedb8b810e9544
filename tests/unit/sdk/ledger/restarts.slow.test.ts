import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { decodeCertificate, encodeCertificate, ROUNDS_PER_TERM } from '#consensus';
import { signKeyChange, STATE, stateKeys, WITHHOLD_RECORDS_MAX } from '#consensus/ledger';
import { deviceAnswer, openVault, sealVault, SUMMARY_KEYWORD, type PhrClient } from '#client/sdk';
import { journalBody } from '../../../../client/sdk/network/journal/journal-entry.ts';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  resourceTexts,
  type Clinic,
} from '../support/clinic.ts';
import { admitFifthNode, fifthNode } from '../support/membership-changes.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { createTeam } from '../support/region.ts';
import { makeErasable, passErasureWait } from '../support/erasure.ts';

const DAY_MS = 86_400_000;
const note = (text: string) => ({
  resource: utf8(text),
  category: 'laboratory',
  month: NOVEMBER,
  keywords: ['note'],
});
const write = async (client: PhrClient, text: string, patient = client.keys.id) =>
  (await client.records.upload({ patient, records: [note(text)] }))[0]!;
const kindsOf = (changes: readonly { kind: string }[] = []) => changes.map(({ kind }) => kind);

async function read(client: PhrClient, patient = client.keys.id): Promise<string[]> {
  const { hits, complete } = await client.records.search({
    patient,
    categories: ['laboratory'],
    keywords: 'note',
  });
  expect(complete).toBe(true);
  return resourceTexts(await client.records.openAll(hits));
}

async function share({ network, maria, bob }: Clinic): Promise<Uint8Array> {
  const terms = { categories: ['laboratory'], months: [NOVEMBER], purpose: 'treatment' } as const;
  const parties = { patient: maria.keys.id, delegate: bob.keys.id };
  return (await maria.sharing.grant({ ...terms, ...parties, expiresAtMs: network.timeMs + DAY_MS })).grant;
}

describe('a client after an agreed network restart', () => {
  it('discards the keys, counters and logs of the abandoned branch', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    await write(maria, 'kept');
    const restore = network.backUp();
    await maria.care.startGeneration(patient);
    for (const client of [maria, alice]) {
      await write(client, 'lost', patient);
      await read(client, patient);
    }
    const { upload } = alice.records;
    restore();
    // Another device starts a generation of the same number, with other seeds.
    await network.client(maria.keys).care.startGeneration(patient);
    await Promise.all([upload({ patient, records: [note('new a')] }), write(maria, 'new m')]);
    for (const client of [maria, alice, network.client(maria.keys)])
      expect(await read(client, patient)).toEqual(['kept', 'new a', 'new m']);
  });

  it('does not anchor a record that it sealed under abandoned keys while it waited', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const restore = network.backUp();
    await maria.care.startGeneration(patient);
    const waiting = network.clientOver(alice.keys, async (url, init) => {
      if (network.term > 0 || !(url as string).endsWith('/transactions'))
        return await network.fetchOf()(url, init);
      restore();
      await maria.care.startGeneration(patient);
      throw new TypeError('connection lost');
    });
    const save = () => waiting.records.upload({ patient, records: [note('a')] }, { patienceMs: 60_000 });
    expect(await failureCode(save())).toBe('network-restarted');
    await save();
    expect(await read(maria)).toEqual(['a']);
  });

  it('discards a late answer from the abandoned branch once another client of its vault has seen the restart', async () => {
    const { network, maria } = await openClinic();
    const restore = network.backUp();
    const key = stateKeys.record((await write(maria, 'undone')).recordId);
    let isDelayed = false;
    const wire: typeof fetch = async (url, init) => {
      const response = await network.fetchOf()(url, init);
      if (isDelayed && network.term === 0) {
        restore();
        await maria.read([key]);
      }
      return response;
    };
    const client = network.clientOver(maria.keys, wire, 0, { vault: maria.vault });
    expect((await client.read([key])).get(key)).toBeDefined();
    isDelayed = true;
    expect((await client.read([key])).get(key)).toBeUndefined();
  });

  it('reports lost records from a stored vault until the report is dismissed', async () => {
    const { network, maria } = await openClinic();
    await write(maria, 'kept');
    const stranded = await write(maria, 'in no backup');
    network.blocks.delete(stranded.header.toString());
    const [restore, sinceMs] = [network.backUp(), network.timeMs];
    const { recordId } = await maria.createResource({ resourceType: 'Condition', code: { text: 'Asthma' } });
    expect(await maria.restarts.check()).toBeUndefined();
    expect(Buffer.concat([...maria.vault.journal!.values()]).includes('Asthma')).toBe(false);
    const passphrase = 'a long passphrase';
    const sealed = await sealVault(network.backend, { keys: maria.keys, vault: maria.vault, passphrase });
    restore();

    const { vault } = await openVault(network.backend, { sealed, passphrase });
    const reopen = () => network.client(maria.keys, { vault }).restarts;
    const report = await reopen().check();
    expect(report).toMatchObject({
      restarts: [{ sinceMs, timeMs: network.timeMs }],
      lostRecords: [
        { recordId: stranded.recordId, reason: 'unavailable' },
        { recordId, reason: 'undone', title: 'Asthma', category: 'condition', patient: maria.keys.id },
      ],
      isTruncated: false,
    });
    expect(await reopen().check()).toEqual(report);
    await reopen().dismiss(report!);
    expect(await reopen().check()).toBeUndefined();

    const { restarts: newDevice } = network.client(maria.keys);
    expect(await newDevice.check()).toMatchObject({ restarts: report!.restarts, lostRecords: [] });
    expect((await newDevice.check({ all: true }))?.lostRecords).toMatchObject([
      { recordId: stranded.recordId },
    ]);
    expect(await (await registerAndApprove(network, 'newcomer', 'patient')).restarts.check()).toBeUndefined();
  });

  it('reimports, only once, records that were rolled back or have no stored copy', async () => {
    const { network, maria } = await openClinic();
    const importing = (...texts: string[]) =>
      maria.records.uploadOnce({ patient: maria.keys.id, records: texts.map(note) });
    network.blocks.delete((await importing('kept', 'stranded')).uploaded[1]!.header.toString());
    const restore = network.backUp();
    await importing('undone');
    restore();
    expect((await importing('kept', 'stranded', 'undone')).anchored).toBe(1);
    expect((await importing('kept', 'stranded', 'undone')).anchored).toBe(3);
  });

  it("restores a record without a stored copy from the patient's own export, only once", async () => {
    const { network, maria } = await openClinic();
    const subject = { reference: `Patient/${toHex(maria.keys.id)}` };
    const add = (text: string) =>
      maria.createResource({ resourceType: 'Condition', subject, code: { text } });
    const [, stranded] = [await add('Asthma'), await add('Gout')];
    const bundle = await (await maria.chart().export()).bundle();
    network.blocks.delete(stranded.header.toString());
    network.backUp()();
    const chart = network.client(maria.keys).chart();
    for (let i = 0; i < 2; i += 1) {
      await chart.import(bundle);
      expect((await chart.search({ type: 'Condition' })).entries).toHaveLength(2);
    }
  });

  it('imports a deletion although another record has no stored copy', async () => {
    const { network, maria } = await openClinic();
    const condition = (id: string) => ({ resourceType: 'Condition', id, code: { text: id } });
    await maria.chart().import(condition('asthma'));
    network.blocks.delete((await maria.createResource(condition('gout'))).header.toString());
    network.backUp()();
    const entry = [{ request: { method: 'DELETE', url: 'Condition/asthma' } }];
    const chart = network.client(maria.keys).chart();
    expect(await chart.import({ resourceType: 'Bundle', type: 'history', entry })).toMatchObject({
      withdrawn: 1,
    });
  });

  it('resends every kind of revocation on its first call, even after a second restart', async () => {
    const clinic = await openClinic();
    const { network, maria, alice, bob } = clinic;
    const [administrator, second] = clinic.administrators as [PhrClient, PhrClient];
    const [patient, untilMs] = [maria.keys.id, network.timeMs + 30 * DAY_MS];
    const guardian = (await registerAndApprove(network, 'guardian', 'patient')).keys.id;
    const { recordId } = await write(maria, 'erased');
    const grant = await share(clinic);
    const device = network.person('watch');
    const plan = { categories: ['vital-signs'], months: [NOVEMBER] };
    await maria.care.enrolDevice({
      ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, device),
      ...plan,
    });
    await maria.emergencies.optIn({ patient });
    const { emergency } = await bob.emergencies.request({
      patient,
      reason: 'ETREAT',
      text: 'found at home',
      lifetimeMs: DAY_MS,
    });
    await maria.guardians.cover({ patient, doctors: [bob.keys.id], untilMs });
    await administrator.guardians.propose({ patient, guardian, untilMs });
    await second.guardians.confirm(patient, guardian);
    await maria.recoveries.deposit({ passphrase: null });
    await maria.alerts.setNotices(patient, true);
    await maria.erasure.request(patient, 'person');
    const { publicKeys, sign } = network.person('thief');
    const signature = signKeyChange(network.backend, network.chainId, patient, publicKeys, sign.secretKey);
    await administrator.recoveries.start({ person: patient, keys: publicKeys, signature });
    const restore = network.backUp();
    const { height } = network;

    await maria.recoveries.veto(patient);
    await maria.erasure.cancel(patient);
    await maria.emergencies.end(emergency);
    await maria.emergencies.unshare(patient);
    await maria.sharing.revoke(grant);
    await maria.care.revokeDevice(device.id);
    await maria.guardians.endCover(patient, bob.keys.id);
    await maria.guardians.end(patient, guardian);
    await maria.care.endAssignment(patient, alice.keys.id);
    await maria.recoveries.withdrawDeposit();
    await maria.alerts.setNotices(patient, false);
    await maria.erasure.erase(patient, [recordId, (await write(maria, 'never wanted')).recordId]);
    await administrator.people.suspend(guardian, 'a reason');
    const get = (key: Uint8Array) => network.state.get(key);
    const audited = () =>
      Array.from({ length: 100 }, (_, i) => STATE.audit.read(get, patient, i)).flatMap((line) =>
        line && line.height > height && !line.kind.startsWith('keyring.') ? line.kind : [],
      );
    const revocations = audited();
    expect(new Set(revocations).size).toBe(12);

    for (const _ of [1, 2]) {
      restore();
      expect(audited()).toEqual([]);
      const serial = get(stateKeys.kits(patient));
      await Promise.all([maria.head(), administrator.head()]);
      expect(audited()).toEqual(revocations);
      expect(get(stateKeys.kits(patient))).not.toEqual(serial);
      expect(STATE.person.read(get, guardian)?.status).toBe('suspended');
      const report = await maria.restarts.check();
      expect(report).toMatchObject({ lostRecords: [], toRedo: [] });
      expect(kindsOf(report?.repeated)).toEqual(revocations);
      await maria.restarts.dismiss(report!);
    }
  });

  it('reports the actions that it cannot resend, and does not override later decisions', async () => {
    const clinic = await openClinic();
    const { network, maria, alice } = clinic;
    const administrator = clinic.administrators[0]!;
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    const restore = network.backUp();
    await maria.care.endAssignment(patient, alice.keys.id);
    await maria.emergencies.unshare(patient);
    await maria.emergencies.optIn({ patient });
    await maria.sharing.revoke(await share(clinic));
    const device = network.person('watch');
    await maria.care.enrolDevice({
      ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, device),
      categories: ['vital-signs'],
      months: [NOVEMBER],
    });
    await maria.care.revokeDevice(device.id);
    await share(clinic);
    await maria.rotation.rotate(network.person('new keys'));
    restore();
    await administrator.care.endAssignment(patient, alice.keys.id);
    await administrator.care.assign(patient, alice.keys.id);

    const report = await maria.restarts.check();
    expect(kindsOf(report?.repeated)).toEqual(['grant.revoke', 'device.revoke']);
    expect(kindsOf(report?.toRedo)).toEqual([
      'assignment.end',
      'emergency.unshare',
      'emergency.share',
      'grant.create',
      'person.rotate-keys',
    ]);
    expect(await maria.emergencies.deposit(patient)).toMatchObject({ endedHeight: null });
  });

  it('switches emergency access off although a doctor has renewed the deposit since', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    const restore = network.backUp();
    await maria.emergencies.unshare(patient);
    restore();
    await alice.care.startGeneration(patient);
    expect(await alice.emergencies.deposit(patient)).toMatchObject({ issuer: alice.keys.id });
    expect(kindsOf((await maria.restarts.check())?.repeated)).toEqual(['emergency.unshare']);
  });

  it.each([
    ['revoked', []],
    ['active', ['written since']],
  ])(
    'after a restart rolls back an account’s erasure, its status is %s if the records %j were written since',
    async (status, texts) => {
      const { network, maria, alice } = await openClinic();
      await makeErasable(network, maria, 'person');
      const restore = network.backUp();
      await maria.erasure.erasePerson(maria.keys.id);
      restore();
      for (const text of texts) await write(alice, text, maria.keys.id);
      await maria.head();
      expect(await alice.people.find(maria.keys.id)).toMatchObject({ status });
    },
  );

  it.each([false, true])('erases a newer summary of the erased entry (outage: %s)', async (hasOutage) => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });
    await maria.emergencies.optIn({ patient });
    const { recordId } = await maria.createResource(allergy('Latex'));
    const restore = network.backUp();
    await maria.erasure.erase(patient, [recordId]);
    restore();
    await alice.createResource(allergy('Peanut'), { patient });
    if (hasOutage) {
      const device = network.clientOver(maria.keys, (url, init) =>
        (url as string).endsWith('/transactions') &&
        STATE.record.read((key) => network.state.get(key), recordId)?.erasedHeight
          ? Promise.reject(new TypeError('connection lost'))
          : network.fetchOf()(url, init),
      );
      device.vault.journal = maria.vault.journal!;
      await device.head();
    }
    expect((await maria.restarts.check())?.toRedo).toEqual([]);
    // Her doctor wrote that summary, so it is replaced now, and its erasure waits.
    const [request] = await maria.erasure.requests(patient);
    passErasureWait(network);
    await maria.erasure.erase(patient, request!.records!);
    const { hits } = await maria.records.search({
      patient,
      categories: ['emergency'],
      months: ['all'],
      keywords: SUMMARY_KEYWORD,
    });
    const summaries = resourceTexts(await maria.records.openAll(hits)).join();
    expect(['Latex', 'Peanut'].filter((word) => summaries.includes(word))).toEqual(['Peanut']);
  });

  it('leaves alert emails on that another device has turned on since the restart', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const restore = network.backUp();
    for (const isOn of [true, false]) await maria.alerts.setNotices(patient, isOn);
    restore();
    await network.client(maria.keys).alerts.setNotices(patient, true);
    expect(await maria.restarts.check()).toMatchObject({ repeated: [], toRedo: [{ kind: 'alert.consent' }] });
    expect(STATE.notices.read((key) => network.state.get(key), patient)?.isOn).toBe(true);
  });

  it('cancels an erasure again although another one was requested afterwards', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const { recordId } = await write(maria, 'unwanted');
    await maria.erasure.request(patient, 'person');
    const restore = network.backUp();
    await maria.erasure.cancel(patient);
    await maria.erasure.request(patient, [recordId]);
    restore();
    expect(await maria.restarts.check()).toMatchObject({
      repeated: [{ kind: 'erasure.cancel' }],
      toRedo: [{ kind: 'erasure.request' }],
    });
  });

  it.each(['checkpoint.set', 'team.check', 'team.link'] as const)(
    'does not ask anybody to redo %s',
    (kind) => {
      expect(journalBody(kind, {}, new Uint8Array(32))).toBeUndefined();
    },
  );

  it('lists an erasure if the entry was corrected since the restart', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const amends = await maria.createResource({ resourceType: 'Condition', code: { text: 'Gout' } });
    const restore = network.backUp();
    await maria.erasure.erase(patient, [amends.recordId]);
    restore();
    await alice.createResource(
      { resourceType: 'Condition', code: { text: 'Mild gout' } },
      { patient, amends },
    );
    expect(await maria.restarts.check()).toMatchObject({ repeated: [], toRedo: [{ kind: 'record.erase' }] });
  });

  it('withholds a new correction although the undone transaction was full', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const gout = { resourceType: 'Condition', code: { text: 'Gout' } };
    const amends = await maria.createResource(gout);
    const records = Array.from({ length: WITHHOLD_RECORDS_MAX }, (_, i) =>
      i === 0 ? amends.recordId : new Uint8Array(32).fill(i),
    );
    const restore = network.backUp();
    await maria.submit('record.withhold', { patient, records, grant: null, isWithheld: true });
    restore();
    const { recordId } = await alice.createResource(gout, { patient, amends });
    await maria.head();
    expect(STATE.mark.read((key) => network.state.get(key), patient, patient, recordId)?.mark).toBe('chosen');
  });

  it('lists a lost cover that was ended for only one of its doctors', async () => {
    const { network, maria, bob } = await openClinic();
    const patient = maria.keys.id;
    const doctors = [bob.keys.id, (await registerAndApprove(network, 'carol', 'doctor')).keys.id];
    const restore = network.backUp();
    await maria.guardians.cover({ patient, doctors, untilMs: network.timeMs + DAY_MS });
    await maria.guardians.endCover(patient, bob.keys.id);
    restore();
    expect(kindsOf((await maria.restarts.check())?.toRedo)).toEqual(['cover.create']);
  });

  it('does not list a revocation that it made again later, and has repeated', async () => {
    const { network, maria } = await openClinic();
    await maria.alerts.setNotices(maria.keys.id, true);
    const restore = network.backUp();
    for (const isOn of [false, true, false]) await maria.alerts.setNotices(maria.keys.id, isOn);
    restore();
    expect(await maria.restarts.check()).toMatchObject({ repeated: [{ kind: 'alert.consent' }], toRedo: [] });
  });

  it('does not list the lost records of an erased patient', async () => {
    const { network, maria, alice } = await openClinic();
    await makeErasable(network, maria, 'person');
    const restore = network.backUp();
    await write(alice, 'lost', maria.keys.id);
    restore();
    await maria.erasure.erasePerson(maria.keys.id);
    expect((await alice.restarts.check())?.lostRecords).toEqual([]);
  });

  it('does not list the resealing of a team’s key or a doctor’s limits', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const nurse = await registerAndApprove(network, 'nurse', 'staff');
    await createNetworkKey(network);
    const team = await createTeam(network, 'Ward', 0, [
      alice,
      nurse,
      await registerAndApprove(network, 'other', 'staff'),
    ]);
    await alice.alerts.setLimits(patient, { limits: {} });
    const restore = network.backUp();
    await alice.submit('team.remove', { team, person: nurse.keys.id });
    await alice.teams.renewKey(team);
    await maria.care.enrolDevice({
      ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, network.person('watch')),
      categories: ['vital-signs'],
      months: [NOVEMBER],
    });
    restore();
    const reports = [await alice.restarts.check(), await maria.restarts.check()];
    expect(reports.map((report) => kindsOf(report?.toRedo))).toEqual([[], ['device.enrol']]);
  });

  describe('a revocation without an answer', () => {
    /** Maria revokes a share, and her connection breaks before or after the node receives the transaction. */
    async function revokeUnanswered(moment: 'before' | 'after') {
      const clinic = await openClinic();
      const { network, maria } = clinic;
      await write(maria, 'shared');
      const grant = await share(clinic);
      const restore = network.backUp();
      const device = network.clientOver(maria.keys, async (url, init) => {
        if (!(url as string).endsWith('/transactions')) return await network.fetchOf()(url, init);
        if (moment === 'after') await network.fetchOf()(url, init);
        throw new TypeError('connection lost');
      });
      expect(await failureCode(device.sharing.revoke(grant))).toBe('unreachable');
      const isRevoked = () =>
        STATE.grant.read((key) => network.state.get(key), grant)!.revokedHeight !== null;
      return { restore, isRevoked, reopen: () => network.client(maria.keys, { vault: device.vault }) };
    }

    it('is repeated if the device has seen it in force since', async () => {
      const { restore, isRevoked, reopen } = await revokeUnanswered('after');
      await reopen().people.myself();
      restore();
      const report = await reopen().restarts.check();
      expect([kindsOf(report?.repeated), kindsOf(report?.toRedo)]).toEqual([['grant.revoke'], []]);
      expect(isRevoked()).toBe(true);
    });

    it.each(['before', 'after'] as const)(
      'is reported and not repeated if the connection broke %s it was sent, and the device never saw it in force',
      async (moment) => {
        const { restore, isRevoked, reopen } = await revokeUnanswered(moment);
        if (moment === 'before') await reopen().people.myself();
        restore();
        const report = await reopen().restarts.check();
        expect([kindsOf(report?.repeated), kindsOf(report?.toRedo)]).toEqual([[], ['grant.revoke']]);
        expect(isRevoked()).toBe(false);
        await reopen().restarts.dismiss(report!);
        expect((await reopen().restarts.check({ all: true }))?.toRedo).toEqual([]);
      },
    );
  });

  it('does not report a revocation that the ledger refused', async () => {
    const clinic = await openClinic();
    const { network } = clinic;
    const grant = await share(clinic);
    const stranger = await registerAndApprove(network, 'stranger', 'patient');
    const restore = network.backUp();
    expect(await failureCode(stranger.submit('grant.revoke', { grant }))).toBe('not-permitted');
    restore();
    expect(await stranger.restarts.check()).toMatchObject({ repeated: [], toRedo: [] });
  });

  it('notifies a user whose registration was rolled back', async () => {
    const { network } = await openClinic();
    const restore = network.backUp();
    const newcomer = await registerAndApprove(network, 'newcomer', 'patient');
    const { recordId } = await write(newcomer, 'lost');
    await newcomer.records.upload({
      patient: newcomer.keys.id,
      records: [{ ...note('part'), isUnlisted: true }],
    });
    restore();
    expect(await newcomer.restarts.check()).toMatchObject({
      lostRecords: [{ recordId }],
      toRedo: [{ kind: 'person.register' }],
    });
  });

  it('keeps a revocation that could not be sent, even when its store is full', async () => {
    const clinic = await openClinic();
    const { network } = clinic;
    const maria = network.client(clinic.maria.keys, {
      offlineStore: { ...memoryReportStore(), put: () => Promise.reject(new Error('full')) },
    });
    const grant = await share(clinic);
    const restore = network.backUp();
    await maria.sharing.revoke(grant);
    restore();
    network.tampering = { isStopped: true };
    expect(await read(maria)).toEqual([]);
    expect(await failureCode(maria.restarts.dismiss({ term: 1 }))).toBe('no-quorum');
    network.tampering = {};
    expect((await maria.restarts.check())?.repeated).toMatchObject([{ person: clinic.bob.keys.id }]);
  });

  it('resends a revocation from memory while its store does not answer', async () => {
    const clinic = await openClinic();
    const { network } = clinic;
    const fail = () => Promise.reject(new Error('blocked'));
    const maria = network.client(clinic.maria.keys, {
      offlineStore: { list: fail, put: fail, delete: fail },
    });
    const grant = await share(clinic);
    const restore = network.backUp();
    await maria.chart().revoke(grant);
    restore();
    await read(maria);
    expect(await maria.chart().shares()).toMatchObject([{ state: 'revoked' }]);
  });

  it('limits its journal by size and age, never evicts revocations for other entries, and reports truncation', async () => {
    const clinic = await openClinic();
    const { network } = clinic;
    const offlineStore = memoryReportStore();
    const maria = () => network.client(clinic.maria.keys, { offlineStore });
    await write(maria(), 'old');
    network.timeMs += 91 * DAY_MS;
    const [old] = offlineStore.boxes.keys();
    const grant = await share(clinic);
    const restore = network.backUp();
    await maria().sharing.revoke(grant);
    expect(offlineStore.boxes.has(old!)).toBe(false);
    await write(maria(), 'pushed out');
    const flood = `${[...offlineStore.boxes.keys()].at(-1)}0`;
    offlineStore.boxes.set(flood, new Uint8Array(6 * 1024 * 1024));
    const { recordId } = await write(maria(), 'listed');
    expect(offlineStore.boxes.has(flood)).toBe(false);
    restore();
    expect(await maria().restarts.check()).toMatchObject({
      isTruncated: true,
      lostRecords: [{ recordId }],
      repeated: [{ kind: 'grant.revoke' }],
    });

    await write(maria(), 'after the restart');
    offlineStore.boxes.set(`${[...offlineStore.boxes.keys()].at(-1)}0`, new Uint8Array(6 * 1024 * 1024));
    await write(maria(), 'pushes out both terms');
    expect(await maria().restarts.check()).toMatchObject({ isTruncated: true, lostRecords: [] });
    await maria().restarts.dismiss({ term: 1 });
    expect(await maria().restarts.check({ all: true })).toMatchObject({ isTruncated: false });
  });
});

describe('a lying node', () => {
  it('a node can neither fake a network restart nor bring back abandoned blocks after a real one', async () => {
    const { network, maria } = await openClinic();
    const [restore, old] = [network.backUp(), network.heads.at(-1)!];
    const { height } = await write(maria, 'a');
    // The abandoned chain stays the longer one, so that only its term shows that it is stale.
    for (let i = 0; i < 20; i++) network.commit([]);
    const [abandoned, abandonedHead] = [network.chain[height - 1]!, network.heads.at(-1)!];
    const certificate = encodeCertificate({ ...decodeCertificate(old.certificate), round: ROUNDS_PER_TERM });
    network.tampering = { head: () => ({ ...old, certificate }) };
    expect(await failureCode(maria.head())).toBe('proof-invalid');
    network.tampering = { head: () => old };
    expect(await failureCode(maria.head())).toBe('stale-head');
    expect(await maria.restarts.check()).toBeUndefined();

    restore();
    network.tampering = {};
    await write(maria, 'b');
    network.tampering = { head: () => abandonedHead, ledger: () => abandoned };
    expect(await failureCode(maria.head())).toBe('stale-head');
    await expect(maria.chain.block(height)).rejects.toMatchObject({ facts: { what: 'an abandoned block' } });
  });

  it('a client refuses to return to an earlier set of members unless it is given their fingerprint', async () => {
    const clinic = await openClinic();
    const { network, maria } = clinic;
    const [restore, members] = [network.backUp(), toHex((await maria.head()).validatorsHash)];
    await admitFifthNode(clinic, fifthNode(clinic));
    await write(maria, 'a');
    restore();
    expect(await failureCode(maria.head())).toBe('members-unconfirmed');
    const confirmed = network.client(maria.keys, { vault: maria.vault, members });
    expect((await confirmed.restarts.check())?.lostRecords).toHaveLength(1);
  });
});
