import type { CryptoErrorCode } from '#crypto';
import { CLIENT_ERROR_TEXTS } from '#node/api/client-texts.ts';
import type { NetworkErrorCode } from '#node/network/network-error.ts';
import type { ProxyRefusalCode } from '#node/proxy/proxy-refusal.ts';
import type { CertificateErrorCode, IdentityRefusalCode } from '#node/services';
import type { StorageErrorCode } from '#storage';
import type { ConfigErrorCode } from '#node/config';
import type { NodeKeyErrorCode } from '#node/node-key.ts';
import type { EntryErrorCode } from '../membership/institution-entry.ts';
import type { ErrorHelp } from '#node/api/error-help.ts';

export const CLI_ERROR_TEXTS: Readonly<
  Record<
    | ConfigErrorCode
    | NodeKeyErrorCode
    | EntryErrorCode
    | CertificateErrorCode
    | 'genesis-unreadable'
    | 'native-unavailable'
    | 'person-key-unknown'
    | 'usage',
    ErrorHelp
  >
> = {
  usage: ['Wrong arguments for this command.', 'See "phr <command> --help".'],
  'native-unavailable': [
    'The cryptography library cannot be loaded. On Linux it needs glibc 2.33 or newer, which Alpine, Debian 11, Ubuntu 20.04 and RHEL 8 lack.',
    'Use Debian 12, Ubuntu 22.04, RHEL 9 or newer, or a container of one. If you already do, install the package again.',
  ],
  'person-key-unknown': [
    'The network does not know this key: nobody registered it, or the account’s keys were replaced.',
    'Use the account’s current passphrase, recovery code or key file. New users register on their institution’s pages.',
  ],
  'config-unreadable': ['The configuration cannot be read.', 'Check the path and its permissions.'],
  'config-malformed': [
    'The configuration is not JSON, or far too long.',
    'Correct the file; "phr init" writes a valid one.',
  ],
  'config-invalid': [
    'A field of the configuration is missing, unknown or out of bounds.',
    'Correct the named fields.',
  ],
  'devnet-mismatch': [
    'The configuration, key and genesis mix a development network with a real one.',
    'Never use a development key in a real network: anybody can compute it.',
  ],
  'key-exists': [
    'A key already exists, and keys are never overwritten.',
    'Use it, or choose another directory.',
  ],
  'key-unwritable': [
    'The key file cannot be written.',
    'Check the directory, its permissions and the free space.',
  ],
  'key-unreadable': ['The node key cannot be read.', 'Check the path and its permissions.'],
  'key-malformed': [
    'The node key file is damaged.',
    'Restore it from the backup. Do not make a new key: the network knows the old one.',
  ],
  'key-exposed': [
    'Other users of this machine can read the node key.',
    'Set its mode to 0600, find out who had access, and treat the key as compromised.',
  ],
  'genesis-unreadable': [
    'The genesis file cannot be read.',
    'Check the path in --genesis, or in genesisFile for a node, and that this user may read the file.',
  ],
  'certificate-unreadable': [
    'The TLS certificate or its key cannot be read.',
    'Check the path in api.tls, and that the user of the node may read the file.',
  ],
  'certificate-malformed': [
    'The TLS certificate or its key is not a PEM file, or the key has a passphrase.',
    'Use a PEM file with the full chain, and a key without a passphrase.',
  ],
  'certificate-key-differs': [
    'The key does not match the certificate.',
    'Use the certificate and key from the same renewal.',
  ],
  'entry-unreadable': ['An entry or key file cannot be read.', 'Check the path.'],
  'entry-malformed': ['An entry or key file is malformed.', 'Ask for the file again.'],
  'entry-keys-invalid': [
    'An administrator’s keys have an invalid proof of possession.',
    'Ask the institution to create its entry again.',
  ],
  'entries-conflict': [
    'The entries conflict with each other.',
    'Contact the institutions named in the error.',
  ],
};

export const IDENTITY_ERROR_TEXTS: Readonly<Record<Exclude<IdentityRefusalCode, 'malformed'>, ErrorHelp>> = {
  'applicant-unknown': [
    'The responding institution cannot find this applicant or patient at the requesting institution.',
    'Try again in a moment; its node may not have the newest block yet.',
  ],
  'limit-reached': [
    'A limit on searches and checks by name has been reached, so nothing was searched.',
    'The error’s facts give the limit and when it resets. Try again then, or use the patient’s card or account number.',
  ],
};

export const STORAGE_ERROR_TEXTS: Readonly<Record<StorageErrorCode, ErrorHelp>> = {
  'block-mismatch': [
    'The data does not match its content address.',
    'Fetch the data from another node that holds it.',
  ],
  'block-too-large': ['The block is larger than the limit.', 'Split it.'],
  'block-unsupported': ['Only SHA-256 addresses are stored.', 'Use the block’s SHA-256 address.'],
  'disk-full': [
    'The disk is full, or only the reserve for the ledger and journal is left.',
    'Free some space. Uploads resume where they stopped, and no acknowledged data was lost.',
  ],
  'directory-locked': [
    'Another process is using the data directory.',
    'Stop it first. Two processes must never sign with one key.',
  ],
  'height-out-of-order': ['A block arrived out of order.', 'Run "phr check"; report it.'],
  'journal-closed': ['The journal is closed.', 'Start the node again.'],
  'journal-corrupt': [
    'The journal is damaged before its end, so the node cannot know what it signed.',
    'Check the disk. Then run "phr check --repair", which sets the journal aside. Without a journal, the node does not vote until the network has passed every height that it may have signed. Never put an older copy in its place.',
  ],
  'journal-failed': [
    'The journal could not be written, so the node stopped signing.',
    'Check the disk, then start the node again.',
  ],
  'journal-record-too-large': ['A journal record is larger than the limit.', 'Report it.'],
  'read-failed': [
    'A file of the node could not be read, or is damaged.',
    'Check the disk. Then run "phr check --repair" and start the node, which fetches what it lacks from the other members.',
  ],
  'block-erased': [
    'The block belongs to something that was erased.',
    'No action is needed; erased data is never stored again.',
  ],
  'schema-unknown': ['The store was written by another version.', 'Use that version.'],
  'store-closed': ['The store is closed.', 'Start the node again.'],
  'write-failed': ['A write to the disk failed.', 'Check free space and permissions.'],
};

export const NETWORK_ERROR_TEXTS: Readonly<Record<NetworkErrorCode, ErrorHelp>> = {
  aborted: ['The request was cancelled.', 'Repeat it if it is still needed.'],
  'block-unavailable': [
    'No reachable institution has this part of the record.',
    'Try again when more nodes are reachable.',
  ],
  busy: ['The other node is too busy to accept the request.', 'Try again in a few seconds.'],
  'frame-too-large': [
    'A message is larger than the limit.',
    'The nodes may run different versions. Update them.',
  ],
  malformed: ['A message is malformed.', 'The nodes may run different versions. Update them.'],
  'not-connected': [
    'The other node cannot be reached.',
    'Check its address and firewall, and that it is running.',
  ],
  'not-enough-holders': [
    'Too few institutions confirm that they hold the record.',
    'Try again when more nodes are reachable; keep the original until then.',
  ],
  'not-started': ['The node’s networking has not started.', 'Wait until the node is ready.'],
  'listen-failed': [
    'The node cannot listen for peers on the configured address.',
    'Check that the port is free and that this machine has the address.',
  ],
  'protocol-taken': ['A protocol was registered twice.', 'Report it.'],
  'receipt-refused': ['A node that should store the record is missing part of it.', 'Upload it again.'],
  refused: ['The request was refused.', 'The accompanying error code gives the reason.'],
  'remote-failed': [
    'The other node failed to answer.',
    'Try again. If it still fails, tell that node’s operator.',
  ],
  'stream-closed': ['The connection ended.', 'The node reconnects automatically.'],
  timeout: ['The other node did not answer in time.', 'Try again.'],
  'topic-unknown': [
    'The gossip topic does not belong to this network.',
    'The nodes may run different versions. Update them.',
  ],
  'unknown-peer': ['The node is not a member of this network.', 'Check the genesis file.'],
};

export const PROXY_ERROR_TEXTS: Readonly<Record<ProxyRefusalCode, ErrorHelp>> = {
  malformed: NETWORK_ERROR_TEXTS.malformed,
  'stale-view': [
    'The proxy cannot confirm that its copy of the ledger is up to date.',
    'Try again when a quorum is reachable.',
  ],
  'ledger-forked': CLIENT_ERROR_TEXTS['ledger-forked'],
  'not-a-proxy': ['The node is not a proxy of this network.', 'Send the request to a member node.'],
  'access-unknown': [
    'The access request is not on the ledger.',
    'Submit it first. Nodes convert only records whose access has been logged.',
  ],
  'access-too-old': ['The access request has expired.', 'Submit a new one.'],
  'grant-unknown': ['No grant has this id.', 'Check the id.'],
  'grant-revoked': ['The grant was revoked.', 'Ask for a new one.'],
  'grant-expired': ['The grant has expired.', 'Ask for a new one.'],
  'delegate-not-active': ['The delegate’s account is not active.', 'Ask the delegate’s institution.'],
  'record-unknown': ['No record has this id.', 'Check the id.'],
  'other-patient': ['The record and the grant belong to different patients.', 'Ask that patient.'],
  'header-mismatch': [
    'The record’s header does not match its entry on the ledger.',
    'Tell the operators that the writer uploaded an invalid record.',
  ],
  'header-unproven': [
    'The record’s header does not prove that its writer made it.',
    'Tell the operators that the writer uploaded an invalid record.',
  ],
  'record-withheld': [
    'The record is kept out of shares.',
    'Search again, and open only the records that are found.',
  ],
  'slot-unknown': ['The record has no slot with this number.', 'Use a slot number from the record’s header.'],
  'rekey-unknown': ['The grant has no key with this number.', 'Use a key number from the grant’s terms.'],
  'no-share': ['The grant gives this node no share.', 'Ask other proxies.'],
  'share-invalid': [
    'This node’s share does not match the grant’s commitments.',
    'The grant is invalid. Ask for a new one.',
  ],
  'emergency-unknown': [
    'The emergency is not on the ledger.',
    'Request emergency access on the ledger first.',
  ],
  'not-countersigned': [
    'No administrator of the doctor’s institution approved the emergency in time.',
    'Ask an administrator there. After an hour, request it again.',
  ],
  'emergency-over': ['The emergency has ended or expired.', 'Request a new one if it is needed.'],
  'not-unlockable': [
    'The key request is more than ten minutes old, or its sender has changed keys or lost access since.',
    'Open the record again, which sends a new request.',
  ],
  'not-recoverable': [
    'The account’s current keys do not come from a completed recovery, or it has no recovery deposit.',
    'Wait until the objection period is over and a second administrator has completed the recovery.',
  ],
  'sharing-off': [
    'The patient has turned emergency access off, or has set it up again since.',
    'If emergency access is still turned on, make a new request.',
  ],
};

export const CRYPTO_ERROR_TEXTS: Readonly<Record<CryptoErrorCode, ErrorHelp>> = {
  encoding: [
    'The bytes are not in canonical form.',
    'The programs may have different versions. Update them.',
  ],
  'input-invalid': ['An input is out of bounds.', 'Correct it.'],
  'too-large': ['An input is too large.', 'Split it.'],
  'point-invalid': [
    'A group element is not valid.',
    'Do not trust the data. Its sender is faulty or runs another version.',
  ],
  'scalar-invalid': [
    'A scalar is not valid.',
    'Do not trust the data. Its sender is faulty or runs another version.',
  ],
  'key-invalid': ['A key cannot be used.', 'Generate new keys.'],
  'share-invalid': PROXY_ERROR_TEXTS['share-invalid'],
  'conversion-invalid': [
    'A proxy’s answer does not verify.',
    'Use another proxy, and keep the response as evidence.',
  ],
  'evaluation-invalid': [
    'An institution did not use its published key to look for an identity.',
    'Ignore its response, ask again, and tell the other institutions.',
  ],
  'open-failed': [
    'The key or passphrase is wrong, or the data is damaged.',
    'Check the passphrase, or ask for access. For security, the error does not say which cause applies.',
  ],
  'recovery-code-invalid': ['The recovery code contains a typo.', 'Check it character by character.'],
};
