import { beforeAll, expect, it, vi } from 'vitest';
import { sha256, toHex } from '#crypto';
import { stateKeys } from '#consensus/ledger';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { auditorCalls } from '../../../../dashboard/app/worker/auditor/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { NETWORK_START_MS, type FakeNetwork } from '../../sdk/support/fake-network.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { growList } from '../../sdk/scale/long-lists.ts';

const BLOCKS = 2_000;
const FIRST = { limit: 50 };
const EVERYTHING = { groups: [], concerning: '', institution: '', fromMs: null, toMs: null };

/** A page, its user and institution, and the maximum number of node requests it may make. */
interface Page {
  readonly who: string;
  readonly home: number;
  readonly requestsMax: number;
  readonly kilobytesMax: number;
  readonly open: (context: WorkerContext) => Promise<unknown>;
}

const PAGES: Readonly<Record<string, Page>> = {
  'patient: requests': {
    who: 'maria',
    home: 0,
    requestsMax: 8,
    kilobytesMax: 90,
    open: (context) => patientCalls['patient.listPatientRequests'](context, { limit: 50 }),
  },
  'patient: whom to share with': {
    who: 'maria',
    home: 0,
    requestsMax: 5,
    kilobytesMax: 20,
    open: (context) => patientCalls['patient.listShareRecipients'](context),
  },
  'doctor: home': {
    who: 'bob',
    home: 1,
    requestsMax: 18,
    kilobytesMax: 220,
    open: (context) => doctorCalls['doctor.getDoctorHome'](context),
  },
  'doctor: emergencies': {
    who: 'bob',
    home: 1,
    requestsMax: 14,
    kilobytesMax: 120,
    open: (context) => doctorCalls['doctor.listDoctorEmergencies'](context, FIRST),
  },
  'administrator: home': {
    who: 'administrator 1 0',
    home: 1,
    requestsMax: 22,
    kilobytesMax: 240,
    open: (context) => administratorCalls['administrator.getAdministratorHome'](context),
  },
  'administrator: people': {
    who: 'administrator 1 0',
    home: 1,
    requestsMax: 8,
    kilobytesMax: 25,
    open: (context) => administratorCalls['administrator.listPeople'](context, { role: '', limit: 50 }),
  },
  'administrator: applications': {
    who: 'administrator 1 0',
    home: 1,
    requestsMax: 4,
    kilobytesMax: 10,
    open: (context) => administratorCalls['administrator.listApplications'](context),
  },
  'administrator: emergencies': {
    who: 'administrator 1 0',
    home: 1,
    requestsMax: 12,
    kilobytesMax: 120,
    open: (context) => administratorCalls['administrator.listEmergencies'](context, FIRST),
  },
  'auditor: events': {
    who: 'ada',
    home: 0,
    requestsMax: 40,
    kilobytesMax: 150,
    open: (context) => auditorCalls['auditor.getEventPage'](context, { filter: EVERYTHING, shown: 50 }),
  },
  'auditor: emergencies': {
    who: 'ada',
    home: 0,
    requestsMax: 14,
    kilobytesMax: 120,
    open: (context) => auditorCalls['auditor.listEmergencies'](context, FIRST),
  },
};

let network: FakeNetwork;

/** The cost of a page in a browser that has just signed in. */
async function costOf({ who, home, open }: Page): Promise<{ requests: number; kilobytes: number }> {
  const cost = { requests: 0, kilobytes: 0 };
  const wire = network.fetchOf(home);
  const counted: typeof fetch = async (input, init) => {
    const response = await wire(fetchUrl(input), init);
    const bytes = await response.clone().arrayBuffer();
    cost.requests += 1;
    cost.kilobytes += bytes.byteLength / 1000;
    return response;
  };
  const client = network.clientOver(network.person(who), counted, home);
  const person = { id: toHex(client.keys.id), role: 'patient', state: 'active', name: '' } as const;
  const signal = new AbortController().signal;
  const context = {
    signedIn: () => ({ client, person }),
    signal,
    progress: () => undefined,
    part: () => undefined,
  };
  await client.signIn();
  cost.requests = cost.kilobytes = 0;
  await open(context as unknown as WorkerContext);
  return cost;
}

beforeAll(async () => {
  vi.setSystemTime(NETWORK_START_MS);
  const { maria, bob, network: fresh } = await openClinic();
  network = fresh;
  await registerAndApprove(network, 'ada', 'auditor');
  const patient = maria.keys.id;
  await maria.emergencies.optIn({ patient });
  await bob.submit('grant.request', { patient, to: patient, message: null });
  const textCommitment = sha256(new Uint8Array(1));
  const emergency = { patient, reason: 'ETREAT', text: null, textCommitment, lifetimeMs: 3_600_000 } as const;
  await bob.submit('emergency.request', emergency);
  growList(network, 'requests-to', patient, stateKeys.request);
  growList(network, 'requests-from', bob.keys.id, stateKeys.request);
  growList(network, 'emergencies-at', network.nodes[1]!.id, stateKeys.emergency);
  while (network.height < BLOCKS) network.commit([]);
});

it.each(Object.entries(PAGES))('%s: is as fast on an old ledger as on a new one', async (_, page) => {
  const { requests, kilobytes } = await costOf(page);
  expect(requests).toBeLessThanOrEqual(page.requestsMax);
  expect(kilobytes).toBeLessThanOrEqual(page.kilobytesMax);
});
