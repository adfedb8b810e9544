import { equalBytes, toHex } from '#crypto';
import type { GrantRequest, PersonRole } from '#consensus/ledger';
import { ClientError, mapConcurrently } from '#client/sdk';
import type { Study } from '#client/clinical';
import {
  describeProfessional,
  institutionDisplayName,
  lookUpPerson,
  parseHexId,
  type Professional,
} from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { splitStudyMessage } from '../sharing/study-request.ts';
import { namesOfPatients, rememberRequestedPatient } from './known-patients.ts';

/** A request to see something, as either side sees it. Ids are hex. */
export interface DoctorRequest {
  id: string;
  direction: 'to-me' | 'from-me';
  /** Who is on the other side. */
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
  study: Study | null;
  /** Why it was refused, when it was one of ours. */
  reason: string;
}

/** The newest requests to this doctor and of hers, answered ones too. */
export async function listDoctorRequests(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<{ rows: DoctorRequest[]; older: number }> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, limit };
  const [toMe, fromMe] = await Promise.all([
    client.sharing.newestRequests('received', options),
    client.sharing.newestRequests('sent', options),
  ]);
  const all = [
    ...toMe.entries.map((request) => ({ request, direction: 'to-me' as const })),
    ...fromMe.entries.map((request) => ({ request, direction: 'from-me' as const })),
  ];
  const patients = await namesOfPatients(
    context,
    all.map(({ request }) => toHex(request.patient)),
  );
  const rows = await mapConcurrently(all, async (each) => ({
    ...(await requestRow(context, each)),
    patientName: patients.get(toHex(each.request.patient))?.name ?? '',
  }));
  return { rows: rows.toSorted((a, b) => b.timeMs - a.timeMs), older: toMe.older + fromMe.older };
}

async function requestRow(
  context: WorkerContext,
  { request, direction }: { request: GrantRequest; direction: 'to-me' | 'from-me' },
): Promise<Omit<DoctorRequest, 'patientName'>> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const other = await lookUpPerson(client, direction === 'to-me' ? request.from : request.to, options);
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
    ...splitStudyMessage(
      direction === 'to-me' ? ((await client.sharing.message(request, options)) ?? '') : '',
    ),
    reason: direction === 'from-me' ? ((await client.sharing.refusal(request, options)) ?? '') : '',
  };
}

/** Who can be asked about a patient: her guardians, herself, and the doctors in charge of her. */
export interface RequestRecipient extends Professional {
  kind: 'patient' | 'guardian' | 'doctor';
}

export async function listRequestRecipients(
  context: WorkerContext,
  input: { patient: string },
): Promise<RequestRecipient[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const patient = parseHexId(input.patient);
  const person = await client.people.find(patient, options);
  const isPatient = person?.role === ('patient' satisfies PersonRole) && person.status === 'active';
  if (!isPatient) throw new ClientError('not-found', { what: 'patient' });
  const [assignments, guardianships] = await Promise.all([
    client.care.assignments(patient, options),
    client.guardians.of(patient, options),
  ]);
  // A guardian without the keys has nothing to share.
  const readers = guardianships.length === 0 ? [] : await client.care.readers(patient, options);
  const guardians = guardianships
    .filter(({ guardian }) => readers.some(({ id, hasKeys }) => hasKeys && equalBytes(id, guardian)))
    .map(({ guardian }): RequestRecipient => ({
      id: toHex(guardian),
      name: '',
      kind: 'guardian',
      home: '',
      speciality: '',
    }));
  const doctors = await Promise.all(
    assignments
      .filter(({ status, doctor }) => status === 'active' && toHex(doctor) !== toHex(client.keys.id))
      .map(async ({ doctor }): Promise<RequestRecipient[]> => {
        const found = await client.people.find(doctor, options);
        if (found?.status !== 'active') return [];
        return [{ ...(await describeProfessional(client, found, options)), kind: 'doctor' }];
      }),
  );
  const home = institutionDisplayName(client, person.home);
  return [
    ...guardians,
    { id: input.patient, name: '', kind: 'patient', home, speciality: '' },
    ...doctors.flat(),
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
