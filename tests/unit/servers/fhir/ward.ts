import {
  FhirError,
  FhirRouter,
  PatientRegistration,
  PersonAccount,
  SharedStore,
  type RegisteredPatient,
} from '#servers/fhir';
import type { OfflineStore } from '#client/sdk';
import { openClinic } from '../../sdk/support/clinic.ts';
import {
  createRouterCaller,
  responseEntries,
  type FhirFixture,
  type FhirTestResponse,
  type TestBundle,
} from './router-fixture.ts';

export interface SentResource {
  readonly resourceType: string;
  readonly id?: string;
  readonly [element: string]: unknown;
}

export const mrn = (value: string) => ({ system: 'urn:mrn', value });
export const to = (reference: string) => ({ reference });

export const person = (given: string, more = {}): SentResource => ({
  resourceType: 'Patient',
  identifier: [mrn(given)],
  name: [{ family: 'Lind', given: [given] }],
  birthDate: '2020-02-02',
  ...more,
});

export const result = (patient: string, text: string, more = {}): SentResource => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text },
  subject: to(patient),
  ...more,
});

export const postEntry = (resource: SentResource, fullUrl?: string, ifNoneExist?: string) => ({
  fullUrl,
  resource,
  request: { method: 'POST', url: resource.resourceType, ifNoneExist },
});
export const putEntry = (resource: SentResource) => ({
  resource,
  request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
});
export const entryStatuses = (answer: FhirTestResponse): number[] =>
  responseEntries(answer).map(({ response }) => Number.parseInt(response.status, 10));

/** A client that returns a refusal as a response instead of throwing, as it would over HTTP. */
export function createFhirClient(router: FhirRouter, patient?: string) {
  const call: FhirFixture['call'] = (...args) =>
    createRouterCaller(
      router,
      patient?.replace('Patient/', ''),
    )(...args).catch((error: unknown) => {
      if (!(error instanceof FhirError)) throw error;
      return { status: error.status, headers: error.headers, body: {} as TestBundle, text: error.message };
    });
  const bundle =
    (type: string) =>
    (...entry: object[]) =>
      call('POST', '', { body: { resourceType: 'Bundle', type, entry } });
  const post = (body: SentResource, headers = {}) => call('POST', body.resourceType, { body, headers });
  return {
    call,
    post,
    get: (address: string) => call('GET', address),
    put: (body: SentResource, address = `${body.resourceType}/${body.id}`) => call('PUT', address, { body }),
    total: async (address: string) => (await call('GET', address)).body.total,
    transaction: bundle('transaction'),
    batch: bundle('batch'),
    /** @returns `Type/id` */
    async create(body: SentResource): Promise<string> {
      const created = await post(body);
      if (created.status !== 201) throw new Error(`${created.status} ${created.text}`);
      return `${body.resourceType}/${created.body.id}`;
    },
  };
}

const onFailure = (error: unknown): never => {
  throw error;
};

/** A doctor's server with a registrar and a shared store. `a` and `b` refer to two patients, Ann and Ben. */
export async function openWard() {
  const clinic = await openClinic();
  const { administrators, alice, network } = clinic;
  for (const [node, [keys]] of network.administrators.entries())
    await network.client(keys, { node }).identities.publishKey();
  const letters: RegisteredPatient[] = [];
  const disk = new Map<string, Uint8Array>();
  const files: OfflineStore = {
    list: async () => disk,
    put: async (name, box) => void disk.set(name, box),
    delete: async (name) => void disk.delete(name),
  };
  const start = async (doctor = network.client(alice.keys)) => {
    const registration = new PatientRegistration({
      doctor,
      administrator: administrators[0]!,
      clientOf: (keys) => network.client(keys),
      keep: (letter) => void letters.push(letter),
    });
    const router = new FhirRouter({
      version: '1',
      account: new PersonAccount(doctor, onFailure, registration),
      shared: await SharedStore.open(files, doctor.keys),
      numberSystems: ['urn:mrn', 'urn:national'],
      notify: { pollMs: 10 },
      onFailure,
    });
    return { router, ...createFhirClient(router) };
  };
  const server = await start(alice);
  return {
    ...clinic,
    ...server,
    letters,
    disk,
    start,
    a: await server.create(person('Ann')),
    b: await server.create(person('Ben')),
  };
}

export type Ward = Awaited<ReturnType<typeof openWard>>;
