/**
 * Rules for boxes with two locks: adding them, and the key request that nodes require before they unlock one.
 */
import { boxLabel, equalBytes, toHex, verifyLockCapsule } from '#crypto';
import { LOCKED_BOXES_MAX, READER_BOXES_MAX, REQUESTERS_MAX } from '../../bounds.ts';
import { coversBox, isBoxFor, runningPeriods, unlockRights, worksFor } from '../../carers.ts';
import {
  readCare,
  readGeneration,
  readKitSerial,
  readLockedBoxes,
  readPerson,
  readRestartHeight,
  STATE,
  type Bodies,
} from '../../schema/index.ts';
import { isPersonalBox, lockedRecipients, mayUnlockOwnBox } from '../../suspended-readers.ts';
import { may } from '../rights.ts';
import { refuse, require, requirePatient, type Rule, type Run } from '../rule.ts';

/** Verifies each capsule under a label made from the state, so that none can be moved to another patient, reader or scope. */
export function storeLockedBoxes(
  { backend, state, context }: Run,
  { patient, kitSerial, locked }: Bodies['keyring.seal'],
): void {
  if (locked.length === 0) return;
  const current = readKitSerial(state.get, patient);
  const entry = readGeneration(state.get, patient, kitSerial);
  require(entry !== undefined && kitSerial === current, 'kit-serial-wrong', { current, given: kitSerial });
  const generation = { ...entry, chainId: context.chainId, patient, serial: kitSerial };
  const readers = lockedRecipients(state.get, patient, { ...context, height: context.height - 1 });
  const stored = readLockedBoxes(state.get, patient, kitSerial);
  const boxes = [...stored.boxes];
  for (const { capsule, ...box } of locked) {
    const reader = readers.find((one) => isBoxFor(one, box)) ?? refuse('readers-changed');
    const hasRoom =
      boxes.length < LOCKED_BOXES_MAX && boxes.filter((one) => coversBox(one, box)).length < READER_BOXES_MAX;
    require(hasRoom, 'too-many-boxes');
    const label = boxLabel(generation, reader);
    boxes.push({
      ...box,
      label,
      E: verifyLockCapsule(backend, label, box.box, capsule) ?? refuse('capsule-invalid'),
    });
  }
  STATE.lockedBoxes.write(state, patient, kitSerial, { ...stored, boxes });
}

/**
 * Records that the sender obtained a generation's secret through a team. Once the list is full, the
 * generation counts as stale.
 */
export function noteRequester({ state, sender, context }: Run, patient: Uint8Array, serial: number): void {
  const { boxes, requesters } = readLockedBoxes(state.get, patient, serial);
  if (requesters.length === REQUESTERS_MAX || requesters.some(({ person }) => equalBytes(person, sender.id)))
    return;
  STATE.lockedBoxes.write(state, patient, serial, {
    boxes,
    requesters: [...requesters, { person: sender.id, height: context.height }],
  });
}

const sealBoxes: Rule<'keyring.seal'> = (run, { body }) => {
  const { state, sender, context } = run;
  const { patient, locked } = body;
  requirePatient(run, patient);
  const own = runningPeriods(readCare(state.get, patient), context.timeMs).filter(({ team }) =>
    worksFor(state.get, team, sender.id),
  );
  const isForOwnTeam =
    own.length > 0 && locked.every(({ reader }) => own.some(({ team }) => equalBytes(team, reader)));
  require(isForOwnTeam || may(run, patient, 'read'), 'not-in-care');
  // A receptionist can seal only keys that were opened with the card.
  require(own.length === 0 ||
    unlockRights(state.get, patient, sender.id, context.timeMs).length > 0, 'not-in-care');
  storeLockedBoxes(run, body);
  return { patient, audit: {} };
};

const requestKeys: Rule<'key.request'> = (run, { body: { networkKey, items: named } }) => {
  const { state, sender, context, hash: id } = run;
  const { height, timeMs } = context;
  const lines = new Map<string, { patient: Uint8Array; subject: Uint8Array | null }>();
  const items = named.map(({ patient, serial, position }) => {
    const rights = unlockRights(state.get, patient, sender.id, timeMs);
    const found = readLockedBoxes(state.get, patient, serial).boxes[position];
    const isOwn =
      found !== undefined &&
      isPersonalBox(found, sender.id) &&
      mayUnlockOwnBox(state.get, patient, sender.id, { timeMs, height: height - 1 });
    require((isOwn || rights.length > 0) &&
      readPerson(state.get, patient)?.status !== 'revoked', 'not-in-care');
    const isSinceRestart =
      (readGeneration(state.get, patient, serial)?.height ?? 0) >= readRestartHeight(state.get, patient);
    require(found?.networkKey === networkKey && isSinceRestart, 'box-unknown');
    const right = isOwn
      ? undefined
      : (rights.find((one) => coversBox(one, found) && !isPersonalBox(found, patient)) ??
        refuse('not-in-care'));
    // An audit line without a subject denotes an emergency, so a person who opens their own box is recorded
    // as the subject.
    const subject = right ? right.team : sender.id;
    lines.set(toHex(patient), { patient, subject });
    noteRequester(run, patient, serial);
    const { reader, scope, label, box, E } = found;
    return { patient, serial, reader, scope, label, box, E };
  });
  STATE.keyRequest.write(state, id, {
    id,
    requester: sender.id,
    requesterKey: sender.keys.sign,
    height,
    timeMs,
    networkKey,
    items,
  });
  const audited = [...lines.values()];
  return { patient: null, persons: audited.map(({ patient }) => patient), audit: null, audited };
};

export const LOCKED_BOX_RULES = {
  'keyring.seal': sealBoxes,
  'key.request': requestKeys,
};
