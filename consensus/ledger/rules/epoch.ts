/** What every change of the validators shares: a join, a departure or a new node key. */
import { equalBytes } from '#crypto';
import { quorum } from '../../block.ts';
import type { Overlay } from '../overlay.ts';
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
} from '../schema/index.ts';
import { includesId, require, type Run } from './rule.ts';

export function putEpoch(state: Overlay, epoch: Epoch, before: Epoch): void {
  STATE.epoch.write(state, epoch.number, epoch);
  STATE.schedule.write(state, { last: epoch, before });
}

/**
 * Whoever leaves takes its shares along. What the present members hold outlives one of them; what members of an earlier
 * epoch hold may not. A quorum has an honest node in it that found nothing left to move.
 */
export function requireMoved({ state, rules }: Run, { number, members }: Epoch): void {
  if (rules < RULES.sharesMoveFirst || number === 0) return;
  const nodes = readReshared(state.get, number);
  const said = members.filter(({ id }) => includesId(nodes, id)).length;
  const needed = quorum(members.length);
  require(said >= needed, 'shares-waiting', { said, needed });
}

/** A replaced key never returns, and no two institutions share a validator key or a peer id. */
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
