import { basename, resolve } from 'node:path';
import { existsSync } from 'node:fs';
import {
  AUDIT_FORMATS,
  countAudit,
  openFileSource,
  renderAudit,
  type AuditFile,
  type CountedAudit,
} from './render.ts';
import { EXIT, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { writeFileAtomically } from '../../files/atomic-write.ts';
import { withProgress, type ProgressContext } from '../../terminal/progress.ts';

const HEIGHT_OPTION = { min: 0, max: 999_999_999 };
const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const CSV_HEADER_BYTES_MAX = 256;

/** Verifies a whole audit, then writes its lines. */
export async function exportAudit(file: AuditFile, args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const out = options.path('out');
  if (out !== undefined && existsSync(out))
    throw new Error(`${basename(out)} already exists, and is not overwritten`);
  const { audit, pieces } = await rendering(file, args);
  if (out === undefined) {
    // Progress is not shown, because it would be interleaved with the table.
    for await (const piece of pieces({ signal: io.signal })) io.out(new TextDecoder().decode(piece));
    return EXIT.ok;
  }
  try {
    await withProgress(io, false, (work) =>
      writeFileAtomically(out, async (write) => {
        for await (const piece of pieces(work)) write(piece);
      }),
    );
  } catch (error) {
    if (!(error instanceof UsageError)) io.err('Nothing was written.\n');
    throw error;
  }
  io.out(wholeText(audit));
  return EXIT.ok;
}

/** Checks that an exported file matches the audit byte for byte. */
export async function compareAudit(file: AuditFile, exported: string, args: CommandArgs): Promise<ExitCode> {
  const { io } = args;
  using given = openFileSource(resolve(io.cwd, exported));
  const { audit, pieces } = await rendering(file, args);
  // A CSV table that went through standard output has lost its carriage returns.
  const hasReturns = given.read(0, CSV_HEADER_BYTES_MAX).includes(CARRIAGE_RETURN);
  let [at, line] = [0, 1];
  const isSame = await withProgress(io, false, async (work) => {
    for await (const written of pieces(work)) {
      const piece = hasReturns ? written : written.filter((byte) => byte !== CARRIAGE_RETURN);
      const found = given.read(at, piece.length);
      for (let i = 0; i < piece.length; i += 1) {
        if (piece[i] !== found[i]) return false;
        if (piece[i] === NEWLINE) line += 1;
      }
      at += piece.length;
    }
    return at === given.size;
  });
  if (isSame) io.out(`${exported}: matches the audit. ${wholeText(audit)}`);
  else
    io.err(
      `${exported}: verification failed (line ${line} is not what the audit proves for this range and format)\n`,
    );
  return isSame ? EXIT.ok : EXIT.error;
}

async function rendering(file: AuditFile, { options, io }: CommandArgs) {
  const format = options.choice('format', AUDIT_FORMATS) ?? 'ndjson';
  const from = options.integer('from', HEIGHT_OPTION);
  const to = options.integer('to', HEIGHT_OPTION);
  const range = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
  const audit = await withProgress(io, false, (work) => countAudit(file, range, work));
  return { audit, pieces: (work: ProgressContext) => renderAudit(file, audit, format, work) };
}

const wholeText = ({ count, total, from, to }: CountedAudit): string =>
  `${count} of ${total} lines, blocks ${from} to ${to}, none omitted\n`;
