import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { Options } from '#cli';
import { Chart } from '../../../client/sdk/chart/chart.ts';
import { createChartContext } from '../../../client/sdk/reading/entries/context.ts';
import { previewImport } from '../../../dashboard/app/worker/patient/import.ts';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import { parseImportOptions } from '../../../cli/commands/import/options.ts';
import { IMPORT_INPUTS } from '../clinical/import/import-inputs.ts';
import { SAMSUNG_DAYS, SAMSUNG_WALKS } from '../clinical/import/table-inputs.ts';
import { phr } from './run-phr.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-inputs-'));
afterAll(() => rmSync(folder, { recursive: true }));

interface Looked {
  stored: {
    what: string;
    value?: number | string;
    unit?: string;
    time?: string;
    type: string;
    category: string;
    month: string;
  }[];
  leftOut: { line: number; code: string; text: string; column?: string }[];
}
const rounded = (value: number | string | undefined): string =>
  typeof value === 'number' && !Number.isInteger(value)
    ? String(Number(value.toPrecision(4)))
    : String(value ?? '');

/** Imports the same file through the dashboard, as a signed-in user. */
const onPage = async (name: string, content: string | Uint8Array, answers: readonly string[]) => {
  // The patient's identity is unknown.
  const nobody = {
    people: { find: () => Promise.resolve(undefined) },
    records: { search: () => Promise.resolve({ hits: [] }), openAll: () => Promise.resolve([]) },
  };
  const client = {
    keys: { id: new Uint8Array(32) },
    ...nobody,
    account: { lastingView: () => Promise.resolve(undefined) },
    alerts: { localCodes: () => Promise.resolve(undefined) },
    chart: (target) => new Chart(createChartContext(client, target, Date.now)),
  };
  const context = {
    signedIn: () => ({
      person: { role: 'patient' },
      client,
    }),
    signal: new AbortController().signal,
    progress: () => undefined,
  } as unknown as WorkerContext;
  const values: Record<string, string | string[]> = {};
  for (let i = 0; i < answers.length; i += 2) {
    const [option = '', value = ''] = [answers[i]?.slice(2), answers[i + 1]];
    const isList = option === 'column' || option === 'unit' || option === 'about';
    values[option] = isList ? [values[option] ?? [], value].flat() : value;
  }
  const file = new File([content as BlobPart], name);
  return await previewImport(context, { file, answers: parseImportOptions(new Options(values, '/')) });
};

it.each(IMPORT_INPUTS)(
  'imports $name and reports what it skips, in the dashboard and on the command line',
  async (input) => {
    const { file, content, answers = [], stored, leftOut = [] } = input;
    writeFileSync(join(folder, file), content);
    const { out, code } = await phr(['import', '--dry-run', '--json', ...answers, file], { cwd: folder });
    const looked = JSON.parse(out) as Looked;
    const said = looked.stored.map(({ what, value, unit, time, category, month }) =>
      [what, rounded(value), unit, time, category, month].filter(Boolean).join(' '),
    );
    expect(said).toHaveLength(stored.length);
    // Each expected word must appear, in this order.
    for (const [i, words] of stored.entries()) {
      let at = 0;
      for (const word of words.split(' ')) {
        const found = ` ${said[i]} `.indexOf(` ${word} `, at);
        expect(found, `"${word}" in "${said[i]}"`).toBeGreaterThanOrEqual(0);
        at = found;
      }
    }
    // The output has exactly one line per file, because programs parse it line by line.
    expect(out.trimEnd()).not.toContain('\n');
    const reasons = looked.leftOut.map(({ column, code: reason }) =>
      [column, reason].filter(Boolean).join(' '),
    );
    expect(reasons).toEqual(leftOut);
    for (const { text } of looked.leftOut) expect(text).not.toMatch(/[{}]|undefined/);
    expect(code).toBe(
      leftOut.some((reason) =>
        /nothing-found|breaks-off|file-damaged|format-unknown|no-measure|table-unclear/.test(reason),
      )
        ? 1
        : 0,
    );

    if (leftOut.includes('format-unknown')) {
      await expect(onPage(file, content, answers)).rejects.toMatchObject({ code: 'format-unknown' });
      return;
    }
    const page = await onPage(file, content, answers);
    expect(page.records).toBe(stored.length);
    const kinds = looked.stored.map(({ what, value, unit, type }) => {
      // Count a bounded value such as "< 2.22 mmol/L" by its unit, and a meter's "Low" by its name.
      const shown = unit ?? /^[<>≤≥]=?\s*[\d.]+\s+(.+)$/.exec(String(value))?.[1];
      if (shown !== undefined) return `${what} ${shown}`;
      return what === 'Blood glucose' ? what : type;
    });
    expect(
      page.kinds
        .flatMap(({ what, unit, count }) => Array(count).fill([what, unit].filter(Boolean).join(' ')))
        .toSorted(),
    ).toEqual(kinds.toSorted());
    const ofWholeFile = /nothing-found|breaks-off|file-damaged|no-measure|table-unclear/;
    expect(page.leftOut.map(({ line, code: reason, about }) => [line, reason, about?.column])).toEqual(
      looked.leftOut
        .filter(({ code: reason }) => !ofWholeFile.test(reason))
        .map(({ line, code: reason, column }) => [line, reason, column]),
    );
    const broken = looked.leftOut.find(({ code: reason }) =>
      /breaks-off|file-damaged|no-measure|table-unclear/.test(reason),
    );
    expect(page.failure).toEqual(
      broken && { code: broken.code, ...(broken.code !== 'file-damaged' && { line: broken.line }) },
    );
  },
);

it("imports a day's step count from only one table of a folder, but from every table that is imported separately", async () => {
  mkdirSync(join(folder, 'samsung'));
  writeFileSync(join(folder, 'samsung/step_daily_trend.csv'), SAMSUNG_DAYS);
  writeFileSync(join(folder, 'samsung/tracker.pedometer_step_count.csv'), SAMSUNG_WALKS);
  const counts = async (name: string) => {
    const { out } = await phr(['import', '--dry-run', '--json', name], { cwd: folder });
    const files = out.trimEnd().split('\n');
    return files.map((line) => (JSON.parse(line) as Looked).stored.map(({ value }) => value));
  };
  expect(await counts('samsung')).toEqual([[9001, 3300], [98]]);
  expect(await counts('samsung/tracker.pedometer_step_count.csv')).toEqual([[112, 98]]);
});

it('writes its whole output to a pipe that accepts only partial writes', async () => {
  const rows = Array.from({ length: 1500 }, (_, i) => `2026-02-03T07:00:00Z,x${i}`);
  writeFileSync(join(folder, 'wrong.csv'), `time,pulse\n${rows.join('\n')}\n`);
  const main = join(import.meta.dirname, '../../../cli/main.ts');
  const run = spawn(process.execPath, [main, 'import', '--dry-run', '--json', 'wrong.csv'], { cwd: folder });
  let out = '';
  for await (const piece of run.stdout) out += String(piece);
  expect(out.length).toBeGreaterThan(100_000);
  expect((JSON.parse(out) as Looked).leftOut).toHaveLength(1501);
});
