import type { LedgerErrorCode, RefusalCode } from '#consensus/ledger';
import type { ErrorHelp } from './error-help.ts';

/** Refusals of the ledger: the transaction has no effect. */
export const LEDGER_REFUSAL_TEXTS: Readonly<Record<RefusalCode, ErrorHelp>> = {
  malformed: [
    'The transaction does not have the shape of its kind.',
    'Program and network may be of different versions: update.',
  ],
  'other-chain': ['The transaction was signed for another network.', 'Use the genesis file of this network.'],
  expired: ['The transaction’s last height has passed.', 'Sign it again.'],
  'expiry-too-far': [
    'The transaction would stay valid for too long.',
    'Sign it with a nearer expiry height.',
  ],
  'sender-unknown': ['The signer is not registered.', 'Register first.'],
  'already-registered': ['These keys are registered already.', 'Sign in with them.'],
  'nonce-used': [
    'The sender’s transaction of this number was agreed already.',
    'Look whether it had its effect; sign the next number.',
  ],
  'nonce-ahead': ['An earlier transaction of the sender is missing.', 'Send the earlier one first.'],
  'signature-invalid': ['The signature is not the sender’s.', 'Sign with the keys of the account.'],
  'sender-not-keys': ['The sender’s id is not the hash of the keys.', 'Register with the id of the keys.'],
  'keys-invalid': ['The keys cannot be used, or the proof of possession is false.', 'Make new keys.'],
  'sender-not-active': [
    'The signer is not active: pending, refused, suspended or revoked.',
    'Ask the administrator of the institution.',
  ],
  'role-not-allowed': ['The signer’s role may not do this.', 'Ask somebody whose role it is.'],
  'institution-unknown': ['No institution has this id.', 'Take the id from "phr member list".'],
  'person-unknown': ['Nobody is registered with this id.', 'Check the id.'],
  'other-institution': [
    'The person belongs to another institution.',
    'Ask that institution’s administrator.',
  ],
  'own-case': [
    'Nobody decides about themselves, or reviews an emergency of their own institution.',
    'Ask another administrator, or another institution.',
  ],
  'wrong-status': [
    'The person’s state does not allow this step.',
    'Look at the person’s state; the step may be done already.',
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
  'assignment-exists': ['The doctor is assigned already.', 'Nothing is needed.'],
  'assignment-unknown': ['No such assignment is open.', 'The administrator creates it first.'],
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
  duplicate: ['Something is listed twice.', 'List it once.'],
  'receipt-invalid': [
    'A storage receipt was not signed by the node it names.',
    'Ask for the receipts again.',
  ],
  'receipts-too-few': [
    'Too few institutions confirmed that they hold the records.',
    'Ask for the receipts again when more are in reach.',
  ],
  'record-exists': [
    'This writer has anchored a record of this nonce.',
    'Nothing is needed, or draw a new nonce.',
  ],
  'record-unknown': [
    'No record has this id. A device may have replaced it.',
    'Check the id, or search again.',
  ],
  'previous-amended': ['The record was amended already.', 'Amend its newest version.'],
  'sequence-wrong': [
    'Another record of this writer came first.',
    'Read the writer’s lane again and sign the next number.',
  ],
  'tag-taken': ['A search tag of this writer is in use already.', 'Read the writer’s counters again.'],
  'provisional-wrong': [
    'The anchor does not replace exactly what is provisional, or has too much of it.',
    'Read the writer’s lane again.',
  ],
  'too-many-writers': [
    'The patient already has the maximum number of writers.',
    'Upload through a known device.',
  ],
  'request-open': ['The same request is open already.', 'Wait for the answer.'],
  'request-unknown': ['No such request is open.', 'It may be answered already.'],
  'delegate-not-allowed': [
    'The person may not be given access.',
    'Only an active doctor or researcher may be.',
  ],
  'grant-exists': ['This grant exists already.', 'Nothing is needed.'],
  'grant-unknown': ['No grant has this id.', 'Check the id.'],
  'grant-revoked': [
    'The grant was revoked.',
    'Ask for a new one. What was opened before stays in the list of accesses.',
  ],
  'grant-expired': ['The grant’s time is over.', 'Ask for a new one.'],
  'too-many-grants': [
    'The patient has 64 running shares, or this share has been extended as often as it can be.',
    'End a share that is no longer needed, and share again.',
  ],
  'threshold-wrong': [
    'The grant asks for fewer proxies than the network demands, or more than there are.',
    'Use the network’s threshold.',
  ],
  'commitments-wrong': [
    'The number of commitments is not the threshold.',
    'Make the grant or deposit again.',
  ],
  'shares-wrong': ['The grant does not give every institution its share.', 'Make the grant again.'],
  'expiry-wrong': [
    'The expiry of the grant or application is past or too far away.',
    'Choose another date; an applicant signs again.',
  ],
  'rekey-unknown': ['The grant has no key of this number.', 'Take the number from the grant’s terms.'],
  'record-erased': ['The record was erased by the patient.', 'Nothing brings it back. Ask the patient.'],
  'readers-changed': ['The teams or their keys changed while this was being prepared.', 'Try again.'],
  'capsule-invalid': ['The proof that goes with a key box is false.', 'Update the program that sent it.'],
  'box-unknown': ['The requested key box does not exist.', 'Load the record again.'],
  'too-many-boxes': [
    'The present keys have been handed out too often.',
    'Renew the record’s keys and try again.',
  ],
  'too-many-generations': [
    'This patient’s teams have renewed the record’s keys too often today.',
    'Try again tomorrow, and tell an administrator.',
  ],
  'team-unknown': ['This team does not exist.', 'Choose a team from the list.'],
  'team-too-small': [
    'A team needs at least two members.',
    'Ask its lead to add a colleague first. To stop a member at once, suspend the account.',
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
  'kit-serial-wrong': [
    'The number of the writer kits is not one that exists.',
    'Fetch the keyring again and repeat it.',
  ],
  'kit-superseded': [
    'The writer’s kits were replaced by newer ones.',
    'Fetch the keyring again, seal the records again and repeat it.',
  ],
  'identifier-taken': [
    'The institution has a patient with this identity.',
    'Look for the first registration: the same person may have registered twice.',
  ],
  'identifier-not-allowed': ['Only patients are approved with an identity hash.', 'Approve without it.'],
  'identity-key-exists': [
    'The institution has published its key for identities.',
    'Use that one; it is for good.',
  ],
  'identity-key-invalid': [
    'The key is not signed by the institution’s node, or is no key.',
    'Take it from the node again.',
  ],
  'keys-used': ['These keys were in use before.', 'Make new keys.'],
  'too-many-key-changes': ['The maximum number of key changes has been reached.', 'Register again.'],
  'recovery-open': ['A recovery of this person is running.', 'Finish it, or stop it first.'],
  'recovery-unknown': ['No recovery was started for this person.', 'Start one.'],
  'recovery-disputed': [
    'A suspended person or a dismissed doctor objected to the recovery.',
    'Ask a doctor in charge, or an administrator of another institution, to endorse it.',
  ],
  'erasure-not-requested': [
    'There is no open request for this erasure.',
    'As a guardian or a recovered account, request the erasure and repeat it after seven days.',
  ],
  'too-many-erasure-requests': [
    'The patient has the maximum number of open erasure requests.',
    'Complete or cancel them first.',
  ],
  'window-open': [
    'The waiting period for objections is not over.',
    'Finish it when the time in finishFromMs has come.',
  ],
  'too-many-covers': ['The maximum number of doctors already cover for the patient.', 'End a cover first.'],
  'cover-unknown': ['This doctor does not cover for the patient now.', 'Nothing is needed: it may be over.'],
  'guardian-not-allowed': [
    'This person cannot be the guardian.',
    'Name another person who is registered as a patient.',
  ],
  'guardianship-exists': ['The guardianship is proposed or active already.', 'Confirm it, or end it first.'],
  'guardianship-unknown': [
    'There is no such guardianship.',
    'Let an administrator of the patient’s institution propose it.',
  ],
  'too-many-guardians': [
    'The patient has reached the maximum number of guardians.',
    'Name one of the former guardians.',
  ],
  'sharing-exists': ['This deposit for emergencies was made already.', 'Make it again with a fresh nonce.'],
  'sharing-off': [
    'The patient has no deposit for emergencies.',
    'Ask the patient, or a guardian or doctor in charge, for access.',
  ],
  'emergency-open': [
    'An emergency for this patient is waiting or running. It keeps its doctor from asking again, and the deposit from being renewed.',
    'Use it, or end it first.',
  ],
  'emergency-unknown': ['No emergency has this id.', 'Check the id.'],
  'emergency-expired': ['It was not countersigned within an hour.', 'Ask again.'],
  'move-unknown': [
    'The person has not asked to move here.',
    'Ask the patient to request the move ("phr move ask"), or check which institution they asked.',
  ],
  'too-many-reviews': ['The maximum number of reviews has been reached.', 'Nothing is needed.'],
  'evidence-invalid': [
    'This does not show that a node broke the rules.',
    'Keep it and show it to the node’s institution.',
  ],
  'evidence-known': ['This fault is recorded already.', 'Nothing is needed.'],
  'institution-not-member': [
    'The institution does not belong to the consortium at this height: it left, or has not begun.',
    'Run "phr member list". Patients of an institution that left keep their access; its staff do not.',
  ],
  'institution-known': [
    'An institution with these keys belongs, or belonged.',
    'Whoever comes back makes new keys with "phr init".',
  ],
  'admission-invalid': [
    'The application is not signed by its own validator key for this network.',
    'The applicant makes it again with "phr member apply" and this network’s genesis.',
  ],
  'height-wrong': [
    'The change is stated for a height that has passed, or is too far ahead.',
    'State a height a little above the present one.',
  ],
  'proposal-open': [
    'Your institution already has such a proposal open, or too many.',
    'Vote on the open one; "phr member list" shows it.',
  ],
  'proposal-unknown': ['No proposal has this id.', 'Take the id from "phr member list".'],
  'proposal-over': [
    'The proposal was decided or stopped, or its thirty days are over.',
    'Propose it again if need be.',
  ],
  'votes-missing': [
    'The proposal does not have enough votes yet.',
    '"phr member list" shows whose votes are missing.',
  ],
  'change-scheduled': [
    'Another change is settled and not yet in force: one at a time.',
    'Vote again when it is in force.',
  ],
  'too-few-members': [
    'The consortium would fall below four institutions, and tolerate no fault.',
    'Admit another institution first.',
  ],
  'too-many-members': ['The consortium has as many institutions as it can have.', 'One must leave first.'],
  'reshare-not-due': [
    'The holders of this grant or deposit are the present members already, or the deal is for another epoch.',
    'Nothing to do: nodes look again by themselves.',
  ],
  'reshare-unknown': [
    'No such deals wait for this grant or deposit, or not in this order.',
    'Nothing to do: nodes look again by themselves.',
  ],
  'not-a-holder': [
    'The node holds no share of this grant, so it has nothing to share again.',
    'Nothing to do: the holders share it.',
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
    'Shares of people’s grants and deposits still move to the present members: whoever leaves now would take some along.',
    'Vote again in some minutes. The facts say how many nodes are through, and how many have to be.',
  ],
  'rules-not-in-force': [
    'The network has not voted yet for the rules that this transaction needs.',
    'An administrator proposes them with "phr member adopt" when every member is ready.',
  ],
  'restart-outdated': [
    'The approval of a restart names a block that is no longer the newest, or a term that was already used.',
    'Run `phr recover` again. If the network has made a block meanwhile, it may not need a restart.',
  ],
  'rules-settled': [
    'This version of the ledger’s rules, or a later one, is in force or decided.',
    'Nothing to do: "phr member list" shows which one.',
  ],
  'rules-not-ready': [
    'The nodes of some members have not said that they know these rules; the fact institutions names them.',
    'Ask them to install the newest release and to start their nodes, then propose it again. Who is gone for good is removed first.',
  ],
  'rules-unknown': [
    'The members went on to newer rules than this program knows. What is on its disk is whole and stays as it is.',
    'Install the newest release and start again: it goes on where it stopped.',
  ],
};

/** Bytes that are not what they claim to be. */
export const LEDGER_ERROR_TEXTS: Readonly<Record<LedgerErrorCode, ErrorHelp>> = {
  'transaction-malformed': [
    'The bytes are not a transaction.',
    'Sign it again with a program of this version.',
  ],
  'genesis-malformed': [
    'The genesis file is damaged or was not made by "phr genesis".',
    'Get the file again and compare the chain id with another institution.',
  ],
  'state-malformed': ['A row of the ledger’s state is damaged.', 'Stop the node and run "phr check".'],
  'proof-invalid': [
    'The answer does not follow from a state that a quorum certified.',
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
