/**
 * Invitations. One is an access request whose note has the study's summary, as earlier releases show it, and then a
 * last line with the other terms as JSON.
 */
import * as z from 'zod/mini';
import { equalBytes, fromHex, toHex } from '#crypto';
import { GRANT_LIFETIME_MS_MAX, peopleWith, STATE, type GrantRequest } from '#consensus/ledger';
import { CATEGORIES, isProtocol, monthAt, STUDY_TITLE_LENGTH_MAX, studyPurpose } from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { isId } from '../../records/store/resources.ts';
import { isRequestFor } from '../../records/sharing/answerers.ts';
import { NOTE_READERS_MAX, storeSealedNote } from '../../keys/sealed-note.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { hexIdSchema, parseNote } from './enrolment.ts';
import type { StudyContext } from './studies.ts';

/** The terms of a study, which a patient accepts or declines as a whole. */
export interface StudyTerms {
  /** The number known to the ethics committee. A renewal has the same number, and names an earlier manager. */
  readonly protocol: string;
  readonly title: string;
  /** The study's aim in plain words, in up to 2,000 characters. */
  readonly summary: string;
  /** The address and version of the information sheet. */
  readonly sheet?: string | undefined;
  /** Sex and year of birth come with every consent. `demographics` would add the name and address. */
  readonly categories: readonly string[];
  /** The first month, as `YYYY-MM`. Default: the first record. Entries that still apply and new ones are included. */
  readonly from?: string | undefined;
  /** The end of access, within five years. */
  readonly endsAtMs: number;
  /** Up to three researchers who can open the records. The one who invites is always among them. */
  readonly managers?: readonly Uint8Array[];
}

export interface InviteInit {
  readonly patient: Uint8Array;
  /** A guardian or a doctor who is asked instead of the patient. */
  readonly to?: Uint8Array | undefined;
  readonly study: StudyTerms;
}

/** A request for access that has a study's terms. */
export interface Invitation {
  readonly request: GrantRequest;
  readonly study: StudyTerms & Required<Pick<StudyTerms, 'managers'>>;
}

export interface InvitationNote extends Invitation {
  /**
   * The positions in the sender's list of requests, up to but excluding `until`, that have the same terms. It lets a
   * manager list a cohort from one note. Nobody else's copy has it, because it shows who else was invited.
   */
  readonly run: { readonly since: number; readonly until: number } | undefined;
}

const MANAGERS_MAX = 3;
const SUMMARY_LENGTH_MAX = 2000;
const SHEET_LENGTH_MAX = 300;

const termsShape = {
  protocol: z.string().check(z.refine(isProtocol)),
  title: z.string().check(z.regex(/^\S(?:.*\S)?$/), z.maxLength(STUDY_TITLE_LENGTH_MAX)),
  sheet: z.optional(z.string().check(z.maxLength(SHEET_LENGTH_MAX))),
  categories: z
    .array(z.enum(CATEGORIES).check(z.refine((name) => name !== 'emergency')))
    .check(z.minLength(1)),
  from: z.optional(z.string().check(z.regex(/^20\d\d-(?:0[1-9]|1[0-2])$/))),
  endsAtMs: z.int().check(z.gte(0), z.lte(8.64e15)),
  managers: z.array(hexIdSchema).check(z.maxLength(MANAGERS_MAX)),
};
// A term that this release does not know must not be accepted unseen, and a misspelt `from` would ask for everything.
const termsSchema = z.strictObject(termsShape);
const noteSchema = z.strictObject({
  ...termsShape,
  run: z.optional(z.object({ since: z.int(), until: z.int() })),
});

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/** @throws ClientError `input-invalid` */
function noteText({ summary, managers, ...rest }: Invitation['study'], run?: InvitationNote['run']): string {
  const { data, error } = termsSchema.safeParse({ ...rest, managers: managers.map((id) => toHex(id)) });
  if (data === undefined)
    throw invalid(`the study has invalid ${String(error.issues[0]?.path[0] ?? 'fields')}`);
  return `${studyPurpose(data)}: ${summary}\n\n${JSON.stringify({ ...data, run })}`;
}

/** See `Studies.invite`. */
export async function invite(
  context: StudyContext,
  { patient, to = patient, study: given }: InviteInit,
  options: CallOptions,
): Promise<Submitted & { request: Uint8Array }> {
  const { connection, keyrings } = context;
  const { clock, keys, state, submission } = connection;
  const { summary, from, endsAtMs, managers: named = [] } = given;
  if (![patient, to, ...named].every(isId)) throw invalid('people must be given by ids of 32 bytes');
  if (typeof summary !== 'string' || summary.trim() === '' || summary.length > SUMMARY_LENGTH_MAX)
    throw invalid('the study needs a summary of up to 2,000 characters');
  const study = { ...given, managers: uniqueIds([keys.id, ...named]) };
  const text = noteText(study);
  if (endsAtMs <= clock.now() || endsAtMs > clock.now() + GRANT_LIFETIME_MS_MAX)
    throw invalid('the study must end within the next five years');
  if (from !== undefined && from > monthAt(clock.now()))
    throw invalid('the first month cannot be in the future');

  const people = (ids: readonly Uint8Array[]) => Promise.all(ids.map((id) => keyrings.person(id, options)));
  const [managers, answerers, run] = await Promise.all([
    people(study.managers),
    followState(
      state,
      (get, block) => [
        ...peopleWith(get, patient, 'answer', block),
        ...peopleWith(get, patient, 'share', block).filter((id) =>
          isRequestFor(get, { patient, from: keys.id, to }, id, block),
        ),
      ],
      options,
    ),
    runBefore(context, text, options),
  ]);
  if (managers.some(({ role, status }) => role !== 'researcher' || status !== 'active'))
    throw invalid('every data manager must be an active researcher');
  const readers = [
    ...managers.map((manager) => ({ ...manager, text: noteText(study, run) })),
    ...(await people(uniqueIds([to, patient, ...answerers]))),
  ];
  const message = await storeSealedNote(connection, text, readers.slice(0, NOTE_READERS_MAX), options);
  const submitted = await submission.submit('grant.request', { patient, to, message }, options);
  return { ...submitted, request: submitted.hash };
}

async function runBefore(
  context: StudyContext,
  text: string,
  options: CallOptions,
): Promise<InvitationNote['run']> {
  const { entries, older } = await context.client.sharing.newestRequests('sent', { ...options, limit: 1 });
  const last = entries[0] && (await openInvitation(context, entries[0], options));
  if (last === undefined || noteText(last.study) !== text) return undefined;
  return { since: last.run?.until === older ? last.run.since : older, until: older + 1 };
}

export async function openInvitation(
  { client }: StudyContext,
  request: GrantRequest,
  options: CallOptions,
): Promise<InvitationNote | undefined> {
  const text = (await client.sharing.message(request, options)) ?? '';
  const end = text.lastIndexOf('\n\n');
  const note = parseNote(noteSchema, text.slice(end));
  if (note === undefined) return undefined;
  const { run, ...terms } = note;
  const head = `${studyPurpose(terms)}: `;
  const managers = uniqueIds(terms.managers.map((id) => fromHex(id)));
  if (!text.startsWith(head) || !managers.some((id) => equalBytes(id, request.from))) return undefined;
  return { request, study: { ...terms, summary: text.slice(head.length, end), managers }, run };
}

/** @throws ClientError `input-invalid`, `not-found` */
export async function findRequest(
  { connection }: StudyContext,
  id: Uint8Array,
  options: CallOptions,
): Promise<GrantRequest> {
  if (!isId(id)) throw invalid('request must be an id of 32 bytes');
  const request = await connection.state.entry(STATE.request, id, options);
  if (request === undefined) throw new ClientError('not-found', { what: 'request' });
  return request;
}

/** See `Studies.invitation`. */
export async function findInvitation(
  context: StudyContext,
  id: Uint8Array,
  options: CallOptions,
): Promise<Invitation | undefined> {
  const note = await openInvitation(context, await findRequest(context, id, options), options);
  return note && { request: note.request, study: note.study };
}
