import { existsSync } from 'node:fs';
import { MINUTE_MS } from '#base';
import { isEnteredInError } from '#client/clinical';
import {
  listAttachedFiles,
  type AttachedFile,
  type CallOptions,
  type Chart,
  type ChartGap,
} from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { writeFileAtomically } from '../files/atomic-write.ts';
import { connectPerson, PERSON_OPTIONS } from '../connect.ts';
import { formatProgressLine, withProgress } from '../terminal/progress.ts';
import { gapWarning, readSelection, SELECTION_OPTIONS } from '../filter-options.ts';
import { peakMemoryBytes } from '../terminal/peak-memory.ts';

const RETRY_TIMEOUT_MS = 5 * MINUTE_MS;

type ListedFile = AttachedFile & { readonly isEnteredInError?: true; readonly isSuperseded?: true };

export const openCommand: Command = {
  name: 'open',
  summary: 'list uploaded files, or download and decrypt one',
  description: `
Without a file id, lists the files in the record. With one, downloads that file and verifies each part before writing it.
A file that fails verification is deleted again. The output is not encrypted, so protect it as you would a paper record.`,
  arguments: { '[file-id]': 'the id that the list shows' },
  options: {
    '--out <file>': 'where to write the file; never overwritten',
    ...SELECTION_OPTIONS,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: openFile,
};

async function openFile(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const [wanted] = positionals;
  if (wanted !== undefined && !/^[0-9a-f]{64}$/.test(wanted))
    throw new UsageError('the id of a file has 64 hex digits');
  const out = wanted === undefined ? undefined : options.requiredPath('out');
  if (out === undefined && options.text('out') !== undefined)
    throw new UsageError('--out needs the id of a file');
  if (out !== undefined && existsSync(out)) throw new UsageError('--out already exists');
  const { patient, grant, when } = readSelection(options, Date.now());
  const isJson = options.flag('json');
  const client = await connectPerson(args);
  const chart = client.chart(grant ? { grant } : { patient: patient ?? client.keys.id });
  const callOptions: CallOptions = { signal: io.signal, patienceMs: RETRY_TIMEOUT_MS };
  const { files, documents, missing } = await currentFiles(chart, when, callOptions);
  await chart.repairShares(callOptions);
  const isWanted = ({ file }: AttachedFile): boolean => file === wanted;
  const current = files.find(isWanted);
  if (current === undefined) for (const { reason } of missing) io.err(gapWarning(reason));
  if (out === undefined) {
    for (const file of files) io.out(isJson ? jsonLine(file) : formatFileRow(file));
    if (documents > 0)
      io.err(
        `Notes and small documents, which are stored inside their entries: ${documents}. Get them with "phr export".\n`,
      );
    return EXIT.ok;
  }
  const found = current ?? (await filesOfAllVersions(chart, when, callOptions)).find(isWanted);
  if (found === undefined) throw new UsageError('no such file in these months');
  if (current === undefined) io.err('Warning: this file belongs to an entry that has a newer version.\n');
  if (current?.isEnteredInError) io.err('Warning: this file is marked as entered in error.\n');
  if (current?.isSuperseded) io.err('Warning: this file is marked as superseded.\n');
  const begun = performance.now();
  await withProgress(io, isJson, async ({ show }) => {
    const stored = await chart.openFile(found, callOptions);
    await writeFileAtomically(out, async (write) => {
      let done = 0;
      for await (const piece of stored.pieces()) {
        write(piece);
        done += piece.length;
        show?.(() => formatProgressLine(done, stored.size, found.title));
      }
    });
  });
  const ms = Math.round(performance.now() - begun);
  return printResult(args, { ...found, ms, rssBytes: peakMemoryBytes() }, `${found.size} bytes written\n`);
}

const formatFileRow = ({ file, title, size, month, ...marks }: ListedFile): string =>
  `${file}  ${month.padEnd(7)}  ${String(size).padStart(12)}  ${marks.isEnteredInError ? 'Entered in error: ' : ''}${marks.isSuperseded ? 'Superseded: ' : ''}${title}\n`;

async function currentFiles(
  chart: Chart,
  when: { readonly months?: readonly string[] },
  options: CallOptions,
): Promise<{ files: ListedFile[]; documents: number; missing: readonly ChartGap[] }> {
  const { entries, missing } = await chart.search({ type: 'DocumentReference', ...when }, options);
  // Retry the unavailable records to get the node's error, whose exit code tells a script to try later.
  await chart.records.open(missing.find(({ reason }) => reason === 'unavailable')?.records ?? [], options);
  const filesOf = async (some: typeof entries): Promise<AttachedFile[]> =>
    listAttachedFiles(
      await chart.records.open(
        some.map(({ hit }) => hit),
        options,
      ),
    );
  const {
    valid = [],
    superseded = [],
    wrong = [],
  } = Object.groupBy(entries, ({ resource }) =>
    isEnteredInError(resource) ? 'wrong' : resource['status'] === 'superseded' ? 'superseded' : 'valid',
  );
  const opened = await chart.records.open(
    valid.map(({ hit }) => hit),
    options,
  );
  return {
    documents: opened.filter((record) => listAttachedFiles([record]).length === 0).length,
    files: [
      ...listAttachedFiles(opened),
      ...(await filesOf(superseded)).map((file) => ({ ...file, isSuperseded: true as const })),
      ...(await filesOf(wrong)).map((file) => ({ ...file, isEnteredInError: true as const })),
    ],
    missing,
  };
}

async function filesOfAllVersions(
  { records }: Chart,
  when: { readonly months?: readonly string[] },
  options: CallOptions,
): Promise<AttachedFile[]> {
  const { hits } = await records.find({ keywords: ['type:DocumentReference'], ...when }, options);
  return listAttachedFiles(await records.openReadable(hits, options));
}
