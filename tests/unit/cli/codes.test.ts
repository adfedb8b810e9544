import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { unmappedCodesOption } from '../../../cli/local-codes.ts';
import { Options } from '../../../cli/options.ts';
import { SAMPLE_CODES_FILE } from '../clinical/results.ts';
import { phr } from './run-phr.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-codes-'));
afterAll(() => rmSync(cwd, { recursive: true }));
copyFileSync(SAMPLE_CODES_FILE, join(cwd, 'codes.json'));
writeFileSync(
  join(cwd, 'results.hl7'),
  [
    String.raw`MSH|^~\&|LAB|NORTH|PHR|NORTH|20261228080000+0000||ORU^R01|M2|P|2.5.1`,
    'PID|1||4711^^^NORTH^MR||Lindqvist^Nora||19580412|F',
    'OBR|1||F2|CHEM^Chemistry^L|||20261228080000+0000',
    'OBX|1|NM|KS^Pot.^L||7.5|||CH|||F',
    'OBX|2|NM|NAS^Sodium^L||140|mmol/L||X|||F',
    'OBX|3|NM|150456^MDC_PULS_OXIM_SAT_O2^MDC||78|262688^MDC_DIM_PERCENT^MDC|||||F',
  ].join('\r'),
);

function check(contents: object | Uint8Array | string) {
  const isJson = typeof contents === 'object' && !(contents instanceof Uint8Array);
  writeFileSync(join(cwd, 'try.json'), isJson ? JSON.stringify({ version: 1, ...contents }) : contents);
  return phr(['codes', 'check', 'try.json'], { cwd });
}

describe('phr codes check', () => {
  it('prints each limit as it will be applied, including from a file saved on Windows', async () => {
    const text = readFileSync(SAMPLE_CODES_FILE, 'utf8');
    for (const contents of [text, `\uFEFF${text}`, Buffer.from(`\uFEFF${text}`, 'utf16le')])
      expect(await check(contents)).toMatchObject({
        code: 0,
        out: expect.stringContaining('years: low 100 g/L, high default'),
      });
  });

  const potassium = { loinc: '2823-3', unit: 'mmol/L', high: 6.5 };
  it.each<[object | string, string]>([
    ['{"version": 1,}', 'not JSON'],
    [{ limit: [] }, 'Unrecognized key'],
    [
      { sources: [{ codes: [{ code: 'K', loinc: '2832-3' }] }] },
      'sources[0].codes[0].loinc: is not a LOINC code',
    ],
    [{ sources: [{ codes: ['2823-3', '2828-2'].map((loinc) => ({ code: 'K', loinc })) }] }, 'listed twice'],
    [{ flags: [{ flag: 'C', means: 'panic' }] }, 'flags[0].means'],
    [{ limits: [{ ...potassium, unit: 'kg' }] }, 'cannot be converted'],
    [{ limits: [{ ...potassium, low: 7 }] }, 'must be less than'],
    [{ limits: [{ ...potassium, high: '6,5' }] }, 'limits[0].high'],
    [
      { limits: [potassium, { ...potassium, loinc: '6298-4', fromAge: '16 years' }] },
      'the same test and age',
    ],
    [{ limits: [{ loinc: '718-7', unit: 'g/L', low: 7 }] }, 'is the unit really g/L'],
  ])('refuses %j', async (contents, problem) => {
    const { code, err } = await check(contents);
    expect([code, err.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringContaining(problem)]);
  });
});

it('lists the codes and flags that the file lacks', async () => {
  const unmapped = async (...more: string[]) =>
    (await phr(['codes', 'unmapped', 'results.hl7', ...more], { cwd })).out;
  expect(await unmapped()).toContain('code "KS" (Pot.) of facility NORTH\n');
  expect(await unmapped('--local-codes', 'codes.json')).toBe(
    '     1  code "NAS" (Sodium) of facility NORTH, matched to LOINC 2951-2 by its name\n     1  flag "X"\n',
  );
});

it('previews how the file would interpret results', async () => {
  const { out } = await phr(['read', '--as', 'list', '--local-codes', 'codes.json', 'results.hl7'], { cwd });
  expect(out).toMatch(/^ +Pot\.: 7\.5.*critical, high/m);
  expect(out).toMatch(/^ +Sodium.*not checked for alerts: flag not recognised/m);
  expect(out).toMatch(/^.*: 78 .*critical, low/m);
});

it('the server lists each unmapped code once, across restarts', () => {
  const io = { cwd, out: () => undefined, err: () => undefined, signal: new AbortController().signal };
  const start = () =>
    unmappedCodesOption({ options: new Options({ 'unmapped-codes': 'list.txt' }, cwd), io });
  const note = start();
  for (const code of ['A', 'A']) note?.({ kind: 'flag', code });
  for (const code of ['A', 'B']) start()?.({ kind: 'flag', code });
  expect(readFileSync(join(cwd, 'list.txt'), 'utf8')).toBe('flag "A"\nflag "B"\n');
});
