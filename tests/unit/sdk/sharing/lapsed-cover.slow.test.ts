/** Before rules version 8, the ledger revives cover when the person who named it returns, so clients must end it. */
import { beforeAll, expect, it } from 'vitest';
import { RULES } from '#consensus/ledger';
import { Scene } from '../moves/scene.ts';
import { registerAndApprove } from '../support/clinic.ts';
import { DAY_MS } from '../support/region.ts';

let scene: Scene;
let count = 0;
beforeAll(async () => {
  scene = await Scene.open(RULES.endedForGood - 1);
});

/** A patient with one entry, and a doctor of another institution who may become her cover. */
async function newPatient() {
  const ann = await scene.register(`ann ${++count}`);
  const [patient, cover] = [ann.keys.id, scene.east.doctor];
  await scene.write(ann, patient, 'Before');
  const nameCover = (namer) =>
    namer.guardians.cover({ patient, doctors: [cover.keys.id], untilMs: scene.network.timeMs + 90 * DAY_MS });
  return {
    ann,
    patient,
    nameCover,
    async accept(doctor) {
      await scene.north.admin.care.assign(patient, doctor.keys.id);
      await ann.care.acceptAssignment(doctor.keys.id);
    },
    async guardianWithCover() {
      const son = await scene.register(`son ${count}`, 1);
      await scene.appoint(patient, son);
      await ann.guardians.accept(son.keys.id);
      await nameCover(son);
      expect(await scene.read(cover, patient)).toEqual(['Before']);
      return son;
    },
    /** What the cover reads after her next write, which hands the keys to everybody who is entitled. */
    async coverReads() {
      await scene.write(scene.network.client(ann.keys), patient, 'Later');
      return await scene.read(cover, patient).catch(({ reason }) => reason);
    },
  };
}

it('cover does not return with the doctor who named it', async () => {
  const { ann, patient, accept, nameCover, coverReads } = await newPatient();
  const { doctor } = scene.north;
  await accept(doctor);
  await nameCover(doctor);
  await ann.care.endAssignment(patient, doctor.keys.id);
  scene.days(20);
  await accept(doctor);
  expect(await coverReads()).toBe('not-permitted');
  await nameCover(doctor);
  expect(await coverReads()).toEqual(['Before', 'Later', 'Later']);
});

it.each(['the patient', 'the guardian'])(
  'administrators revive no cover by reappointing a guardian after %s ended the guardianship',
  async (who) => {
    const { ann, patient, guardianWithCover, coverReads } = await newPatient();
    const son = await guardianWithCover();
    await (who === 'the patient' ? ann : son).guardians.end(patient, son.keys.id);
    await scene.appoint(patient, son);
    scene.days(8);
    expect(await coverReads()).toBe('not-permitted');
  },
);

it.each([0, 8])('accepting a guardian on day %i ends the cover of his earlier guardianship', async (day) => {
  const { ann, patient, guardianWithCover, coverReads } = await newPatient();
  const son = await guardianWithCover();
  await scene.north.admin.guardians.end(patient, son.keys.id);
  await scene.appoint(patient, son);
  scene.days(day);
  await ann.guardians.accept(son.keys.id);
  expect(await coverReads()).toBe('not-permitted');
});

it('repeating an interrupted end of a guardianship ends its cover', async () => {
  const { ann, patient, guardianWithCover } = await newPatient();
  const son = await guardianWithCover();
  await ann.submit('guardianship.end', { patient, guardian: son.keys.id });
  await expect(ann.guardians.end(patient, son.keys.id)).rejects.toMatchObject({ code: 'refused' });
  expect(await ann.guardians.covers(patient)).toEqual([]);
});

it('renewing a guardianship keeps its cover', async () => {
  const { ann, patient, guardianWithCover, coverReads } = await newPatient();
  const son = await guardianWithCover();
  scene.days(1);
  await scene.appoint(patient, son);
  await ann.guardians.accept(son.keys.id);
  expect(await coverReads()).toEqual(['Before', 'Later']);
});

it.each(['the patient', 'the guardian'])(
  'a doctor whom somebody else also named stays when %s ends the guardianship',
  async (who) => {
    const { ann, patient, accept, nameCover, guardianWithCover, coverReads } = await newPatient();
    const son = await guardianWithCover();
    await accept(scene.north.doctor);
    await nameCover(scene.north.doctor);
    await (who === 'the patient' ? ann : son).guardians.end(patient, son.keys.id);
    expect(await coverReads()).toEqual(['Before', 'Later']);
  },
);

it('cover that a suspension only pauses is kept', async () => {
  const { patient, accept, nameCover, coverReads } = await newPatient();
  const { admin, second, partner } = scene.north;
  const locum = await registerAndApprove(scene.network, 'locum', 'doctor', 0);
  await accept(locum);
  await nameCover(locum);
  await admin.people.suspend(locum.keys.id);
  await accept(partner);
  for (const one of [admin, second]) await one.people.reinstate(locum.keys.id);
  expect(await partner.guardians.covers(patient)).toHaveLength(1);
  expect(await coverReads()).toEqual(['Before', 'Later']);
});
