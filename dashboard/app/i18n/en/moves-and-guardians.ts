/** To which institution somebody belongs and how they move; who acts for whom, for all who have a part in it. */
export const movesAndGuardiansEn = {
  'ties.moving.lead':
    'Its administrators admitted you, propose doctors to you, and help when you lose your keys.',
  'ties.moving.home': 'Institution now',
  'ties.moving.home.left': '{name} no longer belongs to the network',
  'ties.moving.home.left.text':
    'Your account and your record go on. Nobody can propose doctors to you or recover your account until another institution receives you; it can do so at once.',
  'ties.moving.staff': 'Staff do not move',
  'ties.moving.staff.text':
    'Whoever works at another institution applies there for an account of its own. The former institution ends this one.',
  'ties.moving.inactive': 'Your account is not active',
  'ties.moving.inactive.text': 'You can move once your institution has admitted you.',
  'ties.moving.recovery': 'Your account is getting new keys',
  'ties.moving.recovery.text':
    'While that runs you can neither ask another institution nor be received by one.',
  'ties.moving.none': 'There is no other institution',
  'ties.moving.none.text': 'Nobody else belongs to this network now.',
  'ties.moving.what': 'What a move means',
  'ties.moving.stays':
    'Your keys, your records, your devices, what you share, your doctors and your guardians stay as they are. Nothing is copied.',
  'ties.moving.changes':
    'As soon as you are received, the new institution proposes doctors, can suspend or recover your account, and hears of emergencies. The former one can not any more.',
  'ties.moving.who':
    'You ask, and an administrator of the new institution receives you after a look at your document. Your present one need not agree. It has three days in which it can stop a move that is not yours, by suspending or recovering the account.',
  'ties.moving.doctor':
    'A doctor whom you asked for and who was not proposed yet is asked for again at the new institution.',
  'ties.moving.sign-in':
    'You go on signing in at this address. At the address of the new institution, open your account with the recovery code once and choose a passphrase there.',
  'ties.moving.visible':
    'The network sees that a number moves, and between which institutions. Only the administrators of the new one can read what you say of yourself.',
  'ties.moving.begin': 'Ask another institution',
  'ties.moving.choose': 'Where to',
  'ties.moving.choose.missing': 'Choose an institution',
  'ties.moving.sees': 'Only you and the administrators of {name} can read what you entered.',
  'ties.moving.submit': 'Sign and ask',
  'ties.moving.working': 'sending your request',
  'ties.moving.waiting': 'You ask {name} to receive you',
  'ties.moving.waiting.since': 'Asked',
  'ties.moving.waiting.from': 'Can receive you from',
  'ties.moving.waiting.next':
    'Go there with a document. {name} receives you or does nothing; nobody else decides.',
  'ties.moving.waiting.due': 'It can receive you now.',
  'ties.moving.look': 'Look again',
  'ties.moving.stay': 'Take it back',
  'ties.moving.stay.title': 'Stay where you are?',
  'ties.moving.stay.text':
    '{name} can not receive you any more. You can ask again; the three days then begin anew.',
  'ties.moving.stay.action': 'Sign and stay',
  'ties.guardian.title': 'Guardians',
  'ties.guardian.lead':
    'For a child, or somebody who can not decide alone: two administrators of their institution name who acts for them, at most for two years.',
  'ties.guardian.mine': 'Who may act for me',
  'ties.guardian.mine.none': 'Nobody acts for you.',
  'ties.guardian.mine.text':
    'A guardian who has your keys can open and share your record and accept doctors. Your access history shows everything that they do.',
  'ties.guardian.mine.end':
    'To end a guardianship that you cannot reject here, ask your doctor or your institution.',
  'ties.guardian.wards': 'For whom I act',
  'ties.guardian.wards.none': 'You act for nobody.',
  'ties.guardian.wards.text': 'What you open here, this person reads in their list, with your account in it.',
  'ties.guardian.state.proposed': 'waits for a second administrator',
  'ties.guardian.state.waiting': 'waiting until {date}',
  'ties.guardian.state.active': 'acts',
  'ties.guardian.state.ended': 'ended',
  'ties.guardian.state.over': 'time is up',
  'ties.guardian.until': 'until {date}',
  'ties.guardian.since': 'last change on {date}',
  'ties.guardian.keys.none': 'This guardian has no keys yet: without them nothing opens.',
  'ties.guardian.keys.older': 'This guardian cannot open new records until you renew your record’s keys.',
  'ties.guardian.keys.left': 'This former guardian still opens what is written now.',
  'ties.guardian.seal': 'Renew my record’s keys',
  'ties.guardian.seal.text':
    'The new keys go only to the doctors and guardians who have your keys now. Former guardians cannot open what is written afterwards.',
  'ties.guardian.ward.erasure': 'View the requested erasure',
  'ties.guardian.ward.open': 'Open the record',
  'ties.guardian.ward.keys':
    'You cannot open the record until the patient or a doctor in charge gives you the keys. Show them the number on your “My account” page.',
  'ties.guardian.lay-down': 'Act no more',
  'ties.guardian.lay-down.title': 'Act for this person no more?',
  'ties.guardian.lay-down.text':
    'From then on you open and sign nothing in their place. To act again takes two administrators.',
  'ties.guardian.lay-down.action': 'Sign the end',
  'ties.guardian.ward.title': 'A record in my care',
  'ties.guardian.ward.lead': 'You act for this person. What you open stands in their list.',
  'ties.guardian.ward.back': 'Back to the record',
  'ties.guardian.ward.all': 'Back to the guardians',
  'ties.guardian.ward.not': 'You do not act for this person now',
  'ties.guardian.ward.not.text': 'The guardianship has not started, was ended, or has expired.',
  'ties.guardian.office.title': 'Guardians',
  'ties.guardian.office.lead':
    'Who acts for patients of your institution. One administrator proposes, another one confirms; all institutions see who, and until when, and no reason.',
  'ties.guardian.office.list': 'Guardianships, newest first',
  'ties.guardian.office.none': 'Nobody acts for a patient of your institution.',
  'ties.guardian.office.patient': 'Patient',
  'ties.guardian.office.guardian': 'Guardian',
  'ties.guardian.office.state': 'State',
  'ties.guardian.office.until': 'Until',
  'ties.guardian.office.changed': 'Last change',
  'ties.guardian.office.action': 'Action',
  'ties.guardian.office.confirm': 'Confirm',
  'ties.guardian.office.confirm.title': 'Confirm this guardian?',
  'ties.guardian.office.confirm.text':
    'Check the document that entitles {guardian} to act for {patient}. The list then shows when the guardianship starts. Only the patient or a doctor in charge can give the guardian the keys to the record.',
  'ties.guardian.office.end': 'End',
  'ties.guardian.office.end.title': 'End this guardianship?',
  'ties.guardian.office.end.text':
    'From then on {guardian} signs nothing for {patient}. The keys that they have still open what was written before.',
  'ties.guardian.office.sign': 'Sign',
  'ties.guardian.office.propose': 'Propose a guardian',
  'ties.guardian.office.propose.text':
    'A guardian is registered as a patient, at any institution: so no role tells who is one. Another administrator of yours confirms.',
  'ties.guardian.office.choose': 'Choose',
  'ties.guardian.office.elsewhere': 'Somebody of another institution',
  'ties.guardian.office.number': 'Card of the guardian',
  'ties.guardian.office.number.hint':
    'Scan the code on their page “My account”, or paste the number that they copied there.',
  'ties.guardian.office.until.hint': 'At most two years ahead.',
  'ties.guardian.office.patient.missing': 'Choose the patient',
  'ties.guardian.office.guardian.missing': 'Choose the guardian',
  'ties.guardian.office.number.wrong': 'Scan the card, or paste the whole number',
  'ties.guardian.office.same': 'Nobody is their own guardian',
  'ties.guardian.office.until.wrong': 'Choose a day from tomorrow on, at most two years ahead',
  'ties.guardian.office.submit': 'Sign the proposal',
};
