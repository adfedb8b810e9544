import { describe, expect, it, vi } from 'vitest';
import { ClientError } from '#node/api';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { administratorsAt, openRegion, recover } from '../support/region.ts';

const BLOCKED = { reason: 'card-blocked' };
const kindsOf = (changes) => changes.map(({ kind }) => kind);

/** A patient whose claim is finished, but who has not opened her record yet. */
async function openClaim(scanner: 'desk' | 'administrator') {
  const region = await openRegion();
  const { network, desk, dayNurse, ward, patient, card } = region;
  const { cards } = scanner === 'desk' ? desk : administratorsAt(network, 0)[0];
  const erna = await recover(network, patient, 'erna', (subject) =>
    cards.consent({ patient, subject, card }),
  );
  return { ...region, erna, admit: (text) => dayNurse.carePeriods.admit({ card: text, team: ward }) };
}

/** Makes transactions of one kind fail, before or after they are committed. */
function failing(kind, { isCommitted = false } = {}) {
  const submit = Reflect.get(TransactionSubmitter.prototype, 'submit');
  return vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(async function (...args) {
    if (args[0] !== kind) return await submit.apply(this, args);
    if (isCommitted) await submit.apply(this, args);
    throw new ClientError('unreachable', {});
  });
}

describe('a replaced card, after a restart from backups', () => {
  it('is blocked again, and its owner is asked to print another', async () => {
    const { network, erna, patient, card, admit, nightNurse, read } = await openClaim('desk');
    await erna.cards.claimKeys(card);
    const restore = network.backUp();
    await erna.cards.issue(patient);
    const lost = await erna.cards.issue(patient);
    restore();
    const { repeated, toRedo } = await erna.restarts.check();
    expect(kindsOf(repeated)).toContain('card.block');
    expect(kindsOf(toRedo)).toEqual(['card.set', 'card.set']);
    for (const text of [card, lost.card]) await expect(admit(text)).rejects.toMatchObject(BLOCKED);
    await admit((await erna.cards.issue(patient)).card);
    expect(await read(nightNurse)).toEqual(['Berg']);
  });

  it('is blocked again if the answer to its replacement was lost', async () => {
    const { network, erna, patient, card, admit } = await openClaim('desk');
    await erna.cards.claimKeys(card);
    const restore = network.backUp();
    {
      using _ = failing('card.set', { isCommitted: true });
      await expect(erna.cards.issue(patient)).rejects.toMatchObject({ code: 'unreachable' });
    }
    await erna.cards.status(patient);
    restore();
    await erna.restarts.check();
    await expect(admit(card)).rejects.toMatchObject(BLOCKED);
  });

  it('does not cost a card that was printed since on another device', async () => {
    const { network, erna, patient, card } = await openClaim('desk');
    await erna.cards.claimKeys(card);
    const restore = network.backUp();
    await erna.cards.issue(patient);
    restore();
    await network.client(erna.keys).cards.issue(patient);
    await erna.restarts.check();
    expect(await erna.cards.status(patient)).toMatchObject({ state: 'active' });
  });

  it.each([
    ['the administrator', 'none'],
    ['the doctor', 'none'],
    ['nobody, if it was never approved', 'active'],
  ])('is blocked for a patient without an account by %s', async (who, state) => {
    const { network, gp, desk, patient } = await openRegion();
    const [administrator] = administratorsAt(network, 0);
    const restore = network.backUp();
    await gp.cards.issue(patient);
    if (state === 'none') {
      await administrator.teams.approve((await administrator.teams.pending(administrator.nodeId))[0]);
      await gp.cards.activate(patient);
    }
    restore();
    await (who === 'the administrator' ? administrator : gp).restarts.check();
    expect(await desk.cards.status(patient)).toMatchObject({ state });
  });

  it('keeps working while it is the only way for its owner to open her record', async () => {
    const { network, erna, patient, card, admit, read } = await openClaim('administrator');
    const restore = network.backUp();
    await erna.cards.claimKeys(card);
    restore();
    expect(kindsOf((await erna.restarts.check()).toRedo)).toContain('card.block');
    expect(await erna.cards.patientOf(card)).toEqual(patient);
    await erna.cards.claimKeys(card);
    expect(await read(network.client(erna.keys))).toEqual(['Berg']);
    await expect(admit(card)).rejects.toMatchObject(BLOCKED);
  });
});

describe('a card that an administrator scanned for a claim', () => {
  it('is replaced once the patient has opened her record', async () => {
    const { network, erna, card, admit, nightNurse, read } = await openClaim('administrator');
    const claimed = await erna.cards.claimKeys(card);
    await expect(admit(card)).rejects.toMatchObject(BLOCKED);
    await erna.rotation.resume();
    await admit(claimed.card);
    expect([await read(nightNurse), await read(network.client(erna.keys))]).toEqual([['Berg'], ['Berg']]);
  });

  it('is replaced under rules version 4, which has no holds', async () => {
    using world = await World.open(4);
    const { patient, card } = await world.enrol();
    const pat = await world.recover('pat', (subject) =>
      world.administrator(0).cards.consent({ patient, subject, card }),
    );
    expect(await pat.cards.claimKeys(card)).toHaveProperty('card');
    await expect(pat.cards.patientOf(card)).rejects.toMatchObject(BLOCKED);
  });

  it('stays until the patient has her keys, and is blocked at her next sign-in after an interruption', async () => {
    const { network, erna, patient, card, admit, read } = await openClaim('administrator');
    {
      using _ = failing('keyring.give');
      await expect(erna.cards.claimKeys(card)).rejects.toMatchObject({ code: 'unreachable' });
    }
    await erna.rotation.resume();
    expect(await erna.cards.patientOf(card)).toEqual(patient);
    {
      using _ = failing('card.block');
      expect(await erna.cards.claimKeys(card)).not.toHaveProperty('card');
    }
    const later = network.client(erna.keys);
    await later.rotation.resume();
    await expect(admit(card)).rejects.toMatchObject(BLOCKED);
    expect(await read(later)).toEqual(['Berg']);
  });

  it('is blocked if a doctor gives her the keys instead', async () => {
    const { erna, gp, patient, card, admit } = await openClaim('administrator');
    await gp.care.giveKeys(patient, patient);
    await erna.rotation.resume();
    await expect(admit(card)).rejects.toMatchObject(BLOCKED);
  });
});
