/** Regression scripts. Each one fails without the fix for a past bug. */
import { expect, it } from 'vitest';
import { play } from './lifetime.ts';
import { allowedPart, parseScript } from './script.ts';

const SCRIPTS = {
  'the newer of two first summaries follows a correction':
    'found practice; enrol; write partner lab ! race 0 gp; correct partner allergy; check partner warm',
  'a patient reopens a record that was closed before the vote, and a new team reads it':
    'rules 6; register; found ward; found practice; refer pat ward full; write chief allergy; death chief; ' +
    'wait 100; vote; reopen pat; refer pat practice full',
  'a closed record follows its home team to another institution':
    'found practice; found ward; enrol; write gp allergy; death gp; hand-over gp ward; office-move; reopen chief; card chief',
  "a team's first check finds an old urgent value":
    'rules 5; found practice; enrol; write partner urgent; wait 20; check-work new',
  'a treating share does not revive the keys of a former doctor':
    'register; assign pat carl; write carl condition; unassign office carl; share-to-treat pat carl',
  'a treating colleague cannot write with the keys of an emergency that has ended':
    'found practice; enrol; emergency carl; check carl warm; share-to-treat gp carl; wait 20; check carl warm',
  'a treating share does not prolong cover':
    'found practice; enrol; share-to-treat gp bob; treat bob pulse; cover partner bob; check bob warm; recover partner',
  'a client that searched an empty record before a vote finds its first entry':
    'rules 3; register; check pat warm; vote; write pat condition',
  'a wearable keeps the keys of a doctor who has left':
    'register; assign pat erik; wearable erik; share erik rosa; revoke erik rosa; unassign office erik; measure pulse',
  'trying an older recovery code first loses nothing':
    'register; write pat pulse; regain sheet; regain sheets',
  'a lead who missed a team key cuts no new member off':
    'found practice; enrol; suspend gp; hire partner practice locum; hire partner practice carl; reinstate gp; ' +
    'dismiss gp practice carl; hire gp practice alice',
  'a member who missed the key of a lead with new keys gets it at the next sign-in':
    'register; found practice; suspend gp; replace-keys partner; reinstate gp; sign-in partner; refer pat practice full',
  'a reinstated doctor reads what was written meanwhile':
    'register; assign pat gp; suspend gp; write pat file; reinstate gp',
  'a reinstated doctor gets the seed list that he missed':
    'rules 3; register; assign pat erik; suspend erik; write pat lab; reinstate erik; sign-in pat',
  'a recovered guardian who replaces his keys under version 3 remains a reader':
    'rules 3; register; guardian pat dad; end-guardian dad; recover dad; guardian pat dad; replace-keys dad; ' +
    'write pat lab',
  'a recovered patient gets the seeds that her guardian starts while she replaces her keys':
    'rules 3; register; write pat allergy; regain sheet; guardian pat mum; replace-keys pat ! race 2 mum',
  'a patient who regained an empty record under version 3 keeps her card through a later recovery':
    'rules 3; register; regain sheet; vote; card pat; regain sheets',
  'trying an older recovery code first does not restart the keys of an empty record':
    'register; replace-keys pat; regain sheets; card pat',
  'trying an older recovery code first loses nothing in an empty record under version 3':
    'rules 3; register; replace-keys pat; regain sheets; write pat lab; vote; card pat',
  'a doctor writes after revoking the wearable that a colleague enrolled':
    'found practice; enrol; wearable partner; revoke-wearable gp; write gp condition',
  'a share by a doctor who lacks keys does not say "complete"':
    'rules 4; register; assign pat alice; suspend alice; write pat allergy; reinstate alice; share alice bob',
  "a patient's corrections stand beside her doctor's entry until he answers or she erases it":
    'register; assign pat gp; write gp allergy; correct pat allergy; checkpoint gp; check gp new; correct pat allergy; ' +
    'check gp warm; correct gp allergy; check pat new; correct pat allergy; ask-erase allergy; erase allergy',
  'a revocation whose answer was lost is repeated after a restart':
    'register; cover pat bob; backup; end-cover bob bob ! lose-answer 1; restart',
  'the lists of everybody who read a record load after its erasure':
    'register; assign pat alice; write pat urgent; share pat bob; share alice rosa; revoke pat bob; erase-person',
  'a share opens on a slow link while other people commit many blocks':
    'network 50 4; register; write pat allergy; share pat bob; check bob new ! congestion',
  'a withheld allergy stays out of a share through corrections, new keys and a restart':
    'register; assign pat gp; write gp allergy; share gp bob; backup; withhold pat ! lose-answer 1; restart; check bob new; ' +
    'correct pat allergy; correct gp allergy; replace-keys pat; check bob warm; stop-withholding pat',
  'a doctor withholds for a patient who has only a card':
    'found practice; enrol; write gp allergy; share gp bob; withhold partner; check bob new; stop-withholding gp',
  'a merge resumes after an interruption, and after a late entry':
    'found practice; found ward; enrol; share gp bob; duplicate; refer-duplicate gp; write-duplicate gp; close-duplicate gp; ' +
    'write partner urgent; check bob new; merge gp ! lose-answer 3; write nurse lab; write-duplicate partner; ' +
    'check nurse warm; merge partner',
  'cover does not return with the doctor who named it':
    'register; assign pat alice; cover alice bob; unassign pat alice; assign pat alice; check bob warm',
  'a patient writes after a cover that began and ended since her last write':
    'found practice; register; assign pat alice; cover alice bob; end-cover alice bob; refer pat practice full',
  'an archive has its team’s entries after a lost answer and an erasure':
    'register; found ward; archive ward; refer pat ward full; write pat lab; write nurse allergy ! lose-answer 1; erase-person',
  'whoever enrolled a patient for one stay reads nothing after a discharge within the hour':
    'found ward; enrol-stay nurse; cover chief locum ! race 0 nurse; discharge chief ward; check nurse warm',
  'whoever enrolled a patient reads nothing after leaving the team within the hour':
    'rules 7; found ward; enrol-stay nurse; write chief lab; dismiss chief ward nurse; check nurse warm',
  'a team writes while its patient is suspended':
    'register; found practice; refer pat practice full; suspend pat; write partner lab',
};

it.each(Object.entries(SCRIPTS))('%s', async (_claim, text) => {
  const script = parseScript(text);
  expect(allowedPart(script)).toEqual(script);
  expect((await play(script)).failure).toBeUndefined();
});
