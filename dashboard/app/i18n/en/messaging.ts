/** Messages between a patient and a doctor, and answers under a share. */
export const messagingEn = {
  'contact.title': 'Messages',
  'contact.lead.patient': 'Write to your doctors, and read what they wrote to you.',
  'contact.lead.doctor':
    'Patients with whom you wrote in the last two months. To begin a message, open the patient’s record.',
  'contact.nobody.patient': 'You have no doctor yet',
  'contact.nobody.patient.text': 'Once you have accepted a doctor, you can write to each other here.',
  'contact.nobody.patient.link': 'My doctors',
  'contact.nobody.doctor': 'No messages in the last two months',
  'contact.nobody.doctor.text': 'You can write to each of your patients from their record.',
  'contact.nobody.doctor.link': 'My patients',
  'contact.newest': 'Last message:',
  'contact.nothing': 'No messages yet',
  'contact.over': 'Not your doctor any more',
  'contact.over.text':
    '{name} does not look after you any more. You can read what was written, and write nothing new.',
  'contact.with': 'Messages with {name}',
  'contact.urgent.patient':
    'Not for emergencies: an answer may take days. If you need help now, call the emergency number, for example 112 or 911.',
  'contact.empty': 'Nothing was written yet',
  'contact.empty.text': 'This is for questions that can wait: about a result, a medicine or the next visit.',
  'contact.older': 'Show older messages ({count})',
  'contact.you': 'You',
  'contact.text': 'Your message',
  'contact.text.missing': 'Write your message first',
  'contact.readers.patient':
    'Everybody who looks after you can read this, and so can those with whom you share your messages.',
  'contact.readers.doctor':
    'The patient and everybody who looks after them can read this. What can not wait needs a call: it may be read days later.',
  'contact.send': 'Send the message',
  'contact.sending': 'sending the message',
  'contact.sent': 'The message was sent',
  'contact.back': 'All messages',
  'contact.advice.answers': 'Answer from {name}',
  'contact.advice.text': 'Your answer to {name}',
  'contact.advice.readers':
    'Only the two of you can read it, unless the doctor in charge adds it to the record. What can not wait needs a call.',
  'contact.advice.send': 'Send the answer',
  'contact.advice.sent': 'Your answer has arrived at their institution.',
  'contact.advice.unopened': {
    one: '{count} message can not be opened. Ask for it again.',
    other: '{count} messages can not be opened. Ask for them again.',
  },
};
