/**
 * The name under which an archive files a patient. Lists show whichever Patient a chart has, and a later correction cures
 * them. A folder outlasts the chart, so it gets only a name that something ties to her.
 */
import { MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { authorshipOf, isClinicianKind, originOf, type Resource } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapPerClient } from '../../reading/cache/per-client.ts';
import { readKeyRecords } from '../../reading/checkpoint/checked-reading.ts';
import { findListed } from '../../reading/checkpoint/lists.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext, currentRecords, parseRecordResource } from '../../records/store/versions.ts';
import { ownerIn, patientNameIn, type PatientName } from '../teams/patient-name.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

/** How long a name serves further copies. A feed signs in once, and must learn of a correction. */
const NAME_AGE_MS_MAX = 10 * MINUTE_MS;
const NAMES_MAX = 4096;

const readings = mapPerClient<{ sinceMs: number; name: Promise<PatientName | undefined> }>(NAMES_MAX);

/** Like `readIdentity`, but shares a running reading, and remembers a name for some minutes. It never fails. */
export function recallIdentity(
  client: TeamworkClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<PatientName | undefined> {
  const [known, id] = [readings(client), toHex(patient)];
  const last = known.get(id);
  if (last && Date.now() - last.sinceMs < NAME_AGE_MS_MAX) return last.name;
  const name = readIdentity(client, patient, options).catch(() => undefined);
  known.set(id, { sinceMs: Date.now(), name });
  void name.then((found) => found ?? known.delete(id));
  return name;
}

/** Undefined if the chart has no Patient, or only ones that may describe somebody else. */
export async function readIdentity(
  client: TeamworkClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<PatientName | undefined> {
  const { records: chart } = client.chart({ patient });
  const opened = await chart.openReadable((await findListed(chart, 'identity', options)).hits, options);
  const people = currentRecords(opened).filter(({ isMergeUndone }) => !isMergeUndone);
  const owner = ownerIn(people, patient);
  const matched = having(people, (one) => isOwner(one, patient) || originOf(one).about === 'patient');
  const hers =
    matched.length > 0
      ? matched
      : await findSubjects(
          chart,
          having(people, (one) => originOf(one).about !== 'other'),
          options,
        );
  const identity = patientNameIn(hers, owner);
  return identity.name === '' ? undefined : identity;
}

const having = (records: readonly OpenedRecord[], test: (resource: Resource) => boolean): OpenedRecord[] =>
  records.filter((record) => {
    const resource = parseRecordResource(record);
    return resource !== undefined && test(resource);
  });

/** Of Patients that nobody has compared with her account: the only one, if a clinician imported it, or whom most key entries are about. */
async function findSubjects(
  chart: ChartRecords,
  people: readonly OpenedRecord[],
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const imported = having(people, (one) => {
    const author = authorshipOf(one);
    return author?.isImported === true && isClinicianKind(author.kind);
  });
  if (people.length <= 1 && imported.length === people.length) return imported;
  const context = buildDisplayContext((await readKeyRecords(chart, {}, options)).records, undefined);
  const subjects = context.resources.flatMap((entry) => {
    const subject = entry['subject'] ?? entry['patient'];
    return subject === undefined ? [] : [authorshipOf(context.resolve(subject, entry))?.record];
  });
  return people.filter(
    ({ hit }) => 2 * subjects.filter((id) => id === toHex(hit.recordId)).length > subjects.length,
  );
}
