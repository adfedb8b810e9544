import { DAY_MS } from '#base';
import { CLINIC_PEOPLE, clinicDisplayName } from './clinic-people.ts';
import type { ScenarioContext } from './play-clinic.ts';
import { resourceRecord, type UploadRecord } from '#client/sdk';

/**
 * Adds appointments at the doctor's practice, then messages between patient and doctor. The last message
 * is not answered.
 */
export async function playMessages({ cast, plan, signal }: ScenarioContext): Promise<void> {
  for (const { patient, doctor, texts } of plan.messages) {
    const chart = { patient: cast.id(patient) };
    const records = appointmentsOf({ patient, doctor, nowMs: plan.nowMs });
    await cast.client(doctor).records.upload({ ...chart, records }, { signal });
    for (const [i, text] of texts.entries())
      await cast.client(i % 2 === 0 ? patient : doctor).messages.send(chart, { text }, { signal });
  }
}

const displayOf = (account: string): string => {
  const person = CLINIC_PEOPLE.find((one) => one.account === account);
  return person === undefined ? '' : clinicDisplayName(person);
};

/** Appointments as a practice management system exports them. They follow this machine's zone, so that one is today. */
function appointmentsOf(init: { patient: string; doctor: string; nowMs: number }): UploadRecord[] {
  const { patient, doctor, nowMs } = init;
  const at = (days: number, minutes: number): string =>
    new Date(new Date(nowMs + days * DAY_MS).setHours(0, minutes, 0, 0)).toISOString();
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
