/** Requests to remove the network's lock from key boxes (SCHEME 12). */
import { KEY_REQUEST_ITEMS_MAX } from '../bounds.ts';
import { idShape, linkShape, listShape, objectShape, oneOf } from '../shape.ts';
import { at, type EntryOf } from './entry.ts';
import { countShape, heightShape, timeShape, type Id } from './field.ts';

/** The reader id of the emergency service. */
export const EMERGENCY_READER: Id = new Uint8Array(32);

export const KEY_REQUEST_STATE = {
  keyRequest: at<[transaction: Id]>('key-request', 1).holds(512 * KEY_REQUEST_ITEMS_MAX, {
    id: idShape,
    requester: idShape,
    /** The requester's signing key at the time of the request. A change of keys voids the request. */
    requesterKey: idShape,
    height: heightShape,
    timeMs: timeShape,
    networkKey: countShape,
    items: listShape(
      objectShape({
        patient: idShape,
        serial: countShape,
        reader: idShape,
        scope: oneOf(['full', 'summary']),
        /** The box's label, L in SCHEME 12. */
        label: idShape,
        box: linkShape,
        E: idShape,
      }),
      1,
      KEY_REQUEST_ITEMS_MAX,
    ),
  }),
};
export type KeyRequest = EntryOf<typeof KEY_REQUEST_STATE.keyRequest>;
export const readKeyRequest = KEY_REQUEST_STATE.keyRequest.read;
