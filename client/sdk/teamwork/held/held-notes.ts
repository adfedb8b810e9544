/** Seals, sends, opens and adds up the reports behind `HeldMessages`. */
import * as z from 'zod/mini';
import {
  draftKeys,
  draftSlot,
  fromBase64Url,
  fromHex,
  openDraft,
  openRosterEntry,
  sealDraft,
  sealRosterEntry,
  toBase64Url,
  toHex,
  utf8,
  type DraftKeys,
} from '#crypto';
import { readTeam } from '#consensus/ledger';
import { ClientError, errorFor, HELD_REPORTS_MAX, heldReportsSchema, type HeldReport } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { RosterEntries } from '../teams/roster-entries.ts';
import type { HeldQueue, HeldSummary } from './held-messages.ts';

/** All of a server's reports are padded to one multiple of this size, so that the node cannot tell which team has messages. */
const PADDING_BYTES = 480;
const GROUPS_MAX = 24;
const URL_LENGTH_MAX = 512;

/** Held messages that concern the same teams. A member of two of those teams counts them once, by `id`. */
export interface HeldGroup {
  readonly id: number;
  readonly messages: number;
  readonly urgent: number;
  readonly oldestMs: number;
}

export interface HeldNotesInit {
  /** The hex id of the server's inbox. */
  readonly server: string;
  readonly url: string;
  /** By the hex id of a team, or of the doctor whose own account the server uses. */
  readonly groups: ReadonlyMap<string, readonly HeldGroup[]>;
  readonly isStopping: boolean;
}

const noteSchema = z.object({
  url: z.nullable(
    z.string().check(
      z.maxLength(URL_LENGTH_MAX),
      z.regex(/^https?:\/\/[!-~]+$/),
      z.refine((url) => URL.canParse(url)),
    ),
  ),
  groups: z
    .array(z.tuple([z.int(), z.uint32(), z.uint32(), z.int().check(z.minimum(0), z.maximum(8e15))]))
    .check(z.maxLength(GROUPS_MAX + 1)),
});
type Note = z.infer<typeof noteSchema>;

export class HeldNotes {
  readonly #connection: Connection;
  readonly #roster: RosterEntries;
  /** The roster key that last opened each team's reports, so that a refresh needs one request. */
  readonly #keys = new Map<string, Uint8Array>();

  constructor(connection: Connection, roster: RosterEntries) {
    this.#connection = connection;
    this.#roster = roster;
  }

  async list(options: CallOptions): Promise<HeldSummary | undefined> {
    const answer = await this.#fetch(options).catch(tolerateFailure(options));
    if (answer === undefined) return { queues: [], urgent: 0, complete: false, gap: 'failed' };
    const { reports, isElsewhere } = answer;
    if (reports.length === 0 && !isElsewhere) return undefined;
    const opened = await Promise.all(
      reports.map(async (report) => ({
        ...report,
        note: await this.#open(report, options).catch(tolerateFailure(options)),
      })),
    );
    const queues = [...Map.groupBy(opened, ({ writer, server }) => writer + server).values()]
      .map(queueOf)
      .toSorted(
        (a, b) => b.urgent - a.urgent || Number(a.state === 'current') - Number(b.state === 'current'),
      );
    return {
      queues,
      urgent: queues.reduce((sum, { urgent }) => sum + urgent, 0),
      complete: !isElsewhere && queues.every(({ state }) => state === 'current'),
      ...(isElsewhere && { gap: 'elsewhere' }),
    };
  }

  async forget(server: string, options: CallOptions): Promise<void> {
    if (!/^[0-9a-f]{64}$/.test(server)) throw new ClientError('input-invalid', { what: 'server' });
    await this.#connection.api.bytes(
      { method: 'POST', path: '/held/removal', json: { server } },
      1024,
      options,
    );
  }

  /** @throws ClientError `no-access` (`roster-key`), after sending the other reports, if the caller lacks a team's key */
  async post({ server, url, groups, isStopping }: HeldNotesInit, options: CallOptions): Promise<void> {
    const address = noteSchema.shape.url.safeParse(new URL(url).href).data ?? null;
    const texts = Array.from(groups, ([audience, all]) => ({
      audience,
      text: JSON.stringify({ url: address, groups: packGroups(all) }),
    }));
    const longest = Math.max(...texts.map(({ text }) => text.length));
    const length = Math.ceil(longest / PADDING_BYTES) * PADDING_BYTES;
    const sealed = await Promise.all(
      texts.map(({ audience, text }) => this.#seal(audience, utf8(text.padEnd(length)), options)),
    );
    for (const reports of chunks(
      sealed.filter((one) => one !== undefined),
      HELD_REPORTS_MAX,
    )) {
      const json = { server, isStopping, reports };
      await this.#connection.api.bytes({ method: 'POST', path: '/held', json }, 1024, options);
    }
    if (sealed.includes(undefined)) throw errorFor('roster-key');
  }

  async #fetch(options: CallOptions): Promise<z.infer<typeof heldReportsSchema>> {
    try {
      return await this.#connection.api.get('/held', heldReportsSchema, options);
    } catch (error) {
      // No server can report through a node that has yet to be updated.
      if (error instanceof ClientError && error.api?.code === 'not-found')
        return { reports: [], isElsewhere: false };
      throw error;
    }
  }

  /**
   * A report names no patient. Unlike a roster entry, it is therefore also sealed under a key that is due for renewal: a
   * colleague's departure must not hide an urgent result from those who stay.
   */
  async #seal(
    audience: string,
    content: Uint8Array,
    options: CallOptions,
  ): Promise<Pick<HeldReport, 'audience' | 'keyNumber' | 'box'> | undefined> {
    const { backend, chainId, keys, state } = this.#connection;
    if (audience === toHex(keys.id))
      return { audience, keyNumber: 0, box: toBase64Url(sealDraft(...this.#ownSlot(), content)) };
    const team = fromHex(audience);
    const number = await followState(state, (get) => readTeam(get, team)?.keyNumber ?? 0, options);
    const key = await this.#roster.readingKey(team, number, options);
    const box = key && sealRosterEntry(backend, { chainId, team, number }, key, keys.id, content);
    return box && { audience, keyNumber: number, box: toBase64Url(box) };
  }

  async #open(report: HeldReport, options: CallOptions): Promise<Note | undefined> {
    const bytes =
      report.audience === toHex(this.#connection.keys.id)
        ? openDraft(...this.#ownSlot(), fromBase64Url(report.box))
        : await this.#openForTeam(report, options);
    return bytes && noteSchema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  }

  async #openForTeam(
    { audience, keyNumber: number, writer, box }: HeldReport,
    options: CallOptions,
  ): Promise<Uint8Array | undefined> {
    const name = { chainId: this.#connection.chainId, team: fromHex(audience), number };
    const openWith = (key: Uint8Array | undefined): Uint8Array | undefined =>
      key && openRosterEntry(name, key, fromHex(writer), fromBase64Url(box));
    const known = openWith(this.#keys.get(`${audience}/${number}`));
    if (known) return known;
    const key = await this.#roster.readingKey(name.team, number, options);
    if (key) this.#keys.set(`${audience}/${number}`, key);
    return openWith(key);
  }

  #ownSlot(): [DraftKeys, Uint8Array] {
    const { root, id } = this.#connection.keys;
    const keys = draftKeys(root, id);
    return [keys, draftSlot(keys, 'held messages')];
  }
}

/** The smallest groups are joined under a negative id, which may count them twice but never leaves one out. */
function packGroups(all: readonly HeldGroup[]): Note['groups'] {
  const groups = all.toSorted((a, b) => b.urgent - a.urgent || b.messages - a.messages);
  const rest = groups.splice(GROUPS_MAX);
  if (rest.length > 0) groups.push({ ...totalOf(rest), id: -1 });
  return groups.map(({ id, messages, urgent, oldestMs }) => [id, messages, urgent, oldestMs]);
}

const totalOf = (groups: readonly HeldGroup[]): Omit<HeldGroup, 'id'> => ({
  messages: groups.reduce((sum, { messages }) => sum + messages, 0),
  urgent: groups.reduce((sum, { urgent }) => sum + urgent, 0),
  oldestMs: groups.reduce((oldest, { oldestMs }) => Math.min(oldest, oldestMs), Infinity),
});

/** Adds up one server's reports to the reader's teams. A team that the server has left keeps its last report, as silent. */
function queueOf(reports: readonly (HeldReport & { readonly note: Note | undefined })[]): HeldQueue {
  const groups = new Map<string, HeldGroup>();
  for (const { audience, isSilent, note } of reports)
    for (const [id, messages, urgent, oldestMs] of note?.groups ?? [])
      groups.set([id, isSilent, id < 0 ? audience : ''].join(), { id, messages, urgent, oldestMs });
  const { messages, urgent, oldestMs } = totalOf([...groups.values()]);
  const isReadable = reports.every(({ note }) => note !== undefined);
  return {
    server: reports[0]?.server ?? '',
    state: reports.some(({ isSilent }) => isSilent) ? 'silent' : isReadable ? 'current' : 'unreadable',
    heardMs: Math.min(...reports.map(({ heardMs }) => heardMs)),
    messages,
    urgent,
    oldestMs: messages > 0 ? oldestMs : null,
    url: reports.find(({ note }) => note?.url)?.note?.url ?? null,
    mayForget: reports.some(({ mayForget }) => mayForget),
  };
}
