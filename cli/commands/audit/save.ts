import { existsSync, rmSync } from 'node:fs';
import { DAY_MS } from '#base';
import { equalBytes } from '#crypto';
import { ClientError, verifyPartialAudit, type PhrClient } from '#client/sdk';
import { openFileSource } from './render.ts';
import { EXIT, type CliIo, type CommandArgs, type ExitCode } from '../../command.ts';
import { partialFilePath, requireUnusedPath, writeFileAtomically } from '../../files/atomic-write.ts';
import { connectPerson } from '../../connect.ts';
import { formatProgressLine, withProgress } from '../../terminal/progress.ts';

/**
 * The maximum age at which an interrupted audit is resumed. An audit covers only the blocks up to the time it
 * began, so an older one would be stale.
 */
const RESUME_AGE_MS_MAX = DAY_MS;

type InterruptedAudit = ReturnType<typeof verifyPartialAudit>;

/** Writes a patient's audit as a self-verifying file. */
export async function saveAudit(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const out = options.requiredPath('out');
  const named = options.id('patient');
  requireUnusedPath(out);
  const client = await connectPerson(args);
  const lines = await writeAudit(client, named ?? client.keys.id, out, io);
  io.out(`${lines} lines, none omitted\n`);
  return EXIT.ok;
}

/** Resumes from the verifiable part of an earlier run. Returns the number of lines. */
async function writeAudit(client: PhrClient, patient: Uint8Array, out: string, io: CliIo): Promise<number> {
  const begun = readInterruptedAudit(partialFilePath(out), client, patient);
  if (begun !== undefined) io.err(`Resuming after line ${begun.lines} of ${begun.total}.\n`);
  let [lines, bytes] = [begun?.lines ?? 0, begun?.bytes ?? 0];
  try {
    await withProgress(io, false, ({ show }) => {
      const onProgress = ({ done, total }: { done: number; total: number }): void => {
        lines = done;
        show?.(() =>
          formatProgressLine(bytes, (bytes * total) / Math.max(1, done), `${done} of ${total} lines`),
        );
      };
      const pieces = client.audit.exportPieces(patient, { signal: io.signal, onProgress, begun });
      const fill = async (write: (piece: Uint8Array) => void): Promise<void> => {
        for await (const piece of pieces) {
          write(piece);
          bytes += piece.length;
        }
      };
      return writeFileAtomically(out, fill, bytes);
    });
    return lines;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'contended') {
      // The members have changed, and the partial file begins with the old member list, so start again.
      rmSync(partialFilePath(out), { force: true });
      return await writeAudit(client, patient, out, io);
    }
    if (lines === 0) io.err('Nothing was written.\n');
    else io.err(`${lines} lines are kept in ${partialFilePath(out)}; run the same command again.\n`);
    throw error;
  }
}

function readInterruptedAudit(
  part: string,
  { backend, genesis }: PhrClient,
  patient: Uint8Array,
): InterruptedAudit {
  if (!existsSync(part)) return undefined;
  using source = openFileSource(part);
  const begun = verifyPartialAudit(backend, genesis, source);
  const isFresh = begun !== undefined && Date.now() - begun.timeMs <= RESUME_AGE_MS_MAX;
  return isFresh && equalBytes(begun.patient, patient) ? begun : undefined;
}
