import {
  FilePeople,
  RecordsError,
  type FilePerson,
  type ImportFormat,
  type Resource,
} from '#client/clinical';
import type { ImportInputFile } from './input-files.ts';
import { openImportFile, type ImportFileOptions } from './preview.ts';

/** What devices and apps write is about their owner, and names nobody. */
const OWNER_ONLY_FORMATS: ReadonlySet<ImportFormat> = new Set(['csv', 'xlsx', 'json', 'apple-health', 'ecg']);

/**
 * Whom each file names, and whether that is the patient, before anything is stored. Bulk data names people in one file
 * and has their records in others, so all are looked at together.
 * @param knownOf asked when somebody is named: Patients that say whose record it is
 */
export async function matchPeopleInFiles(
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
  knownOf: () => Promise<readonly Resource[]>,
): Promise<ReadonlyMap<ImportInputFile, readonly FilePerson[]>> {
  const own = init.subject.replace(/^.*\//, '');
  const all = new FilePeople();
  const found = new Map<ImportInputFile, FilePeople>();
  const { people: _, stepDays: __, ...everybody } = init;
  for (const file of files) {
    const inFile = new FilePeople();
    found.set(file, inFile);
    try {
      const { format, items } = await openImportFile(file, everybody);
      for await (const item of items) {
        if (OWNER_ONLY_FORMATS.has(format)) break;
        if (item.kind !== 'record') continue;
        for (const people of [all, inFile]) people.add(item);
      }
    } catch (error) {
      // The import itself says what is wrong with the file.
      if (!(error instanceof RecordsError)) throw error;
    }
  }
  const known = all.list([], own).length === 0 ? [] : await knownOf();
  for (const people of found.values()) people.learnFrom(all);
  return new Map([...found].map(([file, people]) => [file, people.list(known, own)]));
}
