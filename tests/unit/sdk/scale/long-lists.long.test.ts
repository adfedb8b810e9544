import { beforeAll, describe, expect, test } from 'vitest';
import { sha256, toHex } from '#crypto';
import { CONSORTIUM, RULES_KNOWN, stateKeys } from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import type { CallOptions, KnownValue, PhrClient } from '#client/sdk';
import { openClinic, type Clinic } from '../support/clinic.ts';
import { growAudit, growList, LONG_LIST_LENGTH } from './long-lists.ts';

let clinic: Clinic;
let administrator: PhrClient;

/** Returns a call's result, with the number of requests and state keys that it needed. */
async function asked<T>(call: () => Promise<T>): Promise<{ value: T; requests: number; keys: number }> {
  const { requests } = clinic.network;
  const before = requests.length;
  const value = await call();
  const own = requests.slice(before);
  return { value, requests: own.length, keys: own.reduce((sum, { keys }) => sum + keys, 0) };
}

beforeAll(async () => {
  clinic = await openClinic();
  const { maria, bob, network } = clinic;
  const patient = maria.keys.id;
  administrator = network.client(network.administrators[1]![0], { node: 1 });
  await maria.emergencies.optIn({ patient });
  await bob.submit('assignment.request', { patient, doctor: bob.keys.id });
  await bob.submit('grant.request', { patient, to: patient, message: null });
  const textCommitment = sha256(new Uint8Array(1));
  const emergency = { patient, reason: 'ETREAT', text: null, textCommitment, lifetimeMs: 3_600_000 } as const;
  await bob.submit('emergency.request', emergency);
  const body = { version: RULES_KNOWN + 1, fromHeight: network.height + 100 };
  await administrator.submit('rules.propose', body);
});

describe('a list with thousands of entries', () => {
  const idsOf = (entries: readonly { readonly id: Uint8Array }[]): string[] =>
    entries.map(({ id }) => toHex(id));

  test.each([
    [
      'requests to a patient',
      'requests-to',
      () => clinic.maria.keys.id,
      stateKeys.request,
      () => clinic.maria.sharing.requests(),
    ],
    [
      'requests of a doctor',
      'requests-from',
      () => clinic.bob.keys.id,
      stateKeys.request,
      () => clinic.bob.sharing.sent(),
    ],
    [
      'proposals of the members',
      'proposals',
      () => CONSORTIUM,
      stateKeys.rulesProposal,
      () => administrator.consortium.rulesProposals(),
    ],
  ] as const)('%s: returns all entries, including the newest', async (_, list, owner, keyOf, read) => {
    const newest = growList(clinic.network, list, owner(), keyOf);
    const { value, requests } = await asked<readonly { readonly id: Uint8Array }[]>(read);
    expect(value).toHaveLength(LONG_LIST_LENGTH);
    expect(idsOf(value)).toContain(toHex(newest));
    expect(requests).toBeLessThan((3 * LONG_LIST_LENGTH) / STATE_KEYS_MAX + 10);
  });

  test('an audit log returns its newest lines and then older ones, reading only those lines', async () => {
    const { audit, keys } = clinic.maria;
    growAudit(clinic.network, keys.id, 600);
    const all = (await audit.whoHasSeen(keys.id)).lines.toReversed();
    const first = await asked(() => audit.newest(keys.id, { limit: 50 }));
    expect(first).toMatchObject({ value: { entries: all.slice(0, 50), older: 550 }, keys: 51 });
    expect(await audit.newest(keys.id, { limit: 50, before: 20 })).toMatchObject({
      entries: all.slice(-20),
      older: 0,
    });
    expect(await audit.newest(keys.id, { limit: 0 })).toMatchObject({ entries: [], older: 600 });
  });

  test('a new request for a doctor in charge is listed despite many older requests', async () => {
    const home = clinic.network.nodes[0]!.id;
    const newest = growList(clinic.network, 'assignment-requests-at', home, stateKeys.assignmentRequest);
    // All the requests are for the same patient and doctor, and only the newest request of such a pair can be
    // open.
    expect(idsOf(await clinic.administrators[0]!.care.assignmentRequests(home))).toEqual([toHex(newest)]);
  });

  test('an emergency that awaits a countersignature is listed despite many old ones, and emergencies are read in batches', async () => {
    const home = clinic.network.nodes[1]!.id;
    const newest = growList(clinic.network, 'emergencies-at', home, stateKeys.emergency);
    const { value, requests } = await asked(() => administrator.emergencies.notices());
    expect(value).toHaveLength(LONG_LIST_LENGTH);
    expect(
      value.filter(({ duty }) => duty === 'countersign').map(({ emergency }) => toHex(emergency.id)),
    ).toContain(toHex(newest));
    expect(requests).toBeLessThan((3 * LONG_LIST_LENGTH) / STATE_KEYS_MAX + 10);
    const ids = await administrator.emergencies.at(home);
    const all = await asked(() => administrator.emergencies.findAll(ids));
    expect(all.value).toHaveLength(LONG_LIST_LENGTH);
    expect(all.requests).toBeLessThan(LONG_LIST_LENGTH / STATE_KEYS_MAX + 2);
  });
});

test('lookAhead reads the state once, and searches with its cache see that state', async () => {
  const { alice, maria } = clinic;
  const patient = maria.keys.id;
  const known = new Map<string, KnownValue>();
  const find = async (options: CallOptions): Promise<number> => {
    const init = { patient, categories: ['laboratory'], keywords: '*' };
    return (await alice.records.search(init, { ...options, reports: 'openings' })).hits.length;
  };
  const write = async (): Promise<unknown> => {
    const record = { category: 'laboratory', month: '2026-12', keywords: ['potassium'] };
    return await maria.records.upload({ patient, records: [{ ...record, resource: new Uint8Array(8) }] });
  };
  await write();
  await alice.records.lookAhead([patient], { known });
  const before = await asked(() => find({ known }));
  expect(before).toMatchObject({ keys: 0, value: await find({}) });
  await write();
  expect([await find({ known }), await find({})]).toEqual([before.value, before.value + 1]);
});
