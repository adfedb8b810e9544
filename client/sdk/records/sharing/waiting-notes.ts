/** Tells a share of documents that a note waits for the next repair; see `NOTES_SCOPE`. Loaded on demand. */
import { fromHex, type Compartment } from '#crypto';
import { readRecord, stateKeys } from '#consensus/ledger';
import { monthAt } from '#client/clinical';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isWithheld, type Marks } from '../marks/marks.ts';
import type { SharedQuery } from '../marks/shared-search.ts';
import { NOTES_CATEGORY } from './treating-scope.ts';

type Named = Pick<Compartment, 'name'>;

interface SearchedShare {
  readonly marks: Marks;
  readonly all: readonly Named[];
  readonly searched: readonly Named[];
  readonly query: SharedQuery;
}

/** @param notes the marks for `NOTES_SCOPE` */
export async function hasWaitingNote(
  state: StateReader,
  notes: Marks,
  { marks, all, searched, query }: SearchedShare,
  options: CallOptions,
): Promise<boolean> {
  const type = /^type:(\w+)$/.exec([query.keywords].flat()[0] ?? '')?.[1];
  if (query.isErased || (type !== undefined && !/^(?:DocumentReference|Binary)$/i.test(type))) return false;
  const ids = Array.from(notes.ofShare.keys(), (id) => fromHex(id));
  const { get } = await state.read(ids.map(stateKeys.record), options);
  return ids.some((id) => {
    const note = readRecord(get, id);
    // The repair brings a note in with a further version.
    if (note?.erasedHeight !== null || note.amendedBy !== null) return false;
    const has = (some: readonly Named[], category: string): boolean =>
      some.some(({ name }) => name.category === category && name.period === monthAt(note.timeMs));
    return has(searched, 'document') && !(has(all, NOTES_CATEGORY) && !isWithheld(marks, id));
  });
}
