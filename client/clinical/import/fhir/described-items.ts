/** Reads what one of our exports says about its entries, beyond their resources. */
import { isAddedLabel, metaList, withMetaOf, withoutDescription } from '../../export/describe-entry.ts';
import { originFrom, readDescription, type EntryDescription } from '../../identity/entry-description.ts';
import { exportDigestOf } from '../../identity/entry-origin.ts';
import { conceptName } from '../../datatypes/codeable-concept.ts';
import { isLimitsResource } from '../../laboratory/urgent-limits.ts';
import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { rejection, type ParsedItem, type ParsedRecord } from '../import-item.ts';

export const asDescribed = (item: ParsedItem, description: EntryDescription): ParsedItem =>
  item.kind === 'record'
    ? {
        ...item,
        origin: { ...item.origin, ...originFrom(description) },
        ...(description.restriction && { restriction: description.restriction }),
        ...(description.isOnLine && { isOnLine: true }),
      }
    : item;

/**
 * Moves each description from `meta` to the origin, so that the resource is stored as it was before its export. Also
 * reports alert limits, which only a doctor can set.
 */
export async function* readDescriptions(items: AsyncIterable<ParsedItem>): AsyncGenerator<ParsedItem> {
  for await (const item of items) {
    // A copy in a Bundle has its description on the entry.
    yield item.kind === 'record' && item.copyOf === undefined ? withoutMetaDescription(item) : item;
    if (item.kind !== 'record' || !isLimitsResource(item.resource)) continue;
    const qualifier = objectsOf(item.resource['target']).map(limitText).join('; ');
    if (qualifier !== '') yield rejection(item.line, 'alert-limits', { qualifier });
  }
}

function withoutMetaDescription(item: ParsedRecord): ParsedItem {
  const resource = withoutDescription(item.resource);
  if (resource === item.resource) return item;
  const isLabelled = metaList(item.resource, 'security').some(isAddedLabel);
  const description = readDescription(item.resource['meta']);
  const bytes = withMetaOf(item.bytes, resource);
  // An export gives a correction the id of its record.
  const copyOf = description?.correctionOf
    ? recordIdIn(resource['id'])
    : sourceOf(bytes, description?.record);
  const servedFrom = sourceOf(bytes, description?.served);
  return asDescribed(
    { ...item, resource, bytes, ...(copyOf && { copyOf }), ...(servedFrom && { servedFrom }) },
    { ...(isLabelled && { restriction: 'other' }), ...description },
  );
}

const recordIdIn = (value: unknown): string | undefined => /^[0-9a-f]{64}$/.exec(textOf(value) ?? '')?.[0];

/** The record that a description names, unless the resource was edited after its export. */
function sourceOf(bytes: Uint8Array, claim = ''): string | undefined {
  const [record, digest] = claim.split(' ');
  return digest !== undefined && digest === exportDigestOf(bytes) ? recordIdIn(record) : undefined;
}

const QUOTED_LENGTH_MAX = 120;

/** Such as `Heart rate < 55 /min > 100 /min`. */
function limitText({ measure, detailRange, detailString }: JsonObject): string {
  const sides = Object.entries({ low: '<', high: '>' }).flatMap(([side, sign]) => {
    const value = at(detailRange, side, 'value');
    return typeof value === 'number' ? [sign, value, textOf(at(detailRange, side, 'unit'))] : [];
  });
  return [textOf(conceptName(measure, 'en')), ...sides, textOf(detailString)]
    .filter((word) => word !== undefined)
    .join(' ')
    .replaceAll(/\p{Cc}/gu, ' ')
    .slice(0, QUOTED_LENGTH_MAX);
}
