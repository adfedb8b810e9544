/**
 * Keeps a write that does not name the current version from undoing somebody's change to an allergy, medicine or
 * condition. A result, a report or a note is kept only from a repeat, because its source has the last word.
 */
import { equalBytes, toHex } from '#crypto';
import {
  at,
  differingElements,
  findEdit,
  isByClinician,
  isEditOfServerWrite,
  isListEntry,
  isServerWrite,
  judgeArrival,
  textOf,
  type ClinicianEdit,
  type Resource,
} from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import type { RecordSet } from '../account/record-set.ts';
import { newestResource, NO_PATIENT, type ResourceView } from '../account/resource-view.ts';
import { fhirError } from '../fhir-error.ts';
import { etagOf } from '../request-response.ts';
import { isByIdentifier, unstoredPredicate } from './conditions.ts';
import type { ResourceDraft } from './resource-draft.ts';
import type { PlannedWrite } from './write-plan.ts';

/** Every id that a pull derives begins with this. */
export const PULLED_ID_PREFIX = 'pull-';
/** The words by which a pull tells this conflict from other refusals. */
export const UNDOES_EDIT = 'would undo a change that somebody else made';

const FINDING_TYPES = ['Observation', 'DiagnosticReport', 'DocumentReference'];

/** Whether a resource has the version of the stored one. Other servers number their versions too, so the time must agree. */
export function hasVersionOf(sent: unknown, { resource }: ResourceView): boolean {
  const stampOf = (one: unknown): string =>
    `${textOf(at(one, 'meta', 'versionId'))} ${Date.parse(textOf(at(one, 'meta', 'lastUpdated')) ?? '')}`;
  return stampOf(sent) === stampOf(resource);
}

/**
 * The changes to an entry that were not written through this account's server, as far as they still apply.
 * @param isSource whether the server's version at this index came from the source in question
 */
export function editIn(
  { repository }: RecordSet,
  view: ResourceView,
  isSource: (index: number) => boolean = () => true,
): ClinicianEdit | undefined {
  if (view.patient === NO_PATIENT) return undefined;
  const { id } = repository.account.clientFor(view.patient).keys;
  const versions = view.kept.versions.map(({ resource, hit }, i) => ({
    resource: view.link(resource),
    isSent: hit !== undefined && equalBytes(hit.writer, id) && isServerWrite(resource) && isSource(i),
  }));
  // The source may restore what it has deleted itself.
  if (view.isDeleted && versions.at(-1)?.isSent) return undefined;
  // The copy of an edited entry, such as one from a merged duplicate, comes without the versions before it.
  const [first] = versions;
  return first && isEditOfServerWrite(first.resource) && !versions.some(({ isSent }) => isSent)
    ? { current: view.link(newestResource(view.kept)), elements: undefined, sent: [], earlier: [] }
    : findEdit(versions);
}

/** The entry that a conditional update would match, if somebody else had not deleted it. */
export function deletedMatch(
  records: RecordSet,
  { method, condition, resource }: ResourceDraft,
  chart: ChartView | undefined,
): ResourceView | undefined {
  if (method !== 'PUT' || !condition || !isByIdentifier(condition) || !isListEntry(resource))
    return undefined;
  const matches = unstoredPredicate(condition);
  return [...(chart?.byKey.values() ?? [])].find(
    (view) => view.isDeleted && matches(view.resource) && editIn(records, view) !== undefined,
  );
}

/**
 * Returns the write, which is no longer needed if it repeats a version from before somebody's change.
 * @throws FhirError 409 if it would undo that change
 */
export async function keepingEdits(
  records: RecordSet,
  draft: ResourceDraft | undefined,
  write: PlannedWrite,
): Promise<PlannedWrite> {
  const { current, patient, place, isNeeded } = write;
  if (!draft || draft.namesVersion || !isNeeded || !current) return write;
  const isFinding = draft.method === 'PUT' && FINDING_TYPES.includes(current.resource.resourceType);
  if (!isFinding && !isListEntry(current.resource)) return write;
  const edit = editIn(records, current);
  // The patient's own deletion is an erasure.
  if (!edit || (draft.method === 'DELETE' && records.isOwnAccount(patient))) return write;
  const sent = current.link(write.resource);
  const verdict = judgeArrival(sent, edit, mayHaveRead(draft));
  if (verdict === 'replaces' || (draft.method === 'PATCH' && !repeatsUpdate(sent, edit))) return write;
  if (verdict === 'repeats' && draft.method !== 'PATCH') return { ...write, isNeeded: false, isRepeat: true };
  if (isFinding || (await becomesCorrection(records, current))) return write;
  const advice = current.isDeleted
    ? `it was deleted; to restore it, PUT ${current.key} with If-Match: ${etagOf(current.resource)}`
    : 'read the resource, and if your change still applies, send it with If-Match set to its ETag';
  throw fhirError(409, 'conflict', `${place} ${UNDOES_EDIT}: ${advice}`, place);
}

/** A deletion shows nothing of what its sender has read, and a pull never reads. */
const mayHaveRead = ({ method, id, resource }: ResourceDraft): boolean =>
  method === 'PATCH' ||
  (method === 'PUT' && !(id?.startsWith(PULLED_ID_PREFIX) && at(resource, 'meta', 'source') !== undefined));

/** A patch names what it changes, so it is deliberate unless it only sets again what the last update had set. */
function repeatsUpdate(patched: Resource, { current, earlier }: ClinicianEdit): boolean {
  const last = earlier.findLastIndex(isServerWrite);
  const [before, after] = [earlier[last - 1], earlier[last]];
  if (before === undefined || after === undefined) return false;
  const [set, lacking] = [differingElements(before, after), differingElements(patched, after)];
  return differingElements(patched, current).every((name) => set.includes(name) && !lacking.includes(name));
}

/** A patient's or guardian's version of a clinician's entry stands beside it, and so undoes nothing. */
async function becomesCorrection(
  { repository }: RecordSet,
  { patient, kept }: ResourceView,
): Promise<boolean> {
  if (!isByClinician(newestResource(kept))) return false;
  const { records, keys } = repository.account.clientFor(patient);
  return (await records.writerRoles([{ writer: keys.id }])).get(toHex(keys.id)) === 'patient';
}
