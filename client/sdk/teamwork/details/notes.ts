/**
 * The notes of `person.details`. A request carries a change to the chart, and a copy carries the chart's name and phone to the
 * administrators. Both are sealed. Their heading is not, so that a desk without keys can tell what still waits.
 */
import * as z from 'zod/mini';
import { BoundedMap } from '#base';
import {
  decode,
  encode,
  encodeUserData,
  equalBytes,
  fromHex,
  toHex,
  type CID,
  type SealKeyPair,
} from '#crypto';
import {
  readCare,
  readCustodians,
  readIdentifiers,
  readPerson,
  readTeam,
  readTeamKey,
  RULES,
  rulesAt,
  runningPeriods,
  STATE,
  type CarePeriod,
  type Get,
} from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import {
  fetchNoteBlock,
  findBox,
  findNoteSender,
  NOTE_READERS_MAX,
  openNote,
  sealToEach,
} from '../../keys/sealed-note.ts';
import { readTeamRoster } from '../../keys/team-keys/team-roster.ts';
import { uniqueBy } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { readProfileReaders } from '../../network/consortium/roster.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { DetailsContext } from './details.ts';

const NOTE_BYTES_MAX = 1024 * 1024;
const CONTENT_BYTES_MAX = 8192;
const REMEMBERED_MAX = 256;

const hexId = z.string().check(z.regex(/^[\da-f]{64}$/));
const text = z.string();

const headingSchema = z.object({
  version: z.literal(1),
  kind: z.enum(['request', 'copy']),
  /** Of a copy: the link of the newest request that the chart includes. */
  through: z.nullable(text),
  /** Whether a search finds the note's name, and by which tags. Null leaves the last note's word standing. */
  search: z.nullable(z.object({ state: z.enum(['done', 'due', 'unconfirmed']), tags: z.array(hexId) })),
  /** The number of the key that each team's box is sealed to. */
  teams: z.array(z.object({ id: hexId, keyNumber: z.int().check(z.nonnegative()) })),
  boxes: z.instanceof(Uint8Array),
});

const contentSchema = z.object({
  patient: hexId,
  change: z.optional(
    z.object({ family: z.exactOptional(text), phone: z.exactOptional(text), address: z.exactOptional(text) }),
  ),
  details: z.optional(
    z.object({ family: text, given: text, birthDate: text, number: text, former: z.optional(text) }),
  ),
  phone: z.optional(text),
});

type Heading = z.infer<typeof headingSchema>;
export type NoteContent = Omit<z.infer<typeof contentSchema>, 'patient'>;
export type NameSearch = NonNullable<Heading['search']>;

export interface Note extends Heading {
  readonly link: string;
  readonly by: Uint8Array;
  readonly height: number;
}

export interface NoteList {
  /** Oldest first, without those that are malformed or on no reachable node. */
  readonly notes: readonly Note[];
  /** The requests that no copy includes. */
  readonly waiting: readonly Note[];
  /** The newest note that says how she is searched for. */
  readonly named: Note | undefined;
  /** All her further identity tags. */
  readonly tags: readonly Uint8Array[];
  /** The tags of the name in her profile. */
  readonly identifiers: readonly Uint8Array[];
  /** False if a note could not be fetched. */
  readonly isWhole: boolean;
}

const headings = new BoundedMap<string, Heading>(REMEMBERED_MAX);

export async function readNotes(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<NoteList> {
  const { listed, tags, identifiers } = await followState(
    connection.state,
    (get, { height }) => {
      const entry =
        rulesAt(get, height + 1) >= RULES.deskDetails ? STATE.details.read(get, patient) : undefined;
      const all = (entry?.notes ?? []).map((one) => ({ ...one, role: readPerson(get, one.by)?.role }));
      return { listed: all, tags: entry?.tags ?? [], identifiers: readIdentifiers(get, patient) };
    },
    options,
  );
  const fetched = await Promise.all(listed.map(({ note }) => fetchHeading(connection, note, options)));
  const held = new Set([...tags, ...identifiers].map((tag) => toHex(tag)));
  const notes = listed.flatMap(({ note, by, height, role }, i): Note | [] => {
    const heading = fetched[i];
    if (typeof heading !== 'object') return [];
    const found = { ...heading, link: note.toString(), by, height };
    // Staff's clients add the tags of a requested or due name, which a patient must not get without their word.
    const isByStaff = role !== 'patient' && role !== undefined;
    if (found.kind === 'request' && !isByStaff) return [];
    // The correction of a given name or date of birth drops her tags.
    const isDropped = found.search?.tags.some((tag) => !held.has(tag));
    const isDoubtful = isDropped === true || (found.search?.state === 'due' && !isByStaff);
    return isDoubtful ? { ...found, search: { state: 'unconfirmed', tags: [] } } : found;
  });
  const settled = notes.findLastIndex(({ link }) => notes.some(({ through }) => through === link));
  return {
    notes,
    waiting: notes.slice(settled + 1).filter(({ kind }) => kind === 'request'),
    named: notes.findLast(({ search }) => search !== null),
    tags,
    identifiers,
    isWhole: !fetched.includes('unavailable'),
  };
}

async function fetchHeading(
  connection: Connection,
  link: CID,
  options: CallOptions,
): Promise<Heading | 'unavailable' | 'malformed'> {
  const known = headings.get(link.toString());
  if (known) return known;
  const block = await fetchNoteBlock(connection, link, options);
  if (block === undefined) return 'unavailable';
  try {
    const heading = headingSchema.parse(decode(block, NOTE_BYTES_MAX));
    headings.set(link.toString(), heading);
    return heading;
  } catch {
    return 'malformed';
  }
}

/**
 * Opens a note with the caller's keys or those of one of her teams. Undefined if it is not for her, or is damaged.
 * @throws ClientError while a team's key is unavailable
 */
export async function openContent(
  { connection, teamKeys }: DetailsContext,
  patient: Uint8Array,
  note: Note | undefined,
  options: CallOptions,
): Promise<NoteContent | undefined> {
  if (note === undefined) return undefined;
  const from = await findNoteSender(connection, note.by, { toHeight: note.height }, options);
  const open = (team?: { id: Uint8Array; seal: SealKeyPair }): NoteContent | undefined => {
    const box = boxOf(note, (team ?? connection.keys).id);
    const opened = box && openNote(connection, { from, box, ...(team && { team }) }, parseContent);
    return opened?.kind === 'opened' && opened.value.patient === toHex(patient) ? opened.value : undefined;
  };
  const own = open();
  if (own !== undefined) return own;
  const teams = await followState(
    connection.state,
    (get) =>
      note.teams.filter(({ id }) =>
        readTeam(get, fromHex(id))?.members.some(({ person }) => equalBytes(person, connection.keys.id)),
      ),
    options,
  );
  for (const { id, keyNumber } of teams) {
    const key = await teamKeys.open(fromHex(id), keyNumber, options);
    if (key instanceof ClientError) throw key;
    const content = key && open({ id: fromHex(id), seal: key.keys });
    if (content !== undefined) return content;
  }
  return undefined;
}

const parseContent = (plaintext: Uint8Array): z.infer<typeof contentSchema> =>
  contentSchema.parse(decode(plaintext, CONTENT_BYTES_MAX));

function boxOf({ boxes }: Note, reader: Uint8Array): Uint8Array | undefined {
  try {
    return findBox(boxes, reader);
  } catch {
    return undefined;
  }
}

export interface NewNote extends Pick<Heading, 'kind' | 'through' | 'search'> {
  readonly content: NoteContent;
  readonly add: readonly Uint8Array[];
}

/**
 * Seals a note to the patient, her doctors in charge, her teams with the full record and her administrators, and sends it. A
 * team is left out while somebody who has left may hold its key.
 */
export async function sendNote(
  connection: Connection,
  patient: Uint8Array,
  { content, add, ...heading }: NewNote,
  options: CallOptions,
): Promise<void> {
  const { backend, blocks, keys, state, submission } = connection;
  const { people, teams } = await followState(
    state,
    (get, { timeMs }) => ({
      people: [patient, keys.id, ...readCustodians(get, patient)].flatMap((id) => readPerson(get, id) ?? []),
      teams: fullPeriods(get, patient, timeMs).flatMap(({ team }) => teamReader(get, team) ?? []),
    }),
    options,
  );
  const administrators = (people[0] && (await readProfileReaders(connection, people[0].home, options))) ?? [];
  const readers = uniqueBy([...teams, ...people, ...administrators], ({ id }) => toHex(id));
  const fields = JSON.parse(JSON.stringify({ ...content, patient: toHex(patient) })) as Record<
    string,
    string
  >;
  const plaintext = encodeUserData({ ...fields, salt: backend.random(16) });
  const block = encode({
    version: 1,
    ...heading,
    teams: teams.map(({ id, keyNumber }) => ({ id: toHex(id), keyNumber })),
    boxes: sealToEach(connection, readers.slice(0, NOTE_READERS_MAX), plaintext),
  });
  const note = await blocks.putRaw(block, options);
  await submission.submit('person.details', { patient, note, add, drop: [] }, options);
}

const fullPeriods = (get: Get, patient: Uint8Array, timeMs: number): CarePeriod[] =>
  runningPeriods(readCare(get, patient), timeMs).filter(({ scope }) => scope === 'full');

function teamReader(get: Get, id: Uint8Array) {
  const found = readTeamRoster(get, id, []);
  if (found === undefined || found.needsNewKey) return undefined;
  const { keyNumber } = found.team;
  const key = readTeamKey(get, id, keyNumber);
  return key && { id, keyNumber, keys: { seal: key.seal } };
}

/** @throws ClientError `no-access` (`roster-key`) if the team that has her longest could not open a request */
export async function requireReader(
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  const isLeftOut = await followState(
    state,
    (get, { timeMs }) => {
      const periods = fullPeriods(get, patient, timeMs);
      const lastMs = Math.max(...periods.map(({ untilMs }) => untilMs ?? Infinity));
      const last = periods.find(({ untilMs }) => (untilMs ?? Infinity) === lastMs);
      return last !== undefined && teamReader(get, last.team) === undefined;
    },
    options,
  );
  if (isLeftOut) throw errorFor('roster-key');
}
