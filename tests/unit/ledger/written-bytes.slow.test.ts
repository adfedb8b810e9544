import { expect, test } from 'vitest';
import { toHex } from '#crypto';
import {
  KINDS,
  MOVE_WINDOW_MS,
  TRANSACTION_KINDS,
  type Bodies,
  type TransactionKind,
} from '#consensus/ledger';
import { signMailReport } from '../../../node/services/open-alerts.ts';
import { backend, node, person, standardConsortium, type Consortium } from './consortium.ts';
import {
  ACTORS,
  bodyOf,
  createMatrixFixture,
  newestScene,
  type MatrixFixture,
} from './permissions/matrix-fixture.ts';
import { careBodies, useCareKinds } from './care-teams.ts';
import { unlockEvidence } from './network-key.ts';

const rowOf = (what: string, chain: Consortium): string => `${what} ${toHex(chain.state.root).slice(0, 16)}`;

/** Returns the state root after each transaction kind, sent by the first actor who is allowed to send it. */
function rowsOf(played: MatrixFixture, kinds: readonly TransactionKind[]): string[] {
  return kinds.flatMap((kind) => {
    for (const name of Object.values(ACTORS)) {
      const chain = played.chain.fork();
      const body = bodyOf(played.chain, kind, name, 'maria', played) as Bodies[typeof kind];
      if (chain.send(name, kind, body) === 'ok') return rowOf(kind, chain);
    }
    return [];
  });
}

/** The kinds that the fixture cannot exercise. */
function later(): string[] {
  const chain = standardConsortium();
  const maria = person('maria').id;
  const steps = {
    'person.move': () =>
      chain.must('maria', 'person.move', { patient: maria, home: node('west').id, profile: null }),
    'person.receive': () => {
      chain.timeMs += MOVE_WINDOW_MS;
      chain.must('west-admin-1', 'person.receive', { person: maria, identifiers: [maria] });
    },
    'recovery.unshare': () => {
      chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria', 3));
      chain.must('maria', 'recovery.unshare', {});
    },
    'membership.remove': () => chain.advance(chain.exchange('fifth', 'north')),
  };
  return Object.entries(steps).map(([what, step]) => {
    step();
    return rowOf(what, chain);
  });
}

/**
 * The recorded chains cover only half of the kinds. A root commits to every key, field and byte that a transaction
 * wrote, so a changed root here means a changed format, which needs a new version.
 */
test('each released transaction kind still writes the same state bytes as at its release', () => {
  const rows = rowsOf(createMatrixFixture(), TRANSACTION_KINDS);
  expect(`\n${[...rows, ...later()].join('\n')}\n`).toMatchInlineSnapshot(`
    "
    person.register 5f17f00b3824cbbd
    person.approve cfb24e5cc1e03804
    person.refuse f64b4967bd38a0d7
    person.suspend 4b2ffe36927f7019
    person.reinstate a9fc8dad248aeb1b
    device.enrol 499c014991724601
    device.revoke 636d87678eb076a0
    assignment.request 7e3e50f6794362eb
    assignment.create 67dfdfc74e0f376a
    assignment.accept 73deb050c84692a1
    assignment.end fd623fc4d42306d8
    keyring.update 159d090cd99f26c0
    record.anchor 28963c8920e1f6de
    record.erase 337e3f28bea2d40a
    grant.request a0bfdd45dd15301c
    grant.refuse 3a53b9bf01cfb164
    grant.create 6cc916ddac154e06
    grant.revoke fd8f8e934ad5bfce
    access.request 6210c89cd9352560
    access.search 113f7d3497d715c4
    access.report 9f30ae338fc79951
    person.rotate-keys e822ffb5dc12ce62
    person.erase 4a807f0c182d436f
    recovery.start a0f63dfa7995fe01
    recovery.veto eb7aa38aebc72b2c
    recovery.finish 5f19f5aff6c521fa
    cover.create 93a78f6d10002edb
    cover.end 17fdbe550cd964ab
    guardianship.create cb2bda6576a733c9
    guardianship.confirm b06aa0c7a850ba5d
    guardianship.end e93135b887e8d733
    dashboard.declare 855e8521a491d001
    emergency.share 12566cc53d3117b0
    emergency.unshare 47163ac2850935b9
    recovery.share a905f0c4cbb86bcb
    emergency.request a7a810e0fb125f58
    emergency.countersign 446e9a5446bbfb25
    emergency.end bb57aaa7fb3aa4c7
    emergency.review 494efd833cecab2a
    membership.admit 76299fba943f50aa
    membership.vote 7d1a50b15b8e778e
    rules.propose 357af60115945be7
    person.move b91ca2696af6ffe7
    person.receive a84b4e3be9d390f1
    recovery.unshare f6a9864516f088fe
    membership.remove 29cc6b08bd5449d5
    "
  `);
});

test('the transaction kinds added in version 4 still write the same state bytes', () => {
  const played = newestScene(4);
  const added = TRANSACTION_KINDS.filter((kind) => KINDS[kind].since === 4);
  const rows = rowsOf(played, added);
  const { chain } = played;
  chain.recover('carol', 'new keys');
  const proof = chain.recoveryProof('carol', 'new keys');
  expect(chain.apply(chain.signWith('new keys', 'carol', 'recovery.prove', proof))).toBe('ok');
  rows.push(rowOf('recovery.prove', chain));
  const patient = person('maria').id;
  chain.must('maria', 'alert.consent', { patient, isOn: true });
  chain.must('maria', 'record.anchor', { ...chain.anchor('maria', 'maria', { urgent: [] }), urgent: [0] });
  const signer = { backend, keys: node('north'), chainId: chain.chainId };
  const mailed = signMailReport(signer, chain, { patient, doctors: [person('alice').id] });
  expect(chain.apply(mailed)).toBe('ok');
  rows.push(rowOf('alert.mailed', chain));
  useCareKinds(chain, (request) =>
    chain.must('day nurse', 'evidence.unlock', unlockEvidence(chain, request, 'east')),
  );
  rows.push(rowOf('care teams', chain));
  chain.must('alice', 'login.link', { login: patient });
  chain.must('north-admin-1', 'login.unlink', { person: person('alice').id });
  rows.push(rowOf('login.unlink', chain));
  // The network key's transaction kinds are already committed by the fixture's setup.
  const together = [...Object.keys(careBodies(chain, patient)), 'evidence.unlock', 'key.deal', 'key.confirm'];
  expect(
    added.filter((kind) => !together.includes(kind) && !rows.some((row) => row.startsWith(`${kind} `))),
  ).toEqual([]);
  expect(`\n${rows.join('\n')}\n`).toMatchInlineSnapshot(`
    "
    person.correct 757feb3a177f5b17
    person.phone 3fd3ab4a6d0683a5
    keyring.give a68576ed45bdc0c3
    keyring.start 3527ce0928522d4b
    keyring.supplement 7757131d056ae716
    team.set 8893f342524c0008
    keyring.seal 8ce18e9681792ed2
    card.set 8c04f4cf51df742f
    person.close aa115769730ecf2a
    grant.extend 39d0d5408272224c
    recovery.endorse 8328a25189c74f12
    guardianship.accept 131ae27514d2813b
    erasure.request 8bd4b7dd2333d8e0
    erasure.cancel f0e72c5b1011717f
    emergency.confirm 100bc8019ab5e62a
    alert.consent 2e42d25ef8213637
    alert.limits f32a06b28d65d1c3
    alert.acknowledge 0c68feb25d2c919e
    login.link 5b27c565faac8971
    membership.update 41ac04a0793c9b6b
    membership.object f3bffd69028dcb62
    membership.finish 4cdf63371449a8e5
    network.restart f502b5478674a42f
    recovery.prove f6d9ac7f3ed050a3
    alert.mailed 9754f9d26dbd0ff7
    care teams 2db448882184d4e4
    login.unlink d22d93e23167c698
    "
  `);
});
