import { describe, expect, test } from 'vitest';
import { equalBytes } from '#crypto';
import {
  inChargeKeys,
  inChargeOf,
  needsGift,
  OBJECTION_WINDOW_MS,
  readerKeys,
  readRecoveredHeight,
  RULES,
  wasGivenKeys,
  type Bodies,
  type TransactionKind,
} from '#consensus/ledger';
import { addStandardActors, Consortium, DAY_MS, genesisOf, person } from '../consortium.ts';

const idOf = (name: string): Uint8Array => person(name).id;
const patient = idOf('maria');
const PEOPLE = ['maria', 'alice', 'carol', 'bob', 'gwen'];

function appointGwen(chain: Consortium): void {
  const pair = { patient, guardian: idOf('gwen') };
  const untilMs = chain.timeMs + 300 * DAY_MS;
  chain.must('north-admin-1', 'guardianship.create', { ...pair, untilMs, reason: null });
  chain.must('north-admin-2', 'guardianship.confirm', pair);
  chain.timeMs += OBJECTION_WINDOW_MS;
}

/** Maria and her doctor Alice have the keys. Her doctor Carol and her guardian Gwen have none, and Bob is not in charge. */
function clinicUnder(rules: number): Consortium {
  const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
  chain.must('maria', 'keyring.update', chain.keyring('maria', 'maria', 'alice'));
  chain.assign('maria', 'carol', 'north');
  chain.admit('gwen', 'patient', 'east');
  appointGwen(chain);
  return chain;
}
const clinic = clinicUnder(RULES.readers);

const inCharge = ({ get, timeMs }: Consortium): string[] =>
  PEOPLE.filter((name) => inChargeOf(get, patient, timeMs).some((id) => equalBytes(id, idOf(name))));
const readers = (chain: Consortium): string[] =>
  inCharge(chain).filter((name) => wasGivenKeys(chain.get, patient, idOf(name), chain.timeMs));
const needingGifts = (chain: Consortium): string[] =>
  inCharge(chain).filter((name) => needsGift(chain.get, patient, idOf(name), chain.timeMs));

/** Sends for the account `name`, with the keys that a recovery or a rotation gave it. */
const sendAs = <K extends TransactionKind>(
  chain: Consortium,
  name: string,
  kind: K,
  body: Bodies[K],
  keys = 'new keys',
): string => chain.apply(chain.signWith(keys, name, kind, body));

function recovered(name: string): Consortium {
  const chain = clinic.fork();
  chain.recover(name, 'new keys');
  return chain;
}

describe('a reader', () => {
  test('a person in charge becomes a reader only after being given the keys', () => {
    expect(inCharge(clinic)).toEqual(['maria', 'alice', 'carol', 'gwen']);
    expect(readers(clinic)).toEqual(['maria', 'alice']);
    expect(needingGifts(clinic)).toEqual(['gwen']);
  });

  test('a client can identify the readers using only the state keys that it requests', () => {
    const chain = recovered('alice');
    for (const id of PEOPLE.map(idOf)) {
      const asked = [...inChargeKeys(patient), ...readerKeys(patient, id)];
      const get = (key: Uint8Array): Uint8Array | undefined => {
        expect(asked).toContainEqual(key);
        return chain.get(key);
      };
      inChargeOf(get, patient, chain.timeMs);
      wasGivenKeys(get, patient, id, chain.timeMs);
      needsGift(get, patient, id, chain.timeMs);
    }
  });

  test('a reappointed person must be given the keys again to become a reader', () => {
    const chain = clinic.fork();
    chain.must('maria', 'keyring.give', chain.gift('maria', 'gwen'));
    chain.must('north-admin-1', 'guardianship.end', { patient, guardian: idOf('gwen') });
    chain.must('maria', 'assignment.end', { patient, doctor: idOf('alice') });
    appointGwen(chain);
    chain.assign('maria', 'alice', 'north');
    expect([inCharge(chain), readers(chain)]).toEqual([inCharge(clinic), ['maria']]);
  });

  test('a covering doctor remains a reader until the cover ends', () => {
    const chain = clinic.fork();
    chain.must('alice', 'cover.create', { patient, doctors: [idOf('bob')], untilMs: chain.timeMs + DAY_MS });
    expect(readers(chain)).not.toContain('bob');
    chain.must('alice', 'keyring.update', chain.keyring('maria', 'bob'));
    expect(readers(chain)).toContain('bob');
    const withoutAlice = inChargeOf(chain.get, patient, chain.timeMs, (id) => !equalBytes(id, idOf('alice')));
    expect(withoutAlice).not.toContainEqual(idOf('bob'));
    chain.timeMs += DAY_MS;
    expect(inCharge(chain)).not.toContain('bob');
  });

  test('reader status survives a key rotation, but not an account recovery', () => {
    const rotated = clinic.fork();
    rotated.must('alice', 'person.rotate-keys', rotated.keyChange('alice', 'new keys'));
    expect(readers(rotated)).toEqual(['maria', 'alice']);
    expect([readers(recovered('alice')), readers(recovered('maria'))]).toEqual([['maria'], ['alice']]);
  });
});

describe('keyring.update', () => {
  test('from version 4, is accepted only from readers and only for recipients who do not need keyring.give', () => {
    const attempts = (chain: Consortium): string[] => [
      chain.fork().send('carol', 'keyring.update', chain.keyring('maria', 'carol')),
      chain.fork().send('gwen', 'keyring.update', chain.keyring('maria', 'gwen')),
      chain.fork().send('alice', 'keyring.update', chain.keyring('maria', 'gwen')),
      chain.fork().send('alice', 'keyring.update', chain.keyring('maria', 'carol')),
    ];
    expect(attempts(clinic)).toEqual(['not-a-reader', 'not-a-reader', 'recipient-not-allowed', 'ok']);
    expect(attempts(clinicUnder(RULES.readers - 1))).toEqual(['ok', 'ok', 'ok', 'ok']);
  });

  test('lets a recovered patient restart her keys only when no reader is left, which invalidates earlier boxes and devices', () => {
    const chain = recovered('maria');
    const sealTo = (...names: string[]): string =>
      sendAs(chain, 'maria', 'keyring.update', chain.keyring('maria', ...names));
    expect(chain.send('alice', 'keyring.update', chain.keyring('maria', 'maria'))).toBe(
      'recipient-not-allowed',
    );
    expect(sealTo('maria')).toBe('not-a-reader');
    chain.must('north-admin-1', 'person.suspend', { person: idOf('alice'), reason: null });
    expect(sealTo('carol')).toBe('not-a-reader');
    expect(sealTo('maria', 'gateway')).toBe('recipient-not-allowed');
    expect(sealTo('maria')).toBe('ok');
    expect(readers(chain)).toEqual(['maria']);
  });
});

describe('keyring.give', () => {
  test('makes a person in charge a reader, and can be sent only by a reader', () => {
    const chain = clinic.fork();
    const give = (by: string, to: string): string => chain.send(by, 'keyring.give', chain.gift('maria', to));
    expect([give('gwen', 'gwen'), give('carol', 'gwen'), give('bob', 'gwen')]).toEqual([
      'not-a-reader',
      'not-a-reader',
      'not-permitted',
    ]);
    for (const name of ['bob', 'gateway']) expect(give('alice', name)).toBe('recipient-not-allowed');
    expect([give('alice', 'gwen'), give('gwen', 'carol')]).toEqual(['ok', 'ok']);
    expect(readers(chain)).toEqual(inCharge(chain));
  });

  test('is refused before version 4, and for a generation that has not begun', () => {
    const gift = clinic.gift('maria', 'gwen');
    expect(clinicUnder(RULES.readers - 1).send('maria', 'keyring.give', gift)).toBe('rules-not-in-force');
    expect(clinic.fork().send('maria', 'keyring.give', { ...gift, kitSerial: 1 })).toBe('kit-serial-wrong');
  });

  test('is refused if it was sealed to keys that a recovery has since replaced', () => {
    const chain = recovered('maria');
    expect(chain.send('alice', 'keyring.give', chain.gift('maria', 'maria'))).toBe('recipient-not-allowed');
    expect(chain.send('alice', 'keyring.give', chain.gift('maria', 'maria', 'new keys'))).toBe('ok');
    expect(readers(chain)).toEqual(['maria', 'alice']);
  });

  test('lets a reassigned doctor give keys only to the patient, and not after the doctor’s account was recovered', () => {
    const chain = clinic.fork();
    chain.must('maria', 'assignment.end', { patient, doctor: idOf('alice') });
    const gift = chain.gift('maria', 'maria');
    expect(chain.send('alice', 'keyring.give', gift)).toBe('not-permitted');
    chain.assign('maria', 'alice', 'north');
    expect(chain.send('alice', 'keyring.give', chain.gift('maria', 'gwen'))).toBe('not-a-reader');
    expect(chain.fork().send('alice', 'keyring.give', gift)).toBe('ok');
    chain.recover('alice', 'new keys');
    expect(sendAs(chain, 'alice', 'keyring.give', gift)).toBe('not-a-reader');
  });
});

describe('recovery.prove', () => {
  const prove = (chain: Consortium, present: string, former: string): string =>
    sendAs(chain, 'alice', 'recovery.prove', chain.recoveryProof('alice', present, former), present);

  test('restores reader status once, given a signature by the replaced key', () => {
    const chain = recovered('alice');
    for (const other of ['new keys', 'north-admin-1'])
      expect(prove(chain, 'new keys', other)).toBe('keys-invalid');
    expect(prove(chain, 'new keys', 'alice')).toBe('ok');
    expect(readers(chain)).toEqual(['maria', 'alice']);
    expect(prove(chain, 'new keys', 'alice')).toBe('recovery-unknown');
  });

  test('requires a finished recovery and rules version 4', () => {
    expect(prove(clinic.fork(), 'alice', 'alice')).toBe('recovery-unknown');
    const earlier = clinicUnder(RULES.readers - 1);
    earlier.recover('alice', 'new keys');
    expect(prove(earlier, 'new keys', 'alice')).toBe('rules-not-in-force');
  });

  test('undoes only the latest recovery, so administrators gain nothing by recovering twice', () => {
    const chain = recovered('alice');
    const first = chain.height;
    chain.recover('alice', 'newer keys');
    expect(prove(chain, 'newer keys', 'alice')).toBe('keys-invalid');
    expect(prove(chain, 'newer keys', 'new keys')).toBe('ok');
    expect(prove(chain, 'newer keys', 'new keys')).toBe('recovery-unknown');
    expect([readRecoveredHeight(chain.get, idOf('alice')), readers(chain)]).toEqual([first, ['maria']]);
  });

  test('is refused after a rotation, when the former keys are those that administrators installed', () => {
    const chain = recovered('alice');
    expect(sendAs(chain, 'alice', 'person.rotate-keys', chain.keyChange('alice', 'newer keys'))).toBe('ok');
    expect(prove(chain, 'newer keys', 'new keys')).toBe('recovery-unknown');
    expect(readers(chain)).toEqual(['maria']);
  });
});
