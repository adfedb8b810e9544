import { equalBytes, toHex } from '#crypto';
import {
  buildDisplayContext,
  ClientError,
  isOwner,
  KEY_INFORMATION_QUERY,
  openKeyInformation,
  ownerResource,
  parseRecordResource,
  type OpenedRecord,
} from '#client/sdk';
import {
  at,
  buildKeyInformation,
  buildPatientBanner,
  sectionLines,
  type KeyInformationLine,
  type KeyInformationSectionId,
  type PatientBannerData,
  type Phrase,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { findHits } from './find-and-open.ts';
import { proofAtHeight, withGaps, type ProofView } from './proof.ts';
import { mapPerClient } from '../cache/per-client.ts';

/** Why a list may be silent although there is something: not shared with the reader, out of reach of her keys, it did not come, or it is on its way. */
export type MissingReason = 'unshared' | 'incomplete' | 'unread' | 'coming';

/** What every page of a record shows above it. */
export interface BannerView extends PatientBannerData {
  /** Why there may be more than it says. */
  gap: MissingReason | null;
  /** The recorded blood groups and antibodies, with the warning if they disagree. */
  bloodGroup?: Phrase[];
}

export interface KeyInformationSectionView {
  section: KeyInformationSectionId;
  /** `record`: id in hex; empty inside of a document. `isItem`: an entry or a quote, as opposed to a remark on the section. */
  lines: {
    kind: KeyInformationLine['kind'];
    text: Phrase;
    head?: Phrase | undefined;
    record: string;
    isItem: boolean;
    isNote?: boolean;
  }[];
  /** Why nothing stands here, when that does not mean that there is nothing. */
  gap: MissingReason | null;
  /** Set on a delegate's allergy, medication or problem list if the share may lack a current entry. */
  isPartial?: boolean;
}

/** The key information of a patient, whatever the date of its entries. */
export interface KeyInformationView {
  banner: BannerView;
  sections: KeyInformationSectionView[];
  /** Null when it could not be loaded. */
  proof: ProofView | null;
  /** Hex id of the newest note that a doctor wrote. */
  lastNote?: string | undefined;
}

/** The category that each list is drawn from. */
const LIST_SECTIONS: Partial<Record<KeyInformationSectionId, string>> = {
  allergies: 'allergy',
  drugs: 'medication',
  conditions: 'condition',
};

const owners = mapPerClient<Resource>();

/** Everything of a whole life that may hold today, opened. */
export async function keyInformationRecords(chart: ChartAccess): Promise<{
  records: readonly OpenedRecord[];
  proof: ProofView;
  isComplete: boolean;
  urls?: ReadonlyMap<string, Resource>;
}> {
  const { client, options } = chart;
  const found = await findHits(chart, KEY_INFORMATION_QUERY);
  const { records, missing, complete, urls } = await openKeyInformation(
    chartOf(chart).records,
    found,
    options,
  );
  const proof = withGaps(await proofAtHeight(client, found.height, options), missing);
  return { records, proof, isComplete: complete, ...(urls && { urls }) };
}

/** Who the patient is by her account: by her application, or by what was made of it in her record. */
export async function patientIdentity(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
): Promise<Resource | undefined> {
  const inRecord = records
    .map((record) => parseRecordResource(record))
    .find((resource) => resource !== undefined && isOwner(resource, chart.patient));
  return inRecord ?? (await identityFromAccount(chart));
}

/** As far as the reader may open it. */
export async function loadKeyInformation(chart: ChartAccess): Promise<KeyInformationView> {
  try {
    const { records, proof, isComplete, urls } = await keyInformationRecords(chart);
    const displayContext = buildDisplayContext(
      records,
      await patientIdentity(chart, records),
      urls && { urls },
    );
    // A share never reaches over a whole life: that it holds nothing does not say that there is nothing.
    const gap = chart.share === undefined ? null : 'unshared';
    const { banner, sections } = buildKeyInformationView(
      displayContext,
      records,
      isComplete ? gap : 'incomplete',
    );
    return {
      banner: chart.share?.withPatientName(banner) ?? banner,
      sections: await Promise.all(sections.map((view) => markPartialList(chart, view, isComplete))),
      proof,
      lastNote: lastNoteId(records),
    };
  } catch (error) {
    if (!(error instanceof ClientError) || chart.options.signal.aborted) throw error;
    // A page is worth more without it than not at all, as long as it says so.
    return await identityOnlyView(chart, 'unread');
  }
}

async function markPartialList(
  chart: ChartAccess,
  view: KeyInformationSectionView,
  isComplete: boolean,
): Promise<KeyInformationSectionView> {
  const [{ share }, category] = [chartOf(chart).records, LIST_SECTIONS[view.section]];
  if (share === undefined || category === undefined) return view;
  const gaps = await share.gapsFor({ categories: [category] }, chart.options);
  return { ...view, isPartial: !isComplete || gaps.length > 0 };
}

/** A note is plain text that was written here; uploaded files have a period, and imported ones an origin. */
function lastNoteId(records: readonly OpenedRecord[]): string | undefined {
  const notes = records.filter((record) => {
    const { hit, origin } = record;
    const resource = parseRecordResource(record);
    return (
      resource?.resourceType === 'DocumentReference' &&
      resource['status'] === 'current' &&
      resource['context'] === undefined &&
      at(resource, 'content', 'attachment', 'contentType') === 'text/plain' &&
      origin?.fullUrl === undefined &&
      !equalBytes(hit.writer, hit.patient)
    );
  });
  const timeOf = (record: OpenedRecord): number =>
    Date.parse(String(parseRecordResource(record)?.['date'])) || 0;
  const [newest] = notes.toSorted((a, b) => timeOf(b) - timeOf(a));
  return newest && toHex(newest.hit.recordId);
}

/** Who she is by her account, when nothing of her record has been read. */
export async function identityOnlyView(chart: ChartAccess, gap: MissingReason): Promise<KeyInformationView> {
  const displayContext = buildDisplayContext([], await patientIdentity(chart, []));
  const { banner, sections } = buildKeyInformationView(displayContext, [], gap);
  return { banner, sections, proof: null };
}

/** What was true once, while it is being read again: that there was nothing says nothing now. */
export const asStaleView = ({ banner, sections }: KeyInformationView): KeyInformationView => ({
  banner: { ...banner, gap: 'coming' },
  sections: sections.map((one) => (one.lines.some(({ isItem }) => isItem) ? one : { ...one, gap: 'coming' })),
  proof: null,
});

/** `gap`: why something may be missing. What is there is true; that there is nothing is not. */
export function buildKeyInformationView(
  displayContext: RecordContext,
  records: readonly OpenedRecord[],
  gap: MissingReason | null,
): Omit<KeyInformationView, 'proof'> & { held: ReadonlySet<Resource> } {
  const ids = new Map(records.map((record) => [parseRecordResource(record), toHex(record.hit.recordId)]));
  const banner = buildPatientBanner(displayContext);
  const keyInformation = buildKeyInformation(displayContext);
  const bloodGroup = keyInformation
    .filter(({ section }) => section === 'blood-group')
    .flatMap((group) => sectionLines(group).map(({ text }) => text));
  return {
    held: new Set(
      keyInformation.flatMap(({ items }) =>
        items.flatMap(({ entries }) => entries.map(({ resource }) => resource)),
      ),
    ),
    banner: { ...banner, gap, bloodGroup },
    sections: keyInformation.map((group) => {
      const lines = sectionLines(group).map(({ kind, text, head, resource, isNote }) => ({
        kind,
        ...(isNote && { isNote }),
        text,
        head,
        record: (resource && ids.get(resource)) ?? '',
        isItem: kind === 'entry' || kind === 'quote',
      }));
      // A gap takes the place of "none" and "no information"; counts are true either way.
      const isBlank = group.absence !== null && !lines.some(({ isItem }) => isItem);
      return { section: group.section, lines, gap: isBlank ? gap : null };
    }),
  };
}

/** Who she is, for whoever may open the application: the patient, and her institution's office. Undefined for others. */
async function identityFromAccount({ client, patient, options }: ChartAccess): Promise<Resource | undefined> {
  const known = owners(client).get(toHex(patient));
  if (known !== undefined) return known;
  try {
    const person = await client.people.find(patient, options);
    const profile = person === undefined ? undefined : await client.profiles.of(person, options);
    if (profile === undefined) return undefined;
    const owner = ownerResource(patient, profile);
    owners(client).set(toHex(patient), owner);
    return owner;
  } catch {
    // Sealed to others: then the record says who she is.
    return undefined;
  }
}
