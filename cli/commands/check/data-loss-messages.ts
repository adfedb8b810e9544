import type { LostPart } from '#client/sdk';

/**
 * What is lost, what is safe and what to do. Used both to check a stopped node and to report on a running
 * one.
 */
export const DATA_LOSS_MESSAGES: Readonly<Record<LostPart, string>> = {
  ledger:
    'the ledger is gone: the journal shows that there was one. The others have it, and the node fetches it when it runs. ' +
    'Leave the journal where it is.',
  journal:
    'the journal is gone, and with it what this node has signed. No record is lost. The node signs nothing until the others ' +
    'are past that, by itself. Never put an old journal back.',
  accounts:
    'the accounts are gone, so passphrases and passkeys do not work. Records and recovery codes are safe. The ' +
    'others keep sealed copies, and the node puts them back when it runs; what is missing then is in a backup.',
  blocks: lostBlocksMessage('the sealed records'),
};

export function lostBlocksMessage(which: string): string {
  return (
    `${which} are gone from this node. The others have them and bring them back while the node runs. Let no other disk fail ` +
    'before "phr status" says that the copies are complete.'
  );
}
