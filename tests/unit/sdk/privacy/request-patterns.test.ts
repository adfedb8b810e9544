import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { encodeCertificate, encodeHeader, HEADER_VERSION } from '#consensus';
import { keywordKey, searchTag, toHex } from '#crypto';
import { stateKeys } from '#consensus/ledger';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import {
  CLINIC_MONTHS,
  failureCode,
  NOVEMBER,
  openClinic,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { observeClient } from './distinguisher.ts';
import { fetchUrl } from '../support/fake-responses.ts';

describe('the requests that a node sees', () => {
  let clinic: Clinic;
  const sent: string[] = [];

  beforeAll(async () => {
    clinic = await openClinic();
    await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: wearableReadings(6) });
  });

  beforeEach(() => {
    clinic.network.tampering = {};
  });

  /**
   * Creates a client for Maria on a new device, and records its requests as the node sees them, excluding the
   * sign-in.
   */
  const newDevice = (): PhrClient => {
    const { network, maria } = clinic;
    const wire = network.fetchOf();
    return network.clientOver(maria.keys, (input, init) => {
      const url = fetchUrl(input);
      const body = typeof init?.body === 'string' ? init.body : '';
      if (!url.includes('/session')) sent.push(`${init?.method ?? 'GET'} ${url} ${body}`);
      return wire(input, init);
    });
  };

  /** The requests made by one search, and how many records it found. */
  const ask = async (
    keywords: string,
    categories: readonly string[] = CATEGORIES,
    months?: readonly string[],
  ): Promise<{ requests: string[]; found: number }> => {
    sent.length = 0;
    const when = months === undefined ? {} : { months };
    const search = { patient: clinic.maria.keys.id, categories, ...when, keywords };
    const { hits } = await newDevice().records.search(search);
    return { requests: [...sent], found: hits.length };
  };

  it('a search sends the same requests for any word, category and month, whether or not it finds anything', async () => {
    const listed = await ask('*');
    const heart = await ask('heart');
    const nothing = await ask('hiv', ['vital-signs'], ['2026-11']);
    expect([listed.found, heart.found, nothing.found]).toEqual([6, 2, 0]);
    expect(heart.requests).toEqual(listed.requests);
    expect(nothing.requests).toEqual(listed.requests);
  });

  it('an upload’s requests depend on its size, but not on its content', async () => {
    const patient = clinic.maria.keys.id;
    const write = async (keyword: string): Promise<string[]> => {
      const client = newDevice();
      const [reading] = wearableReadings(1);
      await client.records.upload({ patient, records: [{ ...reading!, keywords: [keyword] }] });
      sent.length = 0;
      await newDevice().records.upload({ patient, records: [{ ...reading!, keywords: [keyword] }] });
      // Compare only the requests that precede the upload, because sealed and signed data differs randomly.
      return sent.filter((request) => !/(transactions|store|receipts)/.test(request));
    };
    const [often, once] = [await write('heart'), await write('hiv')];
    const shapeOf = (requests: string[]): string[] =>
      requests.map((request) => request.replace(/"(from|to)":\d+/g, '"$1":0'));
    expect(shapeOf(once)).toEqual(shapeOf(often));
  });

  it('without a record log, search requests contain only padded, sorted keyed hashes that reveal neither category nor month', async () => {
    clinic.network.tampering = { isWithoutLog: true };
    const categories = ['vital-signs', 'medication', 'condition'];
    const keysIn = (requests: readonly string[]): string[][] =>
      requests.flatMap((request) => {
        const [, json] = /state (\{.*)/.exec(request) ?? [];
        return json === undefined ? [] : [(JSON.parse(json) as { keys: string[] }).keys];
      });
    const [asked, again, other] = [
      keysIn((await ask('heart', categories, CLINIC_MONTHS)).requests),
      keysIn((await ask('heart', categories.toReversed(), CLINIC_MONTHS.toReversed())).requests),
      keysIn((await ask('hiv', categories, CLINIC_MONTHS)).requests),
    ];
    for (const keys of [...asked, ...again, ...other]) expect(keys).toEqual(keys.toSorted());
    expect(again.map(({ length }) => length)).toEqual(asked.map(({ length }) => length));
    const questions = asked.filter(({ length }) => length >= 64);
    expect(questions.length).toBeGreaterThan(0);
    for (const { length } of questions) expect([64, 128, 256, 512]).toContain(length);
    // A node can recognise a repeated compartment here, but learns nothing about the word.
    const shared = (a: string[][], b: string[][]): number => {
      const seen = new Set(a.filter(({ length }) => length >= 64).flat());
      return b
        .filter(({ length }) => length >= 64)
        .flat()
        .filter((key) => seen.has(key)).length;
    };
    expect(shared(asked, other)).toBeGreaterThan(0);
    expect(shared(asked, again)).toBe(shared(asked, other));
  });
});

it('a node that withholds the record log learns no keyword, even with the writer kit of a revoked smartwatch', async () => {
  const { network, maria } = await openClinic();
  const patient = maria.keys.id;
  const keys = network.person('watch');
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
  await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [NOVEMBER] });
  const watch = network.client(keys);
  await watch.records.upload({ patient, records: wearableReadings(3) });
  const { ixLane } = watch.vault.keyrings[0]!.kits[0]!;
  await maria.care.revokeDevice(keys.id);
  network.tampering = { isWithoutLog: true };
  const search = async (keywords: string, matching: 'device' | 'questions') => {
    const { client, seen } = observeClient(network, maria.keys, { matching });
    const { hits } = await client.records.search({ ...selectAllRecords(patient), keywords });
    const place = toHex(stateKeys.index(patient, keys.id, searchTag(keywordKey(ixLane, keywords), 0)));
    return { found: hits.length, isLearned: seen.some(({ question }) => question.includes(place)) };
  };
  expect(await search('hiv', 'device')).toEqual({ found: 0, isLearned: false });
  expect(await search('heart', 'device')).toEqual({ found: 1, isLearned: false });
  // Control: a program that explicitly chooses `questions` matching.
  expect(await search('hiv', 'questions')).toEqual({ found: 0, isLearned: true });
});

it.each(['device', 'questions'] as const)(
  'a search fails instead of returning nothing when the node uses rules that the client does not know (matching: %s)',
  async (matching) => {
    const { network, maria } = await openClinic();
    const known = network.headerFor(network.height, network.timeMs, network.state.root, []);
    const header = { ...known, version: (HEADER_VERSION + 1) as 2 };
    const certificate = encodeCertificate(network.certify(header, network.nodes));
    network.tampering.state = (answer) => ({ ...answer, header: encodeHeader(header), certificate });
    const client = network.client(maria.keys, { matching, vault: structuredClone(maria.vault) as never });
    const search = client.records.search({ ...selectAllRecords(maria.keys.id), keywords: 'heart' });
    expect(await failureCode(search)).toBe('rules-unknown');
  },
);
