import { expect, test } from 'vitest';
import { failureCode, openClinic, registerAndApprove } from '../support/clinic.ts';

test('a doctor requests an assignment, the institution proposes it, and the patient accepts and gives the keys', async () => {
  const { network, maria, bob, administrators } = await openClinic();
  const home = network.nodes[0]!.id;
  const [north] = administrators;
  expect(await north!.care.assignmentRequests(home)).toEqual([]);
  await bob.care.requestAssignment(maria.keys.id, bob.keys.id);
  expect(await north!.care.assignmentRequests(home)).toMatchObject([
    { patient: maria.keys.id, doctor: bob.keys.id, by: bob.keys.id },
  ]);
  // Accepting before the institution has decided gives no keys.
  expect(await failureCode(maria.care.acceptAssignment(bob.keys.id))).toBe('not-found');
  expect(await bob.care.patients(bob.keys.id)).toMatchObject([{ status: 'requested', hasKeys: false }]);
  await north!.care.assign(maria.keys.id, bob.keys.id);
  expect(await north!.care.assignmentRequests(home)).toEqual([]);
  await maria.care.acceptAssignment(bob.keys.id);
  expect(await bob.care.patients(bob.keys.id)).toMatchObject([{ status: 'active', hasKeys: true }]);
  await north!.care.endAssignment(maria.keys.id, bob.keys.id);
  expect(await bob.care.patients(bob.keys.id)).toMatchObject([{ status: 'ended', hasKeys: false }]);
});

test('a declined request is closed, and a new one is listed once', async () => {
  const { network, maria, administrators } = await openClinic();
  const dora = await registerAndApprove(network, 'dora', 'doctor', 1);
  const home = network.nodes[0]!.id;
  const [north] = administrators;
  await maria.care.requestAssignment(maria.keys.id, dora.keys.id);
  await north!.care.endAssignment(maria.keys.id, dora.keys.id);
  expect(await north!.care.assignmentRequests(home)).toEqual([]);
  await maria.care.requestAssignment(maria.keys.id, dora.keys.id);
  expect(await north!.care.assignmentRequests(home)).toHaveLength(1);
});
