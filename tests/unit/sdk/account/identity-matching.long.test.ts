import { beforeEach, describe, expect, test } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import {
  identityInputs,
  nameWords,
  otherSpelling,
  type Identity,
} from '../../../../client/sdk/people/registration/identity-input.ts';
import type { PhrClient } from '#client/sdk';
import { readIdentifiers } from '#consensus/ledger';
import { blindIdentity, evaluateIdentities, identityTags, witnessedTag } from '#crypto/identity';
import { decodeTransaction, stateKeys } from '#consensus/ledger';
import { decodeBlock } from '#consensus';
import { decode, toHex, utf8 } from '#crypto';
import { IDENTITY_EVALUATIONS_MAX, IDENTITY_SEARCHES_PER_DAY, IdentityOracle } from '#node/services';
import { decodeIdentityReply } from '../../../../node/services/identity-oracle.ts';
import { failureCode } from '../support/clinic.ts';
import { rowsInMemory } from '#testing/fake-identities.ts';
import { everyNth, firstRows } from '../../../tier.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { eraseAccount } from '../support/erasure.ts';

const PIA: Identity = { familyName: 'Müller-Sørensen', givenNames: 'Pia Maria', birthDate: '1961-03-09' };
const NUMBER = { country: 'CH', value: '756.1234.5678.97' };
const backend = await createNativeBackend();

let network: FakeNetwork;
let administrators: PhrClient[];

/** Creates a pending application at an institution. */
async function apply(name: string, home: number): Promise<Uint8Array> {
  const client = network.client(network.person(name), { node: home });
  await client.people.register({ role: 'patient', home: network.nodes[home]!.id });
  return client.keys.id;
}

async function approveChecked(name: string, home: number, identity: Identity): Promise<Uint8Array> {
  const applicant = await apply(name, home);
  const { identifiers } = await administrators[home]!.identities.check(applicant, identity);
  await administrators[home]!.people.approve(applicant, { identifiers });
  return applicant;
}

async function openNetwork(): Promise<void> {
  network = new FakeNetwork(backend);
  administrators = network.administrators.map(([keys], node) => network.client(keys, { node }));
  for (const administrator of administrators) await administrator.identities.publishKey();
}

describe('identity matching across institutions', () => {
  beforeEach(openNetwork);

  test('finds a second registration at another institution, however the name is spelt', async () => {
    const pia = await approveChecked('pia', 0, PIA);
    const again = await apply('pia in the east', 1);
    const written: Identity = { familyName: 'MUELLER SORENSEN', givenNames: 'pia', birthDate: '1961-03-09' };
    const { matches, unchecked } = await administrators[1]!.identities.check(again, written);
    expect(matches).toEqual([{ institution: network.nodes[0]!.id, person: pia, basis: 'names' }]);
    expect(unchecked).toEqual([]);
    const other = await apply('other', 1);
    const stranger = { ...written, birthDate: '1961-03-10' };
    expect(await administrators[1]!.identities.check(other, stranger)).toMatchObject({ matches: [] });
  });

  test.each(
    everyNth(2, [
      ['Rüegg', 'RUEEGG'],
      ['RUEEGG', 'Rüegg'],
      ['Ruegg', 'RUEEGG'],
      ['BOEE', 'Bøe'],
      ['RUEEGG', 'RUEEGG'],
    ]),
  )('finds %s as %s, under the tags that earlier releases stored', async (stored, typed) => {
    const pia = await approveChecked('pia', 0, { ...PIA, familyName: stored });
    const again = await apply('pia in the east', 1);
    expect(await administrators[1]!.identities.check(again, { ...PIA, familyName: typed })).toMatchObject({
      matches: [{ person: pia, basis: 'names' }],
      unchecked: [],
    });
  });

  test('finds a patient by her lifelong number after a name change, and gives a duplicate at her own institution none of her tags', async () => {
    const pia = await approveChecked('pia', 0, { ...PIA, number: NUMBER });
    const married = { familyName: 'Meier', givenNames: 'Pia', birthDate: '1961-03-09' };
    const number = { country: 'ch', value: '7561234567897' };
    const again = await apply('pia meier', 2);
    const { matches } = await administrators[2]!.identities.check(again, { ...married, number });
    expect(matches).toEqual([{ institution: network.nodes[0]!.id, person: pia, basis: 'number' }]);
    const home = await apply('pia again', 0);
    const { identifiers } = await administrators[0]!.identities.check(home, { ...PIA, number });
    expect(identifiers).toEqual([]);
    const taken = readIdentifiers((key) => network.state.get(key), pia);
    const approval = administrators[0]!.people.approve(home, { identifiers: taken });
    expect(await failureCode(approval)).toBe('identifier-taken');
  });

  test('reports an institution that is unreachable or has a missing or wrong key, instead of counting it as no match', async () => {
    await approveChecked('pia', 0, PIA);
    const again = await apply('pia in the east', 1);
    const check = async () => await administrators[1]!.identities.check(again, PIA);
    network.identity.lying = [0];
    network.identity.away = [3];
    expect(await check()).toMatchObject({
      matches: [],
      unchecked: expect.arrayContaining([
        { institution: network.nodes[0]!.id, code: 'evaluation-invalid' },
        { institution: network.nodes[3]!.id, code: 'unavailable' },
      ]) as unknown,
    });
    network.identity.lying = [];
    expect((await check()).matches).toHaveLength(1);
    const keyless = new FakeNetwork(backend);
    const north = keyless.client(keyless.administrators[0]![0]!);
    const client = keyless.client(keyless.person('pia'));
    await client.people.register({ role: 'patient', home: keyless.nodes[0]!.id });
    expect(await failureCode(north.identities.check(client.keys.id, PIA))).toBe('no-access');
  });

  test.each(firstRows(['doctor', 'auditor'] as const, 1))(
    'a %s can look up a patient by name and birth date a few times a day, but a patient cannot',
    async (role) => {
      const pia = await approveChecked('pia', 0, PIA);
      const doctor = network.client(network.person('doctor'), { node: 1 });
      await doctor.people.register({ role, home: network.nodes[1]!.id });
      expect(await failureCode(doctor.identities.find(PIA))).toBe('forbidden');
      // A doctor needs two approvals.
      for (const keys of network.administrators[1]!) {
        const { remaining } = await network.client(keys, { node: 1 }).people.approve(doctor.keys.id);
        if (remaining === 0) break;
      }
      const found = { matches: [{ institution: network.nodes[0]!.id, person: pia, basis: 'names' }] };
      expect(await doctor.identities.find(PIA)).toMatchObject({ ...found, unchecked: [] });
      expect(await doctor.identities.find({ ...PIA, birthDate: '1961-03-10' })).toMatchObject({
        matches: [],
      });
      for (let i = 2; i < IDENTITY_SEARCHES_PER_DAY; i += 1) await doctor.identities.find(PIA);
      const { unchecked } = await doctor.identities.find(PIA);
      expect(unchecked).toContainEqual({ institution: network.nodes[0]!.id, code: 'limit-reached' });
      network.timeMs += 24 * 3_600_000;
      expect(await doctor.identities.find(PIA)).toMatchObject(found);
      expect(await failureCode(network.client(network.person('pia')).identities.find(PIA))).toBe('forbidden');
    },
  );

  test('an institution can publish only its own key, and only once', async () => {
    expect(await failureCode(administrators[0]!.identities.publishKey())).toBe('identity-key-exists');
    const fresh = new FakeNetwork(backend);
    const east = fresh.client(fresh.administrators[1]![0]!, { node: 0 });
    expect(await failureCode(east.identities.publishKey())).toBe('identity-key-invalid');
  });

  test('ensureKey publishes the institution’s key only if it is missing', async () => {
    const fresh = new FakeNetwork(backend);
    const north = fresh.client(fresh.administrators[0]![0]!);
    await north.identities.ensureKey();
    const { height } = fresh;
    await north.identities.ensureKey();
    expect(fresh.height).toBe(height);
    expect(await failureCode(north.identities.publishKey())).toBe('identity-key-exists');
  });

  test('no personal data is sent or put on the ledger, and two checks are unlinkable', async () => {
    await approveChecked('pia', 0, { ...PIA, number: NUMBER });
    const again = await apply('pia in the east', 1);
    await administrators[1]!.identities.check(again, { ...PIA, number: NUMBER });
    const asked = network.identity.asked.filter(({ node }) => node === toHex(network.nodes[2]!.id));
    expect(asked).toHaveLength(2);
    const everything = [
      ...asked.map(({ bytes }) => bytes),
      ...network.chain.map(({ block }) => block),
      ...[...network.state.entries()].map(([, value]) => value),
    ].map((bytes) => Buffer.from(bytes));
    const inputs = identityInputs({ ...PIA, number: NUMBER }).map(({ input }) => input);
    const secrets = ['muller', 'sorensen', 'pia', '1961', '756', '7561234567897', 'Müller'].map(utf8);
    for (const bytes of everything) {
      for (const secret of [...inputs, ...secrets.filter(({ length }) => length > 4)])
        expect(bytes.includes(Buffer.from(secret))).toBe(false);
    }
    const pieces = (point: Uint8Array): string[] =>
      Array.from({ length: point.length - 7 }, (_, i) => toHex(point.slice(i, i + 8)));
    const points = asked.map(({ bytes }) => (decode(bytes, 512) as { blinded: Uint8Array[] }).blinded);
    const parts = points.map((two) => two.flatMap((point) => pieces(point)));
    expect(parts.map(({ length }) => length)).toEqual([50, 50]);
    expect(new Set(parts.flat()).size).toBe(100);
  });
});

/** The tags that one institution can compute for any identity with its own key. */
function tagsWith(index: number, identity: Identity): Uint8Array[] {
  const keys = network.identity.keysOf(index);
  const items = identityInputs(identity).map(({ input }) => blindIdentity(backend, input));
  const evaluation = evaluateIdentities(
    backend,
    keys,
    items.map(({ blinded }) => blinded),
  );
  return identityTags(items, evaluation, keys.publicKey);
}

/** The ledger as every node has it: all blocks, every key and value of the state. */
const ledger = (): Buffer[] =>
  [...network.chain.map(({ block }) => block), ...[...network.state.entries()].flat()].map((bytes) =>
    Buffer.from(bytes),
  );

const isIn = (everything: readonly Buffer[], tag: Uint8Array): boolean =>
  everything.some((bytes) => bytes.includes(Buffer.from(tag)));

describe('identity tags', () => {
  const identity: Identity = { ...PIA, number: NUMBER };
  const ALL = [0, 1, 2, 3];
  beforeEach(openNetwork);

  test('identity tags cannot be matched on the ledger with only one institution’s key, even the home institution’s', async () => {
    await approveChecked('pia', 0, identity);
    const everything = ledger();
    for (const index of ALL) {
      const tags = tagsWith(index, identity);
      expect(tags).toHaveLength(2);
      for (const tag of tags) {
        for (const home of network.nodes) {
          const made = [tag, ...tags.map((other) => witnessedTag(tag, other))];
          for (const one of made) {
            expect(isIn(everything, one)).toBe(false);
            expect(isIn(everything, stateKeys.identifier(home.id, one))).toBe(false);
          }
        }
      }
    }
  });

  test('control: identity tags can be matched with the keys of the home institution and a witness, but with no other pair', async () => {
    await approveChecked('pia', 0, identity);
    const everything = ledger();
    const tags = ALL.map((index) => tagsWith(index, identity));
    const pairs = ALL.flatMap((home) =>
      ALL.filter(
        (witness) => witness !== home && isIn(everything, witnessedTag(tags[home]![0]!, tags[witness]![0]!)),
      ).map(() => home),
    );
    expect(pairs).toEqual([0, 0]);
  });

  test('erasing a patient removes her identity tags, so she is no longer found and can register again', async () => {
    const pia = await approveChecked('pia', 0, identity);
    const approval = network.chain.map(({ block }) => block).at(-1)!;
    const identifiers = readIdentifiers((key) => network.state.get(key), pia);
    expect(identifiers).toHaveLength(4);
    const found = await administrators[1]!.identities.check(await apply('pia in the east', 1), identity);
    expect(found.matches.map(({ person, basis }) => [toHex(person), basis])).toEqual([
      [toHex(pia), 'names'],
      [toHex(pia), 'number'],
    ]);
    await eraseAccount(network, network.client(network.person('pia'), { node: 0 }));
    const state = [...network.state.entries()].flat().map((bytes) => Buffer.from(bytes));
    for (const identifier of identifiers) {
      expect(isIn(state, identifier)).toBe(false);
      expect(isIn(state, stateKeys.identifier(network.nodes[0]!.id, identifier))).toBe(false);
      // The block with the approval still contains the tags, and the keys of the home institution and a
      // witness together can match them.
      expect(isIn([Buffer.from(approval)], identifier)).toBe(true);
    }
    const after = await administrators[1]!.identities.check(await apply('pia once more', 1), identity);
    expect(after.matches).toEqual([]);
    await approveChecked('pia anew', 0, identity);
  });
});

describe('protection against identity guessing', () => {
  beforeEach(openNetwork);

  test('an attacker needs a new registration on the ledger for every few guesses, counted separately at each institution', async () => {
    const applicant = await apply('made up', 1);
    const guess = async (day: number): Promise<string[]> => {
      const birthDate = `1961-03-0${day}`;
      const { unchecked } = await administrators[1]!.identities.check(applicant, { ...PIA, birthDate });
      return unchecked.map(({ code }) => code);
    };
    for (let day = 1; day <= 6; day += 1) expect(await guess(day)).toEqual([]);
    expect(await failureCode(guess(7))).toBe('no-access');
    const registered = network.chain.flatMap(({ block }) =>
      decodeBlock(block).transactions.map((wire) => decodeTransaction(wire).transaction.kind),
    );
    expect(registered.filter((kind) => kind === 'person.register')).toHaveLength(1);
  });

  test('an institution can neither use nor exhaust the quota of another institution’s applications', async () => {
    const applicant = await apply('pia', 1);
    const { backend, nodes, identity } = network;
    const oracle = new IdentityOracle({
      nodeId: network.nodes[0]!.id,
      backend,
      identityKeys: identity.keysOf(0),
      clock: { now: () => network.timeMs },
      state: () => network.state,
      rows: rowsInMemory(),
    });
    const [input] = identityInputs(PIA).map((one) => one.input);
    const ask = (from: number): object =>
      decodeIdentityReply(
        oracle.answer(
          nodes[from]!.id,
          IdentityOracle.request({ applicant, blinded: [blindIdentity(backend, input!).blinded] }),
        ),
      );
    for (let i = 0; i <= IDENTITY_EVALUATIONS_MAX; i++)
      for (const other of [0, 2, 3]) expect(ask(other)).toEqual({ refused: 'applicant-unknown' });
    expect(ask(1)).toHaveProperty('evaluated');
    await administrators[1]!.people.approve(applicant);
    expect(ask(0)).toEqual({ refused: 'applicant-unknown' });
  });

  test('only an institution’s administrators can run checks, and only for its applicants and active patients', async () => {
    const applicant = await apply('pia', 1);
    const patient = network.client(network.person('pia'), { node: 1 });
    expect(await failureCode(patient.identities.check(applicant, PIA))).toBe('forbidden');
    const foreign = network.client(network.administrators[0]![0]!, { node: 1 });
    expect(await failureCode(foreign.identities.check(applicant, PIA))).toBe('forbidden');
    expect(await failureCode(administrators[0]!.identities.check(applicant, PIA))).toBe('forbidden');
    await administrators[1]!.people.approve(applicant);
    await administrators[1]!.people.suspend(applicant);
    // The home institution can still correct a suspended patient's details.
    expect((await administrators[1]!.identities.check(applicant, PIA)).identifiers).not.toEqual([]);
    expect(await failureCode(administrators[0]!.identities.check(applicant, PIA))).toBe('forbidden');
  });
});

describe('name normalisation', () => {
  test.each([
    [['Müller', 'MUELLER', 'Muller', 'mu\u0308ller', ' Müller ']],
    [["O'Brien", 'O’BRIEN', 'obrien', 'O`Brien']],
    [['García López', 'GARCIA-LOPEZ', 'garcia  lopez', 'García‐López']],
    [['Strauß', 'STRAUSS', 'strauss']],
    [['Sørensen', 'SOERENSEN', 'Sorensen']],
    [['Åberg', 'AABERG', 'aberg']],
    [['Łukasz', 'LUKASZ']],
    [['Şahin', 'SAHIN', 'şahin']],
    [['Nguyễn', 'NGUYEN', 'Nguye\u0302\u0303n']],
    [['St. John', 'ST JOHN']],
  ])('normalises %j to the same name', (names) => {
    const forms = names.map((name) => nameWords(name).join(''));
    expect(new Set(forms).size).toBe(1);
    expect(forms[0]).not.toBe('');
  });

  test('keeps the forms on which stored tags depend', () => {
    expect(['Rüegg', 'RUEEGG', 'Bøe', 'BOEE'].flatMap(nameWords)).toEqual(['rugg', 'ruegg', 'bo', 'boe']);
  });

  test.each(['Müller', 'MUELLER', 'Åberg', 'Lee', 'Aimée', 'محمد'])(
    'spends no second evaluation on %s',
    (familyName) => {
      expect(otherSpelling({ ...PIA, familyName })).toBeUndefined();
    },
  );

  test('keeps different names distinct, in every writing system', () => {
    const names = ['Meier', 'Maier', 'Meyer', 'Иванов', 'Петров', '王', '李', 'محمد'];
    expect(new Set(names.map((name) => nameWords(name).join(''))).size).toBe(names.length);
  });

  test.each([
    { ...PIA, familyName: ' - ' },
    { ...PIA, givenNames: '' },
    { ...PIA, birthDate: '1961-02-30' },
    { ...PIA, birthDate: '9.3.1961' },
    { ...PIA, familyName: 'x'.repeat(201) },
    { ...PIA, number: { country: 'Switzerland', value: '7561234' } },
    { ...PIA, number: { country: 'CH', value: '..' } },
  ])('refuses %j', (identity) => {
    expect(() => identityInputs(identity)).toThrow(expect.objectContaining({ code: 'input-invalid' }));
  });
});
