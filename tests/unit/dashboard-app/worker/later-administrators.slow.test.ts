import { expect, it } from 'vitest';
import { getAdministratorHome } from '../../../../dashboard/app/worker/administrator/home.ts';
import { searchPeople } from '../../../../dashboard/app/worker/administrator/people.ts';
import { loadInstitutions } from '../../../../dashboard/app/worker/institutions.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

it('lists and counts an administrator who applied only once', async () => {
  const { network, administrators } = await openClinic();
  const [office, third] = [administrators[0]!, network.client(network.person('third'))];
  await third.people.register({ role: 'administrator', home: network.nodes[0]!.id });
  for (const one of administrators) await one.people.approve(third.keys.id);
  await loadInstitutions(office, {});
  const page = fakeWorkerContext(office, 'administrator');
  const { people } = await searchPeople(page, { role: 'administrator', state: 'active', text: '' });
  const { registered } = await getAdministratorHome(page);
  expect([people.length, registered?.['administrator']]).toEqual([3, 3]);
});
