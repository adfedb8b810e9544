/** Messages between a patient and who looks after her. */
export const messageWords = {
  'patient.messages.lead.patient': 'Write to your doctors, and read what they wrote to you.',
  'patient.messages.lead.doctor':
    'Patients with whom you wrote in the last two months. To begin a message, open the patient’s record.',
  'patient.messages.nobody.patient': 'You have no doctor yet',
  'patient.messages.nobody.patient.text':
    'Once you have accepted a doctor, you can write to each other here.',
  'patient.messages.nobody.patient.link': 'My doctors',
  'patient.messages.nobody.doctor': 'No messages in the last two months',
  'patient.messages.nobody.doctor.text': 'You can write to each of your patients from their record.',
  'patient.messages.nobody.doctor.link': 'My patients',
  'patient.messages.newest': 'Last message:',
  'patient.messages.nothing': 'No messages yet',
  'patient.messages.over': 'Not your doctor any more',
  'patient.messages.over.text':
    '{name} does not look after you any more. You can read what was written, and write nothing new.',
  'patient.messages.with': 'Messages with {name}',
  'patient.messages.urgent.patient':
    'Not for emergencies: an answer may take days. If you need help now, call the emergency number, for example 112 or 911.',
  'patient.messages.empty': 'Nothing was written yet',
  'patient.messages.empty.text':
    'This is for questions that can wait: about a result, a medicine or the next visit.',
  'patient.messages.older': 'Show older messages ({count})',
  'patient.messages.you': 'You',
  'patient.messages.text': 'Your message',
  'patient.messages.text.missing': 'Write your message first',
  'patient.messages.readers.patient':
    'Everybody who looks after you can read this, and so can those with whom you share your messages.',
  'patient.messages.readers.doctor':
    'The patient and everybody who looks after them can read this. What can not wait needs a call: it may be read days later.',
  'patient.messages.send': 'Send the message',
  'patient.messages.sending': 'sending the message',
  'patient.messages.sent': 'The message was sent',
  'patient.messages.back': 'All messages',
  'patient.advice.answers': 'Answer from {name}',
  'patient.advice.text': 'Your answer to {name}',
  'patient.advice.readers':
    'Only the two of you can read it, unless the doctor in charge adds it to the record. What can not wait needs a call.',
  'patient.advice.send': 'Send the answer',
  'patient.advice.sent': 'Your answer has arrived at their institution.',
  'patient.advice.unopened': {
    one: '{count} message can not be opened. Ask for it again.',
    other: '{count} messages can not be opened. Ask for them again.',
  },
};
