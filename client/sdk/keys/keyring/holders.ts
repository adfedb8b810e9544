/**
 * Computes who can open which of a patient's generations, from the boxes and back links on the ledger. Only a
 * holder can tell whether those are valid, and the reconciler repairs invalid ones. Use these functions with
 * `followState`.
 */
import { equalBytes } from '#crypto';
import {
  inChargeOf,
  isPersonalBox,
  lockedReaders,
  readGeneration,
  readGenerations,
  readKeyringEntries,
  readKitSerial,
  readLockedBoxes,
  readRecoveredHeight,
  readRestartHeight,
  standing,
  type Get,
  type LockedBox,
  type Moment,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';

/** A person with a personal box, a team with the full scope, or the card. */
export interface Holder {
  readonly kind: 'person' | 'team' | 'card';
  readonly id: Uint8Array;
  /** For a team, the numbers of the keys that it can open. All of them by default. */
  readonly keyNumbers?: ReadonlySet<number>;
}

/** Everybody who is entitled to the whole record, suspended readers included. */
export function entitledHolders(get: Get, patient: Uint8Array, moment: Moment): Holder[] {
  const people = uniqueIds(inChargeOf(get, patient, moment.timeMs)).filter(
    (id) => standing(get, patient, id, moment).hasKeys,
  );
  const locked = lockedReaders(get, patient, moment.timeMs).filter(({ scope }) => scope === 'full');
  return [
    ...people.map((id) => ({ kind: 'person', id }) as const),
    ...locked.map(({ id, keyNumber }) => ({ kind: keyNumber > 0 ? 'team' : 'card', id }) as const),
  ];
}

function opens(box: LockedBox, { kind, id, keyNumbers }: Holder): boolean {
  if (kind === 'person' || !equalBytes(id, box.reader)) return false;
  return kind === 'card' ? box.keyNumber === 0 : keyNumbers?.has(box.keyNumber) !== false;
}

/** Returns the serials of the generations that at least one of these holders can open. */
export function reachOf(get: Get, patient: Uint8Array, holders: readonly Holder[]): Set<number> {
  const newest = readKitSerial(get, patient);
  const firstCommitted = readGenerations(get, patient)?.firstSerial ?? newest + 1;
  const restartHeight = readRestartHeight(get, patient);
  const people = holders.flatMap(({ kind, id }) => {
    if (kind !== 'person') return [];
    const fromHeight = Math.max(readRecoveredHeight(get, id) + 1, restartHeight);
    const boxes = readKeyringEntries(get, patient, id).filter(({ height }) => height >= fromHeight);
    return { id, fromHeight, serials: boxes.map(({ kitSerial }) => kitSerial ?? 0) };
  });
  const reached = new Set(people.flatMap(({ serials }) => serials));
  for (let serial = newest; serial >= firstCommitted; serial -= 1) {
    const generation = readGeneration(get, patient, serial);
    if (generation === undefined || generation.height < restartHeight) continue;
    const { entries, height, backLinks } = generation;
    const hasBox = (): boolean =>
      people.some(
        ({ id, fromHeight }) =>
          height >= fromHeight && entries.some(({ recipient }) => equalBytes(recipient, id)),
      );
    const hasLockedBox = (): boolean => {
      const { boxes } = readLockedBoxes(get, patient, serial);
      // Boxes that are not proven yet read as absent. Assume that they exist and follow the links, to avoid
      // reading all older boxes.
      if (boxes.length + entries.length === 0) return true;
      return boxes.some(
        (box) =>
          box.scope === 'full' &&
          (holders.some((holder) => opens(box, holder)) ||
            people.some(({ id, fromHeight }) => height >= fromHeight && isPersonalBox(box, id))),
      );
    };
    if (!reached.has(serial) && !hasBox() && !hasLockedBox()) continue;
    reached.add(serial);
    for (const link of backLinks) reached.add(link.serial);
    if (serial === firstCommitted && serial > 0) reached.add(serial - 1);
  }
  // A seed list also contains the seeds of all earlier generations.
  for (let serial = firstCommitted - 1; serial > 0; serial -= 1)
    if (reached.has(serial)) reached.add(serial - 1);
  return reached;
}
