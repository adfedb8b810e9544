import { describe, expect, it, vi } from 'vitest';
import { stateKeys } from '#consensus/ledger';
import { ledgerRefusalOf, writeOwnerOnce } from '#client/sdk';
import { ProvenState } from '../../../../client/sdk/network/ledger/proven-state.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { growList } from '../scale/long-lists.ts';
import { mailsOf } from '../support/notifications.ts';
import {
  administratorsAt,
  approvePending,
  createTeam,
  DAY_MS,
  ERNA,
  openRegion,
  recover,
  wait,
} from '../support/region.ts';

const refusalOf = (call) => call.then(() => 'accepted', ledgerRefusalOf);

describe('a replacement card', () => {
  it('a replacement card is printed by a doctor, approved by an administrator, and active only once the patient’s keys are sealed to it', async () => {
    const { network, gp, partner, desk, dayNurse, nightNurse, ward, patient, write, read } =
      await openRegion();
    const [administrator] = administratorsAt(network, 0);
    await write(gp, 'biopsy');
    await desk.cards.block(patient);
    let issued;
    expect((await mailsOf(network, async () => (issued = await gp.cards.issue(patient)))).offices).toEqual([
      0,
    ]);
    expect(issued).toEqual({ card: expect.any(String), isActive: false });
    expect((await mailsOf(network, () => approvePending(administrator))).to(gp)).toEqual(['alert']);
    expect(await administrator.cards.activate(patient)).toEqual({ state: 'unsealed', heldUntilMs: null });

    // Another doctor, on a device that has never seen the card, finds the outstanding step.
    expect(await partner.cards.notices()).toMatchObject([{ kind: 'card', patient, state: 'unsealed' }]);
    expect(await partner.cards.activate(patient)).toMatchObject({ state: 'active' });
    const { height } = network;
    expect(await gp.cards.activate(patient)).toMatchObject({ state: 'active' });
    expect([network.height, await gp.cards.notices()]).toEqual([height, []]);
    await dayNurse.carePeriods.admit({ card: issued.card, team: ward });
    expect(await read(nightNurse)).toEqual(['Berg', 'biopsy']);
  });

  it.each(['blocks', 'accepts'])(
    'a card issued by an administrator is on hold for seven days, during which the doctor is notified and %s it',
    async (choice) => {
      const { network, join, gp, partner, patient, write, read } = await openRegion();
      const [administrator] = administratorsAt(network, 0);
      const office = [await join('office one', 'staff', 0), await join('office two', 'staff', 0)];
      const team = await createTeam(network, 'Day unit', 0, office);
      await write(gp, 'biopsy');
      await administrator.cards.block(patient);
      const { card, isActive, deprecation } = await administrator.cards.issue(patient);
      expect([isActive, deprecation]).toEqual([false, expect.stringContaining('deprecated')]);
      // A late approval must not shorten the hold.
      wait(network, 6 * DAY_MS);
      expect((await mailsOf(network, () => approvePending(gp))).to(partner)).toEqual(['alert']);
      wait(network, 6 * DAY_MS);
      const admit = () => office[0].carePeriods.admit({ card, team });
      expect(await refusalOf(admit())).toBe('card-on-hold');
      expect(await partner.cards.notices()).toMatchObject([{ kind: 'card', state: 'held' }]);

      if (choice === 'blocks') await partner.cards.block(patient);
      wait(network, 2 * DAY_MS);
      if (choice === 'blocks') return await expect(admit()).rejects.toMatchObject({ reason: 'card-blocked' });
      expect((await mailsOf(network, admit)).to(gp)).toEqual(['alert']);
      expect(await read(office[0])).toEqual(['Berg', 'biopsy']);
    },
  );

  it('a doctor can also print a working replacement card under rules version 4', async () => {
    using world = await World.open(4);
    await world.enrol();
    await world.write('gp', 'allergy', 'zqlatex');
    await world.replaceCard();
    await world.admit('nurse', 'ward');
    expect(await world.read('night')).toMatchObject({ tokens: ['zqlatex'], complete: true });
  });
});

describe('consent given by card', () => {
  it('the front desk can record consent for an account claim and a guardianship at the same time', async () => {
    const { network, join, desk, gp, dayNurse, ward, patient, card, read } = await openRegion();
    const [one, two] = administratorsAt(network, 0);
    const guardian = (await join('dad', 'patient', 0)).keys.id;
    const awaited = async () => (await desk.cards.awaitedConsents(patient)).map(({ kind }) => kind);
    const erna = await recover(network, patient, 'erna', async (subject) => {
      await one.guardians.propose({ patient, guardian, untilMs: network.timeMs + 365 * DAY_MS });
      expect(await awaited()).toEqual(['claim', 'guardian']);
      expect(await refusalOf(dayNurse.cards.consent({ patient, subject, card }))).toBe('not-permitted');
      expect(await refusalOf(desk.cards.consent({ patient, subject }))).toBe('not-permitted');
      await desk.cards.consent({ patient, subject, card });
      expect(await awaited()).toEqual(['guardian']);
      await gp.cards.consent({ patient, subject: guardian, card });
      expect(await awaited()).toEqual([]);
      await two.guardians.confirm(patient, guardian);
      await dayNurse.carePeriods.admit({ card, team: ward });
    });
    await erna.cards.claimKeys(card);
    expect(await read(erna)).toEqual(['Berg']);
  });

  it('a consent recorded by an administrator puts the card on hold, and must be given again if the card is blocked', async () => {
    const { network, join, gp, patient, card } = await openRegion();
    const [administrator] = administratorsAt(network, 0);
    const guardian = (await join('dad', 'patient', 0)).keys.id;
    await administrator.guardians.propose({ patient, guardian, untilMs: network.timeMs + 365 * DAY_MS });
    await administrator.cards.consent({ patient, subject: guardian, card });
    expect(await gp.cards.notices()).toMatchObject([{ kind: 'card', state: 'held' }]);
    await gp.cards.block(patient);
    expect(await gp.cards.awaitedConsents(patient)).toMatchObject([{ kind: 'guardian', subject: guardian }]);
  });

  it('under rules version 4, card consent is refused and a claim needs another institution’s approval instead', async () => {
    using world = await World.open(4);
    const { patient, card } = await world.enrol();
    await world.write('gp', 'allergy', 'zqlatex');
    const consent = (await world.as('desk')).cards.consent({ patient, subject: patient, card });
    await expect(consent).rejects.toThrow('before rules version 5');
    await world.claim();
    expect(await world.read('pat')).toMatchObject({ tokens: ['zqlatex'], complete: true });
  });
});

describe('the home team of a patient without an account', () => {
  it('is notified of an admission, even after an immediate discharge, and can bar the admitting team', async () => {
    const { network, gp, partner, consultant, dayNurse, ward, patient, card } = await openRegion();
    const mails = await mailsOf(network, () => dayNurse.carePeriods.admit({ card, team: ward }));
    expect([mails.to(gp), mails.to(partner), mails.to(consultant)]).toEqual([['alert'], ['alert'], []]);
    const admission = { kind: 'admission', patient, team: ward, isByCard: true };
    expect(await gp.cards.notices()).toMatchObject([{ ...admission, access: 'running' }]);
    expect(await consultant.cards.notices()).toEqual([]);
    await dayNurse.carePeriods.end(patient, ward);
    expect(await gp.cards.notices()).toMatchObject([{ ...admission, access: 'ended' }]);
    expect((await mailsOf(network, () => gp.carePeriods.bar(patient, ward))).to(partner)).toEqual(['news']);
    expect(await gp.cards.notices()).toMatchObject([{ ...admission, access: 'barred' }]);
    wait(network, 15 * DAY_MS);
    expect(await gp.cards.notices()).toEqual([]);
  });

  it('the team is notified of access requests and, without urgency, of its own referrals, until the patient has her keys', async () => {
    const { network, gp, partner, desk, consultant, dayNurse, ward, patient, card } = await openRegion();
    const toPartner = async (act) => (await mailsOf(network, act)).to(partner);
    expect(await toPartner(() => gp.carePeriods.open({ patient, team: ward }))).toEqual(['news']);
    expect(await partner.cards.notices()).toMatchObject([
      { kind: 'admission', isByCard: false, isOwnReferral: false },
    ]);
    expect(await gp.cards.notices()).toMatchObject([{ isOwnReferral: true }]);
    expect(await toPartner(() => consultant.sharing.requestAccess({ patient, to: patient }))).toEqual([
      'request',
    ]);
    const erna = await recover(network, patient, 'erna', (subject) =>
      desk.cards.consent({ patient, subject, card }),
    );
    await erna.cards.claimKeys(card);
    const mails = await mailsOf(network, () => dayNurse.carePeriods.admit({ card, team: ward }));
    expect([mails.to(erna), mails.to(partner), await partner.cards.notices()]).toEqual([['news'], [], []]);
  });

  it('is notified of twelve emergencies by an unrelated doctor, which all succeed and are visible to other members’ auditors', async () => {
    const { network, join, desk, gp, practice, read } = await openRegion();
    const [stranger, auditor] = [await join('stranger', 'doctor', 3), await join('auditor', 'auditor', 2)];
    const [countersigner] = administratorsAt(network, 3);
    const opened = [];
    for (let i = 0; i < 12; i += 1) {
      const profile = { ...ERNA, family: `Berg ${i}` };
      const { patient } = await desk.cards.enrol({ profile, team: practice, emergency: true });
      const mails = await mailsOf(network, async () => {
        const init = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: DAY_MS };
        opened.push((await stranger.emergencies.request(init)).emergency);
      });
      if (i === 4) expect((await auditor.emergencies.unusual()).findings).toEqual([]);
      await countersigner.emergencies.countersign(opened[i]);
      expect(await read(stranger, { patient })).toContain(profile.family);
      expect(mails.to(gp)).toEqual(['emergency']);
    }
    const notices = await gp.cards.notices();
    expect(notices).toMatchObject(opened.toReversed().map((emergency) => ({ emergency, phase: 'open' })));
    await gp.emergencies.end(opened[0]);

    wait(network, 20 * DAY_MS);
    const finding = { institution: network.nodes[3].id, emergencies: opened, usual: 0 };
    expect(await auditor.emergencies.unusual()).toMatchObject({
      findings: [
        { ...finding, doctor: null },
        { ...finding, doctor: stranger.keys.id },
      ],
      incomplete: [],
    });

    // For a long list, only a sample of the requests from before the reporting period is read.
    growList(network, 'emergencies-at', network.nodes[3].id, stateKeys.emergency);
    wait(network, 60 * DAY_MS);
    const reads = vi.spyOn(ProvenState.prototype, 'entries');
    const entriesRead = async () => {
      reads.mockClear();
      expect(await auditor.emergencies.unusual()).toEqual({ findings: [], incomplete: [] });
      return reads.mock.calls.flatMap(([, ids]) => ids).length;
    };
    const counts = [await entriesRead(), await entriesRead()];
    reads.mockRestore();
    expect(counts[0]).toBeLessThan(300);
    expect(counts[1]).toBe(0);
  });
});

it('writes no second Patient resource for the doctor who enrolled the patient', async () => {
  const { network, gp, practice } = await openRegion();
  const profile = { family: 'Holm', given: 'Nils', birthDate: '1960-01-01', number: 'H-1' };
  const { patient } = await gp.cards.enrol({ profile, team: practice, emergency: false });
  const { height } = network;
  await writeOwnerOnce(gp, patient);
  expect(network.height).toBe(height);
});
