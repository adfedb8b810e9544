import { expect, it } from 'vitest';
import { isAtLeast, INSTALLED_RELEASES, releasedClientOf } from '../../../support/released-programs.ts';
import { byTier } from '../../../tier.ts';
import { DEATH, Scene } from './scene.ts';

const BEFORE_VERSION_7 = INSTALLED_RELEASES.filter((release) => !isAtLeast(release, '0.8.0'));

it.each(BEFORE_VERSION_7.slice(byTier(-1, -3)))(
  'the SDK of release %s does each act of version 7 after the vote',
  async (release) => {
    const scene = await Scene.open(6);
    const { network, north, east } = scene;
    const rut = (await scene.enrol('Rut')).patient;
    const twin = (await scene.enrol('Siv', { stay: true })).patient;
    const dead = (await scene.enrol('Per')).patient;
    await scene.close(north.doctor, north.admin, twin, { reason: 'duplicate', survivor: rut });
    await scene.close(north.doctor, north.admin, dead, DEATH);
    const { client, patient: ada } = await scene.declaredDead('ada');
    await scene.nameSuccessor();
    scene.days(93);
    await scene.vote();
    const old = ({ keys }, node = 0) =>
      releasedClientOf(release, network, keys, { node, members: 'trust-node' });
    const [patient, admin, doctor] = [await old(client), await old(north.admin), await old(north.doctor)];
    const [receiver, next] = [await old(east.admin, 1), await old(east.doctor, 1)];

    await patient.cards.close(ada, null);
    await admin.teams.approve((await admin.teams.pending(north.id))[0]);
    await patient.carePeriods.open({ patient: ada, team: north.team });
    await scene.write(doctor, ada, 'New');
    expect(await scene.read(client, ada)).toEqual(['Late result', 'New', 'Penicillin']);

    await doctor.cards.wake(twin);
    await receiver.carePeriods.extend(twin, north.team);
    expect(await doctor.cards.stay(twin)).toMatchObject({ isDormant: false });

    for (const id of [dead, rut]) await doctor.carePeriods.setHomeTeam({ patient: id, team: east.team });
    await admin.people.move({ patient: rut, home: east.id });
    scene.days(3);
    await receiver.people.receive(rut);
    await scene.write(next, rut, 'After');
    const { entries } = await receiver.people.listed([east.id], ['patient']);
    expect(entries.map(({ person }) => person.id)).toEqual([rut]);
    const kinds = (await Array.fromAsync(next.audit.eachLine(rut))).map(({ kind }) => kind);
    expect(kinds).toEqual(expect.arrayContaining(['person.move', 'person.receive']));
  },
);
