/** Divides a practice's export into charts, and reads whose each one is. */
import { lstatSync, readdirSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { findPeopleInFiles } from '#client/sdk';
import { cdaPatient, isSystemFile, RecordsError, textOf, type JsonObject } from '#client/clinical';
import { UsageError } from '../../../command.ts';
import { listImportInputs, OWN_FILES, type ImportInputFile } from '../input-files.ts';
import { fileErrorAsSkipped, openImportFile, type ImportFileOptions } from '../preview.ts';
import type { Doubt } from './outcome.ts';

/** A file, or a folder of one patient's files. */
export interface ChartSource {
  readonly path: string;
  /** The name in reports. */
  readonly name: string;
}

/** A source with its Patient resources, which are all one person's. A row of a patient list has no `files`. */
export interface Chart extends ChartSource {
  readonly patients: readonly JsonObject[];
  readonly files: readonly ImportInputFile[];
}

export type SurveyedChart = Chart | (ChartSource & { readonly doubt: Doubt });

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const sourcesIn = ({ path, name }: ChartSource): ChartSource[] =>
  readdirSync(path)
    .filter((entry) => !isSystemFile(entry) && !isSystemFile(`${entry}/`) && !OWN_FILES.test(entry))
    .toSorted()
    .map((entry) => ({ path: join(path, entry), name: name === '' ? entry : `${name}/${entry}` }));

/** @throws UsageError */
export function listChartSources(
  cwd: string,
  names: readonly string[],
): { folder: string; sources: ChartSource[] } {
  const [name = '', ...others] = names;
  const folder = resolve(cwd, name);
  if (others.length > 0 || !isFolder(folder))
    throw new UsageError('--team takes one folder, with a file or a folder for each patient');
  const sources = sourcesIn({ path: folder, name: '' });
  if (sources.length === 0) throw new UsageError(`${basename(folder)} is a folder without files`);
  return { folder, sources };
}

/** Reads a source. A folder about several people is divided further, and a file of nothing but Patients is a patient list. */
export async function surveyCharts(source: ChartSource, init: ImportFileOptions): Promise<SurveyedChart[]> {
  const doubt = (reason: Doubt['reason'], detail?: string): SurveyedChart[] => [
    { ...source, doubt: { outcome: 'doubtful', reason, ...(detail && { detail }) } },
  ];
  try {
    const files = await listImportInputs(source.path, [source.path]);
    const { patients, others, isOnePerson } = await readPeople(files, init);
    const [first] = files;
    if (patients.length === 0) {
      // The search for people ignores a file that cannot be read, so open it again to learn why.
      if (first && files.length === 1) for await (const _ of (await openImportFile(first, init)).items);
      return doubt('no-patient');
    }
    if (isOnePerson) return [{ ...source, patients, files }];
    if (lstatSync(source.path).isDirectory()) {
      const charts: SurveyedChart[] = [];
      for (const part of sourcesIn(source)) charts.push(...(await surveyCharts(part, init)));
      return charts;
    }
    if (others > 0) return doubt('several-people');
    return patients.map((one, i) => ({
      ...source,
      name: `${source.name} #${i + 1}`,
      patients: [one],
      files: [],
    }));
  } catch (error) {
    if (error instanceof RecordsError) return doubt('unreadable', fileErrorAsSkipped(error).text);
    if (error instanceof UsageError) return doubt('unreadable', error.message);
    if (error instanceof Error && 'syscall' in error && 'code' in error)
      return doubt('unreadable', String(error.code));
    throw error;
  }
}

/** An import keeps the original of a CDA document as a Binary. */
function headerIn({ resourceType, contentType, data }: JsonObject): JsonObject | undefined {
  if (resourceType !== 'Binary' || contentType !== 'application/xml') return undefined;
  return cdaPatient(Buffer.from(textOf(data) ?? '', 'base64').toString());
}

async function readPeople(files: readonly ImportInputFile[], init: ImportFileOptions) {
  const patients: JsonObject[] = [];
  // A letter from elsewhere has its sender's number, so headers count only in a chart without any Patient.
  const headers: JsonObject[] = [];
  const found = (): JsonObject[] => (patients.length > 0 ? patients : headers);
  let others = 0;
  const onRecord: ImportFileOptions['onRecord'] = ({ resource }) => {
    if (resource.resourceType === 'Patient') patients.push(resource);
    else others += 1;
    const header = patients.length === 0 && headerIn(resource);
    if (header) headers.push(header);
  };
  const { everybody } = await findPeopleInFiles(
    files.map((file) => () => openImportFile(file, { ...init, onRecord })),
    init.subject,
    () => Promise.resolve(found().slice(0, 1)),
  );
  return { patients: found(), others, isOnePerson: everybody.every(({ isTaken }) => isTaken) };
}
