import { describe, expect, it } from 'vitest';
import { derivePersonKeys, keywordKey, laneIndexKey, searchTag, SHORT_TAG_BYTES, toHex } from '#crypto';
import { readRunningGrant, readWriters, stateKeys } from '#consensus/ledger';
import { deviceAnswer, type PhrClient, type UploadRecord } from '#client/sdk';
import { NOVEMBER, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';
import { ClinicDays, DIABETES, HIV, recordAbout } from './clinic-day.ts';
import {
  chanceBound,
  extractFeatures,
  guessAccuracy,
  observeClient,
  runTrials,
  type ObservedRequest,
} from './distinguisher.ts';
import { anchoredSince, snapshotKeys } from '../support/key-snapshots.ts';

/** A few trials, for the test suite. `tests/bench/client/search-distinguisher.ts` runs a thousand. */
const TRIALS = 24;
/** The number of trials for the controls, whose secrets are nearly always guessed correctly. */
const FEW = 12;
const WORDS = [HIV, DIABETES, 'snomed:35489007', 'pregnancy'];
/** The number of tag positions that an attacker with a keyword's key tries in a lane. */
const PLACES = 32;
const DAY_MS = 24 * 3_600_000;

describe('a node that sees every request of a clinic’s day', () => {
  it('the node cannot tell which diagnosis was searched for, unless the client opens the hits or the node does the matching', async () => {
    const days = await ClinicDays.open();
    const guessed = async (trials: number, options = {}): Promise<number> =>
      guessAccuracy(await runTrials(trials, (secret) => days.searching(secret ? HIV : DIABETES, options)));
    expect(await guessed(TRIALS)).toBeLessThan(chanceBound(TRIALS));
    // The controls are the documented leaks: opening reveals records, and remote matching makes a search
    // recognisable.
    expect(await guessed(FEW, { opens: true })).toBeGreaterThan(chanceBound(FEW));
    expect(await guessed(FEW, { matching: 'questions' })).toBeGreaterThan(chanceBound(FEW));
  });
});

/** Maps the tags and state keys of some lanes to their words, as an attacker with those lanes' keys can. */
type Dictionary = ReadonlyMap<string, string>;

function dictionaryOf(
  { maria }: Clinic,
  lanes: readonly { readonly writer: Uint8Array; readonly key: Uint8Array }[],
): Dictionary {
  const names = new Map<string, string>();
  for (const { writer, key } of lanes)
    for (const word of WORDS) {
      const wordKey = keywordKey(key, word);
      for (let n = 0; n < PLACES; n++) {
        const tag = searchTag(wordKey, n);
        for (const shown of [
          tag,
          tag.subarray(0, SHORT_TAG_BYTES),
          stateKeys.index(maria.keys.id, writer, tag),
        ])
          names.set(toHex(shown), word);
      }
    }
  return names;
}

const wordsIn = (dictionary: Dictionary, text: string): string[] => [
  ...new Set((text.match(/[0-9a-f]{16,}/g) ?? []).flatMap((name) => dictionary.get(name) ?? [])),
];

/** A compartment's index key gives the tags of every writer's lane in it. */
const withKeysOf = (clinic: Clinic, compartments: readonly { readonly ix: Uint8Array }[]): Dictionary =>
  dictionaryOf(
    clinic,
    readWriters((key) => clinic.network.state.get(key), clinic.maria.keys.id).flatMap((writer) =>
      compartments.map(({ ix }) => ({ writer, key: laneIndexKey(ix, writer) })),
    ),
  );

/** The dictionary that Alice can build while she is in charge. */
async function ofDoctor(clinic: Clinic): Promise<Dictionary> {
  await clinic.alice.care.fetchKeys(clinic.maria.keys.id);
  const held = snapshotKeys(clinic.alice, [NOVEMBER]);
  return withKeysOf(
    clinic,
    held.filter(({ name }) => name.category === 'condition'),
  );
}

/** The dictionary that Bob can build with a one-day grant. */
async function ofDelegate(clinic: Clinic): Promise<Dictionary> {
  const { network, maria, bob } = clinic;
  const { grant } = await maria.sharing.grant({
    patient: maria.keys.id,
    delegate: bob.keys.id,
    categories: ['condition'],
    months: [NOVEMBER],
    expiresAtMs: network.timeMs + DAY_MS,
    purpose: 'TREAT',
  });
  const { terms } = await bob.sharing.open(grant);
  return withKeysOf(
    clinic,
    terms.compartments.map(({ compartment }) => compartment),
  );
}

/** The dictionary that Maria's watch can build. */
async function ofWatch(clinic: Clinic): Promise<{ watch: PhrClient; dictionary: Dictionary }> {
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  const keys = derivePersonKeys(network.backend, new Uint8Array(32).fill(99));
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
  await maria.care.enrolDevice({ ...answer, categories: ['condition'], months: [NOVEMBER] });
  const watch = network.client(keys);
  await watch.records.upload({ patient, records: [recordAbout(HIV)] });
  const kits = watch.vault.keyrings.flatMap((keyring) => keyring.kits);
  const lanes = kits.map(({ ixLane }) => ({ writer: keys.id, key: ixLane }));
  return { watch, dictionary: dictionaryOf(clinic, lanes) };
}

/** Writes a record and returns its tags, which every node sees. */
async function tagsOf({ network, maria }: Clinic, writer: PhrClient, record: UploadRecord): Promise<string> {
  const height = network.height;
  await writer.records.upload({ patient: maria.keys.id, records: [record] });
  return anchoredSince(network, height)
    .flatMap((one) => one.record.tags.map(toHex))
    .join();
}

describe('the subject of a new record', () => {
  const NOTHING: Dictionary = new Map();

  /** Maria writes one of two records that differ in word, category and month. */
  const guessed = async (
    clinic: Clinic,
    trials: number,
    { dictionary = NOTHING, length = 200 } = {},
  ): Promise<number> =>
    guessAccuracy(
      await runTrials(trials, async (secret) => {
        const { client, seen } = observeClient(clinic.network, clinic.maria.keys);
        const record = secret ? recordAbout(HIV) : recordAbout(DIABETES, 'medication', '2026-10', length);
        const tags = await tagsOf(clinic, client, record);
        return [...extractFeatures(seen), `reads ${wordsIn(dictionary, tags).join()}`];
      }),
    );

  it('the node that stores a record cannot learn its subject, although it sees the approximate size', async () => {
    const clinic = await openClinic();
    expect(await guessed(clinic, TRIALS, { length: 260 })).toBeLessThan(chanceBound(TRIALS));
    expect(await guessed(clinic, FEW, { length: 20_000 })).toBeGreaterThan(chanceBound(FEW));
  });

  it.each([
    {
      who: 'a doctor whose assignment the hospital ended',
      having: ofDoctor,
      end: ({ administrators, maria, alice }: Clinic) =>
        administrators[0]?.care.endAssignment(maria.keys.id, alice.keys.id),
    },
    {
      who: 'a delegate whose grant ran out',
      having: ofDelegate,
      end: ({ network }: Clinic) => void (network.timeMs += 2 * DAY_MS),
    },
  ])(
    'a node colluding with $who cannot learn a new record’s subject, although it could while the access lasted',
    async (accomplice) => {
      const clinic = await openClinic();
      const records = [recordAbout(HIV), recordAbout(DIABETES, 'medication', '2026-10')];
      await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records });
      const dictionary = await accomplice.having(clinic);
      expect(await guessed(clinic, FEW, { dictionary })).toBeGreaterThan(chanceBound(FEW));
      await accomplice.end(clinic);
      expect(await guessed(clinic, TRIALS, { dictionary })).toBeLessThan(chanceBound(TRIALS));
    },
  );

  it('a node colluding with a smartwatch recognises only the keywords that the watch wrote itself', async () => {
    const clinic = await openClinic();
    const { watch, dictionary } = await ofWatch(clinic);
    expect(wordsIn(dictionary, await tagsOf(clinic, clinic.maria, recordAbout(HIV)))).toEqual([]);
    expect(wordsIn(dictionary, await tagsOf(clinic, watch, recordAbout(HIV)))).toEqual([HIV]);
  });
});

describe('a search', () => {
  /** All requests that a node receives when Maria searches for one word. */
  const search = async ({ network, maria }: Clinic, matching: 'device' | 'questions'): Promise<string> => {
    const { client, seen } = observeClient(network, maria.keys, { matching });
    const where = { patient: maria.keys.id, categories: ['condition'], months: [NOVEMBER] };
    expect((await client.records.search({ ...where, keywords: HIV })).hits.length).toBeGreaterThan(0);
    return seen.map(({ question }: ObservedRequest) => question).join('\n');
  };

  it('hides its keyword from a node that has a doctor’s, delegate’s or smartwatch’s keys, unless the node does the matching', async () => {
    const clinic = await openClinic();
    await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: [recordAbout(HIV)] });
    const { dictionary } = await ofWatch(clinic);
    const accomplices = [await ofDoctor(clinic), await ofDelegate(clinic), dictionary];
    const [compared, asked] = [await search(clinic, 'device'), await search(clinic, 'questions')];
    for (const accomplice of accomplices) {
      expect(wordsIn(accomplice, compared)).toEqual([]);
      expect(wordsIn(accomplice, asked)).toEqual([HIV]);
    }
  });

  it.each([
    { matching: 'device', count: 0 },
    // Both later records are in the month and category that were searched.
    { matching: 'questions', count: 2 },
  ] as const)(
    'a search with $matching matching lets the node recognise $count of two records written later',
    async ({ matching, count }) => {
      const clinic = await openClinic();
      const { network, maria } = clinic;
      const patient = maria.keys.id;
      await maria.records.upload({ patient, records: [recordAbout(HIV)] });
      const asked = await search(clinic, matching);
      const height = network.height;
      await maria.records.upload({ patient, records: [recordAbout(HIV), recordAbout(DIABETES)] });
      const known = anchoredSince(network, height).filter(({ writer, record }) =>
        record.tags.some((tag) => asked.includes(toHex(stateKeys.index(patient, writer, tag)))),
      );
      expect(known).toHaveLength(count);
    },
  );

  it('a node-side search reveals its size, but not its category or month', async () => {
    const { network } = await openClinic();
    const guessed = async (trials: number, categories: string[], months?: string[]): Promise<number> =>
      guessAccuracy(
        await runTrials(trials, async (secret, trial) => {
          // Use a new patient each time, so that her queries have not been seen before, and vary the order of
          // her writes.
          const { keys, records } = await registerAndApprove(network, `patient ${network.height}`, 'patient');
          const patient = keys.id;
          const written = [recordAbout(HIV), recordAbout(HIV, 'medication', '2026-10')];
          await records.upload({ patient, records: trial & 2 ? written : written.toReversed() });
          const { client, seen } = observeClient(network, keys, { matching: 'questions' });
          const where = {
            categories: secret ? ['condition'] : categories,
            ...(months === undefined ? {} : { months: secret ? [NOVEMBER] : months }),
          };
          await client.records.search({ patient, ...where, keywords: HIV });
          return extractFeatures(seen);
        }),
      );
    expect(await guessed(TRIALS, ['medication'], ['2026-10'])).toBeLessThan(chanceBound(TRIALS));
    // For a search of all months, the node's index first reveals which compartments are in use. After that,
    // the requests look like those of any other search.
    expect(await guessed(TRIALS, ['medication'])).toBeLessThan(chanceBound(TRIALS));
    const years = Array.from({ length: 100 }, (_, i) => `${2026 - i}`);
    expect(await guessed(FEW, ['condition'], [NOVEMBER, ...years])).toBeGreaterThan(chanceBound(FEW));
  });
});

describe('the condition of a running share', () => {
  /** Alice shares one of two conditions, and later Maria's client extends the share to a new generation. */
  const guessed = async (
    trials: number,
    other: { categories: string[]; months: string[] },
  ): Promise<number> => {
    const { network, alice, bob, administrators } = await openClinic();
    return guessAccuracy(
      await runTrials(trials, async (secret) => {
        const { keys, care, records } = await registerAndApprove(
          network,
          `patient ${network.height}`,
          'patient',
        );
        const patient = keys.id;
        await administrators[0]!.care.assign(patient, alice.keys.id);
        await care.acceptAssignment(alice.keys.id);
        await records.upload({
          patient,
          records: [recordAbout(HIV), recordAbout(DIABETES, 'medication', '2026-10')],
        });
        const seen: ObservedRequest[] = [];
        const { grant } = await observeClient(network, alice.keys, {}, seen).client.sharing.grant({
          patient,
          delegate: bob.keys.id,
          ...(secret ? { categories: ['condition'], months: [NOVEMBER] } : other),
          purpose: secret ? 'TREAT' : 'HRESCH',
          includeNew: true,
          expiresAtMs: network.timeMs + 60 * DAY_MS,
        });
        const writer = observeClient(network, keys, {}, seen).client;
        await writer.care.startGeneration(patient);
        // This record is covered by one of the two conditions only.
        await writer.records.upload({ patient, records: [recordAbout(HIV)] });
        expect(readRunningGrant((key) => network.state.get(key), grant)?.extensions.length).toBeGreaterThan(
          0,
        );
        return extractFeatures(seen);
      }),
    );
  };

  it('a node that sees a share created, extended and written to learns only the padded size of its condition', async () => {
    expect(await guessed(TRIALS, { categories: ['medication'], months: ['2026-10'] })).toBeLessThan(
      chanceBound(TRIALS),
    );
    const wide = {
      categories: ['medication', 'laboratory', 'vital-signs'],
      months: ['2026-08', '2026-09', '2026-10'],
    };
    expect(await guessed(FEW, wide)).toBeGreaterThan(chanceBound(FEW));
  });
});
