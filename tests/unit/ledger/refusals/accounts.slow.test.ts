import { expect, test } from 'vitest';
import { DOMAIN, signTagged } from '#crypto';
import {
  CONSORTIUM,
  identityKeyBytes,
  LIST,
  readNetworkRestarts,
  RECOVERY_WINDOW_MS,
  RULES_KNOWN,
  SEATS_MAX,
  signAdmission,
  STATE,
} from '#consensus/ledger';
import {
  backend,
  Consortium,
  genesisOf,
  id32,
  INSTITUTIONS,
  node,
  person,
  standardConsortium,
} from '../consortium.ts';
import { signAsNode } from '../network-key.ts';
import { idOf, testOutcomes } from './scene.ts';

const restart = ({ chain }, height) =>
  chain.send('north-admin-1', 'network.restart', {
    term: 1,
    height,
    hash: id32('hash'),
    journal: id32('journal'),
  });

const removal = (chain, name) => ({ institution: node(name).id, fromHeight: chain.height + 50 });

/** Proposes an applicant whose second administrator is `change(first, second)`. */
function applyWith({ chain }, change) {
  const { signature: _, fromHeight, ...applicant } = chain.application('fifth');
  applicant.administrators[1] = change(...applicant.administrators);
  const signature = signAdmission(backend, chain.chainId, applicant, node('fifth').validator.secretKey);
  return chain.send('north-admin-1', 'membership.admit', { ...applicant, signature, fromHeight });
}

function publishIdentityKey({ chain }, publicKey = backend.group.generator, signer = 'north') {
  const statement = identityKeyBytes(chain.chainId, node('north').id, publicKey);
  const signature = signTagged(backend, DOMAIN.identityKey, statement, node(signer).validator.secretKey);
  return chain.send('north-admin-1', 'identity.publish', { publicKey, signature });
}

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
    (s) => {
      expect(publishIdentityKey(s)).toBe('ok');
      return publishIdentityKey(s);
    },
  ],
  [
    'an identity key that another node signed',
    'identity-key-invalid',
    (s) => publishIdentityKey(s, undefined, 'east'),
  ],
  [
    'an identity key that is no point',
    'identity-key-invalid',
    (s) => publishIdentityKey(s, new Uint8Array(32).fill(255)),
  ],
  [
    'a veto by a suspended administrator',
    'not-permitted',
    (s) => {
      const maria = { person: idOf('maria') };
      s.ok('north-admin-1', 'recovery.start', { ...maria, ...s.chain.keyChange('maria', 'new keys') });
      expect(s.chain.fork().send('north-admin-2', 'recovery.veto', maria)).toBe('ok');
      s.suspend('north-admin-2');
      return s.chain.send('north-admin-2', 'recovery.veto', maria);
    },
  ],
  [
    'finishing a recovery to keys that somebody has registered since',
    'keys-used',
    ({ chain }) => {
      const maria = { person: idOf('maria') };
      chain.must('north-admin-1', 'recovery.start', { ...maria, ...chain.keyChange('maria', 'new keys') });
      chain.timeMs += RECOVERY_WINDOW_MS;
      expect(chain.fork().send('north-admin-2', 'recovery.finish', maria)).toBe('ok');
      chain.register('new keys', 'patient', 'north');
      return chain.send('north-admin-2', 'recovery.finish', maria);
    },
  ],
  [
    'unlinking the login of nobody',
    'person-unknown',
    ({ chain }) => chain.send('north-admin-1', 'login.unlink', { person: idOf('nobody') }),
  ],
  [
    'objecting to an unknown update',
    'proposal-unknown',
    ({ chain }) => chain.send('north-admin-1', 'membership.object', { proposal: id32('none') }),
  ],
  [
    'removing an institution that is no member',
    'institution-not-member',
    ({ chain }) => chain.send('north-admin-1', 'membership.remove', removal(chain, 'fifth')),
  ],
  ['an applicant', 'ok', (s) => applyWith(s, (_first, second) => second)],
  ['an applicant with one administrator twice', 'duplicate', (s) => applyWith(s, (first) => first)],
  [
    'an applicant whose administrator has not proven her keys',
    'keys-invalid',
    (s) => applyWith(s, ({ possession }, second) => ({ ...second, possession })),
  ],
]);

/** A network that has just admitted one more member. */
function grown(rules, founders = INSTITUTIONS) {
  const chain = new Consortium(genesisOf('test', rules, founders));
  chain.agree(chain.must('north-admin-1', 'membership.admit', chain.application('fifth', 20)), ...founders);
  chain.advance(20);
  return chain;
}

test('of two removals that were proposed together, only one is decided if four members are left', () => {
  const chain = grown(1);
  const [first, second] = ['east', 'west'].map((name) =>
    chain.must('north-admin-1', 'membership.remove', removal(chain, name)),
  );
  const voters = ['north', 'south', 'west', 'fifth'];
  chain.agree(first, ...voters);
  chain.advance(chain.height + 50);
  expect(() => chain.agree(second, ...voters)).toThrow('too-few-members');
});

test.each([
  [2, 'ok'],
  [3, 'too-few-members'],
])('a pilot of %i that has grown by one proposes a removal: %s', (size, outcome) => {
  const chain = grown(RULES_KNOWN, INSTITUTIONS.slice(0, size));
  expect(chain.send('north-admin-1', 'membership.remove', removal(chain, 'fifth'))).toBe(outcome);
});

test('one institution’s approval records no restart', () => {
  const chain = new Consortium(genesisOf('test', RULES_KNOWN));
  chain.advance(5);
  const body = { term: 1, height: 5, hash: id32('hash'), journal: id32('journal') };
  const restartsAfter = (...names) => {
    const fork = chain.fork();
    expect(fork.apply(...names.map((name) => fork.sign(`${name}-admin-1`, 'network.restart', body)))).toBe(
      'ok',
    );
    return readNetworkRestarts(fork.get).length;
  };
  expect([restartsAfter('north'), restartsAfter('north', 'east', 'south')]).toEqual([0, 1]);
});

test('a removal waits until a quorum has reported, once each, that the shares have moved', () => {
  const chain = grown(RULES_KNOWN);
  const report = (name, epoch = 1) =>
    chain.apply(signAsNode(chain, node(name), { kind: 'reshare.finish', body: { epoch } }));
  const proposal = chain.must('north-admin-1', 'membership.remove', removal(chain, 'fifth'));
  expect([report('north', 2), report('north'), report('north')]).toEqual([
    'reshare-not-due',
    'ok',
    'already-decided-by-sender',
  ]);
  expect(() => chain.agree(proposal, ...INSTITUTIONS)).toThrow('shares-waiting');
  for (const name of ['east', 'south', 'west']) report(name);
  chain.agree(proposal, ...INSTITUTIONS);
  expect(STATE.proposal.read(chain.get, proposal).status).toBe('decided');
});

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
