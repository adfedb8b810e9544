import { existsSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { equalBytes } from '#crypto';
import { auditBegun, ClientError } from '#client/sdk';
import type { PhrClient } from '#client/sdk';
import { openSource } from './render.ts';
import { EXIT, requiredOption } from '../../command.ts';
import type { CliIo, CommandArgs, ExitCode } from '../../command.ts';
import { partOf, requireFree, writeWhole } from '../export/run.ts';
import { connectPerson } from '../../connect.ts';
import { progressLine, showing } from '../../terminal/progress.ts';
import { idOption } from '../../filter-options.ts';

/** An audit is complete up to the moment at which it was begun: an older one is not what somebody asks for. */
const BEGUN_MS_MAX = 24 * 3_600_000;

type Begun = ReturnType<typeof auditBegun>;

/** Writes the audit of a patient as a file that proves itself. */
export async function saveAudit(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const out = resolve(io.cwd, requiredOption(values, 'out'));
  const named = idOption(values, 'patient');
  requireFree(out);
  const client = await connectPerson(args);
  const lines = await writeAudit(client, named ?? client.keys.id, out, io);
  io.out(`${lines} lines, none left out\n`);
  return EXIT.ok;
}

/** Goes on with what an earlier run left, as far as that proves itself. Gives the number of lines. */
async function writeAudit(client: PhrClient, patient: Uint8Array, out: string, io: CliIo): Promise<number> {
  const begun = begunIn(partOf(out), client, patient);
  if (begun !== undefined) io.err(`Going on after line ${begun.lines} of ${begun.total}.\n`);
  let [lines, bytes] = [begun?.lines ?? 0, begun?.bytes ?? 0];
  try {
    await showing(io, false, ({ show }) => {
      const onProgress = ({ done, total }: { done: number; total: number }): void => {
        lines = done;
        show?.(() => progressLine(bytes, (bytes * total) / Math.max(1, done), `${done} of ${total} lines`));
      };
      const pieces = client.audit.exportPieces(patient, { signal: io.signal, onProgress, begun });
      const fill = async (write: (piece: Uint8Array) => void): Promise<void> => {
        for await (const piece of pieces) {
          write(piece);
          bytes += piece.length;
        }
      };
      return writeWhole(out, fill, bytes);
    });
    return lines;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'contended') {
      // The members changed, and the file names them first.
      rmSync(partOf(out), { force: true });
      return await writeAudit(client, patient, out, io);
    }
    const kept = lines === 0 ? 'Nothing was written' : `${lines} lines are kept in ${partOf(out)}`;
    io.err(`${kept}; give the same command again.\n`);
    throw error;
  }
}

function begunIn(part: string, { backend, genesis }: PhrClient, patient: Uint8Array): Begun {
  if (!existsSync(part)) return undefined;
  using source = openSource(part);
  const begun = auditBegun(backend, genesis, source);
  const isFresh = begun !== undefined && Date.now() - begun.timeMs <= BEGUN_MS_MAX;
  return isFresh && equalBytes(begun.patient, patient) ? begun : undefined;
}
