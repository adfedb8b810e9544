/** A form that is sent again after a reload takes effect once, although its resource gets a new id and time. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { changeEntry } from '../../../../dashboard/app/worker/entry/clinical-actions.ts';
import { markEnteredInError } from '../../../../dashboard/app/worker/entry/entered-in-error.ts';
import { sendChatMessage } from '../../../../dashboard/app/worker/messaging/conversation.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { drug, PART } from '../../sdk/treating/scene.ts';
import { fakeWorkerContext } from './helpers.ts';
import { saveAppointment } from '../../../../dashboard/app/worker/entry/edit-appointment.ts';

it('every form gives the result of its first submission', async () => {
  using world = await World.open();
  await world.assign('alice');
  const twice = async (handler, input) => {
    const send = async () =>
      await handler(fakeWorkerContext(await world.fresh('pat'), 'patient'), {
        patient: '',
        submission: 'one',
        ...input,
      });
    const [first, second] = [await send(), await send()];
    expect([second.id ?? second.grant, second.height]).toEqual([first.id ?? first.grant, first.height]);
    return first;
  };
  const start = new Date(world.now + DAY_MS).toISOString();
  const entry = { what: 'Eye test', start, minutes: 45, who: '', place: '', note: '' };
  const booked = await twice(saveAppointment, { record: '', entry });
  await twice(saveAppointment, { record: booked.id, entry: { ...entry, minutes: 30 } });
  const record = toHex((await (await world.as('pat')).chart().create(drug('Warfarin', '5 mg'))).recordId);
  const changed = await twice(changeEntry, { record, action: 'dose', dose: '2 mg', reason: '', name: '' });
  await twice(markEnteredInError, { record: changed.id });
  await twice(sendChatMessage, { person: '', text: 'I missed a dose.', answers: null });
  const { grant } = await twice(patientCalls['patient.share'], {
    delegate: toHex(await world.id('bob')),
    categories: PART,
    purpose: 'TREAT',
    expiresAtMs: world.now + DAY_MS,
    message: '',
  });
  await twice(patientCalls['patient.revokeShare'], { grant });
});
