import { DOMAIN, encode, grantIdOf, sharingIdOf, signTagged, toHex } from '#crypto';
import { voteBytes } from '#consensus';
import { encodeEvidence, type SignedVote } from '#consensus/pbft';
import { epochAt, identityKeyBytes, MOVE_WINDOW_MS, readHeld, readInstitution, readResharing, reshareThreshold, RULES, validatorsAt, type Bodies, type TransactionKind } from '#consensus/ledger';
import { addStandardActors, backend, GRANT_NONCE, id32, INSTITUTIONS, link, node, person, recordId } from '../../../unit/ledger/consortium.ts';
import { settleNetworkKey, unlockEvidence } from '../../../unit/ledger/network-key.ts';
import { addVersion4, bodyOf, createMatrixFixture, type Patient } from '../../../unit/ledger/permissions/matrix-fixture.ts';
import type { Recorder } from './recorder.ts';
import { addTeam, admission, enrolment, jobs, teamChange, useCareKinds } from '../../../unit/ledger/care-teams.ts';

/**
 * Transaction kinds that the role matrix scenario has not used yet, in an order in which all of them apply.
 */
const STEPS: readonly (readonly [sender: string, kind: TransactionKind, patient?: Patient])[] = [
  ['north-admin-1', 'person.refuse'],
  ['north-admin-1', 'person.reinstate'],
  ['north-admin-1', 'dashboard.declare'],
  ['maria', 'assignment.request'],
  ['maria', 'keyring.update'],
  ['maria', 'grant.refuse'],
  ['bob', 'access.search'],
  ['bob', 'access.request'],
  ['alice', 'access.report'],
  ['north-admin-1', 'emergency.review'],
  ['maria', 'emergency.unshare'],
  ['maria', 'recovery.veto'],
  ['maria', 'recovery.share'],
  ['maria', 'recovery.unshare'],
  ['maria', 'cover.end'],
  ['maria', 'guardianship.end'],
  ['maria', 'grant.revoke'],
  ['maria', 'record.erase'],
  ['maria', 'device.revoke'],
  ['maria', 'assignment.end'],
  ['maria', 'person.move'],
  ['rita', 'person.rotate-keys'],
  ['east-admin-1', 'recovery.finish', 'tom'],
];

/**
 * The transaction kinds added in version 4. Tom's recovery is disputed, and another institution endorses it.
 */
const VERSION_4_STEPS: typeof STEPS = [
  ['maria', 'guardianship.accept'],
  ['alice', 'keyring.give'],
  ['alice', 'keyring.supplement'],
  ['alice', 'grant.extend'],
  ['alice', 'emergency.confirm'],
  ['gwen', 'erasure.request'],
  ['alice', 'erasure.cancel'],
  ['north-admin-1', 'recovery.endorse', 'tom'],
  ['north-admin-1', 'network.restart'],
  ['north-admin-1', 'person.correct'],
  ['north-admin-1', 'person.phone'],
  ['alice', 'login.link'],
  ['north-admin-1', 'login.unlink'],
  ['north-admin-1', 'membership.object'],
  ['north-admin-1', 'membership.finish', 'tom'],
];

/** Commits at least one transaction of every kind under the version in force. The members must be the four founders. */
export function useEveryKind(chain: Recorder): void {
  const played = createMatrixFixture(addStandardActors(chain));
  reportEquivocation(chain);
  reportFalseConversion(chain);
  publishIdentityKey(chain);
  const isVersion4 = chain.rules >= RULES.readers;
  if (isVersion4) addVersion4(played);
  if (chain.rules >= RULES.treatingShares)
    chain.must('tom', 'grant.treat', bodyOf(chain, 'grant.treat', 'tom', 'tom', played) as Bodies['grant.treat']);
  const steps = isVersion4 ? [...VERSION_4_STEPS, ...STEPS] : STEPS;
  for (const [sender, kind, patient = 'maria'] of steps) {
    const body = bodyOf(chain, kind, sender, patient, played) as Bodies[typeof kind];
    // From version 8 her doctor's record would wait, so she erases her wearable's.
    const isWaiting = kind === 'record.erase' && chain.rules >= RULES.erasuresWait;
    chain.must(sender, kind, isWaiting ? { ...body, records: [recordId('r2', 'gateway')] } : body);
  }
  if (isVersion4) {
    useCareKinds(chain, (request) => chain.must('day nurse', 'evidence.unlock', unlockEvidence(chain, request, 'east')));
    const proof = chain.recoveryProof('tom', 'recovered tom');
    chain.expect('ok', chain.signWith('recovered tom', 'tom', 'recovery.prove', proof));
  }
  if (chain.rules >= RULES.oneModelOfCare) useLaterKinds(chain);
  // `device.enrol-for` is the first use of version 5, so only later chains need it here.
  if (chain.rules >= RULES.withholding)
    chain.must('nina', 'device.enrol-for', { patient: person('nina').id, ...chain.device('nina', 'first') });
  chain.timeMs += MOVE_WINDOW_MS;
  const maria = person('maria').id;
  if (chain.rules >= RULES.withholding)
    chain.must('maria', 'record.withhold', { patient: maria, records: [id32('upcoming')], grant: null, isWithheld: true });
  chain.must('west-admin-1', 'person.receive', { person: maria, identifiers: [id32('identifier')] });
  reshareDeposit(chain);
  if (isVersion4) settleNetworkKey(chain);
  chain.eraseAccount('maria');
  chain.must('north-admin-1', 'rules.propose', { version: chain.rules + 1, fromHeight: chain.height + 50 });
}

function useLaterKinds(chain: Recorder): void {
  const team = addTeam(chain, 'casualty', 'south', ['registrar', 'triage nurse']);
  const stay = { ...enrolment(team, 'card for a stay'), untilMs: chain.timeMs + MOVE_WINDOW_MS };
  chain.must('triage nurse', 'person.enrol-stay', stay);
  chain.must('triage nurse', 'roster.set', { team, patient: stay.patient, keyNumber: 1, entry: link('entry') });
  chain.must('registrar', 'checkpoint.set', { patient: stay.patient, kitSerial: 0, erasures: 0, block: link('contents') });
  chain.must('registrar', 'team.assign', jobs(chain, team, { 'triage nurse': 'clinician' }));
  chain.must('registrar', 'team.change', teamChange(chain, team, ['registrar', 'triage nurse']));
  chain.must('registrar', 'team.link', { team, number: 1, keyNumber: 2, box: link('earlier key') });
  chain.must('registrar', 'team.check', { team, throughMs: chain.timeMs });
  if (chain.rules < RULES.homeByApproval) return;
  chain.must('triage nurse', 'team.accept', { team });
  chain.must('triage nurse', 'person.details', { patient: stay.patient, note: link('details'), add: [id32('alias')], drop: [] });
  chain.must('registrar', 'care.open', admission(chain, 'registrar', team, { patient: stay.patient }, 'card for a stay'));
  for (const by of ['registrar', 'south-admin-1']) chain.must(by, 'care.home', { patient: stay.patient, team, card: stay.patient });
}

const signAs = (name: string, domain: Parameters<typeof signTagged>[1], message: Uint8Array): Uint8Array =>
  signTagged(backend, domain, message, node(name).validator.secretKey);

function reportEquivocation(chain: Recorder): void {
  const { height } = chain;
  const validator = validatorsAt(chain.get, height).findIndex(
    ({ id }) => toHex(id) === toHex(node('east').id),
  );
  const vote = (block: string): SignedVote => ({
    kind: 'commit',
    height,
    round: 0,
    hash: toHex(id32(block)) as NonNullable<SignedVote['hash']>,
    preparedRound: null,
    validator,
    signature: signAs('east', DOMAIN.vote, voteBytes(chain.chainId, 'commit', height, 0, id32(block), null)),
  });
  chain.must('ada', 'evidence.equivocation', { votes: encodeEvidence(vote('one'), vote('another')) });
}

function reportFalseConversion(chain: Recorder): void {
  const grant = grantIdOf(person('alice').id, person('maria').id, new Uint8Array(16).fill(GRANT_NONCE));
  const items = [{ record: recordId('r1'), slot: 0, rekey: 0 }];
  const access = chain.must('bob', 'access.request', { grant, items, purpose: id32('purpose') });
  const { id, index } = readInstitution(chain.get, node('east').id)!;
  const { generator } = backend.group;
  const conversion = { item: 0, E: generator, point: generator, proof: new Uint8Array(64) };
  const payload = encode({ access, node: id, index, height: chain.height, items: [conversion] });
  chain.must('bob', 'evidence.proxy', {
    payload,
    signature: signAs('east', DOMAIN.proxyResponse, payload),
    item: 0,
  });
}

function publishIdentityKey(chain: Recorder): void {
  const publicKey = backend.group.generator;
  const signature = signAs(
    'north',
    DOMAIN.identityKey,
    identityKeyBytes(chain.chainId, node('north').id, publicKey),
  );
  chain.must('north-admin-1', 'identity.publish', { publicKey, signature });
}

/** A member joins, and the holders of an emergency deposit reshare it among all five members. */
function reshareDeposit(chain: Recorder): void {
  const deposit = chain.deposit('maria', 9);
  chain.must('maria', 'emergency.share', deposit);
  const owner = sharingIdOf(deposit.patient, deposit.patient, deposit.nonce);
  const joinHeight = chain.height + 14;
  chain.agree(
    chain.must('north-admin-1', 'membership.admit', chain.application('joiner', joinHeight)),
    ...INSTITUTIONS,
  );
  chain.advance(joinHeight);
  const { number: epoch, members } = epochAt(chain.get, chain.height + 1);
  const threshold = reshareThreshold(chain.genesis, readHeld(chain.get, owner)!, members.length);
  for (const dealer of INSTITUTIONS.slice(0, deposit.threshold)) {
    const x = BigInt(readInstitution(chain.get, node(dealer).id)!.index);
    // The ledger checks only the constant term: the old commitments, evaluated at the dealer's index.
    const commitments = deposit.commitments.map((old) => [
      backend.group.sum(old.map((point, k) => ({ coefficient: x ** BigInt(k), point }))),
      ...Array.from({ length: threshold - 1 }, () => backend.group.generator),
    ]);
    const boxes = members.map(({ id }) => ({ node: id, box: link(`${dealer} to ${toHex(id)}`) }));
    chain.expect('ok', chain.signAsNode(dealer, 'reshare.deal', { owner, epoch, commitments, boxes }));
  }
  const { deals } = readResharing(chain.get, owner)!;
  chain.expect(
    'ok',
    ...chain.members.map((name) => chain.signAsNode(name, 'reshare.confirm', { owner, epoch, deals })),
  );
}
