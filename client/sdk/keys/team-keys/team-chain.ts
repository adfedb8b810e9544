/**
 * The chain of a team's keys. A new member gets only the newest key, and reaches each earlier one through the
 * next key's back link. If a link is invalid, only members who were given the earlier key can open the
 * records sealed to it.
 */
import { equalBytes, type TeamPublicKey } from '#crypto';
import { readRecoveredHeight, readTeamKey, STATE, type Get, type Team } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { followBackLink, isOpen, type OpenTeamKey, type TeamKeys } from './team-keys.ts';

/**
 * The back link of a key whose creator lacked the previous key. Release 0.3.0 wrote random bytes, which only
 * a holder can detect.
 */
export const NO_BACK_LINK = new Uint8Array(32);

export interface ChainedKey extends TeamPublicKey {
  /** The present members who were given this key under their present accounts. */
  readonly holders: readonly Uint8Array[];
  /** Whether its back link leads to the previous key, as far as is known. */
  readonly hasBackLink: boolean;
  /** Repairs that lead to this key from later ones. */
  readonly links: NonNullable<ReturnType<typeof STATE.teamLinks.read>>['links'];
}

/** The team's keys, newest first. Use it with `followState`. */
export function readTeamChain(get: Get, { id: team, keyNumber, members }: Team): ChainedKey[] {
  const accounts = members.map(({ person }) => ({ person, recovered: readRecoveredHeight(get, person) }));
  return Array.from({ length: keyNumber }, (_, i) => keyNumber - i).flatMap((number) => {
    const links = STATE.teamLinks.read(get, team, number)?.links ?? [];
    const key = readTeamKey(get, team, number);
    if (key === undefined) return [];
    const holders = accounts
      .filter(
        ({ person, recovered }) =>
          recovered < key.height && key.boxes.some((box) => equalBytes(box.person, person)),
      )
      .map(({ person }) => person);
    return {
      team,
      number,
      seal: key.seal,
      holders,
      hasBackLink: !equalBytes(key.backLink, NO_BACK_LINK),
      links,
    };
  });
}

/** The numbers of the keys that `isHeld` accepts, and of those that they lead to. */
export function keysReached(chain: readonly ChainedKey[], isHeld: (key: ChainedKey) => boolean): Set<number> {
  const reached = new Set<number>();
  for (const key of chain) {
    if (isHeld(key) || key.links.some(({ keyNumber }) => reached.has(keyNumber))) reached.add(key.number);
    if (reached.has(key.number) && key.hasBackLink && key.number > 1) reached.add(key.number - 1);
  }
  return reached;
}

export interface VerifiedChain {
  /** The chain without the back links and repairs that this member found to be invalid. */
  readonly chain: readonly ChainedKey[];
  /** The keys that this member can open, by number. */
  readonly opened: ReadonlyMap<number, OpenTeamKey>;
  /** False if a box was unavailable, so a retry may find more keys. */
  readonly isFinal: boolean;
}

/** Tries every link that starts at a key which this member can open. */
export async function verifyTeamChain(
  keys: TeamKeys,
  listed: readonly ChainedKey[],
  options: CallOptions,
): Promise<VerifiedChain> {
  const opened = new Map<number, OpenTeamKey>();
  const chain: ChainedKey[] = [];
  let isFinal = true;
  for (const [i, key] of listed.entries()) {
    const own = await keys.open(key.team, key.number, options);
    if (isOpen(own)) opened.set(key.number, own);
    const links = [];
    for (const link of key.links) {
      const later = opened.get(link.keyNumber);
      const secret =
        later && (await keys.openBox(key, { id: key.team, seal: later.keys }, link.box, options));
      if (later === undefined || isOpen(secret)) links.push(link);
      isFinal &&= !(secret instanceof ClientError);
    }
    const previous = listed[i + 1];
    const isFalse = isOpen(own) && previous !== undefined && followBackLink(previous, own) === undefined;
    chain.push({ ...key, links, hasBackLink: key.hasBackLink && !isFalse });
    isFinal &&= !(own instanceof ClientError);
  }
  return { chain, opened, isFinal };
}
