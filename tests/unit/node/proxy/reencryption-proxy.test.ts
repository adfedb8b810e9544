import { describe, expect, test } from 'vitest';
import {
  combine,
  decodeRecordHeader,
  encode,
  openRecord,
  sealRecord,
  utf8,
  verifyConversion,
  writerKit,
  type Backend,
  type CID,
} from '#crypto';
import { readAccess, readGrant, readRecord, STATE } from '#consensus/ledger';
import { verifyProxyAnswer } from '#node/api';
import { decodeProxyReply, ReencryptionProxy } from '../../../../node/proxy/reencryption-proxy.ts';
import { VerifiedHeaderCache } from '../../../../node/proxy/anchored-header.ts';
import { ShareStore } from '../../../../node/proxy/share-store.ts';
import { backend, DAY_MS, INSTITUTIONS, node, person } from '../../ledger/consortium.ts';
import { ProxyFixture } from './proxy-fixture.ts';

describe('a proxy', () => {
  test('converts the records of a committed access request, and three signed answers with proofs decrypt a record', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    const grant = readGrant(world.chain.get, world.grantId)!;
    const entry = readAccess(world.chain.get, access)!;
    const record = readRecord(world.chain.get, world.recordId('vital'))!;
    const header = decodeRecordHeader(world.blocks.get(record.header.toString())!);
    const conversions = [];
    for (const name of ['north', 'south', 'west'] as const) {
      const answer = await world.ask(name, access);
      if (typeof answer === 'string') throw new Error(answer);
      expect(verifyProxyAnswer(backend, answer, node(name).validator.publicKey)).toBe(true);
      const item = answer.items[0]!;
      const conversion = { index: answer.index, point: item.point, proof: item.proof };
      const context = {
        chainId: world.chain.chainId,
        grantId: grant.id,
        rekey: world.rekey,
        recordId: record.id,
        slot: 0,
        delegate: entry.delegate,
        accessId: access,
        height: entry.height,
      };
      expect(
        verifyConversion(backend, { rekey: grant.rekeys[world.rekey]!, E: item.E, conversion, context }),
      ).toBe(true);
      conversions.push(conversion);
    }
    const Y = combine(backend, {
      delegate: person('bob'),
      grantId: grant.id,
      rekeyIndex: world.rekey,
      rekey: grant.rekeys[world.rekey]!,
      conversions,
    });
    const { A, ix, kappa, name } = world.vitals;
    const fetch = async (cid: CID) => world.blocks.get(cid.toString())!;
    const key = { kind: 'converted', compartment: { A, ix, kappa, name }, Y } as const;
    const opened = await openRecord(backend, { header, fetch, key });
    expect(new TextDecoder().decode(opened)).toBe('plaintext of vital');
  });
});

describe('a proxy’s authorization checks', () => {
  test('refuses an access request that is not committed, so that every conversion is audited', async () => {
    const world = await ProxyFixture.create();
    for (const name of INSTITUTIONS) {
      expect(await world.ask(name, new Uint8Array(32).fill(7))).toBe('access-unknown');
    }
    expect(world.fetched).toEqual([]);
  });

  test('refuses a request that was committed before its grant was revoked', async () => {
    const world = await ProxyFixture.create();
    const banked = world.access(['vital']);
    const unsent = world.requestFor(['vital']);
    expect(await world.ask('north', banked)).toMatchObject({ access: banked });
    world.chain.must('maria', 'grant.revoke', { grant: world.grantId });
    for (const name of INSTITUTIONS) expect(await world.ask(name, banked)).toBe('grant-revoked');
    expect(world.chain.apply(unsent)).toBe('grant-revoked');
  });

  test('refuses a request that was committed before its record was withheld', async () => {
    const world = await ProxyFixture.create();
    const { chain } = world;
    const fromHeight = chain.height + 20;
    chain.agree(chain.must('north-admin-1', 'rules.propose', { version: 6, fromHeight }), ...INSTITUTIONS);
    chain.advance(fromHeight);
    const banked = world.access(['vital']);
    expect(await world.ask('north', banked)).toMatchObject({ access: banked });
    chain.must('maria', 'record.withhold', {
      patient: person('maria').id,
      records: [world.recordId('vital')],
      grant: null,
      isWithheld: true,
    });
    expect(await world.ask('north', banked)).toBe('record-withheld');
  });

  test('refuses a request whose grant is revoked during the conversion', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    let revoked = false;
    world.onFetch = () => {
      if (!revoked) world.chain.must('maria', 'grant.revoke', { grant: world.grantId });
      revoked = true;
    };
    expect(await world.ask('north', access)).toBe('grant-revoked');
  });

  test('refuses with the reason if the shares are wiped during the conversion', async () => {
    const world = await ProxyFixture.create();
    const proxy = world.proxy('north');
    const request = ReencryptionProxy.request(world.access(['vital']));
    world.onFetch = () => {
      if (world.fetched.length !== 2) return;
      world.chain.must('maria', 'grant.revoke', { grant: world.grantId });
      proxy.revoked(world.grantId);
    };
    const reply = await proxy.answer(request, new AbortController().signal);
    expect(decodeProxyReply(reply)).toEqual({ refused: 'grant-revoked' });
  });

  test('refuses a delegate of a removed institution, starting at that institution’s last block', async () => {
    const world = await ProxyFixture.create();
    const end = world.chain.exchange('fifth', 'east');
    const access = world.access(['vital']);
    world.chain.advance(end - 1);
    expect(await world.ask('north', access)).toMatchObject({ access });
    world.chain.advance(end);
    expect(await world.ask('north', access)).toBe('delegate-not-active');
  });

  test('serves an access request for a minute, however many blocks other people commit', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    world.chain.height += 1_000;
    world.nowMs = world.chain.timeMs + 59_999;
    expect(await world.ask('east', access)).toMatchObject({ access });
    world.nowMs += 1;
    expect(await world.ask('east', access)).toBe('access-too-old');
  });

  test('refuses an old access request, an expired grant and a suspended delegate', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    world.nowMs += DAY_MS;
    world.chain.height += world.chain.genesis.parameters.accessWindowHeights;
    expect(await world.ask('east', access)).toMatchObject({ access });
    world.chain.height += 1;
    expect(await world.ask('east', access)).toBe('access-too-old');
    world.chain.height -= 2;
    world.nowMs += 31 * DAY_MS;
    expect(await world.ask('east', access)).toBe('grant-expired');
    world.nowMs -= 31 * DAY_MS;
    world.chain.must('east-admin-1', 'person.suspend', { person: person('bob').id, reason: null });
    expect(await world.ask('east', access)).toBe('delegate-not-active');
  });

  test('refuses requests while the node’s view of the chain is not confirmed by a quorum', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    world.fresh = false;
    expect(await world.ask('south', access)).toBe('stale-view');
  });

  test('refuses all requests once two blocks have been certified at one height', async () => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    expect(typeof (await world.ask('east', access))).toBe('object');
    world.onFetch = () => void (world.forked = true);
    expect(await world.ask('east', access)).toBe('ledger-forked');
    world.fetched.length = 0;
    expect(await world.ask('east', access)).toBe('ledger-forked');
    expect(world.fetched).toEqual([]);
  });

  test.each([
    [2_000, 'converted'],
    [4_000, 'stale-view'],
  ])('waits three seconds for its view to be confirmed: after %i ms, %s', async (delayMs, outcome) => {
    const world = await ProxyFixture.create();
    const access = world.access(['vital']);
    const confirmedAtMs = world.nowMs + delayMs;
    world.confirmView(() => world.nowMs >= confirmedAtMs);
    const answer = await world.ask('south', access);
    expect(typeof answer === 'string' ? answer : 'converted').toBe(outcome);
  });

  test('opens no share if its view lapses just after it was confirmed', async () => {
    const world = await ProxyFixture.create();
    let asked = 0;
    world.confirmView(() => (asked += 1) === 1);
    expect(await world.ask('south', world.access(['vital']))).toBe('stale-view');
    expect(world.fetched).toEqual([]);
  });

  test('has no share index unless it is a member', async () => {
    const { chain } = await ProxyFixture.create();
    const indexOf = (name: string) =>
      new ShareStore({ keys: node(name), state: () => chain.state } as never).index();
    expect(indexOf('north')).toBeGreaterThan(0);
    expect(() => indexOf('fifth')).toThrow('not-a-proxy');
  });

  test('fails, and reports no refusal, if it cannot fetch a block', async () => {
    const world = await ProxyFixture.create();
    world.blocks.clear();
    await expect(world.ask('south', world.access(['vital']))).rejects.toThrow('no such block');
  });

  test('refuses a signed header of the same record that is not the anchored one', async () => {
    const world = await ProxyFixture.create();
    const { header } = readRecord(world.chain.get, world.recordId('vital'))!;
    world.blocks.set(header.toString(), (await world.seal('alice', 'maria', 'vital', world.labs)).header);
    expect(await world.ask('south', world.access(['vital']))).toBe('header-mismatch');
  });

  test('refuses a stored request that does not fit its grant, without relying on the ledger’s rule', async () => {
    const world = await ProxyFixture.create();
    for (const [fields, refusal] of [
      [{ grant: new Uint8Array(32) }, 'grant-unknown'],
      [{ delegate: person('carol').id }, 'grant-unknown'],
      [{ items: [{ record: world.recordId('vital'), slot: 0, rekey: 63 }] }, 'rekey-unknown'],
    ] as const) {
      const access = world.access(['vital']);
      world.chain.patch(STATE.access, [access], fields);
      expect(await world.ask('south', access)).toBe(refusal);
    }
  });

  test('refuses an unknown slot', async () => {
    const world = await ProxyFixture.create();
    expect(await world.ask('south', world.access(['vital'], { slot: 5 }))).toBe('slot-unknown');
  });

  test('the ledger refuses an access request for another patient’s record before it can reach a proxy', async () => {
    const world = await ProxyFixture.create();
    expect(world.chain.apply(world.requestFor(['toms']))).toBe('other-patient');
  });

  test("refuses a forged record that reuses another record's capsule, and a header re-anchored under another name", async () => {
    const world = await ProxyFixture.create();
    const target = readRecord(world.chain.get, world.recordId('vital'))!;
    const stolen = decodeRecordHeader(world.blocks.get(target.header.toString())!).slots[0]!;
    // The accomplice seals a record in his own lane, and replaces its capsule with the stolen one.
    await world.anchor('gateway', 'maria', 'junk', world.vitals, ({ header }) =>
      swapCapsule(header, stolen.E),
    );
    expect(await world.ask('north', world.access(['junk']))).toBe('header-unproven');
    await world.anchor('gateway', 'maria', 'renamed', world.vitals, () => {
      const bytes = world.blocks.get(target.header.toString())!;
      return Uint8Array.from([...bytes.slice(0, -1), bytes.at(-1)! ^ 1]);
    });
    expect(await world.ask('north', world.access(['renamed']))).toBe('header-mismatch');
  });

  test('refuses a validly signed header that its writer made for another chain, record, patient or writer', async () => {
    const world = await ProxyFixture.create();
    const alice = person('alice');
    const own = {
      chainId: world.chain.chainId,
      patient: person('maria').id,
      sequence: 7,
      previous: null,
      writer: { id: alice.id, secretKey: alice.sign.secretKey },
    };
    const made = {
      'of another chain': { ...own, chainId: new Uint8Array(32).fill(1) },
      'of another record': own,
      'of another patient': { ...own, patient: person('tom').id },
      'of another writer': { ...own, writer: { ...own.writer, id: person('gateway').id } },
    };
    for (const [name, init] of Object.entries(made)) {
      const recordId = world.recordId(name === 'of another record' ? 'some other' : name);
      const slots = [writerKit(backend, world.vitals, init.writer.id, 0)];
      const { header } = await sealRecord(backend, { ...init, recordId, slots, plaintext: utf8('x') });
      await world.anchor('alice', 'maria', name, world.vitals, () => header);
      expect(await world.ask('north', world.access([name])), name).toBe('header-mismatch');
    }
  });

  test('refuses an erased record even if its verified header is cached', async () => {
    const world = await ProxyFixture.create();
    let verified = 0;
    const verify: Backend['signatures']['verify'] = (signature, message, publicKey) => {
      verified += 1;
      return backend.signatures.verify(signature, message, publicKey);
    };
    const signatures = Object.create(backend.signatures, { verify: { value: verify } }) as object;
    const own = Object.create(backend, { signatures: { value: signatures } }) as Backend;
    const proxy = world.proxy('north', own);
    const ask = async (): Promise<string> => {
      const request = ReencryptionProxy.request(world.access(['vital']));
      const reply = decodeProxyReply(await proxy.answer(request, new AbortController().signal));
      return 'refused' in reply ? reply.refused : 'converted';
    };
    expect(await ask()).toBe('converted');
    const first = verified;
    expect(first).toBeGreaterThan(0);
    for (let i = 0; i < 3; i++) expect(await ask()).toBe('converted');
    expect(verified).toBe(first);
    const request = ReencryptionProxy.request(world.access(['vital']));
    world.chain.must('maria', 'record.erase', {
      patient: person('maria').id,
      records: [world.recordId('vital')],
    });
    const reply = decodeProxyReply(await proxy.answer(request, new AbortController().signal));
    expect(reply).toEqual({ refused: 'record-unknown' });
  });

  test('does not cache failed verifications, and limits the number of cached headers', () => {
    const known = new VerifiedHeaderCache(2);
    let asked = 0;
    const check = (name: string, holds = true): boolean =>
      known.check(name, () => {
        asked += 1;
        return holds;
      });
    expect([check('junk', false), check('junk', false)]).toEqual([false, false]);
    expect(asked).toBe(2);
    for (const name of ['a', 'b', 'a', 'c', 'a']) expect(check(name)).toBe(true);
    expect(asked).toBe(5);
    expect(check('b')).toBe(true);
    expect(asked).toBe(6);
  });

  test('refuses every kind of malformed request with the same error', async () => {
    const world = await ProxyFixture.create();
    const proxy = world.proxy('north');
    const signal = new AbortController().signal;
    const malformed = [
      new Uint8Array(0),
      new Uint8Array(4096),
      encode({}),
      encode({ access: 'text' }),
      encode({ access: new Uint8Array(31) }),
      encode([1, 2, 3]),
      ReencryptionProxy.request(new Uint8Array(32)).slice(1),
    ];
    for (const bytes of malformed) {
      expect(await proxy.answer(bytes, signal)).toEqual(encode({ refused: 'malformed' }));
    }
  });
});

/** Replaces the first slot's E, and leaves every other byte of the attacker's header unchanged. */
function swapCapsule(header: Uint8Array, E: Uint8Array): Uint8Array {
  const own = decodeRecordHeader(header).slots[0]!.E;
  const at = header.findIndex((_, i) => own.every((byte, k) => header[i + k] === byte));
  const swapped = header.slice();
  swapped.set(E, at);
  return swapped;
}
