import type { ClientErrorCode } from './client-error.ts';
import type { ErrorHelp } from './error-help.ts';

export const CLIENT_ERROR_TEXTS: Readonly<Record<ClientErrorCode, ErrorHelp>> = {
  unreachable: [
    'The node cannot be reached, or the connection broke.',
    'Check its address, and that it is running. If you were saving something, check whether it took effect.',
  ],
  'timed-out': ['The request timed out.', 'Check whether it took effect before you try again.'],
  aborted: ['The call was cancelled.', 'Check whether it took effect before you try again.'],
  refused: ['The request was refused.', 'The accompanying error code gives the reason.'],
  'answer-malformed': [
    'The node’s response is malformed.',
    'Check that the program and the node have compatible versions.',
  ],
  'proof-invalid': [
    'The node’s answer does not verify.',
    'Do not trust this node. Ask another one, and tell the operator.',
  ],
  'stale-head': [
    'The node returned an older ledger state than this client has already seen.',
    'Wait until it has caught up, or ask another node.',
  ],
  'network-restarted': [
    'The members restarted the network after a data loss while this call was under way, so it may not have taken effect.',
    'Repeat the call. "phr lost", or restarts.check in the SDK, lists what must be entered again.',
  ],
  'ledger-forked': [
    'The network certified two different blocks at the same height.',
    'Do not trust the network until this has been investigated. Give the evidence file to an auditor.',
  ],
  'members-unconfirmed': [
    'Institutions have joined or left, and this program has not verified the members in the last 30 days. Either no fingerprint was given, or the given one does not match the members that the node shows.',
    'Ask an institution that you trust for the current fingerprint and pass it with --members. If it still does not match, do not use this node. If you trust the node itself, pass --members trust-node.',
  ],
  'no-keys': ['This operation needs your keys.', 'Unlock the account.'],
  'no-access': [
    'You do not have the keys or the permission for this.',
    'Ask the patient or the doctor in charge for access.',
  ],
  'not-found': ['The network has proved that this item does not exist.', 'Check the id.'],
  'record-invalid': [
    'A record cannot be decrypted, or does not match its entry on the ledger.',
    'Fetch it from another node; tell the operator.',
  ],
  'not-enough-conversions': [
    'Too few institutions returned a valid conversion.',
    'Try again when more nodes are reachable. Keep any invalid responses as evidence.',
  ],
  'input-invalid': ['An argument is invalid or out of range.', 'Correct it; nothing was sent.'],
  contended: ['The write repeatedly conflicted with another one.', 'Try again.'],
  'rules-unknown': [
    'The network has newer rules or formats than this program knows. Nothing is wrong with the answer or the file.',
    'Install the newest release, then try again.',
  ],
  'file-changed': [
    'The file has changed since it was first read.',
    'Start again with the current file. Data already stored from the earlier version is kept.',
  ],
};
