import { draftKeys, toHex } from '#crypto';
import { OUTBOX_TAG, SealedTable, type PhrClient } from '#client/sdk';
import { UNSAVED_WRITES } from '../browser-store/unsaved-writes.ts';
import type { Guest } from '../rpc/protocol.ts';

/** The tables of work that is not yet on the network. They are sealed for an account, and open at any member. */
const UNFINISHED = [{ kind: 'outbox row', tag: OUTBOX_TAG }, { kind: 'audit line' }, UNSAVED_WRITES];

/** Says where this browser keeps a guest's unfinished work, so that the page can move it without her keys. */
export function describeGuest(client: PhrClient, home: Uint8Array): Guest {
  return {
    home: toHex(home),
    draftOwner: toHex(draftKeys(client.keys.root, client.keys.id).owner),
    prefixes: UNFINISHED.map((table) => new SealedTable(client, { ...table, store: undefined }).prefix()),
  };
}
