import { rewordsOwnWishes, separateWishes, withholdingOf } from '#client/clinical';
import type { RecordSet } from '../account/record-set.ts';
import { newestResource } from '../account/resource-view.ts';
import type { ResourceDraft } from './resource-draft.ts';

/** Turns somebody else's rewording of the patient's own wishes into a new resource, so that her words stay. */
export function besideOwnWishes(records: RecordSet, draft: ResourceDraft): ResourceDraft {
  const { method, resource, replaces, fullUrls, place } = draft;
  if (replaces === undefined || method === 'DELETE') return draft;
  const hers = newestResource(replaces.kept);
  if (!rewordsOwnWishes(hers, resource) || records.isOwnAccount(replaces.patient)) return draft;
  // The served resource has a label if it is withheld.
  const isWithheld = withholdingOf(replaces.resource) !== undefined;
  return { method: 'POST', resource: separateWishes(resource, hers, isWithheld), fullUrls, place };
}
