import { beforeAll, describe, expect, it } from 'vitest';
import { decodeHeader } from '#consensus';
import { validatorsAt } from '#consensus/ledger';
import { encode, toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { DirectoryLists } from '../../../../node/indexes/directory-lists.ts';
import { DirectoryService, type DirectoryResult } from '#node/services';
import { failureCode, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';
import { MemoryRows } from '#testing/fake-record-log.ts';
import type { Tampering } from '../support/fake-responses.ts';

let clinic: Clinic;
let homes: Uint8Array[];

/** Returns the people that a fresh client lists, newest first, and the requests that it made. */
async function heard(
  tampering: Tampering = {},
): Promise<{ ids: string[]; kinds: string[]; paths: string[] }> {
  const { network } = clinic;
  const client = network.client(network.administrators[0]![0]);
  await client.signIn();
  network.requests.length = 0;
  network.tampering = tampering;
  try {
    const { entries } = await client.people.listed(homes, ['patient', 'doctor']);
    const acts = await client.people.acts(clinic.alice.keys.id);
    return {
      ids: entries.map(({ person }) => toHex(person.id)),
      kinds: acts.entries.map(({ kind }) => kind),
      paths: network.requests.map(({ path }) => path.split('/')[1] ?? ''),
    };
  } finally {
    network.tampering = {};
  }
}

beforeAll(async () => {
  clinic = await openClinic();
  homes = clinic.network.nodes.map(({ id }) => id);
});

describe('the directory', () => {
  const idsOf = (...clients: PhrClient[]): string[] => clients.map(({ keys }) => toHex(keys.id));

  it('lists the people of some institutions and the decisions about them, newest first, without fetching a block', async () => {
    const { maria, alice, bob } = clinic;
    const { ids, kinds, paths } = await heard();
    expect(ids).toEqual(idsOf(bob, alice, maria));
    expect(kinds).toEqual([
      'assignment.accept',
      'assignment.create',
      'person.approve',
      'person.approve',
      'person.register',
    ]);
    expect(paths).toEqual(['directory', 'state', 'directory']);
  });

  it.each([
    ['of an older release', { isWithoutDirectory: true }],
    ['that no quorum confirms', { isAlone: true }],
  ])('builds the same lists by scanning all blocks at a node %s', async (_, tampering) => {
    const { ids, kinds } = await heard();
    clinic.network.commit([]);
    const { paths, ...said } = await heard(tampering);
    expect(said).toEqual({ ids, kinds });
    expect(paths.filter((path) => path === 'chain').length).toBeGreaterThan(2);
  });

  const first = (
    { lists, ...rest }: DirectoryResult,
    change: (list: DirectoryResult['lists'][number]) => void,
  ) => {
    const list = lists.find(({ lines }) => lines.length > 1);
    if (list !== undefined) change(list);
    return { ...rest, lists };
  };

  it.each<[string, (answer: DirectoryResult) => DirectoryResult]>([
    ['omits the newest line', (answer) => first(answer, ({ lines }) => void lines.pop())],
    ['omits a line in the middle', (answer) => first(answer, ({ lines }) => void lines.splice(1, 1))],
    ['swaps two lines', (answer) => first(answer, ({ lines }) => void lines.reverse())],
    [
      'says that a list has no lines',
      ({ ends, lists }) => ({ ...(ends && { ends }), lists: lists.map((list) => ({ ...list, lines: [] })) }),
    ],
    [
      'has fewer signatures than a quorum',
      ({ ends, lists }) => ({
        lists,
        ...(ends && { ends: { ...ends, signatures: ends.signatures.slice(1) } }),
      }),
    ],
    [
      'counts one signature twice',
      ({ ends, lists }) => {
        const [one, other] = ends?.signatures ?? [];
        const signatures = [one!, other!, one!];
        return { lists, ...(ends && { ends: { ...ends, signatures } }) };
      },
    ],
    [
      'shows lists with another root',
      ({ ends, lists }) => ({ lists, ...(ends && { ends: { ...ends, root: new Uint8Array(32).fill(1) } }) }),
    ],
  ])('is rejected when a node %s', async (_, directory) => {
    expect(await failureCode(heard({ directory }))).toBe('proof-invalid');
  });

  it('is rejected when a node returns outdated lists', async () => {
    const { network } = clinic;
    let before: DirectoryResult | undefined;
    await heard({
      directory: (answer) => {
        before ??= answer;
        return answer;
      },
    });
    await registerAndApprove(network, 'dora', 'doctor', 2);
    const client = network.client(network.administrators[0]![0]);
    await client.signIn();
    await client.people.myself();
    network.tampering = { directory: (answer) => before ?? answer };
    expect(await failureCode(client.people.listed(homes, ['patient', 'doctor']))).toBe('stale-head');
    network.tampering = {};
  });

  it('returns the requested number of entries with a count of the rest, and pages through all of them', async () => {
    const { network } = clinic;
    const client = network.client(network.administrators[0]![0]);
    const all = await client.people.listed(homes, ['patient', 'doctor']);
    const none = await client.people.listed(homes, ['patient', 'doctor'], { limit: 0 });
    expect([none.entries, none.older > 0]).toEqual([[], true]);
    const newest = await client.people.listed(homes, ['patient', 'doctor'], { limit: 2 });
    expect(newest).toEqual({ entries: all.entries.slice(0, 2), older: all.entries.length - 2 });
    network.tampering = { directoryLinesMax: 1 };
    expect(await client.people.listed(homes, ['patient', 'doctor'])).toEqual(all);
    network.tampering = {};
  });

  it('is the same after a node restarts, with or without its stored rows', async () => {
    const { network } = clinic;
    const rows = new MemoryRows(network.chain);
    const rootOf = (lists: DirectoryLists): string => {
      for (;;) {
        const newest = lists.newest();
        if (newest !== undefined) return toHex(newest.ends.root);
      }
    };
    rootOf(network.directory.open(rows));
    await registerAndApprove(network, 'nora', 'patient', 1);
    const root = rootOf(network.directory.lists);
    expect(rootOf(network.directory.open(rows))).toBe(root);
    expect(rootOf(network.directory.open())).toBe(root);
  });
});

describe('a node that serves the directory', () => {
  const { signal } = new AbortController();

  function serviceAt(at: number, change: object = {}): DirectoryService {
    const { backend, nodes, directory, heads, state } = clinic.network;
    while (directory.lists.newest() === undefined);
    return new DirectoryService({
      backend,
      keys: nodes[at],
      clock: { now: () => 0 },
      lists: directory.lists,
      validatorsAt: (height) => validatorsAt((key) => state.get(key), height),
      certifiedHead: () => ({ ...heads.at(-1), decoded: decodeHeader(heads.at(-1)!.header) }),
      request: (id, _, question) =>
        serviceAt(nodes.findIndex((node) => toHex(node.id) === toHex(id))).answer(question, signal),
      ...change,
    });
  }

  it.each([
    ['all is well', {}, 'served'],
    [
      'the lists are of another block',
      { certifiedHead: () => ({ decoded: { height: 1 } }) },
      'directory-not-written-yet',
    ],
    [
      'the others send false signatures',
      { request: async () => new Uint8Array(64) },
      'directory-not-confirmed',
    ],
  ])('when %s', async (_, change, outcome) => {
    const read = serviceAt(0, change).read({ lists: [{ list: homes[0]! }], lines: 1 });
    expect(
      await read.then(
        () => 'served',
        ({ facts }) => facts.reason,
      ),
    ).toBe(outcome);
  });

  it('signs only for a height that it has', async () => {
    const { height } = clinic.network;
    const signs = async (asked: unknown) => (await serviceAt(1).answer(encode(asked), signal)).length > 0;
    expect(await Promise.all([height, String(height), -1].map(signs))).toEqual([true, false, false]);
  });

  it('lists no senders while its lists are being built', () => {
    const building = { newest: () => undefined, read: () => ({ lines: [] }) };
    expect([serviceAt(0), serviceAt(0, { lists: building })].map((one) => one.senders(homes[0]!))).toEqual([
      [],
      undefined,
    ]);
  });
});
