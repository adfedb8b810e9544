import { expect, it } from 'vitest';
import { admitFifthNode, FakeResharing, fifthNode, removeFirstNode } from '../support/membership-changes.ts';
import { NOVEMBER, openClinic } from '../support/clinic.ts';

it('counts what a departure would cost people: what is still on its way, and what needs every institution', async () => {
  // Later rules keep a member until its shares have moved.
  const clinic = await openClinic(1);
  const { maria, network } = clinic;
  const [, second, third] = network.nodes;
  await maria.emergencies.optIn({ patient: maria.keys.id });
  const administrator = network.client(network.administrators[1]![0], { node: 1 });
  const costOf = async (id: Uint8Array) => await administrator.consortium.departure(id);
  expect(await costOf(third!.id)).toEqual({ waiting: 0, needingAll: 0 });

  const grant = { patient: maria.keys.id, delegate: clinic.bob.keys.id, categories: ['vital-signs'] };
  const terms = { months: [NOVEMBER], expiresAtMs: network.timeMs + 86_400_000, purpose: 'TREAT' };
  await maria.sharing.grant({ ...grant, ...terms, threshold: 4 });
  expect(await costOf(third!.id)).toEqual({ waiting: 0, needingAll: 1 });

  await admitFifthNode(clinic, fifthNode(clinic));
  await removeFirstNode(clinic);
  // Of the four who held the deposit three belong; the grant that needed all of them is lost already.
  expect(await costOf(second!.id)).toEqual({ waiting: 1, needingAll: 0 });
  await new FakeResharing(network).settle();
  expect(await costOf(second!.id)).toEqual({ waiting: 0, needingAll: 0 });
});
