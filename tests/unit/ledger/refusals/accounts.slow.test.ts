import { expect, test } from 'vitest';
import { DOMAIN, signTagged } from '#crypto';
import { CONSORTIUM, identityKeyBytes, LIST, SEATS_MAX, signAdmission, STATE } from '#consensus/ledger';
import { backend, Consortium, genesisOf, id32, node, person, standardConsortium } from '../consortium.ts';
import { idOf, testOutcomes } from './scene.ts';

const restart = ({ chain }, height) =>
  chain.send('north-admin-1', 'network.restart', {
    term: 1,
    height,
    hash: id32('hash'),
    journal: id32('journal'),
  });

testOutcomes([
  ['a restart from the newest block', 'ok', (s) => restart(s, s.chain.height)],
  ['a restart from an earlier block', 'restart-outdated', (s) => restart(s, s.chain.height - 1)],
  [
    'staff before care teams',
    'rules-not-in-force',
    () => {
      const body = { role: 'staff', home: node('north').id, keys: person('clerk').publicKeys, profile: null };
      return new Consortium(genesisOf('test', 3)).send('clerk', 'person.register', body);
    },
  ],
  [
    'withdrawing a recovery deposit twice',
    'sharing-off',
    ({ chain }) => {
      chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria'));
      chain.must('maria', 'recovery.unshare', {});
      return chain.send('maria', 'recovery.unshare', {});
    },
  ],
  [
    'changing to the same keys twice',
    'keys-used',
    ({ chain }) => {
      const body = chain.keyChange('maria', 'new keys');
      chain.must('maria', 'person.rotate-keys', body);
      return chain.apply(chain.signWith('new keys', 'maria', 'person.rotate-keys', body));
    },
  ],
  [
    'proving a recovery after an ordinary change of keys',
    'recovery-unknown',
    ({ chain }) => {
      chain.must('maria', 'person.rotate-keys', chain.keyChange('maria', 'new keys'));
      return chain.apply(
        chain.signWith('new keys', 'maria', 'recovery.prove', chain.recoveryProof('maria', 'new keys')),
      );
    },
  ],
  [
    'a second identity key',
    'identity-key-exists',
    ({ chain }) => {
      const [{ id, validator }, publicKey] = [node('north'), backend.group.generator];
      const statement = identityKeyBytes(chain.chainId, id, publicKey);
      const body = {
        publicKey,
        signature: signTagged(backend, DOMAIN.identityKey, statement, validator.secretKey),
      };
      chain.must('north-admin-1', 'identity.publish', body);
      return chain.send('north-admin-1', 'identity.publish', body);
    },
  ],
  [
    'an applicant with one administrator twice',
    'duplicate',
    ({ chain }) => {
      const { signature: _, fromHeight, ...applicant } = chain.application('fifth');
      applicant.administrators[1] = applicant.administrators[0];
      const signature = signAdmission(backend, chain.chainId, applicant, node('fifth').validator.secretKey);
      return chain.send('north-admin-1', 'membership.admit', { ...applicant, signature, fromHeight });
    },
  ],
]);

test('no institution is admitted once every share index is used', () => {
  const chain = new Consortium();
  const proposal = chain.must('north-admin-1', 'membership.admit', chain.application('fifth'));
  chain.patch(LIST.institutions.count, [CONSORTIUM], { count: SEATS_MAX });
  expect(() => chain.agree(proposal, 'north', 'east', 'south')).toThrow('too-many-members');
});

test('in a network of one institution, an administrator cannot review an emergency that he countersigned', () => {
  const chain = new Consortium(genesisOf('test', 1, ['north']));
  chain.admit('maria', 'patient', 'north');
  chain.admit('alice', 'doctor', 'north');
  // A deposit needs two members, so this one stands for a pilot that has shrunk since.
  const larger = standardConsortium();
  larger.must('maria', 'emergency.share', larger.deposit('maria'));
  chain.patch(STATE.sharing, [idOf('maria')], STATE.sharing.read(larger.get, idOf('maria')));
  const emergency = chain.must('alice', 'emergency.request', chain.emergency('maria'));
  chain.must('north-admin-1', 'emergency.countersign', { emergency });
  chain.must('maria', 'emergency.end', { emergency });
  const review = (by) => chain.send(by, 'emergency.review', { emergency, verdict: 'justified', text: null });
  expect([review('north-admin-1'), review('north-admin-2')]).toEqual(['own-case', 'ok']);
});
