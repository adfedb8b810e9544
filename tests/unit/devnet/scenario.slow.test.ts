import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { prepareDevnet, seededInstitution } from '../../../scripts/devnet/prepare.ts';
import { accountTable, seededAccounts } from '../../../scripts/devnet/scenario/accounts.ts';
import { ScenarioCast } from '../../../scripts/devnet/scenario/cast.ts';
import { generateChart } from '../../../scripts/devnet/scenario/clinic-chart.ts';
import { generateDocuments } from '../../../scripts/devnet/scenario/clinic-documents.ts';
import { CLINIC_PEOPLE } from '../../../scripts/devnet/scenario/clinic-people.ts';
import { planClinic, requireClinicHomes, STUDIES } from '../../../scripts/devnet/scenario/clinic-plan.ts';
import { cuffMonth, wearableMonth } from '../../../scripts/devnet/scenario/clinic-wearables.ts';
import { playScenario, scenarioNamed } from '../../../scripts/devnet/scenario/scenario.ts';
import { isObject, objectsOf, textOf } from '../../../client/clinical/resource.ts';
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
const monthOf = (seed: string): UploadRecord[] =>
  wearableMonth({
    ...plan,
    seed,
    device: 'watch',
    patient: new Uint8Array(32).fill(7),
    writer: new Uint8Array(32).fill(8),
  });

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

  it('produces the same plan for the same seed and day, at any hour', () => {
    expect(planClinic(devnet(), NOW_MS + 3_600_000)).toEqual(plan);
    expect(planClinic(devnet(), NOW_MS + 24 * 3_600_000)).not.toEqual(plan);
  });

  it('has no readings in the future', () => {
    expect(plan.endMs).toBeLessThanOrEqual(NOW_MS);
    expect(plan.months).toEqual(['2026-10', '2026-11']);
  });

  it('includes February when the readings span three months', () => {
    expect(planClinic(devnet(), Date.UTC(2027, 2, 2)).months).toEqual(['2027-01', '2027-02', '2027-03']);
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
    const ids = { patient: new Uint8Array(32).fill(7), writer: new Uint8Array(32).fill(8) };
    const systolic = cuffMonth('tomasz-nowak', { ...plan, ...ids, device: 'cuff' }).map(
      ({ resource }) => JSON.parse(new TextDecoder().decode(resource)).component[0].valueQuantity.value,
    );
    expect(systolic).toHaveLength(30);
    expect(Math.min(...systolic.slice(0, 14))).toBeGreaterThan(Math.max(...systolic.slice(-10)));
    expect(monthOf('demo').flatMap(({ keywords }) => keywords)).not.toContain('loinc:8480-6');
  });

  it('leaves a gap for charging the watch, and keeps every reading within its day', () => {
    const [record] = monthOf('demo');
    const observation = JSON.parse(new TextDecoder().decode(record?.resource)) as {
      effectivePeriod: { start: string };
      valueSampledData: Parameters<typeof decodeSamples>[1];
    };
    const startMs = Date.parse(observation.effectivePeriod.start);
    const times = decodeSamples(startMs, observation.valueSampledData).map(({ timeMs }) => timeMs);
    const gaps = times.slice(1).map((time, i) => time - (times[i] ?? 0));
    expect(gaps.filter((gap) => gap >= 45 * 60_000)).toHaveLength(1);
    expect(times.every((time) => time >= plan.startMs && time < plan.startMs + 24 * 3_600_000)).toBe(true);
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
