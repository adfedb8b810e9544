import { loadavg } from 'node:os';
import { toHex, utf8 } from '#crypto';
import type { KeyringCache, PhrClient, UploadRecord } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { doctorCalls } from '../../../dashboard/app/worker/doctor/calls.ts';
import type { DoctorHome } from '../../../dashboard/app/worker/doctor/home.ts';
import { patientCalls } from '../../../dashboard/app/worker/patient/calls.ts';
import { openClinic } from '../../unit/sdk/support/clinic.ts';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { benchWorkerContext, browserLikeClient } from './worker-context.ts';

/**
 * The first page of a doctor's day on a device that has kept nothing, and on one that keeps her keyrings, in one process
 * without a network:
 *
 *   node tests/bench/dashboard/doctor-home-page.ts [patients, default 200] [records of each, default 100] [unnamed]
 *
 * `unnamed`: of patients whose record has no name for who they are, as one that was only imported: then all of it is read.
 * It computes as a browser does: until it says who waits, and until the list is there. Times are of the processor, node and client together.
 */
const PATIENTS = Number(process.argv[2] ?? 200);
const RECORDS = Number(process.argv[3] ?? 100);
const IS_UNNAMED = process.argv[4] === 'unnamed';
const NEW_RECORDS = 8;
const WORDS_EACH = 18;
const DAY_MS = 24 * 3_600_000;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

function records(count: number, month: string, seed: number): UploadRecord[] {
  return Array.from({ length: count }, (_, i) => ({
    resource: utf8(`{"resourceType":"Observation","id":"${seed}-${i}"}`),
    category: CATEGORIES[i % 10] ?? 'other',
    month,
    keywords: Array.from({ length: WORDS_EACH }, (__, word) => `word${(i * 7 + word) % 400}`),
  }));
}

/** Each lets the doctor in when she has her record already, as somebody does who changes the doctor. */
async function settle(network: FakeNetwork, administrators: readonly PhrClient[], doctor: PhrClient) {
  const patients: PhrClient[] = [];
  for (let i = 0; i < PATIENTS; i += 1) {
    const client = network.client(network.person(`patient ${i}`));
    const profile = { family: `Family${i}`, given: 'Ada', birthDate: '1950-01-01', number: `${i}` };
    const rest = { sex: 'female', speciality: '', contact: '', message: '' } as const;
    const [home] = network.nodes;
    if (home === undefined) throw new Error('no node');
    await client.people.register({ role: 'patient', home: home.id, profile: { ...profile, ...rest } });
    for (const administrator of administrators) {
      const { remaining } = await administrator.people.approve(client.keys.id);
      if (remaining === 0) break;
    }
    const patient = client.keys.id;
    await client.records.upload({ patient, records: records(RECORDS, '2026-10', i) });
    await administrators[0]?.care.assign(patient, doctor.keys.id);
    if (IS_UNNAMED) {
      const bytes = utf8(`{"resourceType":"Patient","name":[{"family":"${profile.family}"}]}`);
      const record = { resource: bytes, category: 'demographics', month: 'all', keywords: ['type:Patient'] };
      await client.records.upload({ patient, records: [record] });
      await client.care.acceptAssignment(doctor.keys.id);
    } else
      await patientCalls['patient.accept-doctor'](benchWorkerContext(client), {
        doctor: toHex(doctor.keys.id),
      });
    patients.push(client);
  }
  return patients;
}

const { network, alice, administrators } = await openClinic();
// The pages ask the machine what day it is.
Date.now = () => network.timeMs;
const patients = await settle(network, administrators, alice);
network.timeMs += 90 * DAY_MS;
const month = new Date(network.timeMs).toISOString().slice(0, 7);
for (const [i, { records: own, keys }] of patients.entries())
  await own.upload({ patient: keys.id, records: records(NEW_RECORDS, month, PATIENTS + i) });

/** What a browser keeps, with the cost of sealing it left out. */
const kept = new Map<string, Uint8Array>();
const keptKeyrings: KeyringCache = {
  get: (name) => Promise.resolve(kept.get(name)),
  keep: (name, contents) => Promise.resolve(void kept.set(name, contents)),
};

async function visit(what: string): Promise<void> {
  const { client, spent } = browserLikeClient(network, 'alice', {
    keptKeyrings: () => Promise.resolve(keptKeyrings),
  });
  await client.signIn();
  const [startMs, start] = [performance.now(), process.cpuUsage()];
  const figures = (): string => {
    const { user, system } = process.cpuUsage(start);
    return `${((user + system) / 1e6).toFixed(1)} s (wall ${((performance.now() - startMs) / 1000).toFixed(1)}), ${(spent.bytes / 1e6).toFixed(1)} MB in ${spent.requests} requests`;
  };
  const parts: string[] = [];
  const context = {
    ...benchWorkerContext(client),
    part: (view: unknown): void => {
      const isLater = (view as DoctorHome).work !== null;
      if (parts.length === Number(isLater)) parts.push(figures());
    },
  };
  const { work } = await doctorCalls['doctor.home'](context);
  const named = work?.filter(({ person, fresh }) => person.name !== '' && fresh === NEW_RECORDS) ?? [];
  if (named.length !== PATIENTS) throw new Error(`${named.length} of ${PATIENTS} are named`);
  print(
    `${what}, ${PATIENTS} patients, ${RECORDS + NEW_RECORDS} records each: who waits after ${parts[0]}; a list after ${parts[1]}; the names and the news of all after ${figures()}; load ${(loadavg()[0] ?? 0).toFixed(1)}`,
  );
}

await visit('home of a doctor on a new device');
await visit('the same in a later visit');
process.exit(0);
