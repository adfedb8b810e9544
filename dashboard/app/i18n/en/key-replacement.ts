export const keyReplacementEn = {
  'account.keys.title': 'Replace my keys',
  'account.keys.about': 'If somebody else may know your recovery code or passphrase.',
  'keys.lead':
    'Do this if somebody else may have your recovery code, your passphrase or one of your devices.',
  'keys.effects': 'What changes',
  'keys.effects.credentials':
    'You get a new recovery code and choose a new passphrase. Your old code, passphrases and passkeys stop working, and you are signed out everywhere else.',
  'keys.effects.kept':
    'You keep your account number, your messages and the records that you are in charge of. The old keys cannot open records that are written afterwards.',
  'keys.effects.lost':
    'Unsent drafts are lost. If you deposited your keys with the institutions for a recovery, the deposit is withdrawn.',
  'keys.effects.applications':
    'Applications are always encrypted for the keys that your institution joined with. You can still read them, and so can anybody who has those keys and an account.',
  'keys.shares': {
    one: 'You will lose access to {count} share',
    other: 'You will lose access to {count} shares',
  },
  'keys.shares.text':
    'A share works only with the keys that it was given to. Ask the patient or doctor to share again afterwards.',
  'keys.obstacle.not-active': 'You can replace your keys once your account is approved.',
  'keys.obstacle.record-sealed':
    'Your account was recovered. You can replace your keys once you can open your record again.',
  'keys.obstacle.too-many-changes':
    'The keys of this account cannot be replaced again, so anybody who has its recovery code keeps access. If somebody gave you the code, contact your institution.',
  'keys.start': 'Start',
  'keys.start.why': 'First confirm that it is you. You are then signed out until your new keys are ready.',
  'keys.code.title': 'Save your new recovery code',
  'keys.code.lead': 'This code will replace your old one.',
  'keys.code.by-code':
    'Somebody else may have seen the code that you entered, so you now get new keys that only you have.',
  'keys.code.effects':
    'You keep your record. Earlier passphrases and passkeys stop working, unsent drafts are lost, and a recovery deposit is withdrawn.',
  'keys.code.text': 'The new code works after the next step. Keep your old code until then.',
  'keys.passphrase.title': 'Choose a new passphrase',
  'keys.passphrase.lead': 'You will sign in with this account name and passphrase.',
  'keys.passphrase.used': 'Choose a passphrase that is different from your current one',
  'keys.action': 'Replace my keys',
  'keys.working': 'Replacing your keys',
  'keys.working.patients': 'Renewing the keys of your patients ({done} of {total})',
  'keys.unfinished': 'The replacement is not finished',
  'keys.unfinished.text':
    'Your keys may have changed already. Keep both recovery codes, and press the button again to continue.',
  'keys.interrupted': 'No replacement is in progress on this page.',
  'keys.interrupted.text':
    'If you were interrupted, sign in with your new passphrase or your new recovery code to finish. If neither works, your keys have not changed: use the old ones and start again.',
  'keys.interrupted.link': 'Go to my account',
  'keys.done.title': 'Your keys were replaced',
  'keys.done.lead': 'Only your new passphrase and your new recovery code open your account.',
  'keys.done.text':
    'Destroy your old code: it still decrypts copies of what was stored before today. You can add passkeys again under “My account”.',
  'keys.done.deposit': 'Your recovery deposit held the old keys and was withdrawn.',
  'keys.done.pending':
    'Patients whose keys could not be renewed yet: {total}. You can still open their records, and the next sign-in tries again.',
  'keys.access.title': 'Check who has access',
  'keys.access.text':
    'New keys do not change this list, and anybody who had your old keys could have added to it. End anything that you do not recognize.',
  'keys.access.doctors': 'Doctors',
  'keys.access.guardians': 'Guardians',
  'keys.access.shares': 'Shared with',
  'keys.access.devices': 'Devices',
  'keys.access.emergency': 'Emergency access',
  'keys.access.move': 'Requested move to',
  'keys.access.mail': 'E-mail goes to',
  'keys.none': 'None',
  'keys.on': 'On',
  'keys.off': 'Off',
};
