/** Makes a share open exactly those Binary and Medication records to which its entries refer. */
import { equalBytes } from '#crypto';
import {
  isGloballyUnique,
  mayCollide,
  OWNER_TYPES,
  parseReference,
  partFinder,
  partIdsOf,
  partReferencesOf,
  PERIOD_ALL,
  userTypesOf,
  type Resource,
} from '#client/clinical';
import { isReplaced, oldestFirst, parseRecordResource } from '../../records/store/versions.ts';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import { chunks, uniqueBy } from '../../network/collections.ts';
import { distinct, LINKED_PART_KEYWORD, linkKeywords } from '../../records/store/placement.ts';
import { entryIdOf, originalOf } from '../../records/store/refiled.ts';
import { typeKeywords } from '../../records/store/version-keywords.ts';
import type { Hit } from '../../records/search/search.ts';
import type { RepairedShare, RepairRun } from './repair-run.ts';

/** How many parts of each type are in memory at a time. */
const OPENED_MAX = { Binary: 8, Medication: 512 } as const;
type PartType = keyof typeof OPENED_MAX;

interface Entry {
  /** Names a compartment of the share. */
  readonly hit: Hit;
  readonly resource: Resource;
}

/** The stored parts of one type. */
export class StoredParts {
  readonly #run: RepairRun;
  readonly #type: PartType;
  /** The parts that were opened so far, without their data, by hex id. */
  readonly #opened = new Map<string, Entry>();

  constructor(run: RepairRun, type: PartType) {
    this.#run = run;
    this.#type = type;
  }

  /** @param written the hex ids of new entries. While the share opens them all, no other entry is read. */
  async align(share: RepairedShare, written?: ReadonlySet<string>): Promise<void> {
    const run = this.#run;
    const parts = await run.find({ keywords: [`type:${this.#type}`] });
    if (parts.length === 0) return;
    const [inside, visible] = [await run.inside(share), await run.visible(share)];
    const movable = await this.#movable(parts);
    const referring = await run.find({ anyOf: typeKeywords(OWNER_TYPES[this.#type]) });
    const { shown = [], hidden = [] } = Object.groupBy(referring, (hit) =>
      visible.has(entryIdOf(hit)) ? 'shown' : 'hidden',
    );
    const isWhole = written === undefined || hidden.some((hit) => written.has(idOf(hit)));
    const exposed = movable.filter(
      (hit) => inside.has(idOf(hit)) && !share.withheld.has(idOf(hit)) && !run.isKeptOut(hit),
    );
    const mayTrim = isWhole && run.hasMarks && (await this.#mayHaveSurplus(share, exposed, hidden));
    const mayLack = movable.some((hit) => !visible.has(entryIdOf(hit)) && !run.isKeptOut(hit));
    const shared = uniqueBy(
      shown.flatMap((hit) => visible.get(entryIdOf(hit)) ?? []),
      idOf,
    );
    // A refiled document leaves its Binary behind, even a dated one.
    const entries = await this.#entriesOf(
      shared.filter(
        (hit) => mayTrim || (written ? written.has(idOf(hit)) : mayLack || hit.refiled !== undefined),
      ),
    );
    const needed = await this.#referredBy(entries, parts, visible);
    if (mayTrim) await run.mark(share, exposed.filter((hit) => !needed.has(entryIdOf(hit))).map(idOf), true);
    else if (written === undefined && run.hasMarks && exposed.length > 0 && hidden.some(isClinical))
      await run.mark(share, (await this.#misfiled(exposed, shared, parts, visible)).map(idOf), true);
    // A running study gets only the parts of a new entry.
    const owed = share.isFrozen
      ? await this.#referredBy(
          entries.filter(({ hit }) => written?.has(idOf(hit))),
          parts,
          visible,
        )
      : needed;
    const lacking = parts.filter(
      (hit) => owed.has(entryIdOf(hit)) && !visible.has(entryIdOf(hit)) && !run.isKeptOut(hit),
    );
    await run.mark(
      share,
      lacking.map(idOf).filter((id) => inside.has(id)),
      false,
    );
    const lifted = await run.visible(share);
    await this.#refile(
      lacking.filter((hit) => !hit.refiled && !lifted.has(idOf(hit))),
      owed,
      share,
    );
  }

  /** Lets a drug that was left over from an erasure back into shares, once a shared entry needs its name. */
  async liftLeftovers(): Promise<void> {
    const run = this.#run;
    const parts = await run.find({ keywords: [`type:${this.#type}`] });
    const leftovers = parts.filter((hit) => run.isKeptOutSilently(hit));
    if (leftovers.length === 0) return;
    const users = await run.find({ anyOf: typeKeywords(userTypesOf(this.#type)) });
    const entries = await this.#entriesOf(users.filter((hit) => !run.isKeptOut(hit) && !isReplaced(hit)));
    const needed = await this.#referredBy(entries, parts, new Map());
    await run.lift(leftovers.filter((hit) => needed.has(entryIdOf(hit))));
  }

  async #entriesOf(hits: readonly Hit[]): Promise<Entry[]> {
    return (await this.#run.open(hits)).flatMap((record) => {
      const resource = parseRecordResource(record);
      return resource && partReferencesOf(resource).length > 0 ? { hit: record.hit, resource } : [];
    });
  }

  /** Releases up to 0.6.0 also file a part with the entries of other sources that use the same id. */
  async #misfiled(
    exposed: readonly Hit[],
    shared: readonly Hit[],
    parts: readonly Hit[],
    visible: ReadonlyMap<string, Hit>,
  ): Promise<Hit[]> {
    const entries = await this.#entriesOf(shared);
    const unsure = entries.filter(({ resource }) => partIdsOf(resource).some(mayCollide));
    if (unsure.length === 0) return [];
    const anyOf = distinct(unsure.flatMap(({ resource }) => linkKeywords(resource)));
    const linked = new Set((await this.#run.find({ keywords: [LINKED_PART_KEYWORD], anyOf })).map(entryIdOf));
    const suspects = exposed.filter((hit) => linked.has(entryIdOf(hit)));
    const needed = await this.#referredBy(suspects.length > 0 ? entries : [], parts, visible);
    return suspects.filter((hit) => !needed.has(entryIdOf(hit)));
  }

  /** The parts whose place no writer chose: the undated ones, and those that were filed with their entries. */
  async #movable(parts: readonly Hit[]): Promise<Hit[]> {
    const linked = new Set((await this.#run.find({ keywords: [LINKED_PART_KEYWORD] })).map(idOf));
    return parts.filter((hit) => isUndated(hit) || linked.has(idOf(hit)));
  }

  /** A share of everything keeps the parts to which nothing refers. */
  async #mayHaveSurplus(
    share: RepairedShare,
    exposed: readonly Hit[],
    hidden: readonly Hit[],
  ): Promise<boolean> {
    if (exposed.length === 0) return false;
    const run = this.#run;
    const inside = await run.inside(share);
    // A dated part is with its entries, so it can be surplus only if one of them is withheld.
    if (hidden.some((hit) => inside.has(idOf(hit)))) return true;
    if (!exposed.some(isUndated)) return false;
    if (await run.isLimited(share)) return true;
    // Nearly every share leaves out messages or the patient's details, and few of those have a file.
    const outside = hidden.filter(
      ({ compartment }) => !['administrative', 'emergency'].includes(compartment.category),
    );
    if (outside.some(isClinical)) return true;
    return (await run.open(outside)).some(
      (record) => partReferencesOf(parseRecordResource(record) ?? {}).length > 0,
    );
  }

  /** For the hex id of each part that these entries need, the newest such entry. */
  async #referredBy(
    entries: readonly Entry[],
    parts: readonly Hit[],
    visible: ReadonlyMap<string, Hit>,
  ): Promise<Map<string, Hit>> {
    if (entries.length === 0) return new Map();
    const stored = parts.filter((hit) => !hit.refiled && !isReplaced(hit));
    const needed = new Map<string, Hit>();
    if (this.#type === 'Medication') await this.#open(stored);
    else {
      // A Binary can be large, and usually follows its document. One that is dated and shared with it need not be read.
      const open: Entry[] = [];
      const movable = new Set(await this.#movable(stored));
      for (const entry of entries) {
        const next = stored.find((hit) => follows(hit, entry));
        const isPair =
          next &&
          !movable.has(next) &&
          visible.has(idOf(next)) &&
          partReferencesOf(entry.resource).length === 1;
        if (!isPair) open.push(entry);
      }
      await this.#openBinariesOf(open, stored);
    }
    const partsOf = this.#finder();
    const ids = new Map([...this.#opened].map(([id, { resource }]) => [resource, id]));
    for (const { hit, resource } of entries.toSorted((a, b) =>
      a.hit.compartment.period.localeCompare(b.hit.compartment.period),
    ))
      for (const part of partsOf(resource).parts) needed.set(ids.get(part) ?? '', hit);
    return needed;
  }

  async #openBinariesOf(entries: readonly Entry[], stored: readonly Hit[]): Promise<void> {
    if (entries.length === 0) return;
    const anyOf = distinct(entries.flatMap(({ resource }) => linkKeywords(resource)));
    const linked = new Set((await this.#run.find({ keywords: [LINKED_PART_KEYWORD], anyOf })).map(entryIdOf));
    const references = entries
      .flatMap(({ resource }) => partReferencesOf(resource))
      .filter((one) => parseReference(one).type !== 'Medication');
    const isLikely = (hit: Hit): boolean =>
      linked.has(idOf(hit)) ||
      references.includes(`Binary/${idOf(hit)}`) ||
      entries.some((entry) => follows(hit, entry));
    await this.#open(stored.filter(isLikely));
    const partsOf = this.#finder();
    // An id such as `Binary/1` can come from several sources, so all must be compared.
    if (
      !references.every(isGloballyUnique) ||
      entries.some(({ resource }) => partsOf(resource).missing.length > 0)
    )
      await this.#open(stored.filter(isUndated));
  }

  async #open(hits: readonly Hit[]): Promise<void> {
    const isCached = this.#type === 'Medication';
    for (const some of chunks(
      hits.filter((hit) => !this.#opened.has(idOf(hit))),
      OPENED_MAX[this.#type],
    ))
      for (const record of await this.#run.open(some, { isCached })) {
        const [{ hit }, resource] = [record, parseRecordResource(record)];
        // The record id stands in for the data, so that Binaries that differ only in their data stay distinct.
        if (resource)
          this.#opened.set(idOf(hit), {
            hit,
            resource: isCached ? resource : { ...resource, data: idOf(hit) },
          });
      }
  }

  #finder(): ReturnType<typeof partFinder> {
    const parts = [...this.#opened.values()].toSorted((a, b) => oldestFirst(a.hit, b.hit));
    // The FHIR server names a resource by its record id.
    const urls = new Map(parts.map(({ hit, resource }) => [`${this.#type}/${idOf(hit)}`, resource]));
    return partFinder([...urls.values()], urls);
  }

  async #refile(
    hits: readonly Hit[],
    entries: ReadonlyMap<string, Hit>,
    share: RepairedShare,
  ): Promise<void> {
    for (const some of chunks(hits, OPENED_MAX[this.#type])) {
      const records = await this.#run.open(some, { isCached: this.#type === 'Medication' });
      const refilings = records.flatMap((record) => {
        const [resource, place] = [parseRecordResource(record), entries.get(idOf(record.hit))?.compartment];
        if (resource === undefined || place === undefined) return [];
        const placement = { categories: [place.category], months: [place.period] };
        return { record, placement, keywords: [LINKED_PART_KEYWORD, ...linkKeywords(resource)] };
      });
      await this.#run.refile(refilings, share);
    }
  }
}

const isClinical = ({ compartment }: Hit): boolean =>
  !['administrative', 'emergency', 'other', 'demographics'].includes(compartment.category);

/** A hit names `all` whenever that is one of its record's months. */
const isUndated = ({ compartment }: Hit): boolean => compartment.period === PERIOD_ALL;

/** Whether an entry's writer stored a part directly after it. */
function follows(part: Hit, entry: Entry): boolean {
  const { writer, sequence } = originalOf(entry.hit);
  return part.sequence === sequence + 1 && equalBytes(part.writer, writer);
}
