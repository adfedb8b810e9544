import { beforeAll, expect, it } from 'vitest';
import { firstRows } from '../../../tier.ts';
import { finding, openHospital, type Hospital } from '../support/archive.ts';
import { DAY_MS, wait } from '../support/region.ts';
import { eraseAccount, eraseRecords } from '../support/erasure.ts';

let hospital: Hospital;
let office;
beforeAll(async () => {
  hospital = await openHospital();
  office = await hospital.openOffice();
});

const inDays = (days) => hospital.network.timeMs + days * DAY_MS;
const pass = (days) => wait(hospital.network, days * DAY_MS);
const admit = async ({ self, patient, team }) => void (await self.carePeriods.open({ patient, team }));
const register = async ({ self, patient, team }) =>
  void (await self.carePeriods.setHomeTeam({ patient, team }));
async function assign({ self, patient, doctor }) {
  await hospital.administrators[0][0].care.assign(patient, doctor.keys.id);
  await self.care.acceptAssignment(doctor.keys.id);
}
async function share({ patient, doctor }) {
  const categories = ['allergy', 'medication', 'vital-signs', 'condition'];
  const terms = { delegate: doctor.keys.id, categories, mayTreat: true, expiresAtMs: inDays(14) };
  return { grant: (await hospital.gp.chart({ patient }).share(terms)).grant };
}
async function die({ patient, lead }, days) {
  for (const one of [lead, hospital.administrators[0][0]])
    await one.cards.close(patient, { reason: 'death', survivor: null });
  pass(days);
}
const TEAM = ['doctor', 'nurse', 'feed'];

/** Who writes, how they get access, and how it ends. `begin` may return the share in which they write. */
const ENDINGS = {
  'the erasure of the account': [TEAM, admit, ({ self }) => eraseAccount(hospital.network, self)],
  'a stopped share': [['doctor'], share, ({ self }, { grant }) => self.chart().revoke(grant)],
  'a discharge': [TEAM, admit, ({ patient, lead, team }) => lead.carePeriods.end(patient, team)],
  'an expiry': [TEAM, admit, () => pass(93)],
  'a bar': [TEAM, admit, ({ self, patient, team }) => self.carePeriods.bar(patient, team)],
  'the erasure of each entry': [
    TEAM,
    admit,
    async ({ self }) => {
      const { entries } = await self.chart().search({ type: 'Condition' });
      await eraseRecords(
        hospital.network,
        self,
        entries.map(({ id }) => id),
      );
    },
  ],
  'a death, for the home team': [TEAM, register, (scene) => die(scene, 400)],
  'a death, for a ward': [TEAM, admit, (scene) => die(scene, 93)],
  'a move': [TEAM, register, ({ self, patient }) => register({ self, patient, team: hospital.practice })],
  'the departure of the authors': [
    TEAM,
    register,
    async (scene) => {
      await scene.lead.teams.addMembers(scene.team, [(await hospital.join('doctor')).keys.id]);
      for (const { keys } of TEAM.map((name) => scene[name])) {
        await scene.lead.teams.removeMember(scene.team, keys.id);
        await hospital.administrators[1][0].people.suspend(keys.id);
      }
    },
  ],
  'a revoked assignment': [
    ['doctor'],
    assign,
    ({ self, patient, doctor }) => self.care.endAssignment(patient, doctor.keys.id),
  ],
  'the suspension of a doctor in charge': [
    ['doctor'],
    assign,
    ({ doctor }) => hospital.administrators[1][0].people.suspend(doctor.keys.id),
  ],
  'the end of cover': [
    ['doctor'],
    async ({ self, patient, doctor }) =>
      void (await self.guardians.cover({ patient, doctors: [doctor.keys.id], untilMs: inDays(7) })),
    () => pass(8),
  ],
  'an expired share': [['doctor'], share, () => pass(15)],
  'the end of an emergency': [
    ['doctor'],
    async ({ self, patient, doctor }) => {
      await self.emergencies.allow(patient);
      const request = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: DAY_MS };
      const { emergency } = await doctor.emergencies.request(request);
      await hospital.administrators[1][0].emergencies.countersign(emergency);
      await doctor.emergencies.open(emergency);
    },
    () => pass(2),
  ],
};

it.each(firstRows(Object.entries(ENDINGS), 2))(
  'keeps every version that a team wrote, and nobody else’s, after %s',
  async (_name, [authors, begin, end]) => {
    const scene = { ...(await hospital.register()), ...(await hospital.openWard(office.archive)) };
    const target = (await begin(scene)) ?? { patient: scene.patient };
    for (const author of authors) {
      const chart = scene[author].chart(target);
      await chart.create(finding(`first ${author}`));
      const { entries } = await chart.search({ type: 'Condition' });
      const entry = entries.find(({ resource }) => resource.code.text === `first ${author}`);
      await chart.update(entry, finding(`corrected ${author}`));
      await chart.create(finding(`last ${author}`));
    }
    await end(scene, target);

    expect(await office.collect()).toMatchObject({ missing: 0, unopened: 0, waiting: 0 });
    const kept = office.archive.of(scene.patient);
    const texts = kept.map(({ content }) => JSON.parse(new TextDecoder().decode(content.resource)).code.text);
    const written = authors.flatMap((author) =>
      ['first', 'corrected', 'last'].map((one) => `${one} ${author}`),
    );
    expect(texts.toSorted()).toEqual(written.toSorted());
    expect(kept[texts.indexOf('corrected doctor')].previous).toEqual(kept[texts.indexOf('first doctor')].id);
    expect(office.archive.corrections).toContainEqual(
      expect.objectContaining({ previous: kept[texts.indexOf('first doctor')].id }),
    );
    for (const { identity } of kept) expect(identity).toEqual({ name: 'SANDVIK, Ida', born: '1950-03-02' });
    expect(hospital.network.copies.rows.size).toBe(0);
  },
);
