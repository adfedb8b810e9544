/** A chart with a history under rules version 5, of which Bob gets a treating share after the vote. */
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { ago, pulse } from '../worklist/support.ts';

export const PART = ['allergy', 'medication', 'vital-signs'];
export const RELEASES = ['this', LAST_RELEASE] as const;

export const drug = (text, dose, more = {}) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  medicationCodeableConcept: { text },
  dosageInstruction: [{ text: dose }],
  authoredOn: ago(0),
  ...more,
});
export const allergy = (text) => ({
  resourceType: 'AllergyIntolerance',
  code: { text },
  recordedDate: ago(0),
});
export const note = (text) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description: text,
  date: ago(0),
  content: [{ attachment: { contentType: 'text/plain', data: btoa(text) } }],
});

export const reasonOf = (call) =>
  call.then(
    () => 'ok',
    (error) => error.reason ?? error.code ?? String(error),
  );
export const linesOf = ({ sections }): string =>
  sections.flatMap(({ id, lines }) => lines.map((line) => `${id}: ${line}`)).join('\n');
export const statusesOf = (resources, name): string[] =>
  resources.filter((one) => one.medicationCodeableConcept?.text === name).map(({ status }) => status);

/** `before` runs ten weeks ahead of the share. */
export async function openScene({ hasCard = false, labels, before } = {}) {
  const world = await World.open(5);
  await (hasCard ? world.enrol() : world.assign('alice'));
  const { patient } = world;
  if (labels) await (await world.as('pat')).care.startGeneration(patient, labels);
  const issuer = hasCard ? 'gp' : 'alice';
  const doctor = (await world.as(issuer)).chart({ patient });
  const share = async (to, more = {}) =>
    (
      await doctor.share({
        delegate: await world.id(to),
        categories: PART,
        expiresAtMs: world.now + 21 * DAY_MS,
        ...more,
      })
    ).grant;
  const apixaban = await doctor.create(drug('Apixaban', '5 mg'), { labels });
  const metoprolol = await doctor.create(drug('Metoprolol', '50 mg'));
  const earlier = await before?.({ world, share });
  world.wait(70);
  await doctor.create(note('zqsecret note'));
  const secret = await world.write(issuer, 'condition', 'zqsecret');
  await world.voteRules();
  const grant = await share('bob', { mayTreat: true });
  const bob = (await world.as('bob')).chart({ grant });
  return {
    world,
    patient,
    doctor,
    share,
    apixaban,
    metoprolol,
    secret,
    earlier,
    grant,
    bob,
    clientOf: (release, name) =>
      release === 'this' ? world.fresh(name) : releasedClient(release, world, name),
    /** Bob does one thing of each kind, and ends with an urgent pulse. */
    async treat() {
      await bob.create(note('Bleeding since yesterday'));
      await bob.create(allergy('Penicillin'));
      await bob.create(drug('Pantoprazole', '40 mg'));
      await bob.stopMedication(apixaban, { reason: 'Bleed' });
      await bob.changeDose(metoprolol, { dose: '25 mg' });
      return await bob.create(pulse(172));
    },
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}
