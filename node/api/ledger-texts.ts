import type { LedgerErrorCode, RefusalCode } from '#consensus/ledger';
import type { ErrorHelp } from './error-help.ts';

/** Refusals of the ledger: the transaction has no effect. */
export const LEDGER_REFUSAL_TEXTS: Readonly<Record<RefusalCode, ErrorHelp>> = {
  malformed: [
    'The transaction is not valid for its kind.',
    'The program may be older than the network. Update it.',
  ],
  'other-chain': ['The transaction was signed for another network.', 'Use the genesis file of this network.'],
  expired: ['The transaction has expired.', 'Sign it again.'],
  'expiry-too-far': [
    'The transaction would stay valid for too long.',
    'Sign it with an earlier expiry height.',
  ],
  'sender-unknown': ['The signer is not registered.', 'Register first.'],
  'already-registered': ['These keys are already registered.', 'Sign in with them.'],
  'nonce-used': [
    'A transaction with this sender and nonce is already committed.',
    'Check whether it took effect. If not, sign it with the next nonce.',
  ],
  'nonce-ahead': ['An earlier transaction of the sender is missing.', 'Send the earlier one first.'],
  'signature-invalid': ['The signature is not the sender’s.', 'Sign with the keys of the account.'],
  'sender-not-keys': [
    'The sender’s id is not the hash of the keys.',
    'Register with the id that is derived from the keys.',
  ],
  'keys-invalid': ['The keys or their proof of possession are invalid.', 'Generate new keys.'],
  'sender-not-active': [
    'The signer is not active: pending, refused, suspended or revoked.',
    'Ask the administrator of the institution.',
  ],
  'role-not-allowed': ['The signer’s role may not do this.', 'Ask somebody who has the required role.'],
  'institution-unknown': ['No institution has this id.', 'Use an id from "phr member list".'],
  'person-unknown': ['Nobody is registered with this id.', 'Check the id.'],
  'other-institution': [
    'The person belongs to another institution.',
    'Ask that institution’s administrator.',
  ],
  'own-case': [
    'You cannot make decisions about your own account, or review your own institution’s emergency.',
    'Ask another administrator, or another institution.',
  ],
  'wrong-status': [
    'The account’s status does not allow this step.',
    'Check the status; the step may already be done.',
  ],
  'already-decided-by-sender': [
    'The second decision must come from another administrator.',
    'Ask another administrator.',
  ],
  'device-unknown': ['No device has this id.', 'Enrol the device first.'],
  'other-patient': ['The record, device or grant belongs to another patient.', 'Check the ids.'],
  'not-a-patient': ['The person is not registered as a patient.', 'Check the id.'],
  'not-a-doctor': ['The person is not registered as a doctor.', 'Check the id.'],
  'person-not-active': ['The other person is not active.', 'Ask that person’s institution.'],
  'not-permitted': [
    'The signer is neither the patient nor in charge of the patient.',
    'Ask the patient, or have the doctor assigned.',
  ],
  'assignment-exists': ['The doctor is already assigned.', 'No action is needed.'],
  'assignment-unknown': ['No such assignment is open.', 'Ask an administrator to assign the doctor first.'],
  'too-many-custodians': [
    'The patient already has the maximum number of doctors in charge.',
    'End another assignment first.',
  ],
  'recipient-not-allowed': [
    'A key was addressed to somebody who may not hold it.',
    'Address it to the patient, a doctor in charge or a device.',
  ],
  'not-a-reader': [
    "The sender has not been given the keys to this patient's record.",
    'Ask the patient or a doctor in charge to give you the keys.',
  ],
  duplicate: ['The transaction lists the same item twice.', 'Remove the duplicate.'],
  'receipt-invalid': [
    'A storage receipt was not signed by the node it names.',
    'Ask for the receipts again.',
  ],
  'receipts-too-few': [
    'Too few institutions confirmed that they hold the records.',
    'Request the receipts again when more nodes are reachable.',
  ],
  'record-exists': [
    'This writer has already stored a record with this nonce.',
    'If this is a different record, use a new nonce.',
  ],
  'record-unknown': [
    'No record has this id. A device may have replaced it.',
    'Check the id, or search again.',
  ],
  'previous-amended': ['The record has already been amended.', 'Amend its newest version.'],
  'sequence-wrong': [
    'The sequence number is not the next one, usually because another write came first.',
    'Read the writer’s lane again and use the next sequence number.',
  ],
  'tag-taken': ['This writer has already used one of the search tags.', 'Read the writer’s counters again.'],
  'provisional-wrong': [
    'The anchor does not replace exactly the provisional records, or adds too many of them.',
    'Read the writer’s lane again.',
  ],
  'too-many-writers': [
    'The patient already has the maximum number of writers.',
    'Upload through a device that is already enrolled.',
  ],
  'request-open': ['The same request is already open.', 'Wait for the answer.'],
  'request-unknown': ['No such request is open.', 'Check whether it has already been answered.'],
  'delegate-not-allowed': ['The person may not be given access.', 'Choose an active doctor or researcher.'],
  'grant-exists': ['This grant already exists.', 'No action is needed.'],
  'grant-unknown': ['No grant has this id.', 'Check the id.'],
  'grant-revoked': ['The grant was revoked.', 'Ask for a new one. Earlier accesses remain in the audit log.'],
  'grant-expired': ['The grant has expired.', 'Ask for a new one.'],
  'too-many-grants': [
    'The patient has 64 active shares, or this share has reached its limit of extensions.',
    'End a share that is no longer needed, and share again.',
  ],
  'threshold-wrong': [
    'The grant’s threshold is below the network’s minimum, or above the number of proxies.',
    'Use the network’s threshold.',
  ],
  'commitments-wrong': [
    'The number of commitments does not match the threshold.',
    'Create the grant or deposit again.',
  ],
  'shares-wrong': ['The grant does not give every institution its share.', 'Create the grant again.'],
  'expiry-wrong': [
    'The end date has passed, or is too far ahead.',
    'Choose another date. An applicant must sign a new application.',
  ],
  'rekey-unknown': ['The grant has no key with this number.', 'Use a key number from the grant’s terms.'],
  'record-erased': [
    'The record was erased by the patient.',
    'An erased record cannot be restored. Ask the patient.',
  ],
  'readers-changed': [
    'The teams or their keys changed while the transaction was being prepared.',
    'Try again.',
  ],
  'capsule-invalid': ['The proof of a key box is invalid.', 'Update the program that sent it.'],
  'box-unknown': ['The requested key box does not exist.', 'Load the record again.'],
  'too-many-boxes': [
    'The record’s current keys have been given out too many times.',
    'Renew the record’s keys and try again.',
  ],
  'too-many-generations': [
    'This patient’s teams have renewed the record’s keys too often today.',
    'Try again tomorrow, and tell an administrator.',
  ],
  'team-unknown': ['This team does not exist.', 'Choose a team from the list.'],
  'team-too-small': [
    'A team needs at least two members who have its current key.',
    'Ask its lead to open any team page, which passes the key on, or to add a colleague first. To stop a member at once, suspend the account.',
  ],
  'team-full': ['This team has the maximum number of members.', 'Remove somebody first.'],
  'team-barred': [
    'The patient has barred this team.',
    'Only the patient, or somebody who acts for the patient, can lift the bar.',
  ],
  'team-key-outdated': ['The team needs a new key.', 'Ask a lead to renew it.'],
  'not-in-team': ['This person is not a member of the team.', 'Ask a lead to add them.'],
  'not-a-lead': ['Only a lead of the team can do this.', 'Ask one of its leads.'],
  'has-recovery-deposit': [
    'Present and former team members cannot store a recovery key with the institutions.',
    'To join a team after storing one, replace your keys first. Keep your recovery code instead.',
  ],
  'not-in-care': [
    'This patient is not in the team’s care.',
    'Scan the patient’s card, or ask for a referral.',
  ],
  'scope-too-wide': [
    'This team cannot be given that level of access.',
    'Choose the summary, or another team.',
  ],
  'too-many-teams': [
    'This patient has the maximum number of teams.',
    'End the care of a team that is no longer involved.',
  ],
  'home-team-needed': [
    'This patient needs a home team with full access.',
    'Hand the patient over to another home team instead.',
  ],
  'card-on-hold': [
    'An administrator has handled this card, so it cannot be used for admission for seven days.',
    'Ask for a referral, or ask a doctor in the patient’s home team to print a new card. Emergency access is not affected.',
  ],
  'card-blocked': [
    'This card has been blocked or replaced.',
    'Ask for the patient’s newest card, or for a referral.',
  ],
  'consent-invalid': ['The card’s consent is not valid for this request.', 'Scan the card again.'],
  'consent-needed': [
    'This needs the patient’s card.',
    'Scan the card. Without it, another institution can approve a claim or a guardian.',
  ],
  'record-closed': [
    'This record is closed, because the patient has died or has another record.',
    'Ask the patient’s home team.',
  ],
  'kit-serial-wrong': ['No writer kit has this serial number.', 'Fetch the keyring again and retry.'],
  'kit-superseded': [
    'The writer’s kits were replaced by newer ones.',
    'Fetch the keyring again, reseal the records and retry.',
  ],
  'identifier-taken': [
    'The institution already has a patient with this identity.',
    'Look for the first registration: the same person may have registered twice.',
  ],
  'identifier-not-allowed': [
    'Only patients are approved with an identity hash.',
    'Approve the account without an identity hash.',
  ],
  'identity-key-exists': [
    'The institution has already published its identity key.',
    'Use the published key, which cannot be replaced.',
  ],
  'identity-key-invalid': [
    'The key is invalid, or is not signed by the institution’s node.',
    'Fetch the key from the node again.',
  ],
  'keys-used': ['These keys were in use before.', 'Generate new keys.'],
  'too-many-key-changes': ['The maximum number of key changes has been reached.', 'Register again.'],
  'recovery-open': [
    'A recovery of this person’s account is already in progress.',
    'Finish it, or stop it first.',
  ],
  'recovery-unknown': ['No recovery was started for this person.', 'Start one.'],
  'recovery-disputed': [
    'A suspended person or a dismissed doctor objected to the recovery.',
    'Ask a doctor in charge, or an administrator of another institution, to endorse it.',
  ],
  'erasure-not-requested': [
    'There is no open request for this erasure.',
    'Request the erasure, and repeat it after seven days.',
  ],
  'too-many-erasure-requests': [
    'The patient has the maximum number of open erasure requests.',
    'Complete or cancel them first.',
  ],
  'window-open': [
    'The waiting period for objections is not over.',
    'Try again after the time in finishFromMs.',
  ],
  'too-many-covers': [
    'The patient already has the maximum number of covering doctors.',
    'End another doctor’s cover first.',
  ],
  'cover-unknown': [
    'This doctor is not currently providing cover for this patient.',
    'No action is needed; the cover may have ended.',
  ],
  'guardian-not-allowed': [
    'This person cannot be the guardian.',
    'Name another person who is registered as a patient.',
  ],
  'guardianship-exists': ['The guardianship is already proposed or active.', 'Confirm it, or end it first.'],
  'guardianship-unknown': [
    'There is no such guardianship.',
    'Ask an administrator of the patient’s institution to propose it.',
  ],
  'too-many-guardians': [
    'The patient has reached the maximum number of guardians.',
    'Name one of the former guardians.',
  ],
  'sharing-exists': ['This emergency deposit already exists.', 'Create the deposit again with a new nonce.'],
  'sharing-off': [
    'The patient has not turned on emergency access.',
    'Ask the patient, or a guardian or doctor in charge, for access.',
  ],
  'emergency-open': [
    'An emergency for this patient is pending or active. Until it ends, its doctor cannot ask again and the deposit cannot be renewed.',
    'Use the existing emergency, or end it first.',
  ],
  'emergency-unknown': ['No emergency has this id.', 'Check the id.'],
  'emergency-expired': ['The request was not approved within an hour.', 'Ask again.'],
  'move-unknown': [
    'The person has not asked to move here.',
    'Ask the patient to request the move ("phr move ask"), or check which institution they asked.',
  ],
  'too-many-aliases': [
    'The patient has the maximum number of further names, or too many patients share this one.',
    'Ask her, or an administrator of her institution, to remove a name.',
  ],
  'too-many-moves': [
    'The guardian has reached the maximum number of open requests to move.',
    'Wait until some of those patients are received, or withdraw a request.',
  ],
  'too-many-reviews': ['The maximum number of reviews has been reached.', 'No action is needed.'],
  'evidence-invalid': [
    'The evidence does not prove that a node broke the rules.',
    'Keep the evidence and show it to the node’s institution.',
  ],
  'evidence-known': ['This fault is already recorded.', 'No action is needed.'],
  'institution-not-member': [
    'The institution is not a member: it has left, or has not joined yet.',
    'Run "phr member list". Patients of an institution that left keep their access; its staff do not.',
  ],
  'institution-known': [
    'A current or former member has these keys.',
    'To rejoin, create new keys with "phr init".',
  ],
  'admission-invalid': [
    'The application is not signed by its own validator key for this network.',
    'Ask the applicant to run "phr member apply" again with this network’s genesis.',
  ],
  'height-wrong': [
    'The height of the change has passed, or is too far ahead.',
    'Choose a height slightly above the current one.',
  ],
  'proposal-open': [
    'Your institution already has an open proposal of this kind, or has too many open proposals.',
    'Vote on the open one; "phr member list" shows it.',
  ],
  'proposal-unknown': ['No proposal has this id.', 'Use an id from "phr member list".'],
  'proposal-over': [
    'The proposal was decided or stopped, or it expired after thirty days.',
    'Propose it again if it is still needed.',
  ],
  'votes-missing': [
    'The proposal does not have enough votes yet.',
    '"phr member list" shows whose votes are missing.',
  ],
  'change-scheduled': [
    'Another change has been approved but is not yet in force.',
    'Vote again when it is in force.',
  ],
  'too-few-members': [
    'Too few institutions would remain. A network of four cannot shrink, and a pilot of two cannot replace a node key.',
    'Admit another institution first.',
  ],
  'too-many-members': ['The network has the maximum number of institutions.', 'Remove a member first.'],
  'reshare-not-due': [
    'The current members already hold this grant or deposit, or the re-sharing deal is for another epoch.',
    'No action is needed; the nodes retry automatically.',
  ],
  'reshare-unknown': [
    'No such re-sharing deals are pending for this grant or deposit, or their order is wrong.',
    'No action is needed; the nodes retry automatically.',
  ],
  'not-a-holder': [
    'The node holds no share of this grant, so it has nothing to re-share.',
    'No action is needed; the nodes that hold a share re-share it.',
  ],
  'no-network-key': [
    'The nodes have not yet created the network key, which teams and cards need.',
    'Start every member’s node. "phr status" shows which members the key is waiting for.',
  ],
  'holders-too-few': [
    'After this change, too few members would hold a confirmed share of a network key.',
    'Start the nodes that "phr status" names and try again, or remove the member whose node is down first.',
  ],
  'shares-waiting': [
    'Grants and deposits are still being re-shared, and some would be lost if a member left now.',
    'Vote again in a few minutes. The error’s facts show how many nodes have finished and how many are required.',
  ],
  'rules-not-in-force': [
    'The network has not voted yet for the rules that this transaction needs.',
    'An administrator proposes them with "phr member adopt" when every member is ready.',
  ],
  'restart-outdated': [
    'The approval of a restart names a block that is no longer the newest, or a term that was already used.',
    'Run `phr recover` again. If the network has committed a block since then, it may not need a restart.',
  ],
  'rules-settled': [
    'This version of the ledger’s rules, or a later one, is in force or decided.',
    'No action is needed; "phr member list" shows the version.',
  ],
  'rules-not-ready': [
    'Some nodes have not reported that they support these rules. "phr member list" shows which.',
    'Ask them to install the newest release and to start their nodes, then propose it again. First remove any member that is permanently offline.',
  ],
  'rules-unknown': [
    'The network has adopted newer rules than this program knows. Its data is intact.',
    'Install the newest release and start it. It resumes where it stopped.',
  ],
};

/** Errors for malformed ledger data. */
export const LEDGER_ERROR_TEXTS: Readonly<Record<LedgerErrorCode, ErrorHelp>> = {
  'transaction-malformed': [
    'The data is not a valid transaction.',
    'Sign it again with a program of this version.',
  ],
  'genesis-malformed': [
    'The genesis file is damaged or was not made by "phr genesis".',
    'Get the file again and compare the chain id with another institution.',
  ],
  'state-malformed': ['A row of the ledger’s state is damaged.', 'Stop the node and run "phr check".'],
  'proof-invalid': [
    'The response does not match any state that a quorum certified.',
    'Do not trust this answer. Ask another node, and tell the operator of this one.',
  ],
  'head-invalid': [
    'The header is not certified by a quorum of this network.',
    'Do not trust this answer. Ask another node.',
  ],
  'inclusion-invalid': [
    'The transaction is not in the block that was named.',
    'Do not trust this answer. Ask another node.',
  ],
};
