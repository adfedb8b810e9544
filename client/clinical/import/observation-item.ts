import { encodeResource, type Authored } from '../fhir/encode-resource.ts';
import { RecordsError } from '../records-error.ts';
import { equalBytes, utf8 } from '#crypto';
import type { ParsedItem, RejectDetails } from './import-item.ts';
import { digest64, digestHex } from './digest-set.ts';

type Maker = (id: string) => Authored<'Observation'>;

/** Extra data that a table row adds to a reading. */
export interface RowExtras {
  /** Called only if the reading is stored. */
  readonly notes?: () => readonly string[];
  /** The keys and resources that earlier releases may have generated for the row. */
  readonly earlier?: readonly { readonly key: string; readonly make: Maker }[];
}

const idOf = (key: string): string => `r-${digestHex(digest64(key))}`;

/**
 * Turns a reading into an Observation, or into a rejection that does not stop the import. The id is derived
 * from `key`, so the same reading gets the same id in every import.
 */
export function observationItem(
  line: number,
  key: string,
  make: Maker,
  about: RejectDetails = {},
  { notes, earlier = [] }: RowExtras = {},
): ParsedItem {
  try {
    const plain = make(idOf(key));
    const plainBytes = encodeResource(plain);
    const resource = withNotes(plain, notes?.() ?? []);
    // The vital signs profile has no notes, so they are added after validation.
    const bytes = resource === plain ? plainBytes : utf8(JSON.stringify(resource));
    const forms = [plainBytes, ...earlier.map((one) => encodeResource(one.make(idOf(one.key))))];
    const earlierForms = forms.filter(
      (form, i) => !equalBytes(form, bytes) && forms.findIndex((one) => equalBytes(one, form)) === i,
    );
    return { kind: 'record', line, bytes, resource, key, ...(earlierForms.length > 0 && { earlierForms }) };
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    const isTold = error.code === 'unit-unknown' || error.code === 'implausible';
    return { kind: 'reject', line, code: isTold ? error.code : 'bad-value', about };
  }
}

function withNotes(resource: Authored<'Observation'>, notes: readonly string[]): Authored<'Observation'> {
  const own = resource.note ?? [];
  const added = [...new Set(notes)]
    .filter((text) => !own.some((note) => note.text === text))
    .map((text) => ({ text: text.replaceAll(/[^\P{Cc}\n]/gu, ' ') }));
  return added.length === 0 ? resource : { ...resource, note: [...own, ...added] };
}
