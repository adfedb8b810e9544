import { equalBytes, isSubDealingOf, joinCommitments, toHex } from '#crypto';
import { epochAt } from '../../membership.ts';
import {
  commitmentsOf,
  isGrant,
  isReshareDue,
  isSameDeals,
  isSettled,
  isWindowOver,
  reshareThreshold,
} from '../../resharing.ts';
import {
  readDeal,
  readHeld,
  readInstitution,
  readReshared,
  readResharing,
  STATE,
  type Deal,
  type Epoch,
  type Held,
  type Resharing,
} from '../../schema/index.ts';
import { depositKind, putDeposit } from './deposit.ts';
import { hasShareForEach } from '../sharing/grant.ts';
import {
  allDistinct,
  append,
  includesId,
  refuse,
  require,
  type Outcome,
  type Rule,
  type Run,
} from '../rule.ts';

/** Re-sharing opens nothing and changes nobody's access, so it leaves no audit line. */
const OUTCOME: Outcome = { patient: null, audit: null };

/**
 * A holder that is still a member re-shares its shares among the current members (SCHEME 7). The commitments' constant
 * terms prove that it deals the shares that it really holds. Only the recipients can check their boxes.
 */
const dealShares: Rule<'reshare.deal'> = (run, { body }) => {
  const { backend, state, sender, context, hash: id } = run;
  const { held, epoch } = due(run, body);
  const institution = readInstitution(state.get, sender.id);
  const isHolder = held.shares.some(({ node }) => equalBytes(node, sender.id));
  if (institution === undefined || !isHolder) refuse('not-a-holder', { node: toHex(sender.id) });
  const { members } = epoch;
  require(hasShareForEach(members, body.boxes), 'shares-wrong', { institutions: members.length });
  const known = resharingInProgress(run, held, epoch);
  const already = known.deals.some((deal) => equalBytes(dealOf(run, deal).node, sender.id));
  require(!already, 'already-decided-by-sender');
  const { threshold } = known;
  const sub = { from: institution.index, threshold, commitments: body.commitments };
  require(isSubDealingOf(backend, commitmentsOf(held), sub), 'commitments-wrong', { threshold });
  putDeal(run, {
    id,
    owner: held.id,
    epoch: epoch.number,
    node: sender.id,
    index: institution.index,
    timeMs: context.timeMs,
    commitments: body.commitments.map((list) => [...list]),
    boxes: body.boxes.map(({ box }) => box),
  });
  append(state, 'deals-of', held.id, id);
  putResharing(run, { ...known, deals: [...known.deals, id] });
  return OUTCOME;
};

/**
 * A member confirms the deals that it can use, as many as the old threshold. A later confirmation replaces its earlier
 * one. When enough members confirm the same deals, all holders change at once.
 */
const confirmDeals: Rule<'reshare.confirm'> = (run, { body }) => {
  const { state, sender, context } = run;
  const { held, epoch } = due(run, body);
  const known = readResharing(state.get, held.id);
  if (known === undefined || known.epoch !== epoch.number) refuse('reshare-unknown');
  const places = body.deals.map((id) => known.deals.findIndex((deal) => equalBytes(deal, id)));
  const isOrdered = places.every((place, i) => place > (i === 0 ? -1 : (places[i - 1] ?? -1)));
  require(isOrdered && allDistinct(body.deals), 'reshare-unknown');
  require(body.deals.length === held.threshold, 'threshold-wrong', { threshold: held.threshold });
  const before = known.confirmations.find(({ node }) => equalBytes(node, sender.id));
  const isRepeated = before !== undefined && isSameDeals(before.deals, body.deals);
  // Repeating a confirmation is allowed only after the objection window, when it lets a quorum settle.
  require(!isRepeated || isWindowOver(state.get, body.deals, context.timeMs), 'already-decided-by-sender');
  const others = known.confirmations.filter(({ node }) => !equalBytes(node, sender.id));
  const deals = body.deals.map((id) => id);
  const updated: Resharing = { ...known, confirmations: [...others, { node: sender.id, deals }] };
  const members = epoch.members.length;
  const { timeMs } = context;
  if (isSettled(state.get, updated, deals, { members, timeMs })) settle(run, held, epoch, updated, deals);
  else putResharing(run, updated);
  return OUTCOME;
};

/**
 * A node reports that all shares that can move have moved to the current members. This saves the ledger from scanning
 * every grant before the next removal.
 */
const finishResharing: Rule<'reshare.finish'> = ({ state, sender, context }, { body }) => {
  const { number: epoch } = epochAt(state.get, context.height);
  require(body.epoch === epoch, 'reshare-not-due', { epoch });
  const nodes = readReshared(state.get, epoch);
  require(!includesId(nodes, sender.id), 'already-decided-by-sender');
  STATE.reshared.write(state, { epoch, nodes: [...nodes, sender.id] });
  return OUTCOME;
};

/**
 * Returns the grant or deposit if it is due for re-sharing to the current epoch, which the body must name.
 * @throws Refused
 */
function due(
  { state, context }: Run,
  body: { readonly owner: Uint8Array; readonly epoch: number },
): { held: Held; epoch: Epoch } {
  const held = readHeld(state.get, body.owner);
  const epoch = epochAt(state.get, context.height);
  if (
    held === undefined ||
    body.epoch !== epoch.number ||
    !isReshareDue(state.get, held, epoch, context.timeMs)
  )
    refuse('reshare-not-due', { epoch: epoch.number });
  return { held, epoch };
}

/** Returns the pending re-sharing for this epoch, or starts a new one. Deals for an earlier epoch are discarded. */
function resharingInProgress(run: Run, held: Held, epoch: Epoch): Resharing {
  const known = readResharing(run.state.get, held.id);
  if (known !== undefined && known.epoch === epoch.number) return known;
  for (const id of known?.deals ?? []) trim(run, id);
  const threshold = reshareThreshold(run.context.genesis, held, epoch.members.length);
  return { owner: held.id, epoch: epoch.number, threshold, deals: [], confirmations: [] };
}

function settle(run: Run, held: Held, epoch: Epoch, updated: Resharing, chosen: readonly Uint8Array[]): void {
  const { backend, state, context } = run;
  const { threshold } = updated;
  const deals = chosen.map((id) => dealOf(run, id));
  const subs = deals.map(({ index, commitments }) => ({ from: index, commitments }));
  const joined = joinCommitments(backend, subs);
  const areElements = joined.flat().every((point) => backend.group.isElement(point));
  require(areElements, 'commitments-wrong', { threshold });
  const changed = {
    threshold,
    shares: epoch.members.map(({ id }, at) => ({
      node: id,
      boxes: deals.flatMap(({ boxes }) => boxes.slice(at, at + 1)),
    })),
    dealers: deals.map(({ node, index }) => ({ node, index })),
    epoch: epoch.number,
    sharesHeight: context.height,
  };
  if (isGrant(held)) {
    const rekeys = held.rekeys.map(({ X }, j) => ({ X, commitments: joined[j] ?? [] }));
    STATE.grant.write(state, held.id, { ...held, ...changed, rekeys });
  } else {
    putDeposit(run, depositKind(run, held), { ...held, ...changed, commitments: joined });
  }
  state.remove(STATE.resharing.key(held.id));
  for (const id of updated.deals) trim(run, id, chosen);
}

/** Removes a finished deal's bulky fields. Its entry stays, so that nodes know which boxes to delete. */
function trim(run: Run, id: Uint8Array, chosen: readonly Uint8Array[] = []): void {
  const deal = dealOf(run, id);
  const isChosen = chosen.some((other) => equalBytes(other, id));
  putDeal(run, { ...deal, commitments: [], boxes: isChosen ? deal.boxes : [] });
}

function dealOf({ state }: Run, id: Uint8Array): Deal {
  const deal = readDeal(state.get, id);
  if (deal === undefined) refuse('reshare-unknown');
  return deal;
}

function putDeal({ state }: Run, deal: Deal): void {
  STATE.deal.write(state, deal.id, deal);
}

function putResharing({ state }: Run, resharing: Resharing): void {
  STATE.resharing.write(state, resharing.owner, resharing);
}

export const RESHARING_RULES = {
  'reshare.deal': dealShares,
  'reshare.confirm': confirmDeals,
  'reshare.finish': finishResharing,
};
