import { equalBytes, type UnlockContext } from '#crypto';
import { KEY_REQUEST_LIFETIME_MS } from './bounds.ts';
import { isServed } from './emergency-phase.ts';
import { readPerson, type Get, type KeyRequest, type NetworkKey } from './schema/index.ts';
import { coversBox, unlockRights } from './carers.ts';
import { mayUnlockOwnBox } from './suspended-readers.ts';

/** Whether a node may answer a key request, given the time and height of its newest certified block. */
export function isUnlockable(
  get: Get,
  request: KeyRequest,
  { timeMs, height }: { readonly timeMs: number; readonly height: number },
): boolean {
  const requester = readPerson(get, request.requester);
  return (
    timeMs < request.timeMs + KEY_REQUEST_LIFETIME_MS &&
    requester?.status === 'active' &&
    equalBytes(requester.keys.sign, request.requesterKey) &&
    isServed(get, requester.id, height) &&
    request.items.every(
      (item) =>
        unlockRights(get, item.patient, requester.id, timeMs).some((right) => coversBox(right, item)) ||
        (equalBytes(item.reader, requester.id) &&
          mayUnlockOwnBox(get, item.patient, requester.id, { timeMs, height })),
    )
  );
}

/** The context to which the current holders' answers to a request are bound. */
export function unlockContextOf(chainId: Uint8Array, request: KeyRequest, key: NetworkKey): UnlockContext {
  return {
    chainId,
    request: request.id,
    requester: request.requester,
    keyId: key.id,
    sharesHeight: key.sharesHeight,
    capsules: request.items.map(({ E }) => E),
  };
}
