/** Runs the jobs as an application would, using only the public package. */
import { connect, derivePersonKeys, type Backend, type PhrClient, type UploadRecord } from 'phr-mesh';
import { seededPersonRoot } from '../../../scripts/devnet/seeded-keys.ts';
import type { MeshNetwork } from './mesh-network.ts';
import type { Job, Measure } from './meter.ts';
import { assertSameRecords, CATEGORIES, history, sharedPart, type Sizes } from './workload.ts';

const SLOW = { timeoutMs: 300_000 };
/** The number of unmeasured first writes, which create the patient's keys. */
const FIRST_WRITES = 10;
/** The number of records per call in `phr import` and in the dashboard. */
const BATCH_RECORDS = 256;

interface Person {
  readonly id: Uint8Array;
  readonly client: PhrClient;
  newDevice(): Promise<PhrClient>;
}

export class MeshJobs {
  readonly #network: MeshNetwork;
  readonly #backend: Backend;

  constructor(network: MeshNetwork, backend: Backend) {
    this.#network = network;
    this.#backend = backend;
  }

  async run(jobs: readonly Job[], sizes: Sizes, measure: Measure): Promise<void> {
    const records = history(sizes.records);
    const doctor = await this.#register('doctor', 'north');
    if (jobs.includes('write')) await write(await this.#patientOf(doctor), sizes.writes, measure);
    if (jobs.some((job) => job === 'import' || job === 'delegate' || job.startsWith('open'))) {
      const remoteDoctor = await this.#register('doctor', 'south');
      const patient = await this.#patientOf(doctor, remoteDoctor);
      await measure('import', records.length, () => importAll(patient, records, records.length));
      for (const [job, reader] of [
        ['open', doctor],
        ['open-remote', remoteDoctor],
      ] as const) {
        if (jobs.includes(job))
          assertSameRecords(
            await measure(job, records.length, () => openAll(reader, patient, records.length)),
            records,
          );
      }
      if (jobs.includes('delegate'))
        await share(
          patient,
          await this.#register('doctor', 'east'),
          sharedPart(records, sizes.shared),
          measure,
        );
    }
    if (jobs.includes('import-batched')) {
      const patient = await this.#patientOf(doctor);
      await measure('import-batched', records.length, () => importAll(patient, records, BATCH_RECORDS));
    }
    if (jobs.includes('import-pages')) {
      // Loaded on demand, so that the browser driver does not inflate the heap of the other jobs.
      const { importInBrowser } = await import('./browser-import.ts');
      await importInBrowser(this.#network, (await this.#patientOf(doctor)).client, records, measure);
    }
  }

  async #connect(home: string, root: Uint8Array): Promise<Person> {
    const { plan, genesis, traffic, rttMs } = this.#network;
    const node = plan.nodes.find(({ name }) => name === home)?.apiUrl ?? '';
    const keys = derivePersonKeys(this.#backend, root);
    const newDevice = () =>
      connect({ node, genesis, backend: this.#backend, keys, fetch: traffic.fetch(rttMs) }, SLOW);
    return { id: keys.id, client: await newDevice(), newDevice };
  }

  async #administrator(home: string, which: number): Promise<PhrClient> {
    return (await this.#connect(home, seededPersonRoot(this.#network.plan.seed, `${home}-admin-${which}`)))
      .client;
  }

  async #register(role: 'doctor' | 'patient', home: string): Promise<Person> {
    const person = await this.#connect(home, this.#backend.random(32));
    await person.client.people.register({ role, home: person.client.nodeId }, SLOW);
    for (const which of [1, 2]) {
      const { people } = await this.#administrator(home, which);
      if ((await people.approve(person.id, SLOW)).remaining === 0) break;
    }
    return person;
  }

  async #patientOf(...doctors: Person[]): Promise<Person> {
    const patient = await this.#register('patient', 'north');
    const { care } = await this.#administrator('north', 1);
    for (const { id } of doctors) {
      await care.assign(patient.id, id, SLOW);
      await patient.client.care.acceptAssignment(id, SLOW);
    }
    return patient;
  }
}

async function write({ id: patient, client }: Person, count: number, measure: Measure): Promise<void> {
  const records = history(FIRST_WRITES + count);
  const writeEach = async (some: readonly UploadRecord[]): Promise<void> => {
    for (const record of some) await client.records.upload({ patient, records: [record] }, SLOW);
  };
  await writeEach(records.slice(0, FIRST_WRITES));
  await measure('write', count, () => writeEach(records.slice(FIRST_WRITES)));
}

async function importAll(
  { id: patient, client }: Person,
  all: readonly UploadRecord[],
  batch: number,
): Promise<void> {
  for (let at = 0; at < all.length; at += batch) {
    const records = all.slice(at, at + batch);
    const { uploaded } = await client.records.uploadOnce({ patient, records }, SLOW);
    if (uploaded.length !== records.length) throw new Error('some records were not imported');
  }
}

async function openAll(reader: Person, { id: patient }: Person, limit: number) {
  const { records } = await reader.newDevice();
  const { hits } = await records.search({ patient, categories: CATEGORIES, keywords: '*', limit }, SLOW);
  return await records.openAll(hits, SLOW);
}

async function share(
  patient: Person,
  delegate: Person,
  { months, granted }: ReturnType<typeof sharedPart>,
  measure: Measure,
): Promise<void> {
  const { grant } = await patient.client.sharing.grant(
    {
      patient: patient.id,
      delegate: delegate.id,
      categories: ['vital-signs'],
      months,
      purpose: 'TREAT',
      expiresAtMs: Date.now() + 86_400_000,
    },
    SLOW,
  );
  const { records } = await measure('delegate', granted.length, async () => {
    const { sharing } = await delegate.newDevice();
    const { hits } = await sharing.search({ grant, keywords: '*' }, SLOW);
    return await sharing.openShared({ grant, hits }, SLOW);
  });
  assertSameRecords(records, granted);
}
