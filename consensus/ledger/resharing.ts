import { equalBytes } from '#crypto';
import { quorum } from '../block.ts';
import { RESHARE_WINDOW_MS } from './bounds.ts';
import type { Genesis } from './genesis.ts';
import { thresholdAmong } from './membership.ts';
import {
  readDeal,
  readFormerNodeKeys,
  readPerson,
  type Epoch,
  type Get,
  type Grant,
  type Held,
  type Resharing,
} from './schema/index.ts';

/** Minimum threshold of a deposit. No holder can open one alone, even where grants allow a threshold of 1. */
export const DEPOSIT_THRESHOLD_LEAST = 2;

export function isGrant(held: Held): held is Grant {
  return 'rekeys' in held;
}

/** The commitments that verify the current shares: one list for each rekey of a grant, or each scalar of a deposit. */
export function commitmentsOf(held: Held): readonly (readonly Uint8Array[])[] {
  return isGrant(held) ? held.rekeys.map(({ commitments }) => commitments) : held.commitments;
}

/** H(id, z) of a deposit; a grant has none. */
export function lockOf(held: Held): Uint8Array | undefined {
  return isGrant(held) ? undefined : held.lock;
}

/**
 * The threshold after re-sharing among `members` holders. It exceeds the minimum threshold by the same margin
 * as before.
 */
export function reshareThreshold(genesis: Genesis, held: Held, members: number): number {
  const newThreshold = thresholdAmong(genesis, held.threshold, held.shares.length, members);
  return isGrant(held) ? newThreshold : Math.min(members, Math.max(DEPOSIT_THRESHOLD_LEAST, newThreshold));
}

/** Whether a grant or deposit is still in force. */
export function isLive(get: Get, held: Held, timeMs: number): boolean {
  const isOver = isGrant(held)
    ? held.revokedHeight !== null || held.expiresAtMs <= timeMs
    : held.endedHeight !== null;
  // Erasing a patient ends all of the patient's grants and deposits.
  return !isOver && readPerson(get, held.patient)?.status !== 'revoked';
}

/** How many holders of a grant or deposit are among these members, and have not lost the key to their share. */
export function holdersAmong(get: Get, held: Held, members: readonly { readonly id: Uint8Array }[]): number {
  const lost = readFormerNodeKeys(get).filter(({ epoch, isLost }) => isLost && epoch > held.epoch);
  const able = members.filter(({ id }) => !lost.some(({ institution }) => equalBytes(institution, id)));
  return held.shares.filter(({ node }) => able.some(({ id }) => equalBytes(id, node))).length;
}

/** Whether a live grant or deposit is held by other members, or under other node keys, than those of the epoch. */
export function isReshareDue(get: Get, held: Held, epoch: Epoch, timeMs: number): boolean {
  if (!isLive(get, held, timeMs)) return false;
  const { members, number } = epoch;
  return (
    held.shares.length !== members.length ||
    held.shares.some(({ node }) => !members.some(({ id }) => equalBytes(id, node))) ||
    readFormerNodeKeys(get).some((key) => held.epoch < key.epoch && key.epoch <= number)
  );
}

export function isSameDeals(a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean {
  return a.length === b.length && a.every((id, i) => equalBytes(id, b[i] ?? new Uint8Array()));
}

/**
 * Whether these deals are settled: all members have confirmed them, or a quorum has and the objection window is over.
 * An honest member confirms only deals that it can use, so a quorum leaves enough members with working shares.
 */
export function isSettled(
  get: Get,
  resharing: Resharing,
  deals: readonly Uint8Array[],
  { members, timeMs }: { members: number; timeMs: number },
): boolean {
  const agreeing = resharing.confirmations.filter((one) => isSameDeals(one.deals, deals)).length;
  if (agreeing >= members) return true;
  return agreeing >= quorum(members) && isWindowOver(get, deals, timeMs);
}

/** Whether the objection window for these deals is over. */
export function isWindowOver(get: Get, deals: readonly Uint8Array[], timeMs: number): boolean {
  const last = Math.max(...deals.map((id) => readDeal(get, id)?.timeMs ?? Infinity));
  return timeMs >= last + RESHARE_WINDOW_MS;
}
