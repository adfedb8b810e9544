import { join } from 'node:path';
import { runExport, type ExportReport, type ExportRun } from '../../../cli/commands/export/run.ts';
import { FileSpool } from '../../../cli/commands/export/spool.ts';

/** Runs an export with its spool in a folder that is kept if the export fails. */
export async function runExportIn(folder: string, run: Omit<ExportRun, 'spool'>): Promise<ExportReport> {
  const spool = new FileSpool(join(folder, 'spool'), run.client.keys, run.grant);
  let isKept = true;
  try {
    const report = await runExport({ ...run, spool });
    isKept = false;
    return report;
  } finally {
    spool.close({ isKept });
  }
}
