/** A patient with a printed card and no account, in the care of two teams on four real nodes. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { signKeyChange } from '#consensus/ledger';
import { ClientError, type PhrClient } from '#client/sdk';
import { addStaff, foundTeam } from '../../scripts/devnet/found-team.ts';
import { FourNodes, pollUntilDefined, type NodeName } from './support/four-nodes.ts';

let nodes: FourNodes;
let hasFailed = true;

beforeAll(async () => {
  nodes = await FourNodes.open('care-teams', 24_200);
});
afterAll(() => nodes?.close(hasFailed));

async function hire(name: string, role: 'doctor' | 'staff', home: NodeName): Promise<PhrClient> {
  const person = nodes.client(nodes.person(name), home);
  await person.people.register({ role, home: nodes.keysOf(home).id });
  for (const administrator of nodes.administrators(home)) await administrator.people.approve(person.keys.id);
  return person;
}

/** Waits until the node of `client` has caught up with the node of `other`. */
async function catchUp(client: PhrClient, other: PhrClient): Promise<void> {
  const { height } = await other.head();
  await pollUntilDefined(async () => (await client.head()).height >= height || undefined, `block ${height}`);
}

it('two teams care for Erna, and a year later she claims her account and sees who had her keys', async () => {
  const gp = await hire('gp', 'doctor', 'north');
  const partner = await hire('partner', 'doctor', 'north');
  const desk = await hire('desk', 'staff', 'north');
  const successor = await hire('successor', 'doctor', 'north');
  const consultant = await hire('consultant', 'doctor', 'east');
  const nurse = await hire('nurse', 'staff', 'east');
  const onCall = await hire('on call', 'doctor', 'east');
  const practice = await foundTeam('Practice', nodes.administrators('north'), [gp, partner], {});
  const ward = await foundTeam('Ward', nodes.administrators('east'), [consultant], {});
  await addStaff(gp, practice, desk, 'receptionist', {});
  await addStaff(consultant, ward, nurse, 'clinician', {});

  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
  const { patient, card } = await desk.cards.enrol({ profile, team: practice, emergency: true });
  const count = async (reader: PhrClient): Promise<number | string> => {
    try {
      const categories = ['demographics', 'allergy', 'other'] as const;
      return (await reader.searchResources({ patient, categories })).resources.length;
    } catch (error) {
      if (error instanceof ClientError) return error.code;
      throw error;
    }
  };
  await gp.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } }, { patient });
  await catchUp(gp, consultant);
  await gp.carePeriods.open({ patient, team: ward });
  await catchUp(nurse, gp);
  expect(await count(nurse), 'the night nurse').toBe(2);
  const result = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Potassium' },
    valueQuantity: { value: 4.1, unit: 'mmol/L' },
  };
  await nurse.createResource(result, { patient });
  await consultant.carePeriods.end(patient, ward);
  expect(await count(consultant), 'the ward after the discharge').toBe('no-access');

  await gp.teams.addMembers(practice, [successor.keys.id], { isLead: true });
  await successor.teams.removeMember(practice, gp.keys.id);
  expect(await count(nodes.client(gp.keys, 'north')), 'her retired doctor').toBe('no-access');
  expect(await count(successor), 'the successor').toBe(3);

  const keys = nodes.person('erna');
  const [office] = nodes.administrators('north');
  const signature = signKeyChange(
    nodes.backend,
    office.chainId,
    patient,
    keys.publicKeys,
    keys.sign.secretKey,
  );
  await office.recoveries.start({ person: patient, keys: keys.publicKeys, signature });
  await desk.cards.consent({ patient, subject: keys.sign.publicKey, card });

  await nodes.stop('west');
  const request = { patient, reason: 'ETREAT', text: 'Collapsed', lifetimeMs: HOUR_MS } as const;
  const { emergency } = await onCall.emergencies.request(request);
  await nodes.administrators('east')[0].emergencies.countersign(emergency);
  expect(await count(onCall), 'the summary that an emergency opens').toBe(2);
  await consultant.carePeriods.admit({ card, team: ward });
  expect(await count(consultant), 'the ward, with her card').toBe(3);

  await catchUp(office, consultant);
  nodes.pass(365 * DAY_MS);
  await nodes.administrators('north')[1].recoveries.finish(patient);
  const erna = nodes.client({ ...keys, id: patient }, 'north');
  await erna.cards.claimKeys(card);
  expect(await count(erna), 'Erna').toBe(3);
  const { lines } = await erna.audit.whoHasSeen(patient);
  const holders = lines.filter(({ kind }) => kind === 'key.request' || kind === 'keyring.start');
  expect(new Set(holders.map(({ actor }) => toHex(actor)))).toEqual(
    new Set([desk, gp, nurse, successor, onCall, consultant, erna].map((one) => toHex(one.keys.id))),
  );
  hasFailed = false;
});
