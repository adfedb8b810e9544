import { HOUR_MS, localStartMs } from '#base';
import { toHex } from '#crypto';
import type { EmergencyReason } from '#consensus/ledger';
import { buildDisplayContext, parseRecordResource, UNNAMED_PATIENT } from '#client/sdk';
import { currentInstitutions } from '../institutions.ts';
import { parseHexId } from '../directory.ts';
import {
  EMERGENCY_SCAN_LIMIT,
  emergencyRows,
  findEmergencies,
  tryOpenEmergencyReason,
  type EmergencyRows,
} from '../emergencies.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { liveSummaryView, patientSummaryView, type SummaryView } from '../record/patient-summary.ts';
import { resourceDisplayView, type ResourceDisplayView } from '../record/resource-view.ts';
import { resourceSourceText } from '../record/safe-content.ts';
import { encodeEmergencyReason } from '../emergency-reason.ts';
import type { PatientIdentityView } from '../record/patient-identity.ts';
import { readEmergencySetting } from '../emergency-setting.ts';
import { identityWarning, summaryPatient, type IdentityWarning } from './identity-warning.ts';
import { namesInShares, namesOfPatients, searchedPatient } from './known-patients.ts';
import { ownReceiptView } from './receipts.ts';
import { proxyFaults, type OpeningReceipts } from './shared-with-me.ts';
import { readingContext } from '../record/chart-access.ts';

const DIRECTORY_MS = 2_000;

export interface EmergencyAvailability {
  /** The patient has opted in and has not withdrawn. */
  isShared: boolean;
  threshold: number;
  institutions: number;
  /** The patient's identity, if this doctor knows it. */
  person: PatientIdentityView | undefined;
}

/** The emergency accesses that this doctor requested, and those involving the doctor's own patients. */
export async function listDoctorEmergencies(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<EmergencyRows> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const { rows, older } = await emergencyRows(client, { limit }, options);
  const names = await namesOfPatients(
    context,
    rows.map(({ patient }) => patient),
  );
  return {
    rows: rows.map((row) => ({
      ...row,
      patientName: names.get(row.patient)?.name ?? (row.patientName || (row.about?.name ?? '')),
    })),
    older,
  };
}

/** An emergency access of this doctor that is open or awaiting approval. */
export interface RunningEmergency {
  patient: string;
  /** The patient's identity as the doctor gave it in the request. */
  person: PatientIdentityView;
  /** Null while approval is pending. */
  expiresAtMs: number | null;
}

export async function listRunningEmergencies(context: WorkerContext): Promise<RunningEmergency[]> {
  if (context.signedIn().person.role !== 'doctor') return [];
  const { client, options } = callerOf(context);
  const { concerns } = await findEmergencies(client, { isOwn: true, limit: EMERGENCY_SCAN_LIMIT }, options);
  const running = concerns.filter(
    ({ emergency: { phase, doctor } }) =>
      (phase === 'open' || phase === 'waiting') && toHex(doctor) === toHex(client.keys.id),
  );
  return await Promise.all(
    running.map(async ({ emergency: { id, patient, expiresAtMs } }) => ({
      patient: toHex(patient),
      person: (await tryOpenEmergencyReason(client, id, options))?.about ?? UNNAMED_PATIENT,
      expiresAtMs,
    })),
  );
}

/** Whether this patient has set up emergency access. */
export async function getEmergencyAvailability(
  context: WorkerContext,
  input: { patient: string },
): Promise<EmergencyAvailability> {
  const { client } = context.signedIn();
  const [setting, person] = await Promise.all([
    readEmergencySetting(client, parseHexId(input.patient), { signal: context.signal }),
    knownAs(context, input.patient),
  ]);
  return {
    person,
    isShared: setting.kind !== 'off',
    threshold: setting.threshold,
    institutions: currentInstitutions(client).length,
  };
}

export interface EmergencyInput {
  patient: string;
  /** The name that the doctor enters for a patient known only from a card. */
  name?: string;
  reason: EmergencyReason;
  text: string;
  hours: number;
}

/**
 * The identity of a patient who was found by name or shared with this doctor. An emergency never waits for
 * it.
 */
async function knownAs(context: WorkerContext, patient: string): Promise<PatientIdentityView | undefined> {
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(DIRECTORY_MS)]);
  const searched = searchedPatient(context.signedIn().client, patient);
  if (searched !== undefined) return searched;
  const known = await namesInShares({ ...context, signal }, [patient]).catch(() => undefined);
  return known?.get(patient);
}

export async function requestEmergency(
  context: WorkerContext,
  input: EmergencyInput,
): Promise<{ id: string; height: number }> {
  const { client } = context.signedIn();
  const about = (await knownAs(context, input.patient)) ?? { name: input.name ?? '', born: '' };
  const text = encodeEmergencyReason(about, input.text.trim());
  const { emergency, height } = await client.emergencies.request(
    {
      patient: parseHexId(input.patient),
      reason: input.reason,
      text,
      lifetimeMs: Math.round(input.hours * HOUR_MS),
    },
    { signal: context.signal },
  );
  return { id: toHex(emergency), height };
}

/** The patient's emergency records: the summary, if there is one, and any others. */
export interface EmergencyOpened extends OpeningReceipts {
  summary: SummaryView | null;
  /** Set if the summary contradicts the name and date of birth that were searched for. */
  warning: IdentityWarning | null;
  /**
   * What the summary may be missing: entries of any kind (`behind`), only entries outside the summary scope
   * (`live`), or only device readings (`devices`). Null if it is complete.
   */
  gap: 'behind' | 'live' | 'devices' | null;
  /** The number of records that the node cannot fetch now. */
  unavailable: number;
  /** Whether the chart has an entry that cannot be read. */
  hasUnreadable: boolean;
  /** `read` is null for a record that is not a FHIR resource. */
  records: { id: string; read: ResourceDisplayView | null; json: string }[];
  /** The patient's id, if the chart can also be opened with the summary scope. */
  livePatient: string | null;
  threshold: number;
}

/** Gets the institutions' key parts and opens the emergency records. Each round leaves a receipt. */
export async function openEmergencyAsDoctor(
  context: WorkerContext,
  input: { id: string },
): Promise<EmergencyOpened> {
  const { client, options } = callerOf(readingContext(context));
  const found = await client.emergencies.find(parseHexId(input.id), options);
  const [setting, opened, reason] = await Promise.all([
    found && readEmergencySetting(client, found.patient, options),
    client.emergencies.open(parseHexId(input.id), options),
    tryOpenEmergencyReason(client, parseHexId(input.id), options),
  ]);
  const height = client.vault.newestHeight;
  const { records: current, complete, isLive, hasUnreadable } = opened;
  const isCurrent = complete || (hasUnreadable && opened.summary === 'current');
  const listed = current.filter(
    (record) => isLive && record.hit.compartment.category !== 'emergency' && parseRecordResource(record),
  );
  const live = listed.flatMap((record) => parseRecordResource(record) ?? []);
  const rest = current.filter((record) => !listed.includes(record));
  const summaries = rest
    .flatMap((record) => {
      const view = patientSummaryView(record, live, hasUnreadable);
      return view === undefined ? [] : [{ record, view }];
    })
    .toSorted((a, b) => localStartMs(b.view.asOf ?? 0) - localStartMs(a.view.asOf ?? 0));
  const displayContext = buildDisplayContext(current, undefined, { calendar: 'reader' });
  return {
    summary: summaries[0]?.view ?? (isLive ? liveSummaryView(live, hasUnreadable) : null),
    warning: identityWarning(
      reason?.about,
      (summaries[0] && summaryPatient(summaries[0].record)) ?? displayContext.patient,
    ),
    gap: isCurrent ? null : isLive ? 'live' : opened.summary === 'devices' ? 'devices' : 'behind',
    records: rest
      .filter((record) => record !== summaries[0]?.record)
      .map((record) => {
        const [id, resource] = [toHex(record.hit.recordId), parseRecordResource(record)];
        if (resource === undefined) return { id, read: null, json: '' };
        return {
          id,
          read: resourceDisplayView(resource, displayContext),
          json: resourceSourceText(resource),
        };
      }),
    count: current.length,
    unavailable: opened.unavailable.length,
    hasUnreadable,
    height,
    threshold: setting?.threshold ?? 0,
    livePatient: found && setting?.kind === 'live' ? toHex(found.patient) : null,
    receipts: opened.receipts.map((bytes, i) =>
      ownReceiptView(`emergency-receipt-${input.id.slice(0, 16)}-${i + 1}.json`, bytes),
    ),
    ...proxyFaults(client, [opened]),
  };
}

export const endEmergencyAsDoctor = transaction(({ client, options }, { id }: { id: string }) =>
  client.emergencies.end(parseHexId(id), options),
);
