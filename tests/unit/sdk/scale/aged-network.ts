import {
  compareBytes,
  deriveCompartment,
  keywordKey,
  linkOf,
  recordIdOf,
  searchTag,
  sha256,
  SHORT_TAG_BYTES,
  toHex,
  uint32,
  writerKit,
} from '#crypto';
import { ANCHOR_RECORDS_MAX, readNextSequence, stateKeys, storedHashOf } from '#consensus/ledger';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { categoryOf, clinicalMonthOf, keywordsOf } from '#client/clinical';
import { TAG_PADDING } from '../../../../client/sdk/records/store/tag-padding.ts';
import { CHECKED_KEYWORD } from '../../../../client/sdk/records/marks/marks.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../../clinical/synthea.ts';
import { openClinic, registerAndApprove, wearableReadings } from '../support/clinic.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { signReceipts } from '../support/fake-responses.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { createTeam, ERNA } from '../support/region.ts';
import { growAudit, growList } from './long-lists.ts';

export const AGED_BLOCK_COUNT = 50_000;
export const AGED_KEY_COUNT = 1_000_000;
export const AGED_RECORD_COUNT = 20_000;
/**
 * With `AGE=full`, every record is really sealed, and the jobs that scan all records or the whole disk run at
 * full size. That takes minutes.
 */
export const IS_FULL = process.env['AGE'] === 'full';
const SIGNED_BLOCKS = 2_000;
const NO_WORDS = Array.from({ length: TAG_PADDING - 1 }, (_, i) =>
  new Uint8Array(SHORT_TAG_BYTES).with(-1, i),
);
const DAY_MS = 86_400_000;
const READINGS_A_MONTH = 200;

/**
 * The clinic and further people: Olga has a long chart, Dora is in charge of her, and Rita is a researcher.
 */
export async function openAgedClinic() {
  const clinic = await openClinic();
  const { network } = clinic;
  await registerAndApprove(network, 'ada', 'auditor');
  const olga = await registerAndApprove(network, 'olga', 'patient');
  const dora = await registerAndApprove(network, 'dora', 'doctor');
  const rita = await registerAndApprove(network, 'rita', 'researcher', 1);
  await clinic.administrators[0]!.care.assign(olga.keys.id, dora.keys.id);
  await olga.care.acceptAssignment(dora.keys.id);
  return { ...clinic, olga, dora, rita };
}
export type AgedClinic = Awaited<ReturnType<typeof openAgedClinic>>;

/**
 * Writes Olga's records: years of readings, and a year later a chart and further readings. Returns the newest
 * record's id.
 */
export async function writeLifetimeRecords({ network, olga }: AgedClinic): Promise<Uint8Array> {
  const patient = olga.keys.id;
  const chart = readBundleEntries(SYNTHEA_BUNDLES[0].url).map(({ bytes, resource }): UploadRecord => {
    const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
    return { resource: bytes, category, month, keywords: keywordsOf(resource, { category, month }) };
  });
  const yearLater = network.timeMs + 365 * DAY_MS;
  const recent = [...chart, ...wearableReadings(20, yearLater - DAY_MS)];
  await olga.records.upload({ patient, records: recent.splice(-1) });
  for (
    let left = AGED_RECORD_COUNT - 1 - recent.length, month = 0;
    left > 0;
    left -= READINGS_A_MONTH, month += 1
  ) {
    const [count, startMs] = [Math.min(left, READINGS_A_MONTH), Date.UTC(1990, month)];
    if (IS_FULL)
      await olga.records.upload({
        patient,
        records: wearableReadings(count, startMs, month)
          .slice(0, count)
          .map((one) => ({ ...one, keywords: [] })),
      });
    else await anchorOnly(network, olga, new Date(startMs).toISOString().slice(0, 7), count);
  }
  network.timeMs = yearLater;
  return (await network.client(olga.keys).records.upload({ patient, records: recent })).at(-1)!.recordId;
}

/**
 * Anchors records that are listed like real ones but have no blocks, because sealing takes far longer. They
 * cannot be opened.
 */
async function anchorOnly(
  network: FakeNetwork,
  writer: PhrClient,
  period: string,
  count: number,
): Promise<void> {
  const { backend, chainId } = network;
  const patient = writer.keys.id;
  const category = 'vital-signs';
  const { seed, generation } = writer.vault.keyrings[0]!.seeds.find((one) => one.category === category)!;
  const compartment = deriveCompartment(backend, seed, { category, generation, period });
  const { ixLane } = writerKit(backend, compartment, patient, generation);
  const [listed, checked] = [keywordKey(ixLane, '*'), keywordKey(ixLane, CHECKED_KEYWORD)];
  for (let first = 0; first < count; first += ANCHOR_RECORDS_MAX) {
    const next = readNextSequence((key) => network.state.get(key), patient, patient);
    const records = Array.from({ length: Math.min(ANCHOR_RECORDS_MAX, count - first) }, (_, i) => {
      const nonce = sha256(uint32(next + i));
      // Without this tag in each anchor, the first share would try to open all of its records.
      const own = i === 0 ? [searchTag(checked, first / ANCHOR_RECORDS_MAX)] : [];
      const tags = [...NO_WORDS.slice(own.length), ...own, searchTag(listed, first + i)].toSorted(
        compareBytes,
      );
      return { nonce, header: linkOf('dag-cbor', nonce), sequence: next + i, previous: null, tags };
    });
    const stored = records.map(({ nonce, header }) => ({
      recordId: recordIdOf(patient, patient, nonce),
      header,
    }));
    const receipts = signReceipts(
      backend,
      storedHashOf(chainId, patient, stored),
      network.members().slice(0, 2),
    );
    await writer.submit('record.anchor', { patient, records, receipts, kitSerial: 0 });
  }
}

/**
 * Adds empty blocks up to a height. Signing is the slowest step, so only the newest have valid certificates.
 */
export function idleUntil(network: FakeNetwork, height: number): void {
  const certify = network.certify.bind(network);
  network.certify = (header, ...rest) =>
    IS_FULL || header.height > height - SIGNED_BLOCKS
      ? certify(header, ...rest)
      : {
          height: header.height,
          round: 0,
          blockHash: new Uint8Array(32),
          scheme: 1,
          bitmap: Uint8Array.of(1),
          signatures: [new Uint8Array(64)],
        };
  while (network.height < height) network.commit([]);
  network.certify = certify;
}

/** Writes filler keys directly into the state, evenly spread and in order, which is fastest. */
export function addKeys(network: FakeNetwork, count: number): void {
  const value = uint32(count);
  for (let first = 0; first < count; first += 10_000) {
    const some = Array.from({ length: Math.min(10_000, count - first) }, (_, i): [Uint8Array, Uint8Array] => {
      const key = new Uint8Array(32);
      key.set(uint32(Math.floor(((first + i) * 2 ** 32) / count)));
      return [key, value];
    });
    network.state = network.state.with(some);
  }
  network.commit([]);
}

/**
 * Adds grants to Bob and Rita, and fills every list that grows over the years to LONG_LIST_LENGTH. Returns
 * Bob's live grant.
 */
export async function fillLists({ network, olga, bob, dora, rita }: AgedClinic): Promise<string> {
  const patient = olga.keys.id;
  const month = new Date(network.timeMs - DAY_MS).toISOString().slice(0, 7);
  const terms = {
    patient,
    categories: ['vital-signs'],
    months: [month],
    expiresAtMs: network.timeMs + 30 * DAY_MS,
  };
  await olga.sharing.grant({ ...terms, delegate: rita.keys.id, purpose: 'HRESCH' });
  const { grant } = await olga.sharing.grant({ ...terms, delegate: bob.keys.id, purpose: 'TREAT' });
  await olga.emergencies.optIn({ patient });
  await bob.submit('assignment.request', { patient, doctor: bob.keys.id });
  await bob.submit('grant.request', { patient, to: patient, message: null });
  const textCommitment = sha256(new Uint8Array(1));
  await bob.submit('emergency.request', {
    patient,
    reason: 'ETREAT',
    text: null,
    textCommitment,
    lifetimeMs: 3_600_000,
  });
  await dora.records.report(patient, [], 'search');
  const [home, other] = [network.nodes[0]!.id, network.nodes[1]!.id];
  growList(network, 'requests-to', patient, stateKeys.request);
  growList(network, 'requests-from', bob.keys.id, stateKeys.request);
  growList(network, 'assignment-requests-at', home, stateKeys.assignmentRequest);
  growList(network, 'emergencies-at', other, stateKeys.emergency);
  growAudit(network, patient);
  return toHex(grant);
}

/** A ward of Walter and Nina, Olga's card, and Erna, who was enrolled with the ward. Returns the placeholders for them. */
export async function addCareTeam({ network, olga }: AgedClinic): Promise<Record<string, string>> {
  await createNetworkKey(network);
  const walter = await registerAndApprove(network, 'walter', 'doctor');
  const nina = await registerAndApprove(network, 'nina', 'staff');
  const team = await createTeam(network, 'Ward 4', 0, [walter, nina]);
  const erna = await nina.cards.enrol({ profile: ERNA, team, emergency: true });
  const { card } = await network.client(olga.keys).cards.issue(olga.keys.id);
  return { $team: toHex(team), $erna: toHex(erna.patient), $card: card };
}
