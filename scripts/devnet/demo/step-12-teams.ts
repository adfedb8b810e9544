import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { signKeyChange } from '#consensus/ledger';
import { ClientError, type PhrClient } from '#client/sdk';
import { addStaff, foundTeam } from '../found-team.ts';
import { signalNode } from '../processes/lifecycle.ts';
import { Region } from './region.ts';
import { assertEqual, assertSameItems, type DemoStep } from './step.ts';

const YEAR_MS = 365 * DAY_MS;

/** This step comes last, because it moves the nodes' clocks. */
export const teamsStep: DemoStep = {
  number: 12,
  title: 'Two teams care for Erna. A year later she signs in and sees who had access.',
  needs: [],
  async run(demo) {
    const options = { signal: demo.signal };
    const backend = await createNativeBackend();
    const region = new Region(demo, backend);
    const hireThree = async (home: string): Promise<[PhrClient, PhrClient, PhrClient]> => [
      await region.hire('doctor', home),
      await region.hire('staff', home),
      await region.hire('doctor', home),
    ];
    const [[gp, desk, successor], [consultant, nurse, onCall]] = await Promise.all([
      hireThree('north'),
      hireThree('east'),
    ]);
    const partner = await region.hire('doctor', 'north');
    const [practice, ward] = await Promise.all([
      foundTeam('Practice', region.administrators('north'), [gp, partner], options),
      foundTeam('Ward', region.administrators('east'), [consultant], options),
    ]);
    await Promise.all([
      addStaff(gp, practice, desk, 'receptionist', options),
      addStaff(consultant, ward, nurse, 'clinician', options),
    ]);
    const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
    const { patient, card } = await desk.cards.enrol({ profile, team: practice, emergency: true }, options);
    const about = { ...options, patient };
    const count = async (reader: PhrClient): Promise<number | string> => {
      try {
        const categories = ['demographics', 'allergy', 'other'] as const;
        return (await reader.searchResources({ patient, categories }, options)).resources.length;
      } catch (error) {
        if (error instanceof ClientError) return error.code;
        throw error;
      }
    };
    await gp.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } }, about);
    await region.catchUp(gp, consultant);
    await gp.carePeriods.open({ patient, team: ward }, options);
    await region.catchUp(nurse, gp);
    assertEqual(await count(nurse), 2, 'records that the night nurse reads');
    const result = {
      resourceType: 'Observation',
      status: 'final',
      code: { text: 'Potassium' },
      valueQuantity: { value: 4.1, unit: 'mmol/L' },
    };
    await nurse.createResource(result, about);
    await consultant.carePeriods.end(patient, ward, options);
    assertEqual(await count(consultant), 'no-access', 'the ward after the discharge');

    await gp.teams.addMembers(practice, [successor.keys.id], { ...options, isLead: true });
    await successor.teams.removeMember(practice, gp.keys.id, options);
    assertEqual(await count(region.client(gp.keys, 'north')), 'no-access', 'her retired doctor');
    assertEqual(await count(successor), 3, 'records that the successor reads');

    const keys = region.newKeys();
    const [office] = region.administrators('north');
    const signature = signKeyChange(backend, office.chainId, patient, keys.publicKeys, keys.sign.secretKey);
    await office.recoveries.start({ person: patient, keys: keys.publicKeys, signature }, options);
    await desk.cards.consent({ patient, subject: keys.sign.publicKey, card }, options);

    await signalNode(demo.dataDir, 'west', 'SIGKILL');
    const { emergency } = await onCall.emergencies.request(
      { patient, reason: 'ETREAT', text: 'Collapsed', lifetimeMs: HOUR_MS },
      options,
    );
    await region.administrators('east')[0].emergencies.countersign(emergency, options);
    assertEqual(await count(onCall), 2, 'records in the summary that an emergency opens');
    await consultant.carePeriods.admit({ card, team: ward }, options);
    assertEqual(await count(consultant), 3, 'records that her card opens for the ward');

    await region.travel(YEAR_MS);
    await region.administrators('north')[1].recoveries.finish(patient, options);
    const erna = region.client({ ...keys, id: patient }, 'north');
    await erna.cards.claimKeys(card, options);
    assertEqual(await count(erna), 3, 'records that Erna reads');
    const { lines } = await erna.audit.whoHasSeen(patient, options);
    const holders = new Set(
      lines.flatMap(({ kind, actor }) =>
        kind === 'key.request' || kind === 'keyring.start' ? toHex(actor) : [],
      ),
    );
    const expected = [desk, gp, nurse, successor, onCall, consultant, erna].map((one) => toHex(one.keys.id));
    assertSameItems([...holders], expected, 'people who had her keys');
    return {
      evidence: [
        'A practice enrolled Erna and referred her to a ward, where a nurse read her records.',
        'The ward lost access at her discharge, and her doctor lost it on retiring.',
        'With one node down, a doctor opened her emergency summary, and the ward admitted her with her card.',
        'With the clocks set a year ahead, she claimed her account.',
        `She saw all three records and the ${holders.size - 1} other people who had her keys.`,
      ],
    };
  },
};
