/** Helpers for every change of the validator set: a join, a departure or a new node key. */
import { equalBytes } from '#crypto';
import { quorum } from '../../../block.ts';
import type { Overlay } from '../../overlay.ts';
import {
  CONSORTIUM,
  readCount,
  readFormerNodeKeys,
  readInstitution,
  readItem,
  readReshared,
  RULES,
  STATE,
  type Epoch,
  type InstitutionEntry,
} from '../../schema/index.ts';
import { includesId, require, type Run } from '../rule.ts';

export function putEpoch(state: Overlay, epoch: Epoch, before: Epoch): void {
  STATE.epoch.write(state, epoch.number, epoch);
  STATE.schedule.write(state, { last: epoch, before });
}

/**
 * Requires that the shares have moved to the current members. A departing member's shares are lost. Shares of the
 * current epoch survive that loss, but those of an earlier epoch may not. A quorum of `reshare.finish` reports includes
 * an honest node that found nothing left to move.
 */
export function requireMoved({ state, rules }: Run, { number, members }: Epoch): void {
  if (rules < RULES.sharesMoveFirst || number === 0) return;
  const nodes = readReshared(state.get, number);
  const confirmedCount = members.filter(({ id }) => includesId(nodes, id)).length;
  const needed = quorum(members.length);
  require(confirmedCount >= needed, 'shares-waiting', { said: confirmedCount, needed });
}

/** A replaced key cannot be used again, and no two institutions share a validator key or a peer id. */
export function requireUnusedNodeKey(
  { state: { get } }: Run,
  key: Pick<InstitutionEntry, 'validatorKey' | 'peerId'>,
): void {
  const institutions = Array.from({ length: readCount(get, 'institutions', CONSORTIUM) }, (_, i) =>
    readItem(get, 'institutions', CONSORTIUM, i),
  ).flatMap((id) => (id && readInstitution(get, id)) ?? []);
  const isUsed = [...institutions, ...readFormerNodeKeys(get)].some(
    ({ validatorKey, peerId }) => equalBytes(validatorKey, key.validatorKey) || peerId === key.peerId,
  );
  require(!isUsed, 'keys-used');
}
