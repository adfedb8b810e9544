import { encodeResource, type Authored } from '../fhir/encode-resource.ts';
import { unreadColumns } from '../fhir/unread-columns.ts';
import { RecordsError } from '../records-error.ts';
import { utf8 } from '#crypto';
import { rejection, type ParsedItem, type RejectDetails } from './import-item.ts';
import { digest64, digestHex } from '../identity/digest-set.ts';
import type { MeasureContext } from '../fhir/measure.ts';
import { withForms } from './earlier-conversions/earlier-forms.ts';

/** A cell that has no field in the reading. */
export interface RowNote {
  readonly text: string;
  /** True unless the cell is known to be about the value, as a comment is. */
  readonly isUnread: boolean;
  /** Set for a cell that is now a reading of its own. It only serves to recognise what release 0.4.0 stored. */
  readonly isObsolete?: boolean;
}

/** A reading, with the key from which its id derives. */
export interface ReadingForm {
  readonly key: string;
  readonly make: (context: MeasureContext) => Authored<'Observation'>;
  /** Whether release 0.4.0 may have stored this form, and so with the row's notes. */
  readonly hadNotes?: boolean;
}

/** Where a reading stands in its file, whose it is, and when it was taken. */
export type ReadingPlace = Pick<MeasureContext, 'subject' | 'effective'> & { readonly line: number };

/** Extra data that a table row adds to a reading. */
interface RowExtras {
  /** Called only if the reading is stored. */
  readonly notes?: () => readonly RowNote[];
  /** The keys and resources that earlier releases may have generated for the row. */
  readonly earlier?: readonly ReadingForm[];
}

/** The same reading gets the same id in every import. */
export const readingIdOf = (key: string): string => `r-${digestHex(digest64(key))}`;

/** Turns a reading into an Observation, or into a rejection that does not stop the import. */
export function observationItem(
  { line, subject, effective }: ReadingPlace,
  reading: ReadingForm,
  about: RejectDetails,
  { notes, earlier = [] }: RowExtras = {},
): ParsedItem {
  const made = ({ key, make }: ReadingForm) =>
    make({ id: readingIdOf(key), subject, effective, performer: subject });
  try {
    const plain = made(reading);
    const plainBytes = encodeResource(plain);
    const cells = notes?.() ?? [];
    const all = cells.filter(({ isObsolete }) => !isObsolete);
    const unread = all.flatMap(({ isUnread, text }) => (isUnread ? printable(text) : []));
    const comments = all.filter(({ isUnread }) => !isUnread);
    const resource = withNotes(plain, comments);
    // The vital signs profile has no notes, so they are added after validation.
    const bytes = resource === plain ? plainBytes : utf8(JSON.stringify(resource));
    const forms = [plainBytes, ...earlier.map((one) => encodeResource(made(one)))];
    for (const one of comments.length > 0 ? earlier : [])
      forms.push(utf8(JSON.stringify(withNotes(made(one), comments))));
    // Release 0.4.0 stored the unread cells as notes too.
    for (const stored of [all, cells].filter(({ length }) => length > 0))
      for (const one of [plain, ...earlier.filter(({ hadNotes }) => hadNotes).map(made)])
        forms.push(utf8(JSON.stringify(withNotes(one, stored))));
    const item: ParsedItem = { kind: 'record', line, bytes, resource, key: reading.key };
    return withForms(unread.length > 0 ? { ...item, unread: unreadColumns(plain, unread) } : item, forms);
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    const isTold = error.code === 'unit-unknown' || error.code === 'implausible';
    return rejection(line, isTold ? error.code : 'bad-value', about);
  }
}

const printable = (text: string): string => text.replaceAll(/[^\P{Cc}\n]/gu, ' ');

function withNotes(resource: Authored<'Observation'>, notes: readonly RowNote[]): Authored<'Observation'> {
  const own = resource.note ?? [];
  const added = [...new Set(notes.map(({ text }) => text))]
    .filter((text) => !own.some((note) => note.text === text))
    .map((text) => ({ text: printable(text) }));
  return added.length === 0 ? resource : { ...resource, note: [...own, ...added] };
}
