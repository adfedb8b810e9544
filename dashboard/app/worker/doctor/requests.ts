import { equalBytes, toHex } from '#crypto';
import {
  peopleWith,
  readPerson,
  standing,
  type GrantRequest,
  type Ground,
  type Person,
} from '#consensus/ledger';
import { ClientError, followState, mapConcurrently } from '#client/sdk';
import type { Study } from '#client/clinical';
import {
  describeProfessional,
  institutionDisplayName,
  isPresentPatient,
  lookUpPeople,
  parseHexId,
  type DirectoryPerson,
  type Professional,
} from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { splitStudyMessage } from '../sharing/study-request.ts';
import { namesOfPatients, rememberRequestedPatient } from './known-patients.ts';
import { readRequestMessage } from '../sharing/incoming-requests.ts';

/** An access request, as either side sees it. Ids are hex. */
export interface DoctorRequest {
  id: string;
  direction: 'to-me' | 'from-me';
  /** The other party. */
  other: string;
  otherName: string;
  otherRole: string;
  otherHome: string;
  patient: string;
  patientName: string;
  status: string;
  timeMs: number;
  height: number;
  grant: string;
  message: string;
  /** Whether there is a message that the user cannot decrypt. */
  isSealed: boolean;
  study: Study | null;
  isInvitation?: true;
  /** The reason for a refusal, if this doctor sent the request. */
  reason: string;
}

/** This doctor's newest incoming and outgoing requests, including answered ones. `patient` keeps those about her. */
export async function listDoctorRequests(
  context: WorkerContext,
  { limit, patient }: { limit: number; patient?: string },
): Promise<{ rows: DoctorRequest[]; older: number }> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, limit };
  const [open, toMe, fromMe] = await Promise.all([
    waitingRequests(context),
    client.sharing.newestRequests('received', options),
    client.sharing.newestRequests('sent', options),
  ]);
  const others = open.filter(({ id }) => !toMe.entries.some((one) => equalBytes(one.id, id)));
  const all = [
    ...[...toMe.entries, ...others].map((request) => ({ request, direction: 'to-me' as const })),
    ...fromMe.entries.map((request) => ({ request, direction: 'from-me' as const })),
  ].filter(({ request }) => patient === undefined || toHex(request.patient) === patient);
  return { rows: await requestRows(context, all), older: toMe.older + fromMe.older };
}

async function waitingRequests({ signedIn, signal }: WorkerContext): Promise<GrantRequest[]> {
  const { items } = await signedIn().client.worklist.list({ kinds: ['request'] }, { signal });
  return items.flatMap((item) => (item.kind === 'request' ? item.request : []));
}

/** The requests on the doctor's worklist, including those to colleagues and to patients who have only a card. */
export async function listOpenRequests(context: WorkerContext): Promise<DoctorRequest[]> {
  const open = await waitingRequests(context);
  return await requestRows(
    context,
    open.map((request) => ({ request, direction: 'to-me' })),
  );
}

interface DirectedRequest {
  request: GrantRequest;
  direction: DoctorRequest['direction'];
}

const otherPartyOf = ({ request, direction }: DirectedRequest): Uint8Array =>
  direction === 'to-me' ? request.from : request.to;

async function requestRows(
  context: WorkerContext,
  all: readonly DirectedRequest[],
): Promise<DoctorRequest[]> {
  const [patients, who] = await Promise.all([
    namesOfPatients(
      context,
      all.map(({ request }) => toHex(request.patient)),
    ),
    lookUpPeople(context.signedIn().client, all.map(otherPartyOf), { signal: context.signal }),
  ]);
  const rows = await mapConcurrently(all, async (each) => ({
    ...(await requestRow(context, each, who(otherPartyOf(each)))),
    patientName: patients.get(toHex(each.request.patient))?.name ?? '',
  }));
  return rows.toSorted((a, b) => b.timeMs - a.timeMs);
}

async function requestRow(
  context: WorkerContext,
  { request, direction }: DirectedRequest,
  other: DirectoryPerson,
): Promise<Omit<DoctorRequest, 'patientName'>> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const message = direction === 'to-me' ? await readRequestMessage(client, request, options) : '';
  return {
    id: toHex(request.id),
    direction,
    other: other.id,
    otherName: other.name,
    otherRole: other.role,
    otherHome: other.home,
    patient: toHex(request.patient),
    status: request.status,
    timeMs: request.timeMs,
    height: request.height,
    grant: request.grant === null ? '' : toHex(request.grant),
    ...splitStudyMessage(message ?? ''),
    isSealed: message === null,
    reason: direction === 'from-me' ? ((await client.sharing.refusal(request, options)) ?? '') : '',
  };
}

/**
 * Somebody who can answer a request about a patient. `home-team` means that the patient has no keys, so the
 * home team's doctors answer instead.
 */
export interface RequestRecipient extends Professional {
  kind: 'patient' | 'home-team' | 'guardian' | 'doctor';
}

export async function listRequestRecipients(
  context: WorkerContext,
  input: { patient: string },
): Promise<RequestRecipient[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const patient = parseHexId(input.patient);
  const { person, guardians, doctors, herself } = await followState(
    client,
    (get, block) => {
      const sharers = peopleWith(get, patient, 'share', block)
        .filter((id) => !equalBytes(id, client.keys.id))
        .map((id) => ({ found: readPerson(get, id), ...standing(get, patient, id, block) }))
        // Only people who hold the keys can share the record.
        .filter(({ scope }) => scope === 'full');
      const holding = (...wanted: Ground[]): Person[] =>
        sharers.flatMap(({ found, grounds }) =>
          found && grounds.some((one) => wanted.includes(one)) ? found : [],
        );
      const isRepresented = sharers.some(
        ({ grounds, acts }) => grounds.includes('home-doctor') && acts.has('answer'),
      );
      return {
        person: readPerson(get, patient),
        guardians: holding('guardian'),
        doctors: holding('doctor', 'cover', 'home-doctor'),
        herself: isRepresented ? (['home-team'] as const) : holding('patient').map(() => 'patient' as const),
      };
    },
    options,
  );
  if (!isPresentPatient(person)) throw new ClientError('not-found', { what: 'patient' });
  const [unnamed, home] = [{ name: '', speciality: '' }, institutionDisplayName(client, person.home)];
  return [
    ...guardians.map(({ id }) => ({ ...unnamed, id: toHex(id), kind: 'guardian' as const, home: '' })),
    ...herself.map((kind) => ({ ...unnamed, id: input.patient, kind, home })),
    ...(await mapConcurrently(doctors, async (doctor) => ({
      ...(await describeProfessional(client, doctor, options)),
      kind: 'doctor' as const,
    }))),
  ];
}

export async function requestAccess(
  context: WorkerContext,
  input: { patient: string; to: string; message: string; name?: string },
): Promise<{ id: string; height: number }> {
  const { client } = context.signedIn();
  const { request, height } = await client.sharing.requestAccess(
    { patient: parseHexId(input.patient), to: parseHexId(input.to), message: input.message.trim() },
    { signal: context.signal },
  );
  await rememberRequestedPatient(client, input.patient, input.name?.trim() ?? '');
  return { id: toHex(request), height };
}
