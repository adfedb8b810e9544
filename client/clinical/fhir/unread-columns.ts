/**
 * The cells of an imported row that the importer does not understand. They can say anything, so they are kept
 * out of the reading, in a Basic with the reading's id that no share opens.
 */
import { escapeMarkup } from '../escape-markup.ts';
import { isRowId } from '../identity/reference.ts';
import { textOf, type JsonObject, type Resource } from '../resource.ts';
import { EVIDENCE_TAG } from '../withholding.ts';

/** The keyword that finds a reading's unread columns. Undefined for a resource that no table produced. */
export function rowKeywordOf(resource: JsonObject | undefined): string | undefined {
  const id = textOf(resource?.['id']) ?? '';
  return isRowId(id) ? `row:${id}` : undefined;
}

export const isUnreadColumns = (resource: JsonObject): boolean =>
  resource['resourceType'] === 'Basic' && rowKeywordOf(resource) !== undefined;

export function unreadColumns(
  { id, subject, effectiveDateTime }: JsonObject,
  cells: readonly string[],
): Resource {
  const rows = cells.map((cell) => `<p>${escapeMarkup(cell)}</p>`).join('');
  return {
    resourceType: 'Basic',
    id,
    meta: { tag: [EVIDENCE_TAG] },
    text: { status: 'additional', div: `<div xmlns="http://www.w3.org/1999/xhtml">${rows}</div>` },
    code: { text: 'Other columns of an imported reading' },
    subject,
    created: textOf(effectiveDateTime)?.split('T')[0],
  };
}
