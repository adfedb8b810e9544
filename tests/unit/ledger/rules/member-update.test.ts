import { describe, expect, test } from 'vitest';
import {
  ADMINISTRATORS_MAX,
  APPOINTMENT_WINDOW_MS,
  epochAt,
  NODE_KEY_CHANGES_MAX,
  NODE_UPDATE_WINDOW_MS,
  OPEN_UPDATES_MAX,
  PROPOSAL_LIFETIME_MS,
  readAdministratorChanges,
  readCount,
  readInstitution,
  readPerson,
  signNodeKeyChange,
  STATE,
  VerifiedCache,
  type MemberChange,
} from '#consensus/ledger';
import { backend, Consortium, genesisOf, node, person } from '../consortium.ts';

const newChain = (version = 4) => new Consortium(genesisOf('test', version));
const both = (...names: string[]) => names.flatMap((name) => [`${name}-admin-1`, `${name}-admin-2`]);
const statusOf = (chain: Consortium, name: string) => readPerson(chain.get, person(name).id)?.status;
const ADDRESSES = { kind: 'addresses', addresses: ['/dns4/new.example/tcp/7400'] } as const;

const appointment = (appoint: string[], suspend: string[] = []): MemberChange => ({
  kind: 'administrators',
  appoint: appoint.map((name) => person(name).publicKeys),
  suspend: suspend.map((name) => person(name).id),
});

const newKey = (
  chain: Consortium,
  member: string,
  key = `new ${member}`,
  peerId = `peer-${key.replace(' ', '-')}`,
) =>
  signNodeKeyChange(backend, chain.chainId, { ...node(key), id: node(member).id }, { peerId, isLost: true });

/** Proposes an update as the first voter. */
function propose(chain: Consortium, member: string, change: MemberChange, [first, ...others]: string[]) {
  const body = {
    proposal: chain.must(first!, 'membership.update', { institution: node(member).id, change }),
  };
  for (const voter of others) chain.must(voter, 'membership.vote', body);
  return body;
}

/** Proposes, votes, waits, and returns the ledger's result when the first voter finishes the update. */
function update(chain: Consortium, member: string, change: MemberChange, voters: string[]): string {
  const body = propose(chain, member, change, voters);
  chain.timeMs += APPOINTMENT_WINDOW_MS;
  return chain.send(voters[0]!, 'membership.finish', body);
}

const suspend = (chain: Consortium, by: string, name: string) =>
  chain.must(by, 'person.suspend', { person: person(name).id, reason: null });

function scheduleAdmission(chain: Consortium, name: string): void {
  const proposal = chain.must('north-admin-1', 'membership.admit', chain.application(name));
  chain.agree(proposal, 'north', 'east', 'south');
}

describe('appointing new administrators', () => {
  test('a new administrator can replace one of two, and then approve a doctor together with the remaining one', () => {
    const chain = newChain();
    chain.register('successor', 'administrator', 'east');
    const change = appointment(['successor'], ['east-admin-2']);
    expect(update(chain, 'east', change, ['east-admin-1', ...both('north', 'south')])).toBe('ok');
    expect(statusOf(chain, 'east-admin-2')).toBe('suspended');
    expect(readCount(chain.get, 'pending-at', node('east').id)).toBe(0);
    expect(readAdministratorChanges(chain.get, node('east').id)).toEqual({
      added: [person('successor').publicKeys],
      suspended: [person('east-admin-2').id],
    });
    chain.register('doctor', 'doctor', 'east');
    for (const by of ['east-admin-1', 'successor'])
      chain.must(by, 'person.approve', { person: person('doctor').id, reason: null });
    expect(statusOf(chain, 'doctor')).toBe('active');
  });

  test('both administrators of a member can be replaced with the votes of all three other members', () => {
    const chain = newChain();
    const change = appointment(['one', 'two'], both('east'));
    const voters = both('north', 'south', 'west');
    expect(update(chain, 'east', change, voters.slice(0, -1))).toBe('votes-missing');
    expect(chain.lastFacts).toEqual({ missing: 1 });
    expect(update(chain, 'east', change, voters)).toBe('ok');
    expect(update(chain, 'east', ADDRESSES, ['one', 'two', ...both('north', 'south')])).toBe('ok');
  });

  test('administrators can be added to two of four members that each have only one left', () => {
    const chain = newChain();
    const healthy = both('north', 'south');
    expect(update(chain, 'east', appointment(['east 3']), ['west-admin-1', ...healthy])).toBe(
      'votes-missing',
    );
    for (const name of ['east', 'west'])
      expect(update(chain, name, appointment([`${name} 3`]), [`${name}-admin-1`, ...healthy])).toBe('ok');
  });

  test('an appointment cannot name an existing account, and can replace only that member’s administrators', () => {
    const chain = newChain();
    chain.register('maria', 'patient', 'east');
    chain.register('elsewhere', 'administrator', 'west');
    const send = (change: MemberChange) =>
      chain.send('north-admin-1', 'membership.update', { institution: node('east').id, change });
    for (const name of ['maria', 'elsewhere', 'north-admin-2', 'east-admin-1'])
      expect(send(appointment([name]))).toBe('already-registered');
    for (const name of ['maria', 'west-admin-1', 'nobody'])
      expect(send(appointment(['new'], [name]))).toBe('person-unknown');
    expect(send(appointment(['new', 'new']))).toBe('duplicate');
    const unproven = { ...person('new').publicKeys, delegate: person('maria').publicKeys.delegate };
    expect(send({ kind: 'administrators', appoint: [unproven], suspend: [] })).toBe('keys-invalid');
  });
});

describe('a member update', () => {
  const send = (chain: Consortium, member: string, change: MemberChange) =>
    chain.send('north-admin-1', 'membership.update', { institution: node(member).id, change });

  test('must concern a current member', () => {
    const chain = newChain();
    scheduleAdmission(chain, 'fifth');
    for (const name of ['fifth', 'unknown'])
      expect(send(chain, name, ADDRESSES)).toBe('institution-not-member');
  });

  test('cannot be disputed by a suspended administrator of another member', () => {
    const chain = newChain();
    const body = propose(chain, 'east', ADDRESSES, ['north-admin-1']);
    suspend(chain, 'west-admin-1', 'west-admin-2');
    expect(chain.send('west-admin-2', 'membership.object', body)).toBe('other-institution');
  });

  test('cannot make the member’s entry too large to store', () => {
    const chain = newChain();
    // The limits of these fields count characters, and each of these takes three bytes.
    const longest = '院'.repeat(128);
    chain.patch(STATE.institution, [node('east').id], { name: longest, peerId: longest });
    const addresses = Array.from({ length: 8 }, (_, i) => `/dns4/${i}`.padEnd(256, 'a'));
    const change = { kind: 'addresses', addresses } as const;
    expect([send(chain, 'west', change), send(chain, 'east', change)]).toEqual(['ok', 'malformed']);
  });

  test('limits the votes of one institution', () => {
    const chain = newChain();
    const extra = Array.from({ length: ADMINISTRATORS_MAX - 1 }, (_, i) => `north-admin-${i + 3}`);
    for (const name of extra) chain.admit(name, 'administrator', 'north');
    const body = propose(chain, 'east', ADDRESSES, ['north-admin-1', ...extra]);
    expect(chain.send('north-admin-2', 'membership.vote', body)).toBe('already-decided-by-sender');
  });

  test('cannot replace a node key unless the other members form a quorum', () => {
    const chain = new Consortium(genesisOf('test', 4, ['north', 'east']));
    expect(send(chain, 'east', newKey(chain, 'east'))).toBe('too-few-members');
  });

  test('cannot replace a node key while a change of members is scheduled', () => {
    const chain = newChain();
    scheduleAdmission(chain, 'fifth');
    expect(update(chain, 'east', newKey(chain, 'east'), both('east', 'north', 'south'))).toBe(
      'change-scheduled',
    );
  });

  test('cannot replace a node key once the list of former keys is full', () => {
    const chain = newChain();
    const { id, validator } = node('former');
    const former = {
      institution: id,
      validatorKey: validator.publicKey,
      peerId: 'former',
      epoch: 1,
      isLost: false,
    };
    chain.patch(STATE.formerNodeKeys, [], {
      keys: Array.from({ length: NODE_KEY_CHANGES_MAX }, () => former),
    });
    expect(send(chain, 'east', newKey(chain, 'east'))).toBe('too-many-key-changes');
  });

  test.each([
    [appointment(['new']), APPOINTMENT_WINDOW_MS],
    [ADDRESSES, NODE_UPDATE_WINDOW_MS],
  ])(
    'an update waits out the objection period, expires, and can be finished only once (%#)',
    (change, windowMs) => {
      const chain = newChain();
      const body = propose(chain, 'east', change, both('east', 'north', 'south'));
      chain.timeMs += windowMs - 60_000;
      expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('window-open');
      const late = chain.fork();
      late.timeMs += PROPOSAL_LIFETIME_MS;
      expect(late.send('east-admin-1', 'membership.finish', body)).toBe('proposal-over');
      chain.timeMs += 60_000;
      expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('ok');
      expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('proposal-over');
    },
  );

  test('can be vetoed by one of the member’s administrators, even if all other members agree', () => {
    const chain = newChain();
    const body = propose(
      chain,
      'east',
      appointment(['puppet'], both('east')),
      both('north', 'south', 'west'),
    );
    chain.timeMs += APPOINTMENT_WINDOW_MS;
    expect(chain.send('west-admin-1', 'membership.object', body)).toBe('other-institution');
    chain.must('east-admin-2', 'membership.object', body);
    expect(chain.send('north-admin-1', 'membership.finish', body)).toBe('proposal-over');
  });

  test('needs a majority of the other members if one of the member’s suspended administrators objects', () => {
    const chain = newChain();
    suspend(chain, 'east-admin-1', 'east-admin-2');
    const body = propose(chain, 'east', appointment(['new']), ['east-admin-1', ...both('north', 'south')]);
    chain.must('east-admin-2', 'membership.object', body);
    expect(chain.send('east-admin-2', 'membership.object', body)).toBe('wrong-status');
    chain.timeMs += APPOINTMENT_WINDOW_MS;
    expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('votes-missing');
    chain.agree(body.proposal, 'west');
    expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('ok');
  });

  test('does not count the vote of an administrator who was suspended after voting', () => {
    const chain = newChain();
    const body = propose(chain, 'east', ADDRESSES, both('east', 'north', 'south'));
    suspend(chain, 'north-admin-1', 'north-admin-2');
    chain.timeMs += NODE_UPDATE_WINDOW_MS;
    expect(chain.send('east-admin-1', 'membership.finish', body)).toBe('votes-missing');
  });

  test('is limited in size and in the number of open proposals, and requires rules version 4', () => {
    const chain = newChain();
    const body = { institution: node('east').id, change: ADDRESSES };
    const [proposal] = Array.from({ length: OPEN_UPDATES_MAX }, () =>
      chain.must('north-admin-1', 'membership.update', body),
    );
    expect(chain.send('north-admin-2', 'membership.update', body)).toBe('proposal-open');
    expect(chain.send('east-admin-1', 'membership.update', body)).toBe('ok');
    chain.must('north-admin-1', 'membership.object', { proposal: proposal! });
    expect(chain.send('north-admin-2', 'membership.update', body)).toBe('ok');
    const wide = { ...ADDRESSES, addresses: ['€'.repeat(256)] };
    expect(() => chain.must('west-admin-1', 'membership.update', { ...body, change: wide })).toThrow(
      'malformed',
    );
    expect(newChain(3).send('north-admin-1', 'membership.update', body)).toBe('rules-not-in-force');
  });
});

describe('a new node key', () => {
  const voters = both('south', 'north', 'east');

  test('keeps the member’s id and share index, and is used for voting two blocks later', () => {
    const chain = newChain();
    const { id, index } = readInstitution(chain.get, node('south').id)!;
    expect(update(chain, 'south', newKey(chain, 'south'), voters)).toBe('ok');
    const seat = (key: string) => ({ id, index, validatorKey: node(key).validator.publicKey });
    expect(epochAt(chain.get, chain.height + 1).members).toContainEqual(seat('south'));
    expect(epochAt(chain.get, chain.height + 2).members).toContainEqual(seat('new south'));
    expect(readInstitution(chain.get, id)).toMatchObject({
      ...seat('new south'),
      sealKey: node('new south').seal.publicKey,
    });
  });

  test('a change of node key or addresses needs the votes of two of the member’s own administrators', () => {
    const chain = newChain();
    for (const change of [newKey(chain, 'south'), ADDRESSES])
      expect(update(chain, 'south', change, ['south-admin-1', ...both('north', 'east', 'west')])).toBe(
        'votes-missing',
      );
    expect(update(chain, 'south', newKey(chain, 'south'), voters.toReversed())).toBe('other-institution');
  });

  test('a new node key is refused until the re-sharing for the previous change has finished', () => {
    const chain = newChain();
    update(chain, 'south', newKey(chain, 'south'), voters);
    expect(update(chain, 'east', newKey(chain, 'east'), voters.toReversed())).toBe('shares-waiting');
  });

  test('a new node key must be unused, usable and signed for this member', () => {
    const chain = newChain();
    update(chain, 'south', newKey(chain, 'south'), voters);
    const send = (change: MemberChange) =>
      chain.send('south-admin-1', 'membership.update', { institution: node('south').id, change });
    for (const key of ['south', 'new south', 'north'])
      expect(send(newKey(chain, 'south', key, 'fresh'))).toBe('keys-used');
    expect(send(newKey(chain, 'south', 'fresh', 'peer-north'))).toBe('keys-used');
    expect(send(newKey(chain, 'east'))).toBe('keys-invalid');
    expect(send({ ...newKey(chain, 'south', 'fresh'), isLost: false })).toBe('keys-invalid');
    const seal = { ...node('fresh').seal, publicKey: new Uint8Array(1216).fill(255) };
    const unusable = { ...node('fresh'), id: node('south').id, seal };
    expect(send(signNodeKeyChange(backend, chain.chainId, unusable, { peerId: 'fresh', isLost: true }))).toBe(
      'keys-invalid',
    );
    expect(chain.send('north-admin-1', 'membership.admit', chain.application('new south'))).toBe('keys-used');
  });

  test('replacing a node key invalidates receipts signed with the old key, even at a node that has already verified them', () => {
    const chain = newChain();
    chain.admit('maria', 'patient', 'north');
    const anchor = chain.sign('maria', 'record.anchor', chain.anchor('maria', 'maria', { r: ['a'] }));
    const verified = new VerifiedCache();
    expect(chain.check(anchor, verified)).toBe('ok');
    update(chain, 'south', newKey(chain, 'south'), voters);
    expect(chain.check(anchor, verified)).toBe('receipt-invalid');
  });
});
