/** Derives ids from content, so that a repeated request creates no duplicates. */
import { sha256, toHex, utf8 } from '#crypto';
import { canonicalJson, mapReferences } from '../format/exact-json.ts';
import { draftNames, withoutServerMetadata, type ResourceDraft } from './resource-draft.ts';

const digestOf = (text: string): string => toHex(sha256(utf8(text)));

/**
 * A link within a Bundle is hashed by its target's content, because senders generate new UUIDs for each
 * request.
 */
export class ContentIds {
  readonly #byName: ReadonlyMap<string, ResourceDraft>;
  /** The digest of each entry without its links, and the targets of those links. */
  readonly #parts = new Map<ResourceDraft, { digest: string; targets: ResourceDraft[] }>();

  constructor(drafts: readonly ResourceDraft[]) {
    this.#byName = new Map(
      drafts.flatMap((draft) => draftNames(draft).map((name) => [name, draft] as const)),
    );
  }

  /**
   * Yields version 8 UUIDs (RFC 9562). The first is the usual id, and later ones are for identical resources,
   * such as two doses.
   */
  *candidates(draft: ResourceDraft, patient: string): Generator<string, never> {
    const content = mapReferences(withoutServerMetadata(draft.resource), (to) => {
      const target = this.#byName.get(to);
      return target === undefined ? to : this.#partOf(target).digest;
    });
    const direct = new Set([draft, ...this.#partOf(draft).targets]);
    const reached = new Set(direct);
    for (const one of reached) for (const target of this.#partOf(one).targets) reached.add(target);
    const context = [
      ...[...reached].filter((one) => !direct.has(one)).map((one) => this.#partOf(one).digest),
      ...[...reached].flatMap(({ id, resource }) => (resource.resourceType === 'Patient' ? [] : (id ?? []))),
    ];
    for (
      let hex = digestOf([patient, canonicalJson(content), ...context.toSorted()].join(' '));
      ;
      hex = digestOf(hex)
    )
      yield `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
  }

  #partOf(draft: ResourceDraft): { digest: string; targets: ResourceDraft[] } {
    const known = this.#parts.get(draft);
    if (known !== undefined) return known;
    const targets: ResourceDraft[] = [];
    const bare = mapReferences(withoutServerMetadata(draft.resource), (to) => {
      const target = this.#byName.get(to);
      if (target === undefined) return to;
      targets.push(target);
      return '';
    });
    const part = { digest: digestOf(canonicalJson(bare)), targets };
    this.#parts.set(draft, part);
    return part;
  }
}
