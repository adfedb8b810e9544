import type { LostPart } from '#client/sdk';

/**
 * Messages that say what is lost, what is safe and what to do. They are used for both stopped and running
 * nodes.
 */
export const DATA_LOSS_MESSAGES: Readonly<Record<LostPart, string>> = {
  ledger:
    'the ledger is gone, although the journal shows that there was one. The node fetches it from the other members when it runs. ' +
    'Leave the journal where it is.',
  journal:
    'the journal is gone, so this node does not know what it has signed. No record is lost. Start the node: it signs nothing until the others ' +
    'have moved past its earlier votes. If they cannot go on without it, as in a pilot of two, run "phr recover". Never restore an old journal.',
  accounts:
    'the accounts are gone, so passphrases and passkeys do not work. Records and recovery codes are safe. The ' +
    'other members keep encrypted copies, which the node restores when it runs. Restore any that are still missing from a backup.',
  blocks: lostBlocksMessage('the sealed records'),
};

export function lostBlocksMessage(which: string): string {
  return (
    `${which} are gone from this node. While it runs, it restores those that another member has. Another disk failure could lose records ` +
    'before "phr status" says that the copies are complete.'
  );
}
