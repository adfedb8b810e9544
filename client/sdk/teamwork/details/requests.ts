/** The calls of `client.details` that people make. Loaded on demand. */
import {
  DETAIL_NOTES_MAX,
  readCare,
  readPerson,
  RULES,
  rulesAt,
  runningPeriods,
  standing,
  STATE,
  worksFor,
} from '#consensus/ledger';
import { equalBytes } from '#crypto';
import type { DetailsChange } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import { checkChange } from '../../chart/set-details.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { readableProfile } from '../../people/registration/readable-profile.ts';
import { withFamily, type PatientDetails } from '../teams/patient-details.ts';
import type { DetailsContext, DetailsStatus } from './details.ts';
import { openChartDetails } from './follow-chart.ts';
import { formerTags, tagName, tryTagName, untagged, type Tagging } from './name-search.ts';
import { openContent, readNotes, requireReader, sendNote, type NoteList } from './notes.ts';

export async function changeDetails(
  context: DetailsContext,
  patient: Uint8Array,
  change: DetailsChange,
  options: CallOptions,
): Promise<void> {
  checkChange(change);
  const { client, connection, roster } = context;
  const role = await readRole(context, patient, options);
  if (role.hasKeys) return void (await client.chart({ patient }).setDetails(change, options));
  requireDesk(role);
  await requireReader(connection, patient, options);
  const list = await readNotes(connection, patient, options);
  await requireRoom(context, patient, list, options);
  const family = change.family?.trim();
  const known = family === undefined ? undefined : await knownDetails(context, patient, role, options);
  const details = known && family !== undefined ? withFamily(known, family) : undefined;
  let tagging: Tagging = family === undefined ? { search: null, add: [] } : untagged('due');
  if (details) tagging = await tryTagName(connection, patient, details, list, options);
  const request = { kind: 'request', through: null, content: { change, details }, ...tagging } as const;
  await sendNote(connection, patient, request, options);
  if (details) await roster.update([{ patient, details, isRequested: true }], options);
}

export async function confirmSurname(
  context: DetailsContext,
  patient: Uint8Array,
  family: string,
  options: CallOptions,
): Promise<void> {
  const { client, connection } = context;
  const role = await readRole(context, patient, options);
  if (role.isPatient) throw errorFor('not-permitted', { what: 'only staff can confirm a surname' });
  requireDesk(role);
  await client.details.sync(patient, options);
  const details = role.hasKeys
    ? (await openChartDetails(context, patient, options)).details
    : await knownDetails(context, patient, role, options);
  if (details?.family.toUpperCase() !== family.trim().toUpperCase()) throw errorFor('details-changed');
  await requireRoom(context, patient, await readNotes(connection, patient, options), options);
  const tagging = await tagName(connection, patient, details, options);
  await sendNote(
    connection,
    patient,
    { kind: 'copy', through: null, content: { details }, ...tagging },
    options,
  );
}

export async function forgetFormerNames(
  { connection }: DetailsContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  const drop = formerTags(await readNotes(connection, patient, options));
  if (drop.length > 0)
    await connection.submission.submit('person.details', { patient, note: null, add: [], drop }, options);
}

export async function readStatus(
  context: DetailsContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<DetailsStatus> {
  const list = await readNotes(context.connection, patient, options);
  const current: DetailsStatus['current'] = {};
  // A request that waits is newer than a copy that was made without it.
  for (const note of [...list.notes.filter(({ kind }) => kind === 'copy'), ...list.waiting]) {
    const {
      change,
      details,
      phone = change?.phone,
    } = (await openContent(context, patient, note, options)) ?? {};
    if (details) Reflect.deleteProperty(current, 'former');
    Object.assign(
      current,
      change?.family && { family: change.family },
      details,
      phone !== undefined && { phone },
    );
  }
  return {
    isWaiting: list.waiting.length > 0,
    search: list.named?.search?.state ?? null,
    hasFormerNames: formerTags(list).length > 0,
    current,
  };
}

type Role = Awaited<ReturnType<typeof readRole>>;

function readRole(
  { connection: { keys, state } }: DetailsContext,
  patient: Uint8Array,
  options: CallOptions,
) {
  return followState(
    state,
    (get, block) => {
      const me = readPerson(get, keys.id);
      const person = readPerson(get, patient);
      return {
        person,
        hasRules: rulesAt(get, block.height + 1) >= RULES.deskDetails,
        hasKeys: standing(get, patient, keys.id, block).acts.has('read'),
        isPatient: me?.role === 'patient',
        isOffice: me?.role === 'administrator' && person !== undefined && equalBytes(me.home, person.home),
        teams: runningPeriods(readCare(get, patient), block.timeMs).flatMap(({ team, scope }) =>
          scope === 'full' && worksFor(get, team, keys.id) ? [team] : [],
        ),
      };
    },
    options,
  );
}

/** Refuses before an identity check is spent. */
function requireDesk({ person, hasRules, hasKeys, isOffice, teams }: Role): void {
  if (person?.role !== 'patient') throw new ClientError('not-found', { what: 'patient' });
  if (!hasKeys && !isOffice && teams.length === 0)
    throw errorFor('not-permitted', { what: 'only her teams and her administrators can change her details' });
  if (!hasRules) throw errorFor('details-need-vote');
}

/** The ledger keeps the newest notes, so one more must not push out a request that waits. */
async function requireRoom(
  { connection }: DetailsContext,
  patient: Uint8Array,
  { waiting }: NoteList,
  options: CallOptions,
): Promise<void> {
  if (waiting.length === 0) return;
  const { notes = [] } = (await connection.state.entry(STATE.details, patient, options)) ?? {};
  if (notes.length === DETAIL_NOTES_MAX && notes[0]?.note.toString() === waiting[0]?.link)
    throw errorFor('details-waiting');
}

/** Her name as somebody without her keys knows it: from a roster or, for an administrator, from the notes and her profile. */
async function knownDetails(
  context: DetailsContext,
  patient: Uint8Array,
  { person, teams, isOffice }: Role,
  options: CallOptions,
): Promise<PatientDetails | undefined> {
  for (const team of teams) {
    const [entry] =
      (await context.roster.read(team, [patient], options).catch(tolerateFailure(options))) ?? [];
    if (typeof entry === 'object') return entry;
  }
  const profile = isOffice && person ? await readableProfile(context.client, person, options) : null;
  if (profile === null) return undefined;
  const { family = profile.family, former } = (await readStatus(context, patient, options)).current;
  const { given, birthDate, number } = profile;
  return { family, given, birthDate, number, ...(former && { former }) };
}
