import { equalBytes, toHex } from '#crypto';
import type { OpenedRecord } from '#client/sdk';
import { ClientError, isOwner } from '#client/sdk';
import { bannerOf, HOLDING_CATEGORIES, HOLDING_KEYWORDS, holdingPhrases, holdingsOf } from '#client/clinical';
import type { Banner, HoldingSection, Phrase, RecordContext, Resource } from '#client/clinical';
import type { Self } from './chart-access.ts';
import { openedOf, recordsOf } from './find-and-open.ts';
import { ownerByAccount } from './account-identity.ts';
import type { ProofView } from './proof.ts';
import { groundOf, resourceIn } from './resource-view.ts';

/** Why a list may be silent although there is something: not shared with the reader, out of reach of her keys, it did not come, or it is on its way. */
export type Gap = 'unshared' | 'incomplete' | 'unread' | 'coming';

/** What every page of a record shows above it. */
export interface BannerView extends Banner {
  /** Why there may be more than it says. */
  gap: Gap | null;
}

export interface HoldingView {
  section: HoldingSection;
  /** `record`: id in hex; empty inside of a document. `isItem`: no word about the whole section. */
  lines: { text: Phrase; record: string; isItem: boolean }[];
  /** Why nothing stands here, when that does not mean that there is nothing. */
  gap: Gap | null;
}

/** The key information of a patient, whatever the date of its entries. */
export interface HoldsView {
  banner: BannerView;
  sections: HoldingView[];
  /** Null when it could not be loaded. */
  proof: ProofView | null;
}

/** Everything of a whole life that may hold today, opened. */
export async function holdingRecords(self: Self) {
  return await recordsOf(self, { categories: HOLDING_CATEGORIES, anyOf: HOLDING_KEYWORDS, isByPeople: true });
}

/** Who the patient is by her account: by her application, or by what was made of it in her record. */
export async function ownerOf(self: Self, records: readonly OpenedRecord[]): Promise<Resource | undefined> {
  const inRecord = records
    .map((record) => resourceIn(record))
    .find((resource) => resource !== undefined && isOwner(resource, self.patient));
  return inRecord ?? (await ownerByAccount(self));
}

/** What one record is read with: everything of this patient that was opened in this sign-in. */
export async function groundFor(self: Self, records: readonly OpenedRecord[]): Promise<RecordContext> {
  const { patient } = self;
  const byId = new Map([...openedOf(self)].filter(([, { hit }]) => equalBytes(hit.patient, patient)));
  for (const record of records) byId.set(toHex(record.hit.recordId), record);
  const all = [...byId.values()];
  return groundOf(all, await ownerOf(self, all));
}

/** As far as the reader may open it. */
export async function holdsFor(self: Self): Promise<HoldsView> {
  try {
    const { records, proof, isComplete } = await holdingRecords(self);
    const ground = groundOf(records, await ownerOf(self, records));
    // A share never reaches over a whole life: that it holds nothing does not say that there is nothing.
    const gap = self.share === undefined ? null : 'unshared';
    const { banner, sections } = holdsIn(ground, records, isComplete ? gap : 'incomplete');
    return { banner: self.share?.named(banner) ?? banner, sections, proof };
  } catch (error) {
    if (!(error instanceof ClientError) || self.options.signal.aborted) throw error;
    // A page is worth more without it than not at all, as long as it says so.
    const ground = groundOf([], await ownerOf(self, []));
    const { banner, sections } = holdsIn(ground, [], 'unread');
    return { banner, sections, proof: null };
  }
}

/** Who she is by her account, before anything of her record has been read. */
export async function whoFor(self: Self): Promise<HoldsView> {
  const { banner, sections } = holdsIn(groundOf([], await ownerOf(self, [])), [], 'coming');
  return { banner, sections, proof: null };
}

/** What was true once, while it is being read again: that there was nothing says nothing now. */
export const stillRead = ({ banner, sections }: HoldsView): HoldsView => ({
  banner: { ...banner, gap: 'coming' },
  sections: sections.map((one) => (one.lines.some(({ isItem }) => isItem) ? one : { ...one, gap: 'coming' })),
  proof: null,
});

/** `gap`: why something may be missing. What is there is true; that there is nothing is not. */
export function holdsIn(
  ground: RecordContext,
  records: readonly OpenedRecord[],
  gap: Gap | null,
): Omit<HoldsView, 'proof'> & { held: ReadonlySet<Resource> } {
  const ids = new Map(records.map((record) => [resourceIn(record), toHex(record.hit.recordId)]));
  const banner = bannerOf(ground);
  const holdings = holdingsOf(ground);
  return {
    held: new Set(holdings.flatMap(({ items }) => items.map(({ resource }) => resource))),
    banner: { ...banner, gap },
    sections: holdings.map((holding) => ({
      section: holding.section,
      lines: holdingPhrases(holding).map((text, i) => ({
        text,
        record: ids.get(holding.items[i]?.resource) ?? '',
        isItem: i < holding.items.length,
      })),
      gap: holding.items.length > 0 ? null : gap,
    })),
  };
}
