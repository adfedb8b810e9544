/** Of the words of a record, what the patient's home says. */
export const words = {
  'clinical.banner.label': 'Whose record this is',
  'clinical.banner.unnamed': 'Name not known',
  'clinical.gap.unshared': 'None shared with you: ask',
  'clinical.gap.unread': 'Could not be loaded. Try again',
  'clinical.gap.coming': 'Still being read',
  'clinical.gap.rest.coming': 'There may be more: it is still being read',
  'clinical.gap.rest.unshared': 'There may be more: not everything is shared with you',
  'clinical.gap.rest.unread': 'There may be more: not everything could be loaded',
  'clinical.add': 'Add',
  'clinical.ahead.none': 'No coming appointments.',
  'clinical.unread': { one: '{count} new message', other: '{count} new messages' },
  'clinical.unnamed': 'Account {id}',
  'clinical.you': 'You',
};
