import assert from 'node:assert';
import { accessSync, constants, statSync, type Stats } from 'node:fs';
import { basename, resolve } from 'node:path';
import { toHex } from '#crypto';
import { ClientError, FILE_BYTES_MAX, type FileProgress, type UploadedFile } from '#client/sdk';
import { FILE_TITLE_LENGTH_MAX, mediaTypeFromPath, titleFromPath, type TextCoverage } from '#client/clinical';
import { localFile } from '../files/local-file.ts';
import { TEXT_COVERAGE_NOTES } from './import/documents.ts';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { connectPerson, PERSON_OPTIONS, RETRY_OPTION, retryTimeoutOption } from '../connect.ts';
import { formatProgressLine, ProgressDisplay } from '../terminal/progress.ts';
import { LABEL_OPTION, labelsOption, PATIENT_OPTION } from '../filter-options.ts';
import { peakMemoryBytes } from '../terminal/peak-memory.ts';

export const uploadCommand: Command = {
  name: 'upload',
  summary: 'encrypt and upload files of any kind, up to 2 GiB each',
  description: `
Encrypts each file on this machine in parts of 15 MiB, stores the parts at your node and at other institutions, and adds a
DocumentReference to the record. The words in a PDF can be searched afterwards. If the upload is interrupted, run the same
command again to resume it.`,
  arguments: { '<files...>': 'the files to upload' },
  options: {
    ...PATIENT_OPTION,
    '--title <text>': 'title shown in lists (default: the file name)',
    '--type <media-type>': 'media type (default: from the file extension, or application/octet-stream)',
    '--date <date>':
      'creation date, such as 2026-11-22 or 2026-11-22T10:00:00Z (default: when the file last changed)',
    ...LABEL_OPTION,
    ...RETRY_OPTION,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: uploadFiles,
};

async function uploadFiles(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const [title, dateMs] = [options.text('title'), options.time('date')];
  if (title !== undefined && (title.trim() === '' || title.length > FILE_TITLE_LENGTH_MAX))
    throw new UsageError(`--title takes 1 to ${FILE_TITLE_LENGTH_MAX} characters`);
  if (title !== undefined && positionals.length > 1) throw new UsageError('--title is for one file');
  // A day stays a day, because its midnight falls on another day in other zones.
  const day = options.text('date')?.match(/^[\d-]+$/)?.[0];
  const labels = labelsOption(options);
  const retryTimeoutMs = retryTimeoutOption(options);
  const details = ['title', 'type', 'date', 'label'].filter((name) => options.text(name) !== undefined);
  const isJson = options.flag('json');
  const named = options.id('patient');
  const client = await connectPerson(args);
  const chart = client.chart({ patient: named ?? client.keys.id });
  let exitCode: ExitCode = EXIT.ok;
  for (const name of positionals) {
    const path = resolve(io.cwd, name);
    const { size, mtime } = statReadable(path);
    const mediaType = options.text('type') ?? mediaTypeFromPath(path);
    const display = new ProgressDisplay(io, isJson);
    const begun = performance.now();
    let last: FileProgress | undefined;
    try {
      if (size < 1 || size > FILE_BYTES_MAX)
        throw new UsageError(`${basename(path)} is empty, or larger than ${FILE_BYTES_MAX} bytes`);
      const { upload: uploaded, text } = await chart.addDocument(localFile(path, size), {
        ...(title !== undefined && { title }),
        ...(dateMs !== undefined && { date: day ?? new Date(dateMs).toISOString() }),
        defaults: { title: titleFromPath(path), date: mtime.toISOString() },
        mediaType,
        labels,
        isFile: true,
        onProgress: (progress) => {
          last = progress;
          display.show(() => formatProgressLine(progress.stored, size, uploadKeywords(progress)));
        },
        signal: io.signal,
        patienceMs: retryTimeoutMs,
      });
      assert(uploaded !== undefined);
      display.end();
      // Stored parts keep their labels, even under a corrected title or day.
      const ignored = details.filter((one) => one === 'label' || uploaded.holders === null);
      if (uploaded.known === size && ignored.length > 0)
        io.err(
          `Warning: ${basename(path)} was uploaded before, so --${ignored.join(', --')} changed nothing.\n`,
        );
      const ms = Math.round(performance.now() - begun);
      io.out(isJson ? jsonOf(name, size, uploaded, { ms, text }) : reportOf(name, size, uploaded, text));
    } catch (error) {
      display.end();
      if (error instanceof ClientError && error.reason === 'document-retracted') {
        io.err(`Warning: ${basename(path)}: ${String(error.facts['what'])}.\n`);
        exitCode = EXIT.degraded;
        continue;
      }
      if (last !== undefined && last.phase !== 'reading')
        io.err(`${basename(path)}: not finished. ${resumeStore(last)}.\n`);
      throw error;
    }
  }
  return exitCode;
}

/**
 * Describes what an interrupted upload has stored. Only complete parts are kept, and the last may not have
 * been acknowledged.
 */
const resumeStore = ({ committed, size }: FileProgress): string =>
  committed === 0
    ? 'It may not have been stored yet;\nrun the same command to check and resume'
    : `At least ${(committed / 1e6).toFixed(1)} of ${(size / 1e6).toFixed(1)} MB are stored and will be kept;\nrun the same command to resume`;

function statReadable(path: string): Stats {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new UsageError(`there is no file ${basename(path)}`);
  if (!stat.isFile())
    throw new UsageError(
      `${basename(path)} is a folder; "phr import" takes a folder or a DICOM disc as a whole`,
    );
  try {
    accessSync(path, constants.R_OK);
  } catch {
    throw new UsageError(`${basename(path)} cannot be read`);
  }
  return stat;
}

function uploadKeywords({ phase, holders, institutions }: FileProgress): string {
  if (phase === 'reading') return 'reading the file';
  if (phase === 'waiting') return 'waiting for the node';
  return holders === null ? 'storing' : `stored on ${holders} of ${institutions} nodes`;
}

function reportOf(
  name: string,
  size: number,
  uploaded: UploadedFile,
  text: TextCoverage | undefined,
): string {
  const { file, height, holders, institutions, known } = uploaded;
  return [
    `${basename(name)}: ${size} bytes${known === 0 ? '' : `, of which ${known} were already stored`}, block ${height}`,
    ...(holders === null ? [] : [`stored on ${holders} of ${institutions} nodes`]),
    ...(text === undefined ? [] : [TEXT_COVERAGE_NOTES[text]]),
    `file ${file}\n`,
  ].join('\n');
}

function jsonOf(
  name: string,
  bytes: number,
  uploaded: UploadedFile,
  { ms, text }: { ms: number; text: TextCoverage | undefined },
): string {
  const { file, height, holders, institutions: nodes, known, recordId } = uploaded;
  const rssBytes = peakMemoryBytes();
  const line = { name: basename(name), file, record: toHex(recordId), bytes, known, height, holders, nodes };
  return jsonLine({ ...line, text, ms, rssBytes });
}
