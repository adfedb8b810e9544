import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { getAdministratorHome } from '../../../../dashboard/app/worker/administrator/home.ts';
import { loadInstitutions } from '../../../../dashboard/app/worker/institutions.ts';
import { unreadMessages } from '../../../../dashboard/app/worker/messaging/unread.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';
import { eraseEntry } from '../../sdk/support/erasure.ts';

it('no longer counts an erased message as unread', async () => {
  const { network, maria, alice } = await openClinic();
  const message = { person: toHex(maria.keys.id), text: 'Please call us.', answers: '' };
  await messagingCalls['contact.sendChatMessage'](fakeWorkerContext(alice, 'doctor'), message);
  expect(await unreadMessages(fakeWorkerContext(maria))).toBe(1);
  await eraseEntry(
    network,
    maria.chart(),
    (await maria.chart().search({ type: 'Communication' })).entries[0],
  );
  expect(await unreadMessages(fakeWorkerContext(maria))).toBe(0);
});

it('counts an application as a second approval for the administrator who has not voted', async () => {
  const { network, administrators } = await openClinic();
  const applicant = network.client(network.person('noor'));
  await applicant.people.register({ role: 'doctor', home: network.nodes[0].id });
  await administrators[0].people.approve(applicant.keys.id);
  const counts = [];
  for (const one of administrators) {
    await loadInstitutions(one, {});
    counts.push((await getAdministratorHome(fakeWorkerContext(one, 'administrator'))).halfApproved);
  }
  expect(counts).toEqual([0, 1]);
});
