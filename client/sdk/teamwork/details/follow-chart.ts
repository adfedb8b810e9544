/** A key holder's part in a change of details: it applies requests to the chart, and publishes what the chart then says. */
import { equalBytes, toHex } from '#crypto';
import {
  findMember,
  readCare,
  readPerson,
  readTeam,
  runningPeriods,
  standing,
  worksFor,
} from '#consensus/ledger';
import {
  appliedRequestOf,
  typedDetailsOf,
  withDetails,
  type DetailsChange,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { checkChange, openPatient } from '../../chart/set-details.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { readableProfile } from '../../people/registration/readable-profile.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { Hit } from '../../records/search/search.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import { createResource } from '../../records/store/resources.ts';
import type { UploadInit } from '../../records/store/seal-and-upload.ts';
import { isWorking } from '../teams/last-care.ts';
import { detailsOf, isSameDetails, type PatientDetails } from '../teams/patient-details.ts';
import type { DetailsContext } from './details.ts';
import { isSameIdentity, tryTagName, untagged, type Tagging } from './name-search.ts';
import { openContent, readNotes, sendNote, type Note, type NoteList } from './notes.ts';

const FIELDS = ['family', 'phone', 'address'] as const;

interface Request {
  readonly note: Note;
  readonly change: DetailsChange;
}

/** See `Details.sync`. It is not done if a later attempt may get further. */
export async function syncDetails(
  context: DetailsContext,
  patient: Uint8Array,
  given: CallOptions,
): Promise<{ isChanged: boolean; isDone: boolean }> {
  const { connection } = context;
  // Nobody is shown anything, so the audit log must not say that this person read the chart.
  const options = unlogged({ ...(given.signal && { signal: given.signal }), isBackground: true });
  const hasKeys = await followState(
    connection.state,
    (get, block) => standing(get, patient, connection.keys.id, block).acts.has('read'),
    options,
  );
  if (!hasKeys) return { isChanged: false, isDone: false };
  const list = await readNotes(connection, patient, options);
  const opened = await Promise.all(list.waiting.map((note) => openContent(context, patient, note, options)));
  // A copy settles all earlier requests, so none may overtake one that another team has yet to apply.
  const others = opened.includes(undefined) ? await otherTeamsAtWork(context, patient, options) : [];
  const held = list.waiting.findIndex(
    ({ teams }, i) => !opened[i] && teams.some(({ id }) => others.includes(id)),
  );
  const requests = list.waiting
    .slice(0, held < 0 ? undefined : held)
    .flatMap((note, i) => (opened[i] ? { note, change: opened[i].change ?? {} } : []));
  if (list.waiting.length > 0) {
    const isChanged = requests.length > 0 && (await applyRequests(context, patient, requests, list, options));
    return { isChanged, isDone: list.isWhole && held < 0 };
  }
  const isListed = await updateRosters(context, patient, list, options);
  const isTagged = await finishTags(context, patient, list, options);
  return { isChanged: false, isDone: list.isWhole && isListed && isTagged };
}

/** The hex ids of the teams that have her full record and a working member, other than the caller's. */
function otherTeamsAtWork(
  { connection: { keys, state } }: DetailsContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<string[]> {
  return followState(
    state,
    (get, block) =>
      runningPeriods(readCare(get, patient), block.timeMs)
        .filter(({ team, scope }) => scope === 'full' && !findMember(get, team, keys.id))
        .filter(({ team }) =>
          readTeam(get, team)?.members.some(({ person }) => isWorking(get, person, block)),
        )
        .map(({ team }) => toHex(team)),
    options,
  );
}

/** Writes one version for all requests. An invalid one is passed over, or it would block every later change. */
async function applyRequests(
  context: DetailsContext,
  patient: Uint8Array,
  requests: readonly Request[],
  { notes }: NoteList,
  options: CallOptions,
): Promise<boolean> {
  const { client, connection, roster } = context;
  const { records } = client.chart({ patient });
  const { hit, resource, shown } = await openPatient(records, patient, options);
  // A colleague may have stored the version, and not yet its copy.
  const applied = notes.findIndex(({ link }) => link === appliedRequestOf(resource));
  const due = requests.filter(({ note, change }) => notes.indexOf(note) > applied && isValid(change));
  const edits = await editsSince(records, { hit, resource }, due[0]?.note.height ?? Infinity, options);
  const change: DetailsChange = Object.fromEntries(
    due.flatMap(({ note, change: fields }) =>
      Object.entries(fields).filter(
        ([field]) => !edits.some((edit) => edit.field === field && edit.height > note.height),
      ),
    ),
  );
  const last = due.at(-1)?.note;
  let stored = resource;
  if (last && Object.keys(change).length > 0) {
    const request = { link: last.link, by: await nameOf(context, last.by, options) };
    stored = withDetails(resource, change, connection.clock.now(), shown, request);
    await createResource(client, stored, { ...options, patient, amends: hit });
  }
  // The upload has published the copy, unless nothing was written or that failed.
  const through = requests.at(-1)?.note.link ?? null;
  const list = await readNotes(connection, patient, options);
  if (list.waiting.some(({ link }) => link === through)) {
    await publishCopy(context, patient, { before: resource, after: stored, through, list }, options);
    await roster.update([{ patient, details: detailsOf(stored) }], options);
  }
  return stored !== resource;
}

function isValid(change: DetailsChange): boolean {
  try {
    checkChange(change);
    return true;
  } catch (error) {
    if (error instanceof ClientError) return false;
    throw error;
  }
}

/** The fields that key holders have changed since a block. Their later word wins over a request. */
async function editsSince(
  records: ChartRecords,
  { hit, resource }: { hit: Hit; resource: Resource },
  height: number,
  options: CallOptions,
): Promise<{ field: string; height: number }[]> {
  if (hit.height <= height || hit.previous === null) return [];
  const former = await openVersion(records, hit.previous, options);
  if (former === undefined) return [];
  const isRequested = ![undefined, appliedRequestOf(former.resource)].includes(appliedRequestOf(resource));
  const before = typedDetailsOf(former.resource);
  const after = typedDetailsOf(resource);
  const fields = isRequested ? [] : FIELDS.filter((field) => before[field] !== after[field]);
  return [
    ...fields.map((field) => ({ field, height: hit.height })),
    ...(await editsSince(records, former, height, options)),
  ];
}

/** Undefined if the version was erased or is damaged. */
async function openVersion(records: ChartRecords, id: Uint8Array, options: CallOptions) {
  const query = { categories: ['demographics'], keywords: ['type:Patient'], isByPeople: true };
  const hits = (await records.find(query, options)).hits.filter(({ recordId }) => equalBytes(recordId, id));
  const [record] = await records.openReadable(hits, options);
  const resource = record && tryParseResource(record);
  return record && resource && { hit: record.hit, resource };
}

async function profileOf({ client }: DetailsContext, id: Uint8Array, options: CallOptions) {
  const person = await client.people.find(id, options);
  return person && (await readableProfile(client, person, options));
}

async function nameOf(context: DetailsContext, id: Uint8Array, options: CallOptions): Promise<string> {
  const profile = await profileOf(context, id, options);
  return profile ? `${profile.given} ${profile.family}` : toHex(id).slice(0, 8);
}

/** Publishes a copy if an upload has changed her name or phone, or has applied a request. */
export async function afterUpload(
  context: DetailsContext,
  { patient, records }: UploadInit,
  given: CallOptions,
): Promise<void> {
  const options = unlogged(withoutView(given));
  for (const { resource, amends } of records) {
    const after = resource instanceof Uint8Array ? tryParseResource({ resource }) : undefined;
    if (!after || !amends || !isOwner(after, patient)) continue;
    const before = (await openVersion(context.client.chart({ patient }).records, amends.recordId, options))
      ?.resource;
    const through = appliedRequestOf(after) ?? null;
    const isSame =
      before !== undefined &&
      isSameIdentity(detailsOf(before), detailsOf(after)) &&
      typedDetailsOf(before).phone === typedDetailsOf(after).phone &&
      (appliedRequestOf(before) ?? null) === through;
    if (isSame) continue;
    const list = await readNotes(context.connection, patient, options);
    await publishCopy(context, patient, { before: before ?? after, after, through, list }, options);
  }
}

interface Edit {
  readonly before: Resource;
  readonly after: Resource;
  readonly through: string | null;
  readonly list: NoteList;
}

async function publishCopy(
  context: DetailsContext,
  patient: Uint8Array,
  edit: Edit,
  options: CallOptions,
): Promise<void> {
  const content = { details: detailsOf(edit.after), phone: typedDetailsOf(edit.after).phone };
  const tagging = await taggingOf(context, patient, edit, options);
  await sendNote(
    context.connection,
    patient,
    { kind: 'copy', through: edit.through, content, ...tagging },
    options,
  );
}

/** Only a name that staff have entered gets tags. Any patient could otherwise attach a stranger's name to her record. */
async function taggingOf(
  context: DetailsContext,
  patient: Uint8Array,
  { before, after, list, through }: Edit,
  options: CallOptions,
): Promise<Tagging> {
  const { named, notes, waiting } = list;
  const former = detailsOf(before);
  const details = detailsOf(after);
  const isChanged = named ? !isSameIdentity(former, details) : former.family !== details.family;
  const position = (link: string | null): number => notes.findIndex((note) => note.link === link);
  const isAhead = named && waiting.includes(named) && position(named.link) > position(through);
  if (!isChanged && (!named || isAhead)) return { search: null, add: [] };
  const stated = (await openContent(context, patient, named, options))?.details;
  const search = named?.search ?? null;
  const isStated = isSameIdentity(stated, details);
  if (search?.state === 'done' && (isStated || (!isChanged && !stated))) return { search, add: [] };
  const isVouched = isChanged || (isStated && search?.state === 'due');
  if (isVouched && (await isStaff(context, options)))
    return await tryTagName(context.connection, patient, details, list, options);
  // An administrator has approved the name in her profile, which her client copies into the chart.
  const profile = await profileOf(context, patient, options);
  const tags = profile && isSameIdentity(profile, details) ? list.identifiers.map((tag) => toHex(tag)) : [];
  return tags.length > 0 ? { search: { state: 'done', tags }, add: [] } : untagged('unconfirmed');
}

const isStaff = ({ connection: { state, keys } }: DetailsContext, options: CallOptions): Promise<boolean> =>
  followState(state, (get) => readPerson(get, keys.id)?.role !== 'patient', options);

/** Repeats an identity check that a limit or an outage had stopped. */
async function finishTags(
  context: DetailsContext,
  patient: Uint8Array,
  list: NoteList,
  options: CallOptions,
): Promise<boolean> {
  if (list.named?.search?.state !== 'due' || !(await isStaff(context, options))) return true;
  const { details, phone } = (await openContent(context, patient, list.named, options)) ?? {};
  if (details === undefined) return true;
  const tagging = await tryTagName(context.connection, patient, details, list, options);
  if (tagging.search?.state === 'due') return false;
  const copy = { kind: 'copy', through: null, content: { details, phone }, ...tagging } as const;
  await sendNote(context.connection, patient, copy, options);
  return true;
}

/** Opens the chart only if one of the caller's rosters differs from the newest copy. */
async function updateRosters(
  context: DetailsContext,
  patient: Uint8Array,
  { notes }: NoteList,
  options: CallOptions,
): Promise<boolean> {
  const { connection, roster } = context;
  const teams = await followState(
    connection.state,
    (get, { timeMs }) =>
      runningPeriods(readCare(get, patient), timeMs).filter(({ team }) =>
        worksFor(get, team, connection.keys.id),
      ),
    options,
  );
  const newest = notes.findLast(({ kind }) => kind === 'copy');
  const copy = teams.length > 0 ? (await openContent(context, patient, newest, options))?.details : undefined;
  if (copy === undefined) return true;
  const entries = await Promise.all(teams.map(({ team }) => roster.read(team, [patient], options)));
  if (entries.flat().every((entry) => typeof entry === 'object' && isSameDetails(entry, copy))) return true;
  return await roster.update([await openChartDetails(context, patient, options)], options);
}

export async function openChartDetails(
  { client }: DetailsContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<{ patient: Uint8Array; details: PatientDetails }> {
  const { resource } = await openPatient(client.chart({ patient }).records, patient, options);
  return { patient, details: detailsOf(resource) };
}
