/** Recognises a message that is sent again, without loading the parser. */
import { utf8 } from '#crypto';
import { categoryOf } from '../category.ts';
import { PERIOD_ALL } from '../clinical-month.ts';
import { isOriginal, originalBytes } from '../codes/hl7-names.ts';
import type { StoredForm } from '../identity/origin.ts';
import { at, type Resource } from '../resource.ts';

/** A message without the two fields that an interface engine sets anew: MSH-7 and MSH-10. */
export function contentOf(bytes: Uint8Array): string {
  const [msh = '', ...rest] = new TextDecoder('windows-1252')
    .decode(bytes)
    .trim()
    .split(/[\r\n]+/);
  return [...msh.split(msh.charAt(3)).filter((_, i) => i !== 6 && i !== 9), ...rest].join('\r');
}

/**
 * Names the empty record that the erasure of an original leaves, because the ids of its own records depend on MSH-7.
 * Undefined for results without a time of their own, which are new whenever they are sent.
 */
export function erasureMarkerOf(original: Resource): StoredForm | undefined {
  const category = categoryOf(original);
  const isDated = category === 'document' || at(original, 'context', 'period', 'start') !== undefined;
  if (!isOriginal(original) || !isDated) return undefined;
  return { resource: utf8(contentOf(originalBytes(original))), category, month: PERIOD_ALL, isMarker: true };
}
