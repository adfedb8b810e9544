/**
 * The messages between a person and the institution's gateway. Each is signed and sealed with keys that the
 * ledger proves, so the node that relays it can neither read nor forge it.
 */
import * as z from 'zod/mini';
import { DOMAIN, equalBytes, fromBase64Url, hash, toBase64Url, utf8 } from '#crypto';
import { readCount, readItem, readPerson, worksFor, type Get, type Person } from '#consensus/ledger';
import type { Connection } from '../../../network/connection.ts';
import { openNote, sealTo } from '../../../keys/sealed-note.ts';

const APP_KINDS = ['health-auto-export', 'health-connect', 'nightscout'] as const;
export type AppKind = (typeof APP_KINDS)[number];

/** Every message is padded to this length, so that its size does not reveal the app. */
const TEXT_LENGTH = 3072;

const id = z.string().check(z.regex(/^[0-9a-f]{64}$/));
const count = z.int().check(z.minimum(0), z.maximum(8e15));

export const appRequestSchema = z.object({
  /** Random. The answer repeats it. */
  nonce: id,
  /** The ledger's time, which limits a replay. */
  timeMs: count,
  patient: id,
  /** The app to connect, with its enrolment code. Without it, the request only asks for the status. */
  connect: z.optional(z.object({ app: z.enum(APP_KINDS), code: z.string() })),
});
export type AppRequest = z.infer<typeof appRequestSchema>;

const statusSchema = z.object({
  device: id,
  app: z.enum(APP_KINDS),
  /** When the newest reading was measured. */
  lastReadingMs: z.nullable(count),
  /** Entries of the last upload that were not stored. */
  skipped: count,
  /** The readings that were left out of the last upload that had too many, and when it arrived. */
  thinned: z.optional(z.object({ count, timeMs: count })),
  /** The code with which the last upload, or a part of it, was refused. */
  refusal: z.nullable(z.string()),
  /** Readings that the gateway has not written to the record yet. */
  waiting: count,
  isFailing: z.boolean(),
});
export type AppStatus = z.infer<typeof statusSchema>;

const answerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('offer'), answer: z.string(), address: z.string() }),
  z.object({ kind: z.literal('status'), apps: z.array(statusSchema) }),
  z.object({ kind: z.enum(['refused', 'full']) }),
]);
export type AppAnswer = z.infer<typeof answerSchema>;
export const appReplySchema = z.object({ nonce: id, answer: answerSchema });

const contextOf = ({ chainId }: Connection, from: Uint8Array, to: Uint8Array): Uint8Array =>
  hash(DOMAIN.gatewayRelay, chainId, from, to);

export function sealMessage(connection: Connection, to: Person, message: object): string {
  const text = utf8(JSON.stringify(message).padEnd(TEXT_LENGTH));
  return toBase64Url(sealTo(connection, to.keys, contextOf(connection, connection.keys.id, to.id), text));
}

/** Undefined unless the sender's current key signed a valid message. */
export function openMessage<T>(
  connection: Connection,
  from: Person,
  text: string,
  schema: z.ZodMiniType<T>,
): T | undefined {
  let box: Uint8Array;
  try {
    box = fromBase64Url(text);
  } catch {
    return undefined;
  }
  const context = contextOf(connection, from.id, connection.keys.id);
  const note = openNote(
    connection,
    { from: { id: from.id, signKeys: [from.keys.sign] }, box, context },
    (bytes) => schema.parse(JSON.parse(new TextDecoder().decode(bytes))),
  );
  return note.kind === 'opened' ? note.value : undefined;
}

/** The account, if it may run a gateway: approved staff of this institution, to whom no team gives any record. */
export function readGatewayAccount(
  get: Get,
  account: Uint8Array,
  institution: Uint8Array,
): Person | undefined {
  const person = readPerson(get, account);
  const teams = Array.from({ length: readCount(get, 'teams-of', account) }, (_, i) =>
    readItem(get, 'teams-of', account, i),
  );
  if (teams.some((team) => team && worksFor(get, team, account))) return undefined;
  return person?.role === 'staff' && person.status === 'active' && equalBytes(person.home, institution)
    ? person
    : undefined;
}
