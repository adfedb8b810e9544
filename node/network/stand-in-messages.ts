/** What an institution's node and its stand-in send each other (docs/STAND-IN.md). Unknown fields are dropped. */
import * as z from 'zod/mini';
import { toHex } from '#crypto';

export const STAND_IN_PROTOCOL = '/phr/stand-in/1.0.0';
export const GUESTS_MAX = 10_000;
export const GUEST_LIST_BYTES_MAX = 7 * 1024 * 1024;
export const VISITS_AT_ONCE = 500;
export const REPLY_BYTES_MAX = 256 * 1024;
export const REQUEST_BYTES_MAX = GUEST_LIST_BYTES_MAX + REPLY_BYTES_MAX;
/** A person has at most 16 credentials, and each is sent as hardened by at most three members. */
const GUEST_WRAPS_MAX = 48;
const BOX_BYTES_MAX = 2048;
const NETWORKS_MAX = 256;

/** The roles whose passphrases a stand-in gets. */
export const GUEST_ROLES = ['doctor', 'staff', 'administrator'] as const;
export const hasGuestRole = ({ role }: { role: string }): boolean => GUEST_ROLES.some((one) => one === role);

const bytes = (min: number, max = min) =>
  z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length >= min && value.length <= max);
const listOf = <T extends z.ZodMiniType>(item: T, max: number) => z.array(item).check(z.maxLength(max));
/** Pages link to it, so it is an origin that a node can serve, and nothing else. */
const pagesUrl = z.string().check(
  z.maxLength(256),
  z.refine(
    (text) => URL.parse(text)?.origin === text && /^(https:|http:\/\/[a-z0-9-]+\.localhost:\d+$)/.test(text),
  ),
);

const guestSchema = z.object({
  person: bytes(32),
  /** Her signing key and linked login when the list was made. The entry does not outlive a change of either. */
  key: bytes(1, 64),
  login: z.nullable(z.string().check(z.maxLength(64))),
  /** Until when her institution vouches for her; 0 if it does not. */
  untilMs: z.int(),
  wraps: listOf(
    z.object({
      kind: z.enum(['passphrase', 'recovery-code']),
      lookup: bytes(32),
      box: bytes(1, BOX_BYTES_MAX),
    }),
    GUEST_WRAPS_MAX,
  ),
});
export type Guest = z.infer<typeof guestSchema>;

export const guestListSchema = z.object({
  /** The origin of the institution's own pages. */
  url: pagesUrl,
  secondFactor: z.boolean(),
  logSignIns: z.boolean(),
  /** The addresses from which a passphrase is accepted; null for all. */
  networks: z.nullable(listOf(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]), NETWORKS_MAX)),
  guests: listOf(guestSchema, GUESTS_MAX),
});
export type GuestList = z.infer<typeof guestListSchema>;

export const visitSchema = z.object({
  event: z.enum(['second-factor-waived', 'staff-sign-in-waived', 'unlocked']),
  person: bytes(32),
  ip: z.nullable(z.string().check(z.regex(/^[\da-f:.]{2,45}$/i))),
  timeMs: z.int(),
});
/** A guest's sign-in, which the stand-in keeps until her own node has logged it. */
export type Visit = z.infer<typeof visitSchema>;
const visitId = bytes(1, 64);

export const requestSchema = z.object({
  /** The encoded `GuestList`. It is sent only after a reply has shown consent, and another digest. */
  list: z.optional(bytes(1, GUEST_LIST_BYTES_MAX)),
  /** The visits of the previous reply. */
  logged: listOf(visitId, VISITS_AT_ONCE),
});
export type StandInRequest = z.infer<typeof requestSchema>;

export const replySchema = z.object({
  consents: z.boolean(),
  /** The SHA-256 of the list that it has stored. */
  digest: z.optional(bytes(32)),
  /** Absent while its pages are not being served. */
  pages: z.optional(
    z.object({
      url: pagesUrl,
      /** Whether it can tell where a request comes from. */
      knowsAddresses: z.boolean(),
      /** Whether the list's networks are in its `api.trustedNetworks`. */
      trustsNetworks: z.boolean(),
    }),
  ),
  visits: listOf(z.object({ id: visitId, visit: visitSchema }), VISITS_AT_ONCE),
});
export type StandInReply = z.infer<typeof replySchema>;

export interface Member {
  readonly id: Uint8Array;
  readonly name: string;
  readonly index: number;
}

/** The member that a setting names, by its name or its hex id. A name that two members share names neither. */
export function memberNamed(members: readonly Member[], text: string | undefined): Member | undefined {
  const byId = members.find(({ id }) => toHex(id) === text);
  const byName = members.filter(({ name }) => name === text);
  return byId ?? (byName.length === 1 ? byName[0] : undefined);
}
