import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { URGENT_MEASURES } from '../../../client/clinical/laboratory/urgent-limits.ts';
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
    ...[
      { loinc: '8310-5', unit: 'Cel', high: 103 },
      { loinc: '8310-5', unit: '[degF]', high: 60 },
      { loinc: '2000-8', unit: 'mmol/L', high: 13 },
      { loinc: '2000-8', unit: 'mmol/L', low: 6.5 },
      { loinc: '2000-8', unit: 'mg/dL', high: 3.2 },
      { loinc: '2601-3', unit: 'mmol/L', high: 4.9 },
      { loinc: '2708-6', unit: '%', low: 188 },
      { loinc: '11558-4', unit: '[pH]', low: 2.7 },
      { loinc: '6301-6', unit: '{INR}', low: -1 },
    ].map((limit): [object, string] => [{ limits: [limit] }, 'not a possible limit']),
    ['{"version": 1, "limits": [], "limits": []}', 'limits: is repeated'],
    [
      '{"version": 1, "flags": [{"flag": "C", "means": "critical", "means": "low"}]}',
      'flags[0].means: is repeated',
    ],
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

const results = readFileSync(join(cwd, 'results.hl7'), 'utf8');
it.each([
  ['refused.hl7', 'MSH-9 must be', `${results}\r${results.replace('ORU^R01|M2', 'ZZZ^Z01|M3')}`],
  ['dates.csv', 'day, month and year', 'date,test,value,unit\n03/04/2026,Zork,5,mmol/L\n'],
  ['cut.ndjson', 'line 2', '{"resourceType":"Patient"}\n{"resou\n{"resourceType":"Patient"}\n'],
])('reports the part of %s that was not surveyed', async (name, reason, text) => {
  writeFileSync(join(cwd, name), text);
  expect(await phr(['codes', 'unmapped', name], { cwd })).toMatchObject({
    code: 1,
    err: expect.stringContaining(reason),
  });
});

it('accepts the list of a server that has met no unmapped code', async () => {
  writeFileSync(join(cwd, 'none.txt'), '');
  expect(await phr(['codes', 'unmapped', 'none.txt'], { cwd })).toMatchObject({ code: 0, err: '' });
});

it('leaves no empty draft in the way of a corrected command', async () => {
  const draft = (name: string) => phr(['codes', 'unmapped', name, '--draft', 'retried.json'], { cwd });
  expect([(await draft('typo.hl7')).code, (await draft('results.hl7')).code]).toEqual([1, 0]);
});

it('previews how the file would interpret results', async () => {
  const { out } = await phr(['read', '--as', 'list', '--local-codes', 'codes.json', 'results.hl7'], { cwd });
  expect(out).toMatch(/^ +Pot\. \(KS\): 7\.5.*critical, high/m);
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

it('accepts every default limit, and a negative one for a base excess', async () => {
  const limits = URGENT_MEASURES.map(({ code, ucum, bands }) => ({
    loinc: code,
    unit: ucum,
    low: bands.at(-1)![1],
    high: bands.at(-1)![2],
  }));
  expect(await check({ limits: [...limits, { loinc: '1925-7', unit: 'mmol/L', low: -10 }] })).toMatchObject({
    code: 0,
    err: '',
  });
});

it('only warns of the mistakes that an earlier release accepted, in commands other than "phr codes"', async () => {
  const gases = ['11557-6', '2019-8'].map((loinc) => ({ loinc, unit: 'mm[Hg]', high: 70 }));
  const limits = JSON.stringify([{ loinc: '8310-5', unit: 'Cel', high: 103 }, ...gases]);
  await check(`{"version": 1, "limits": [], "limits": ${limits}}`);
  const { out, err } = await phr(['read', '--local-codes', 'try.json', 'results.hl7'], { cwd });
  expect(out).toContain('Sodium');
  expect(err.match(/(?<=^Warning: .*, )limits[^:]*/gm)).toEqual(['limits', 'limits[0]', 'limits[1]']);
});

describe('a drafted file', () => {
  const unmapped = (...words: string[]) => phr(['codes', 'unmapped', ...words], { cwd });
  async function draft(name: string, ...words: string[]) {
    expect((await unmapped(...words, '--draft', name)).code).toBe(0);
    return JSON.parse(readFileSync(join(cwd, name), 'utf8'));
  }

  it('maps nothing until it is confirmed, and names no patient or value', async () => {
    const file = await draft('first.json', 'results.hl7');
    const sodium = { code: 'NAS', loinc: '2951-2', note: 'Sodium; in mmol/L; report: Chemistry' };
    expect(file).toMatchObject({
      sources: [{ facility: 'NORTH', confirmed: false, codes: [{ code: 'KS', loinc: null }, sodium] }],
      senders: [{ facility: 'NORTH', application: 'LAB', confirmed: false }],
      flags: [{ flag: 'X', means: null }],
    });
    expect(JSON.stringify(file)).not.toMatch(/Lindqvist|4711|140/);
    expect((await check(file)).out).toMatch(/Codes: 0.*\n +sources\[0\]: has no effect.*\n +senders/);
    expect((await unmapped('results.hl7', '--local-codes', 'try.json')).out).toContain('NAS');
    await check(JSON.stringify(file).replaceAll('false', 'true'));
    expect((await unmapped('results.hl7', '--local-codes', 'try.json')).out).not.toContain('NAS');
    expect(await draft('again.json', 'results.hl7', '--local-codes', 'first.json')).toEqual(file);
    expect((await unmapped('results.hl7', '--draft', 'first.json')).err).toContain('exists already');
  });

  it('adds a server’s list to the confirmed file, and proposes nothing for a code with two meanings', async () => {
    const lines = [
      'code "KS" (Pot.) of facility NORTH',
      'code "C" (Calcium (total)) of facility NORTH, matched to LOINC 2000-8 by its name',
      'code "C" (Creatinine) of facility NORTH, matched to LOINC 14682-9 by its name',
      'code "K" of facility , matched to LOINC 2823-3 by its name',
    ];
    writeFileSync(join(cwd, 'server.txt'), `${lines.join(' \r\n')}\n`);
    const before = JSON.parse(readFileSync(SAMPLE_CODES_FILE, 'utf8'));
    const file = await draft('next.json', 'server.txt', '--local-codes', 'codes.json');
    expect(file).toMatchObject({
      limits: before.limits,
      sources: [
        ...before.sources,
        {
          facility: 'NORTH',
          confirmed: false,
          codes: [{ code: 'C', loinc: null, note: 'Calcium (total); Creatinine' }],
        },
        { facility: '', confirmed: false, codes: [{ code: 'K', loinc: '2823-3' }] },
      ],
    });
    expect((await check(file)).code).toBe(0);
  });
});

it('continues a list of unmapped codes that an editor has saved', () => {
  const file = join(cwd, 'edited.txt');
  writeFileSync(file, 'flag "A"\r\nflag "B"');
  const add = unmappedCodesOption({ options: new Options({ 'unmapped-codes': file }, cwd), io: {} });
  for (const code of 'ABC') add({ kind: 'flag', code });
  expect(readFileSync(file, 'utf8')).toBe('flag "A"\r\nflag "B"\nflag "C"\n');
});
