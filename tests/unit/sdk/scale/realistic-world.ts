/**
 * Builds patients and doctors with realistic amounts of data on the in-memory network. Every patient has an
 * account, and `gp` is her named doctor. A ward patient has two hospital stays a year. Each stay adds ten new
 * writers, 100 records and one key generation, so ten years produce 2,000 records, 200 writers and 20
 * generations.
 */
import { createNativeBackend } from '#crypto/native';
import { RULES_KNOWN } from '#consensus/ledger';
import { emptyProfile, type PhrClient, type UploadRecord } from '#client/sdk';
import { registerAndApprove } from '../support/clinic.ts';
import { FakeNetwork, type Founding } from '../support/fake-network.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { administratorsAt, createTeam, DAY_MS, wait } from '../support/region.ts';
import { DirectWriter } from './direct-writer.ts';
import { useNetworkDate } from './network-date.ts';
import { stayRecord } from './stay-records.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

export const STAYS_A_YEAR = 2;
export const STAY_INTERVAL_MS = 182 * DAY_MS;
export const VISITS = 30;
export const VISIT_INTERVAL_MS = 40 * DAY_MS;
export const ALLERGEN = 'Penicillin';
export const FAMILY_NAME = 'Lindqvist';
const WRITERS_A_STAY = 10;
const RECORDS_A_WRITER = 10;
const RECORDS_AN_UPLOAD = 2;
const RECORDS_A_VISIT = 5;

export const CLINICIANS = {
  gp: { role: 'doctor', node: 0 },
  partner: { role: 'doctor', node: 0 },
  consultant: { role: 'doctor', node: 1 },
  nurse: { role: 'staff', node: 1 },
  colleague: { role: 'doctor', node: 2 },
  rescuer: { role: 'doctor', node: 3 },
} as const;
export type Clinician = keyof typeof CLINICIANS;

export interface RealisticWorld {
  readonly network: FakeNetwork;
  /** The team of `consultant` and `nurse`. */
  readonly ward: Uint8Array;
  readonly patients: readonly Uint8Array[];
}

/** Builds a ward whose patients are all in their last stay. The same staff write for all of them. */
export async function buildWard(
  size: { readonly patients: number; readonly years: number },
  founding: Founding = {},
  recordOf = stayRecord,
): Promise<RealisticWorld> {
  const { network, ward, register } = await openInstitutions(founding);
  using _ = useNetworkDate(network);
  const charts: { patient: Uint8Array; card: string }[] = [];
  for (let i = 0; i < size.patients; i += 1) {
    const client = await register(i);
    const patient = client.keys.id;
    await client.createResource({ resourceType: 'AllergyIntolerance', code: { text: ALLERGEN } });
    charts.push({ patient, card: (await client.cards.issue(patient)).card });
    await client.emergencies.allow(patient);
  }
  const patients = charts.map(({ patient }) => patient);
  const lead = clientOf(network, 'consultant');
  let staff: PhrClient[] = [];
  for (let stay = 0; stay < size.years * STAYS_A_YEAR; stay += 1) {
    if (stay > 0) {
      for (const patient of patients) await lead.carePeriods.end(patient, ward);
      // Remove the ten writers without renewing the team key. It is renewed once, when their successors join.
      for (const { keys } of staff) await lead.submit('team.remove', { team: ward, person: keys.id });
      wait(network, STAY_INTERVAL_MS);
    }
    staff = [];
    for (let i = 0; i < WRITERS_A_STAY; i += 1)
      staff.push(await registerAndApprove(network, `staff ${stay} ${i}`, 'staff', 1));
    await addWithoutJobs(
      lead,
      ward,
      staff.map(({ keys }) => keys.id),
    );
    for (const { card } of charts) await lead.carePeriods.admit({ card, team: ward });
    for (const [i, { keys }] of staff.entries()) {
      const first = (stay * WRITERS_A_STAY + i) * RECORDS_A_WRITER;
      await writeShift(new DirectWriter(network, keys, lead), patients, first, recordOf);
    }
    network.requests.length = 0;
  }
  const gp = clientOf(network, 'gp');
  for (const patient of patients) await gp.emergencies.refresh(patient);
  return { network, ward, patients };
}

/** One patient with an ordinary chart: an allergy, and 150 records that `gp` wrote at 30 visits. */
export async function buildOrdinaryChart(founding: Founding = {}): Promise<RealisticWorld> {
  const { network, ward, register } = await openInstitutions(founding);
  using _ = useNetworkDate(network);
  const [owner, gp] = [await register(0), clientOf(network, 'gp')];
  const patient = owner.keys.id;
  await owner.createResource({ resourceType: 'AllergyIntolerance', code: { text: ALLERGEN } });
  await owner.emergencies.allow(patient);
  for (let visit = 0; visit < VISITS; visit += 1) {
    wait(network, VISIT_INTERVAL_MS);
    const records = Array.from({ length: RECORDS_A_VISIT }, (_record, i) =>
      stayRecord(patient, RECORDS_A_VISIT * visit + i, Date.now()),
    );
    await gp.records.upload({ patient, records }, { summary: 'later' });
  }
  await gp.emergencies.refresh(patient);
  return { network, ward, patients: [patient] };
}

/** A practice whose patients have a name and a reading each, all from a month ago. */
export async function buildPractice(size: { readonly patients: number }): Promise<RealisticWorld> {
  const { network, ward, register } = await openInstitutions({});
  using _ = useNetworkDate(network);
  const patients: Uint8Array[] = [];
  for (let i = 0; i < size.patients; i += 1) {
    const client = await register(i);
    const patient = client.keys.id;
    await client.records.upload({ patient, records: [stayRecord(patient, 0, network.timeMs)] });
    patients.push(patient);
    network.requests.length = 0;
  }
  wait(network, 30 * DAY_MS);
  return { network, ward, patients };
}

export const clientOf = (network: FakeNetwork, name: Clinician): PhrClient =>
  network.client(network.person(name), { node: CLINICIANS[name].node });

async function writeShift(
  writer: DirectWriter,
  patients: readonly Uint8Array[],
  first: number,
  recordOf: typeof stayRecord,
): Promise<void> {
  for (let n = first; n < first + RECORDS_A_WRITER; n += RECORDS_AN_UPLOAD) {
    const recordsOf = (patient: Uint8Array): UploadRecord[] =>
      Array.from({ length: RECORDS_AN_UPLOAD }, (_, i) => recordOf(patient, n + i, Date.now()));
    await writer.write(patients.map((patient) => ({ patient, records: recordsOf(patient) })));
  }
}

export async function openInstitutions(founding: Founding) {
  const native = await createNativeBackend();
  // Skip signature verification, because every signature is created here. Code that loads the saved world
  // verifies as usual.
  const backend = { ...native, signatures: { ...native.signatures, verify: () => true } };
  const network = new FakeNetwork(backend, 4, RULES_KNOWN, founding);
  using _ = useNetworkDate(network);
  await createNetworkKey(network);
  for (const [name, { role, node }] of Object.entries(CLINICIANS))
    await registerAndApprove(network, name, role, node);
  const team = (name: string, ...members: [Clinician, Clinician]): Promise<Uint8Array> =>
    createTeam(
      network,
      name,
      CLINICIANS[members[0]].node,
      members.map((member) => clientOf(network, member)),
    );
  await team('Practice', 'gp', 'partner');
  const ward = await team('Ward', 'consultant', 'nurse');
  const [[administrator], gp] = [administratorsAt(network, 0), network.person('gp').id];
  const register = async (number: number): Promise<PhrClient> => {
    const client = network.client(network.person(`patient ${number}`));
    const name = { family: `${FAMILY_NAME}${number}`, given: 'Marta' };
    const profile = { ...emptyProfile, ...name, birthDate: '1950-04-12' };
    await client.people.register({ role: 'patient', home: network.nodes[0]!.id, profile });
    await administrator.people.approve(client.keys.id);
    await administrator.care.assign(client.keys.id, gp);
    await client.care.acceptAssignment(gp, { writeName: true });
    return client;
  };
  return { network, ward, register };
}
