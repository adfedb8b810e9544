import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { prepareDevnet, seededInstitution } from '../../../scripts/devnet/prepare.ts';
import { accountTable, sampleAccounts, seededAccounts } from '../../../scripts/devnet/scenario/accounts.ts';
import { ScenarioCast } from '../../../scripts/devnet/scenario/cast.ts';
import { generateChart } from '../../../scripts/devnet/scenario/clinic-chart.ts';
import { generateDocuments } from '../../../scripts/devnet/scenario/clinic-documents.ts';
import { CLINIC_PEOPLE } from '../../../scripts/devnet/scenario/clinic-people.ts';
import { planClinic, requireClinicHomes, STUDIES } from '../../../scripts/devnet/scenario/clinic-plan.ts';
import { deviceRecords, fastPulseRecords } from '../../../scripts/devnet/scenario/clinic-wearables.ts';
import { playScenario, scenarioNamed } from '../../../scripts/devnet/scenario/scenario.ts';
import { isObject, objectsOf, textOf } from '../../../client/clinical/resource.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { decodeSamples } from '#client/clinical';
import type { UploadRecord } from '#client/sdk';

const NOW_MS = Date.UTC(2026, 10, 22, 13, 5);
const devnet = (seed = 'demo', nodes = 4) => planDevnet({ seed, nodes, basePort: 9000 });
const plan = planClinic(devnet(), NOW_MS);
const patients = CLINIC_PEOPLE.filter(({ role, outcome }) => role === 'patient' && outcome === 'active');
const digestOf = (records: readonly UploadRecord[]): string => {
  const hash = createHash('sha256');
  for (const { resource, category, month, keywords } of records)
    hash.update(resource).update(`${category}/${month}/${keywords.join()}`);
  return hash.digest('hex');
};
const charts = (seed: string): string[] =>
  patients.map((person) => digestOf(generateChart(person, { seed, endMs: plan.endMs })));
const IDS = { patient: new Uint8Array(32).fill(7), writer: new Uint8Array(32).fill(8) };
const deviceNamed = (name: string) => plan.wearables.find(({ device }) => device === name)!;
const monthOf = (seed: string, name = 'grace-okafor-wearable'): UploadRecord[] =>
  deviceRecords(deviceNamed(name), { ...plan, ...IDS, seed }, 30);
const resourceOf = ({ resource }: UploadRecord) => JSON.parse(new TextDecoder().decode(resource));

function timesOf(record: UploadRecord): number[] {
  const { effectiveDateTime, effectivePeriod, valueSampledData } = resourceOf(record);
  return effectivePeriod === undefined
    ? [Date.parse(effectiveDateTime)]
    : decodeSamples(Date.parse(effectivePeriod.start), valueSampledData).map(({ timeMs }) => timeMs);
}

describe('the scenario clinic', () => {
  it('has 8 patients, 5 doctors, 2 researchers in 2 studies, and an auditor', () => {
    const count = (role: string) =>
      CLINIC_PEOPLE.filter((one) => one.role === role && one.outcome === 'active').length;
    expect([count('patient'), count('doctor'), count('researcher'), count('auditor')]).toEqual([8, 5, 2, 1]);
    const purposes = new Set(plan.invitations.map(({ study }) => study));
    expect(purposes.size).toBe(Object.keys(STUDIES).length);
    for (const outcome of ['pending', 'half', 'refused', 'suspended'])
      expect(
        CLINIC_PEOPLE.some((one) => one.outcome === outcome),
        outcome,
      ).toBe(true);
  });

  it('produces the same plan for the same seed and day, apart from its time', () => {
    expect(planClinic(devnet(), NOW_MS + HOUR_MS)).toEqual({ ...plan, nowMs: NOW_MS + HOUR_MS });
    expect(planClinic(devnet(), NOW_MS + 24 * 3_600_000)).not.toEqual(plan);
  });

  it('gives Alice the first button, and the three richest charts', () => {
    expect(sampleAccounts(devnet())[0]).toMatchObject({ name: 'alice-berg', suggestion: 'storage' });
    const hers = plan.assignments.filter(
      ({ doctor, state }) => doctor === 'alice-berg' && state === 'active',
    );
    expect(hers.map(({ patient }) => patient)).toEqual(['ove-lindqvist', 'tomasz-nowak', 'mei-tanaka']);
  });

  it('includes February when the readings span three months', () => {
    expect(planClinic(devnet(), Date.UTC(2027, 2, 1)).months).toEqual(['2027-01', '2027-02', '2027-03']);
  });

  it('refers only to people in the scenario, and makes nobody their own doctor or delegate', () => {
    const known = new Set([...plan.people, ...plan.administrators].map(({ account }) => account));
    const named = [
      ...plan.assignments.flatMap(({ patient, doctor }) => [patient, doctor]),
      ...plan.grants.flatMap(({ patient, issuer, delegate }) => [patient, issuer, delegate]),
      ...plan.requests.flatMap(({ patient, from, to }) => [patient, from, to]),
      ...plan.emergencies.flatMap(({ patient, doctor, countersignedBy }) => [
        patient,
        doctor,
        countersignedBy,
      ]),
      ...plan.wearables.map(({ patient }) => patient),
      ...plan.moves.map(({ patient }) => patient),
      ...plan.guardianships.flatMap(({ patient, guardian }) => [patient, guardian]),
      ...[...plan.documents, ...plan.messages].flatMap(({ patient, doctor }) => [patient, doctor]),
    ];
    expect(named.filter((name) => !known.has(name))).toEqual([]);
    expect(plan.grants.filter(({ issuer, delegate }) => issuer === delegate)).toEqual([]);
    expect(plan.guardianships.filter(({ patient, guardian }) => patient === guardian)).toEqual([]);
    expect(new Set([...plan.people, ...plan.administrators].map(({ account }) => account)).size).toBe(
      plan.people.length + plan.administrators.length,
    );
  });

  it('lets patients move only to other institutions', () => {
    const homes = new Set(plan.administrators.map(({ home }) => home));
    for (const { patient, to } of plan.moves) {
      const from = plan.people.find(({ account }) => account === patient);
      expect([from?.role, from?.outcome, from?.home === to, homes.has(to)]).toEqual([
        'patient',
        'active',
        false,
        true,
      ]);
    }
  });

  it("every document and grant comes from the patient or the patient's doctor in charge", () => {
    const inCharge = (patient: string, who: string): boolean =>
      patient === who ||
      plan.assignments.some((one) => one.patient === patient && one.doctor === who && one.state === 'active');
    expect(plan.grants.filter(({ patient, issuer }) => !inCharge(patient, issuer))).toEqual([]);
    expect(plan.documents.filter(({ patient, doctor }) => !inCharge(patient, doctor))).toEqual([]);
    expect(plan.requests.filter(({ patient, to }) => !inCharge(patient, to))).toEqual([]);
  });

  it('refuses a network that lacks one of the four institutions, and an unknown scenario', () => {
    expect(() => requireClinicHomes(devnet('demo', 3))).toThrow(/use --nodes 4/);
    expect(() => scenarioNamed('load')).toThrow(/empty or clinic/);
    expect(scenarioNamed(undefined)).toBe('empty');
  });
});

describe('charts', () => {
  it('are identical for the same seed, and generated charts differ between seeds', () => {
    expect(charts('demo')).toEqual(charts('demo'));
    const [one, other] = [charts('demo'), charts('other')];
    const drawn = patients.flatMap(({ account }, i) => (one[i] === other[i] ? [] : [account]));
    expect(drawn).toHaveLength(6);
  });

  it('gives every patient a Patient resource with name and birth date, and entries in several categories', () => {
    for (const person of patients) {
      const records = generateChart(person, plan);
      const resources = records.map(({ resource }): unknown =>
        JSON.parse(new TextDecoder().decode(resource)),
      );
      const [patient] = resources.filter((one) => isObject(one) && one['resourceType'] === 'Patient');
      const [name] = objectsOf(isObject(patient) ? patient['name'] : undefined);
      expect(textOf(name?.['family']), person.account).toBe(person.family);
      expect(isObject(patient) && patient['birthDate'], person.account).toBe(person.birthDate);
      expect(new Set(records.map(({ category }) => category)).size, person.account).toBeGreaterThan(3);
    }
  });

  it('denies no diagnosis or medication in a letter about a Synthea patient', () => {
    const person = patients.find(({ account }) => account === 'luna-mccullough')!;
    const letter = { patient: person.account, doctor: 'farid-rahman', kind: 'letter' } as const;
    const [, binary] = generateDocuments({ ...letter, person, plan });
    const { data } = JSON.parse(new TextDecoder().decode(binary?.resource)) as { data: string };
    expect(atob(data)).not.toContain('none known');
  });

  it('includes documents that a viewer can open: a PDF with valid cross-references, and a PNG', () => {
    const [ove] = patients.filter(({ account }) => account === 'ove-lindqvist');
    if (ove === undefined) throw new Error('nobody');
    const bytesOf = (kind: 'letter' | 'ecg'): Buffer => {
      const [, binary] = generateDocuments({
        patient: ove.account,
        doctor: 'alice-berg',
        kind,
        person: ove,
        plan,
      });
      const { data } = JSON.parse(new TextDecoder().decode(binary?.resource)) as { data: string };
      return Buffer.from(data, 'base64');
    };
    const pdf = bytesOf('letter').toString('latin1');
    const table = Number(/startxref\n(\d+)\n/.exec(pdf)?.[1]);
    expect(pdf.slice(table, table + 4)).toBe('xref');
    const offsets = [...pdf.slice(table).matchAll(/^(\d{10}) 00000 n /gm)].map(([, at]) => Number(at));
    expect(offsets.map((at, i) => pdf.startsWith(`${i + 1} 0 obj`, at))).toEqual([
      true,
      true,
      true,
      true,
      true,
    ]);
    expect(bytesOf('ecg').subarray(1, 4).toString('latin1')).toBe('PNG');
  });
});

describe('wearables', () => {
  it('generates identical data for the same seed, with one resource per day and vital sign', () => {
    const records = monthOf('demo');
    expect(records).toHaveLength(30 * 3);
    expect(digestOf(monthOf('demo'))).toBe(digestOf(records));
    expect(digestOf(monthOf('other'))).not.toBe(digestOf(records));
    expect(new Set(records.map(({ nonce }) => Buffer.from(nonce ?? []).toString('hex'))).size).toBe(90);
  });

  it('takes blood pressures with a cuff, and lowers them after a new medicine', () => {
    const systolic = monthOf('demo', 'tomasz-nowak-cuff').map(
      (record) => resourceOf(record).component[0].valueQuantity.value,
    );
    expect(systolic).toHaveLength(30);
    expect(Math.min(...systolic.slice(0, 13))).toBeGreaterThan(Math.max(...systolic.slice(-10)));
    expect(monthOf('demo').flatMap(({ keywords }) => keywords)).not.toContain('loinc:8480-6');
  });

  it.each(['grace-okafor-wearable', 'tomasz-nowak-cuff'])(
    '%s sends only what is new after a restart',
    (name) => {
      const later = { ...plan, ...IDS, nowMs: NOW_MS + 26 * HOUR_MS };
      const before = deviceRecords(deviceNamed(name), { ...plan, ...IDS }, 1);
      const after = deviceRecords(deviceNamed(name), { ...later, sinceMs: NOW_MS }, 3);
      const whole = deviceRecords(deviceNamed(name), later, 3).flatMap(timesOf);
      expect(after.flatMap(timesOf)).toEqual(whole.filter((timeMs) => timeMs > NOW_MS));
      const nonces = [...before, ...after].map(({ nonce }) => String(nonce));
      expect(new Set(nonces).size).toBe(nonces.length);
    },
  );

  it('leaves a gap for charging the watch, and keeps every reading within its day', () => {
    const times = timesOf(monthOf('demo')[0]!);
    const gaps = times.slice(1).map((time, i) => time - (times[i] ?? 0));
    expect(gaps.filter((gap) => gap >= 45 * 60_000)).toHaveLength(1);
    expect(new Set(times.map((time) => Math.floor(time / DAY_MS))).size).toBe(1);
  });

  // The watches charge between 06:00 and 08:00, and the fast pulses take two hours.
  it.each([
    '2026-11-22T01:00Z',
    '2026-11-22T23:00Z',
    '2026-11-22T07:00Z',
    '2026-12-01T00:00Z',
    '2026-12-01T00:07Z',
  ])('sends until a start at %s, apart from the silent device', (time) => {
    const now = planClinic(devnet(), Date.parse(time));
    for (const planned of now.wearables) {
      const source = { ...now, ...IDS };
      const records = [
        ...deviceRecords(planned, source, 4),
        ...(planned.hasFastPulse ? fastPulseRecords(planned, source) : []),
      ];
      expect(now.months).toEqual(expect.arrayContaining(records.map(({ month }) => month)));
      const untilMs = now.nowMs - (planned.silentDays ?? 0) * DAY_MS;
      const signs = Map.groupBy(records, (record) => resourceOf(record).code.coding[0].code);
      expect(signs.size).toBe(planned.kind === 'cuff' ? 1 : 3);
      for (const own of signs.values()) {
        const times = own.flatMap(timesOf);
        const gaps = [...times.slice(1), untilMs].map((timeMs, i) => timeMs - times[i]!);
        const [lastMs, longestMs] =
          planned.kind === 'cuff' ? [26 * HOUR_MS, 26 * HOUR_MS] : [5 * MINUTE_MS, HOUR_MS];
        expect(gaps.at(-1), planned.device).toBeGreaterThanOrEqual(0);
        expect(gaps.at(-1), planned.device).toBeLessThanOrEqual(lastMs);
        expect(
          gaps.slice(0, -1).filter((gap) => gap < 5 * MINUTE_MS || gap > longestMs),
          planned.device,
        ).toEqual([]);
      }
    }
  });
});

describe('accounts', () => {
  it('lists only administrators for an empty network, and every dashboard user for the clinic', () => {
    expect(new Set(seededAccounts(devnet(), 'empty').map(({ role }) => role))).toEqual(
      new Set(['administrator']),
    );
    const accounts = seededAccounts(devnet(), 'clinic');
    expect(accounts).toHaveLength(CLINIC_PEOPLE.length + 8);
    expect(accounts.every(({ url, passphrase }) => url.startsWith('http://') && passphrase.length > 12)).toBe(
      true,
    );
    expect(new Set(accounts.map(({ passphrase }) => passphrase)).size).toBe(accounts.length);
    for (const { name, passphrase } of accounts)
      expect(accountTable(accounts)).toMatch(new RegExp(`^${name} .* ${passphrase} +http`, 'm'));
  });
});

describe('playing a scenario', () => {
  const grown = planDevnet({ seed: 'demo', nodes: 2, founders: 1, basePort: 9000 });
  let dataDir: string;
  beforeAll(async () => {
    dataDir = mkdtempSync(join(tmpdir(), 'phr-scenario-'));
    await prepareDevnet(dataDir, grown);
  });
  afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

  it('names its own folder when it advises --fresh', async () => {
    const lines: string[] = [];
    const io = { out: (text: string) => void lines.push(text), signal: AbortSignal.abort() };
    await expect(playScenario('empty', { dataDir, plan: grown, io, nowMs: NOW_MS })).rejects.toThrow(
      'aborted',
    );
    expect(lines.at(-1)).toContain(`--fresh --data "${dataDir}"`);
  });

  it('includes an institution that joined after the genesis', async () => {
    const cast = new ScenarioCast(dataDir, grown);
    await cast.begin('east-admin-1', 'east');
    expect(() => cast.client('east-admin-1')).not.toThrow();
    for (const node of grown.nodes)
      expect(cast.nodeId(node.name)).toEqual((await seededInstitution(grown.seed, node)).id);
  });
});
