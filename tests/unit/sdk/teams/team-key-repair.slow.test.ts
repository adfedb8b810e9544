import { describe, expect, it } from 'vitest';
import { deriveTeamKeys, equalBytes, sealTeamSecret } from '#crypto';
import { readTeam, readTeamKey } from '#consensus/ledger';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';

const everything = (...tokens: string[]) => ({ tokens, complete: true });
const stateOf = (world: World) => (key) => world.network.state.get(key);
const practiceOf = (world: World) => readTeam(stateOf(world), world.teams.get('practice'));

/** The practice's key changes while gp, one of its leads, is suspended. Locum and Carl join then. */
async function afterSuspension(meanwhile = async (_world: World) => {}, rules?: number) {
  const world = await World.open(rules);
  await world.enrol();
  await world.write('gp', 'allergy', 'zqpenicillin');
  await world.suspend('gp');
  await world.hire('partner', 'practice', 'locum', 'carl');
  await meanwhile(world);
  await world.reinstate('gp');
  return world;
}

const writeLatex = async (world: World) => void (await world.write('partner', 'allergy', 'zqlatex'));

/** The reinstated lead removes the other lead and hires a successor, before any other member acts. */
async function handOver(world: World) {
  await world.signIn('gp');
  await world.dismiss('gp', 'practice', 'partner');
  await world.hire('gp', 'practice', 'alice', 'desk');
  await world.setLeads('practice', ['alice']);
  for (const name of ['gp', 'locum']) await world.dismiss('alice', 'practice', name);
}

/** Sends `team.change` without the SDK's checks. With `backLink` it makes the next key. */
async function changeByHand(
  world: World,
  by: string,
  names: string[],
  more: { backLink?: Uint8Array; isLead?: boolean } = {},
) {
  const { backend } = world.network;
  const [client, team] = [await world.as(by), practiceOf(world)];
  const secret = backend.random(32);
  const name = { team: team.id, number: team.keyNumber + Number(more.backLink !== undefined) };
  const seal = deriveTeamKeys(name, secret).publicKey;
  const members = [];
  for (const one of names) {
    const { keys } = await world.as(one);
    const bytes = sealTeamSecret(backend, { ...name, seal }, secret, {
      id: keys.id,
      seal: keys.seal.publicKey,
    });
    const [box] = await client.put([{ codec: 'raw', bytes }]);
    const isLead =
      more.isLead ?? team.members.some((member) => equalBytes(member.person, keys.id) && member.isLead);
    members.push({ person: keys.id, signKey: keys.sign.publicKey, isLead, box });
  }
  const key = more.backLink ? { seal, backLink: more.backLink } : null;
  return await client.submit('team.change', {
    team: team.id,
    revision: team.revision,
    keyNumber: name.number,
    key,
    members,
  });
}

describe('a reinstated member', () => {
  it.each([
    ['signs in', (world) => world.signIn('locum')],
    ['writes', (world) => world.write('locum', 'lab', 'zqlatex')],
  ])('gets the team key when any key holder %s', async (_, act) => {
    using world = await afterSuspension(writeLatex);
    const gp = await world.as('gp');
    expect(await world.read(gp)).toMatchObject({ complete: false });
    const findings = await gp.care.keyFindings(world.patient);
    expect(findings.find(({ kind }) => kind === 'team-key').people).toContainEqual(await world.id('locum'));
    await act(world);
    expect(await world.read(gp)).toMatchObject(everything('zqlatex', 'zqpenicillin'));
  });

  it('must wait for a lead to give her the team key under rules version 4, and cannot add members', async () => {
    using world = await afterSuspension(writeLatex, 4);
    await world.signIn('locum');
    expect(await outcomeOf(changeByHand(world, 'locum', ['gp']))).toBe('not-a-lead');
    expect(await outcomeOf(world.hire('gp', 'practice', 'alice'))).toBe('no-access: team key');
    await world.write('partner', 'lab', 'zqlatex');
    expect(await world.read('gp')).toMatchObject(everything('zqlatex', 'zqpenicillin'));
  });

  it('a member who is not a lead can give the team key only to a reinstated member', async () => {
    using world = await afterSuspension();
    const backLink = world.network.backend.random(32);
    for (const attempt of [
      () => changeByHand(world, 'locum', ['alice']),
      () => changeByHand(world, 'locum', ['carl']),
      () => changeByHand(world, 'locum', ['gp'], { isLead: false }),
      () => changeByHand(world, 'locum', ['gp'], { backLink }),
    ])
      expect(await outcomeOf(attempt())).toBe('not-a-lead');
    await world.administrator(0).teams.removeMember(practiceOf(world).id, await world.id('partner'));
    await world.signIn('locum');
    expect(practiceOf(world)).toMatchObject({ keyNumber: 2, isKeyOutdated: true });
    await world.signIn('gp');
    expect(practiceOf(world)).toMatchObject({ keyNumber: 3, isKeyOutdated: false });
  });
});

describe('a lead who adds a member without holding the current team key', () => {
  it('keeps the records under earlier team keys readable for her successors', async () => {
    using world = await afterSuspension();
    await handOver(world);
    await world.dismiss('alice', 'practice', 'carl');
    expect(await world.read('alice')).toMatchObject(everything('zqpenicillin'));
  });

  it('the last holder of the skipped team key cannot be removed without a warning', async () => {
    using world = await afterSuspension(writeLatex);
    await handOver(world);
    const [alice, carl, team] = [await world.as('alice'), await world.id('carl'), practiceOf(world).id];
    expect(await alice.teams.keyStatus(team)).toMatchObject({ earlierKeyHolders: [carl] });
    await expect(alice.teams.removeMember(team, carl)).rejects.toMatchObject({ reason: 'last-key-holder' });
    const byOffice = world.administrator(0).teams.removeMember(team, carl, { allowKeyLoss: false });
    await expect(byOffice).rejects.toMatchObject({ reason: 'last-key-holder' });
    expect(await world.read(alice)).toMatchObject({ tokens: ['zqpenicillin'], complete: false });
    await world.signIn('carl');
    expect(await alice.teams.removeMember(team, carl)).toMatchObject({ wasLastKeyHolder: false });
    expect(await world.read(alice)).toMatchObject(everything('zqlatex', 'zqpenicillin'));
  });

  it('an administrator can remove the last holder of the skipped team key immediately, and is told that it was the last holder', async () => {
    using world = await afterSuspension(writeLatex);
    await handOver(world);
    const removal = world.administrator(0).teams.removeMember(practiceOf(world).id, await world.id('carl'));
    expect(await removal).toMatchObject({ wasLastKeyHolder: true });
  });
});

describe('an invalid link to the previous team key, as written by release 0.3.0', () => {
  async function brokenChain() {
    const world = await World.open();
    await world.enrol();
    await world.write('gp', 'allergy', 'zqpenicillin');
    await changeByHand(world, 'gp', ['gp', 'partner', 'alice', 'carl'], {
      backLink: world.network.backend.random(32),
    });
    return world;
  }

  it('a member who holds both keys repairs the link, even after further key renewals', async () => {
    using world = await brokenChain();
    expect(await outcomeOf(world.read('alice'))).toBe('no-access: no seed');
    await world.signIn('partner');
    await world.dismiss('gp', 'practice', 'partner');
    await world.hire('gp', 'practice', 'locum');
    expect(await world.read('locum')).toMatchObject(everything('zqpenicillin'));
  });

  it('a member who holds both keys repairs the link before she leaves the team', async () => {
    using world = await brokenChain();
    await world.dismiss('partner', 'practice', 'partner');
    expect(await world.read('alice')).toMatchObject(everything('zqpenicillin'));
  });

  it('the link is still repaired after another member has submitted a false repair', async () => {
    using world = await brokenChain();
    const [carl, { id: team }] = [await world.as('carl'), practiceOf(world)];
    const [{ box }] = readTeamKey(stateOf(world), team, 2).boxes;
    await carl.submit('team.link', { team, number: 1, keyNumber: 2, box });
    await world.signIn('partner');
    expect(await world.read('alice')).toMatchObject(everything('zqpenicillin'));
  });
});
