import { toHex } from '#crypto';
import type { EmergencyReason } from '#consensus/ledger';
import { institutionsOf } from '../institutions.ts';
import { idOf } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { emergencyLines } from '../emergencies.ts';
import type { EmergencyLines } from '../emergencies.ts';
import { optionsOf } from '../rpc/call-options.ts';
import { summaryIn } from '../record/patient-summary.ts';
import type { SummaryView } from '../record/patient-summary.ts';
import { groundOf, resourceIn, viewOf } from '../record/resource-view.ts';
import type { ReadView } from '../record/resource-view.ts';
import { shownText } from '../record/safe-content.ts';
import { knownPatients, namesOfPatients, searchedPatient } from './known-patients.ts';
import { faultsIn } from './shared-with-me.ts';
import type { Openings } from './shared-with-me.ts';
import { reasonText } from '../emergency-reason.ts';
import type { PersonView } from '../record/patient-identity.ts';

const DIRECTORY_MS = 2_000;

export interface EmergencyPlace {
  /** The patient opted in and has not taken it back. */
  isShared: boolean;
  threshold: number;
  institutions: number;
  /** Who it is, where this doctor knows. */
  person: PersonView | undefined;
}

/** The emergency accesses that this doctor asked for, and those to patients that she is in charge of. */
export async function emergencies(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<EmergencyLines> {
  const { client, person } = context.signedIn();
  const options = { signal: context.signal };
  const [{ lines, older }, assignments] = await Promise.all([
    emergencyLines(client, { limit }, options),
    client.care.patients(client.keys.id, options),
  ]);
  const wards = new Set(
    assignments.filter(({ status }) => status === 'active').map((one) => toHex(one.patient)),
  );
  const mine = lines.filter(({ doctor, patient }) => doctor === person.id || wards.has(patient));
  const names = await namesOfPatients(
    context,
    mine.map(({ patient }) => patient),
  );
  return {
    lines: mine.map((line) => ({
      ...line,
      patientName: names.get(line.patient)?.name ?? (line.patientName || (line.about?.name ?? '')),
    })),
    older,
  };
}

/** Whether anything is laid down for an emergency of this patient. */
export async function emergencyPlace(
  context: WorkerContext,
  input: { patient: string },
): Promise<EmergencyPlace> {
  const { client } = context.signedIn();
  const [deposit, person] = await Promise.all([
    client.emergencies.deposit(idOf(input.patient), { signal: context.signal }),
    knownAs(context, input.patient),
  ]);
  return {
    person,
    isShared: deposit !== undefined && deposit.endedHeight === null,
    threshold: deposit?.threshold ?? 0,
    institutions: institutionsOf(client).length,
  };
}

export interface EmergencyInput {
  patient: string;
  /** What the doctor calls a patient of whom there is nothing but a card. */
  name?: string;
  reason: EmergencyReason;
  text: string;
  hours: number;
}

/** Of somebody found by name, or of whom something was shared. An emergency does not wait for a name. */
async function knownAs(context: WorkerContext, patient: string): Promise<PersonView | undefined> {
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(DIRECTORY_MS)]);
  const searched = searchedPatient(context.signedIn().client, patient);
  if (searched !== undefined) return searched;
  const known = await knownPatients({ ...context, signal }).catch(() => []);
  return known.find(({ id }) => id === patient)?.person;
}

export async function requestEmergency(
  context: WorkerContext,
  input: EmergencyInput,
): Promise<{ id: string; height: number }> {
  const { client } = context.signedIn();
  const about = (await knownAs(context, input.patient)) ?? { name: input.name ?? '', born: '' };
  const text = reasonText(about, input.text.trim());
  const { emergency, height } = await client.emergencies.request(
    {
      readers: await reviewersFor(context, idOf(input.patient)),
      patient: idOf(input.patient),
      reason: input.reason,
      text,
      lifetimeMs: Math.round(input.hours * 3_600_000),
    },
    { signal: context.signal },
  );
  return { id: toHex(emergency), height };
}

/**
 * Who may vouch for it or judge it: administrators and auditors of the two institutions. An emergency does not wait for that
 * list: the first administrators can read the reason in any case.
 */
async function reviewersFor({ signedIn, signal }: WorkerContext, patient: Uint8Array): Promise<Uint8Array[]> {
  const { client } = signedIn();
  const inTime = { signal: AbortSignal.any([signal, AbortSignal.timeout(DIRECTORY_MS)]) };
  const [self, about] = await Promise.all([
    client.people.myself({ signal }),
    client.people.find(patient, { signal }),
  ]);
  const homes = [self, about].flatMap((person) => (person === undefined ? [] : [toHex(person.home)]));
  return await client.people.listed([...new Set(homes)].map(idOf), ['administrator', 'auditor'], inTime).then(
    ({ entries }) => entries.map(({ person }) => person.id),
    () => [],
  );
}

/** What was laid down for an emergency: the summary, if there is one, and whatever else lies there. */
export interface EmergencyOpened extends Openings {
  summary: SummaryView | null;
  /** What may be missing: entries of any kind, or only what devices wrote. Null when nothing is. */
  gap: 'behind' | 'devices' | null;
  /** `read`: null for what is no FHIR resource. */
  records: { id: string; read: ReadView | null; json: string }[];
  threshold: number;
}

/** Asks the institutions for their parts and opens what was laid down: each round leaves a receipt. */
export async function openEmergency(context: WorkerContext, input: { id: string }): Promise<EmergencyOpened> {
  const { client } = context.signedIn();
  const options = optionsOf(context);
  const found = await client.emergencies.find(idOf(input.id), options);
  const deposit = found && (await client.emergencies.deposit(found.patient, options));
  const opened = await client.emergencies.open(idOf(input.id), options);
  const { height } = await client.head(options);
  const { records: current, complete } = opened;
  const summaries = current
    .flatMap((record) => {
      const view = summaryIn(record);
      return view === undefined ? [] : [{ record, view }];
    })
    .toSorted((a, b) => (b.view.asOfMs ?? 0) - (a.view.asOfMs ?? 0));
  const ground = groundOf(current, undefined);
  return {
    summary: summaries[0]?.view ?? null,
    gap: complete ? null : opened.summary === 'devices' ? 'devices' : 'behind',
    records: current
      .filter((record) => record !== summaries[0]?.record)
      .map((record) => {
        const [id, resource] = [toHex(record.hit.recordId), resourceIn(record)];
        if (resource === undefined) return { id, read: null, json: '' };
        return { id, read: viewOf(resource, ground), json: shownText(resource) };
      }),
    count: current.length,
    height,
    threshold: deposit?.threshold ?? 0,
    receipts: opened.receipts.map((bytes, i) => ({
      name: `emergency-receipt-${input.id.slice(0, 16)}-${i + 1}.json`,
      bytes,
    })),
    ...faultsIn(client, [opened]),
  };
}

export async function endEmergency(
  context: WorkerContext,
  input: { id: string },
): Promise<{ height: number }> {
  const { client } = context.signedIn();
  const { height } = await client.emergencies.end(idOf(input.id), { signal: context.signal });
  return { height };
}
