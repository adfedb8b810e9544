import { expect, it } from 'vitest';
import { admitFifthNode, FakeResharing, fifthNode, removeFirstNode } from '../support/membership-changes.ts';
import { NOVEMBER, openClinic } from '../support/clinic.ts';

it('counts the grants and deposits that a departure would lose: those awaiting re-sharing, and those that need every institution', async () => {
  // Use rules version 1, because later versions do not let a member leave until its shares have been
  // re-shared.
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
  // Three of the deposit's four holders are still members. The grant that needed all four is already lost.
  expect(await costOf(second!.id)).toEqual({ waiting: 1, needingAll: 0 });
  await new FakeResharing(network).settle();
  expect(await costOf(second!.id)).toEqual({ waiting: 0, needingAll: 0 });
});
