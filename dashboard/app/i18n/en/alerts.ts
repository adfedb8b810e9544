export const alertsEn = {
  'alerts.title': 'Urgent notices',
  'alerts.lead':
    'Recoveries, guardianships, erasures and suspensions that concern you or somebody in your care.',
  'alerts.none': 'There is nothing to object to or decide',
  'alerts.suspended': 'Your account is suspended',
  'alerts.suspended.text':
    'An administrator suspended it, so you cannot open any record. You can still object to what appears on this page. Check it again until the suspension ends, and ask your institution for the reason.',
  'alerts.suspension': 'The account of {name} was suspended',
  'alerts.suspension.text':
    'The patient cannot open their record. If you did not expect this, contact them. This notice disappears after seven days.',
  'alerts.from': 'It can be completed from',
  'alerts.fingerprint': 'Fingerprint of the new keys',
  'alerts.guardian-number': 'Account number of the guardian',
  'alerts.recovery': 'The account of {name} is being recovered',
  'alerts.recovery.own': 'Somebody has asked to recover your account',
  'alerts.recovery.open':
    'An administrator is moving the account to new keys. If its owner asked for this, do nothing. Otherwise object now.',
  'alerts.recovery.disputed':
    'Somebody objected while suspended or dismissed. The recovery is on hold until a doctor in charge or another institution endorses it.',
  'alerts.recovery.endorsed':
    'A doctor in charge or another institution endorsed the recovery despite an objection.',
  'alerts.guardianship': 'Administrators have named a guardian for {name}',
  'alerts.guardianship.own': 'Administrators have named {name} as your guardian',
  'alerts.guardianship.proposed':
    'A second administrator has yet to confirm it. If this is wrong, object now.',
  'alerts.guardianship.waiting':
    'The guardian gets the keys to the record only if the patient or a doctor in charge gives them. Once the guardianship starts, the guardian can request an erasure even without keys.',
  'alerts.guardianship.active':
    'The guardianship has started. The guardian can ask for an erasure, but has not been given the keys to the record.',
  'alerts.guardianship.from': 'Unless somebody objects, it starts on',
  'alerts.erasure': 'An erasure was requested for {name}',
  'alerts.erasure.own': 'Somebody has asked to erase your data',
  'alerts.erasure.account': '{by} asked to erase the account and all its records permanently.',
  'alerts.erasure.records': '{by} asked to erase records permanently. Number of records: {number}.',
  'alerts.stop-recovery': 'Stop the recovery',
  'alerts.stop-recovery.text':
    'The account keeps its present keys. Administrators can start another recovery.',
  'alerts.stop-recovery.action': 'Sign and stop it',
  'alerts.hold-recovery': 'Object to the recovery',
  'alerts.hold-recovery.text':
    'Your objection puts the recovery on hold. It continues only if a doctor in charge or another institution endorses it, so tell them why you object.',
  'alerts.hold-recovery.action': 'Sign the objection',
  'alerts.endorse-recovery': 'Endorse the recovery',
  'alerts.endorse-recovery.text':
    'This overrules the objection, and the account can pass to the new keys. Continue only if you know that the person in front of you owns the account, and they show you this fingerprint. Endorsing gives nobody the keys to the record.',
  'alerts.endorse-recovery.action': 'Sign the endorsement',
  'alerts.accept-guardian': 'Accept and give keys',
  'alerts.accept-guardian.text':
    '{name} gets the keys to your whole record, past and future, and can read it, add to it and share it. What they have read cannot be taken back. Administrators entered this name, so first compare the number below with the one on your guardian’s “My account” page.',
  'alerts.accept-guardian.action': 'Give this guardian my whole record',
  'alerts.vouch-guardian': 'Vouch and give keys',
  'alerts.vouch-guardian.text':
    'The guardian gets the keys to the whole record of {name}, past and future, and the patient cannot end a guardianship that you vouch for. Continue only if the patient cannot decide, you have met the guardian, and their “My account” page shows the number below.',
  'alerts.vouch-guardian.action': 'Give this guardian the whole record',
  'alerts.end-guardian': 'Reject the guardian',
  'alerts.end-guardian.text':
    'The guardianship ends now, and the guardian’s erasure requests are cancelled. Keys that the guardian already has still open earlier records. Administrators can name a guardian again.',
  'alerts.end-guardian.action': 'Sign and end the guardianship',
  'alerts.request-erasure': 'Request erasure',
  'alerts.request-erasure.text':
    'This requests the permanent erasure of the account and all records of {name}. Nothing is erased yet. The patient, their doctors and other guardians can cancel the request. After seven days you have thirty days to complete it.',
  'alerts.request-erasure.action': 'Sign the request',
  'alerts.cancel-erasure': 'Cancel the erasure',
  'alerts.cancel-erasure.text':
    'All open erasure requests for this account are cancelled. A new request must wait another seven days.',
  'alerts.cancel-erasure.action': 'Sign and keep the data',
  'alerts.complete-erasure': 'Complete the erasure',
  'alerts.complete-erasure.text':
    'Every institution deletes the data of {name} that you asked to erase. This cannot be undone.',
  'alerts.complete-erasure.action': 'Erase permanently',
};
