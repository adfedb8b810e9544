/** Decides whether a record's newest resources can be indexed without opening the rest of it. */
import { originOf, textOf, type Resource } from '#client/clinical';
import { isWhole, type ChartView } from '../account/chart-cache.ts';
import { isRecordOwner, newestResource, type ResourceView } from '../account/resource-view.ts';
import { canonicalJson, listReferences } from '../format/exact-json.ts';
import { isWrittenHere } from '../write/meta-tags.ts';
import { TERMS } from './terms.ts';

/** A reference to a writer's account, which is the same in any record. */
const ACCOUNT = /^(?:Practitioner|Device)\/[0-9a-f]{64}$/;

/**
 * Returns the resources that were written after `height`. Undefined if the id or the links of any resource
 * could differ in the whole record, as they can after an import.
 * @param isIndexed whether the index lists this record under a term
 */
export function findAdditions(
  part: ChartView,
  height: number,
  isIndexed: (term: string) => boolean,
): ResourceView[] | undefined {
  const added = [...part.byKey.values()].filter(({ kept }) =>
    kept.versions.some(({ hit, recordId }) => recordId !== undefined && (hit?.height ?? Infinity) > height),
  );
  const standsAlone = (view: ResourceView): boolean => {
    const { key, kept, resource } = view;
    const stored = newestResource(kept);
    if (kept.versions.some(({ hit }) => !hit || (hit.corrects ?? hit.upheld ?? hit.refiled))) return false;
    const isNew = (kept.versions[0]?.hit?.height ?? 0) > height;
    if (isNew === isIndexed(TERMS.key(key))) return false;
    if (resource.resourceType === 'Patient' && !keepsIdentity(view)) return false;
    const id = textOf(stored['id']) ?? kept.id;
    const localNames = [`urn:uuid:${id}`, `${resource.resourceType}/${id}`].filter((name) => name !== key);
    if (localNames.map(TERMS.reference).some(isIndexed)) return false;
    const outside = [...listReferences(kept.versions.map((one) => view.link(one.resource)))].filter(
      (one) => !part.byKey.has(one) && !one.startsWith('#'),
    );
    if (isWrittenHere(stored)) return !outside.some((one) => one.startsWith('urn:uuid:'));
    const mayReplace = Object.keys(originOf(stored)).length > 0 || stored['identifier'] !== undefined;
    return !mayReplace && outside.every((one) => ACCOUNT.test(one));
  };
  return isWhole(part) && added.every(standsAlone) ? added : undefined;

  /** The owner's details decide which imported resources are about her. */
  function keepsIdentity(view: ResourceView): boolean {
    const { versions } = view.kept;
    const from = versions.findLastIndex(({ hit }) => hit !== undefined && hit.height <= height);
    const since = versions.slice(from).map(({ resource }) => resource);
    return (
      isRecordOwner(view) &&
      from >= 0 &&
      since.every(isWrittenHere) &&
      new Set(since.map(identity)).size === 1
    );
  }
}

const identity = ({ identifier, name, birthDate, gender }: Resource): string =>
  canonicalJson({ identifier, name, birthDate, gender });
