import { DAY_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import {
  encodeResource,
  messageKeyword,
  messageResource,
  wordsOf,
  type MessageParty,
} from '#client/clinical';
import { CLINIC_PEOPLE, clinicDisplayName } from './clinic-people.ts';
import type { ScenarioContext } from './play-clinic.ts';
import { resourceRecord, type UploadRecord } from '#client/sdk';

/**
 * Adds appointments at the doctor's practice, then messages between patient and doctor. The last message
 * stays unread.
 */
export async function playMessages({ cast, plan, report, signal }: ScenarioContext): Promise<void> {
  for (const { patient, doctor, texts } of plan.messages) {
    const [patientId, doctorId] = [cast.id(patient), cast.id(doctor)];
    const upload = async (by: string, records: UploadRecord[]): Promise<void> => {
      await cast.client(by).records.upload({ patient: patientId, records }, { signal });
    };
    await upload(doctor, appointmentsOf({ patient, doctor, endMs: plan.endMs }));
    const party = (account: string, type: MessageParty['type']): MessageParty => ({
      id: toHex(cast.id(account)),
      type,
      name: displayOf(account),
    });
    const [hers, theirs] = [party(patient, 'Patient'), party(doctor, 'Practitioner')];
    for (const [i, text] of texts.entries()) {
      const isHers = i % 2 === 0;
      const resource = messageResource({
        id: `message-${i}`,
        subject: `Patient/${patient}`,
        from: isHers ? hers : theirs,
        to: isHers ? theirs : hers,
        sent: new Date().toISOString(),
        text,
        ...(i === 0 ? {} : { answers: `message-${i - 1}` }),
      });
      const record = resourceRecord(resource, { bytes: encodeResource(resource) });
      const words = [messageKeyword(toHex(doctorId)), ...wordsOf(text)];
      const month = resource.sent.slice(0, 7);
      await upload(isHers ? patient : doctor, [
        { ...record, month, keywords: [...record.keywords, ...words] },
      ]);
    }
  }
  report(`conversations between a patient and a doctor, with appointments: ${plan.messages.length}`);
}

const displayOf = (account: string): string => {
  const person = CLINIC_PEOPLE.find((one) => one.account === account);
  return person === undefined ? '' : clinicDisplayName(person);
};

/** Appointments as a practice management system exports them. */
function appointmentsOf(init: { patient: string; doctor: string; endMs: number }): UploadRecord[] {
  const { patient, doctor, endMs } = init;
  const at = (days: number, minutes: number): string =>
    new Date(endMs + days * DAY_MS + minutes * MINUTE_MS).toISOString();
  const appointment = (id: string, description: string, [days, minutes]: [number, number], more: object) => ({
    resourceType: 'Appointment',
    id: `${id}-${patient}`,
    status: 'booked',
    description,
    start: at(days, minutes),
    end: at(days, minutes + 30),
    participant: [
      { actor: { reference: `Patient/${patient}` }, status: 'accepted' },
      { actor: { reference: `Practitioner/${doctor}`, display: displayOf(doctor) }, status: 'accepted' },
      { actor: { reference: 'Location/2', display: 'Room 2' }, status: 'accepted' },
    ],
    ...more,
  });
  return [
    appointment('call', 'ECG', [0, 960], {}),
    appointment('check', 'Heart rate review', [12, 570], {
      patientInstruction: 'Bring the list of your medicines.',
    }),
    appointment('blood', 'Blood test', [5, 480], { status: 'cancelled' }),
  ].map((resource) => resourceRecord(resource));
}
