/** Whoever registers a patient makes her findable, without running the identity check by hand. */
import { beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { ProfileInit } from '#client/sdk';
import { identityOf, Scene } from '../moves/scene.ts';
import { registerAndApprove } from '../support/clinic.ts';

let s: Scene;
beforeAll(async () => {
  s = await Scene.open();
});

const born = (given: string, family = 'Lunde') => ({ given, family, birthDate: '1961-04-12' });
const enrol = (profile: ProfileInit, { doctor, team } = s.north) =>
  doctor.cards.enrol({ profile, team, emergency: true });
const hex = (ids: Uint8Array[]): string[] => ids.map(toHex).toSorted();
const found = async (profile: ProfileInit): Promise<string[]> => hex(await s.findByName({ profile }));

async function whileCutOff<T>(work: () => Promise<T>): Promise<T> {
  s.network.identity.away = [1, 2, 3];
  return await work().finally(() => (s.network.identity.away = []));
}

it('finds an enrolled patient, an approved one and their namesakes, and reports each match', async () => {
  const first = await enrol(born('Anna'));
  expect(first).toMatchObject({ isFindable: true, matches: [], unchecked: [] });
  const second = await enrol(born('Anna'));
  expect(second).toMatchObject({ isFindable: true, matches: [{ person: first.patient }] });
  const third = (await s.register('anna', 0, born('Anna'))).keys.id;
  const abroad = await enrol(born('Anna'), s.east);
  expect(hex(abroad.matches.map(({ person }) => person))).toEqual(
    hex([first.patient, second.patient, third]),
  );
  expect(await found(born('Anna'))).toEqual(hex([first.patient, second.patient, third, abroad.patient]));

  const { admin } = s.north;
  expect(hex(await admin.identities.untagged())).toEqual(hex([second.patient, third]));
  for (const id of [second.patient, third]) await admin.people.correct(id, born('Anna'), { identifiers: [] });
  expect(await admin.identities.untagged()).toEqual([]);
});

it('finds both of two namesakes who are enrolled at the same moment', async () => {
  const both = await Promise.all(
    [s.south.doctor, s.south.partner].map((doctor) => enrol(born('Bo'), { ...s.south, doctor })),
  );
  expect(await found(born('Bo'))).toEqual(hex(both.map(({ patient }) => patient)));
});

it('keeps a former surname after a correction, but not a wrong given name', async () => {
  const { patient } = await enrol(born('Cleo', 'Holm'));
  const correct = (profile: ProfileInit) => s.north.admin.people.correct(patient, profile);
  expect(await correct(born('Cleo', 'Lind'))).toMatchObject({ isFindable: true, matches: [] });
  expect([await found(born('Cleo', 'Holm')), await found(born('Cleo', 'Lind'))]).toEqual([
    hex([patient]),
    hex([patient]),
  ]);
  await correct(born('Clara', 'Lind'));
  expect([await found(born('Cleo', 'Holm')), await found(born('Cleo', 'Lind'))]).toEqual([[], []]);
  expect(await found(born('Clara', 'Lind'))).toEqual(hex([patient]));
});

it('never holds up a registration, finishes its check later, and keeps a late match for a decision', async () => {
  const { admin } = s.north;
  const twin = await enrol(born('Fay'), s.east);
  const renamed = await enrol(born('Gro', 'Dahl'));
  const { enrolled, approved, duplicate } = await whileCutOff(async () => {
    await enrol({ given: 'Unknown', family: 'Man' });
    expect(await admin.people.correct(renamed.patient, born('Gro'))).toMatchObject({ isFindable: false });
    return {
      enrolled: await enrol(born('Dag')),
      approved: (await s.register('eli', 0, born('Eli'))).keys.id,
      duplicate: (await enrol(born('Fay'))).patient,
    };
  });
  expect(enrolled).toMatchObject({ isFindable: false, unchecked: { length: 4 } });
  expect(await found(born('Dag'))).toEqual([]);

  await admin.identities.finishWaiting();
  const names = ['Dag', 'Eli', 'Fay', 'Gro'];
  expect(await Promise.all(names.map((given) => found(born(given))))).toEqual(
    [[enrolled.patient], [approved], [duplicate, twin.patient], [renamed.patient]].map(hex),
  );
  const left = await admin.identities.listWaiting();
  expect([left.length, left.filter(({ isChecked }) => isChecked)]).toEqual([
    2,
    [{ patient: duplicate, isChecked: true }],
  ]);
  const { length: asked } = s.network.identity.asked;
  await admin.identities.finishWaiting();
  expect(s.network.identity.asked).toHaveLength(asked);
});

it.each([
  ['Ida', 0],
  ['Jon', 1],
])(
  'finds only the survivor of %s’s two records, and a duplicate whose survivor has another name',
  async (given, kept) => {
    const { doctor, admin } = s.north;
    const close = async (duplicate: Uint8Array, survivor: Uint8Array): Promise<void> => {
      await doctor.cards.close(duplicate, { reason: 'duplicate', survivor });
      const [act] = await admin.teams.pending(admin.nodeId);
      await admin.teams.approve(act!);
    };
    const both = [(await enrol(born(given))).patient, (await enrol(born(given))).patient];
    await close(both[1 - kept]!, both[kept]!);
    expect(await found(born(given))).toEqual(hex([both[kept]!]));
    const auditor = await registerAndApprove(s.network, `auditor of ${given}`, 'auditor');
    const { matches } = await auditor.identities.find(identityOf(born(given)));
    expect(hex(matches.map(({ person }) => person))).toEqual(hex(both));

    const { patient: misspelt } = await enrol(born(given, 'Lynde'));
    await close(misspelt, both[kept]!);
    expect(await found(born(given, 'Lynde'))).toEqual(hex([misspelt]));
  },
);

it('puts her name on the team’s list although its key was due', async () => {
  const { doctor, team, admin } = s.west;
  const leaver = await registerAndApprove(s.network, 'leaver', 'doctor', 3);
  await doctor.teams.addMembers(team, [leaver.keys.id]);
  await admin.people.suspend(leaver.keys.id);
  expect(await doctor.teams.keyStatus(team)).toMatchObject({ isDue: true });
  await enrol(born('Hanna'), s.west);
  expect(await doctor.roster.list(team)).toMatchObject({ entries: [{ given: 'Hanna' }], missing: [] });
});

it('says that a namesake is not findable before rules version 8', async () => {
  const { north, west } = await Scene.open(7);
  const first = await enrol(born('Anna'), north);
  expect(await enrol(born('Anna'), north)).toMatchObject({ isFindable: false, matches: { length: 1 } });
  const { matches } = await west.doctor.identities.find(identityOf(born('Anna')));
  expect(matches).toMatchObject([{ person: first.patient }]);
});
