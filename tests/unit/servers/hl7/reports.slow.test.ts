/** Tests that a reader sees one report after its versions, addenda, panels and cancellations have arrived. */
import { describe, expect, it } from 'vitest';
import {
  at,
  createRecordContext,
  displayResource,
  EarlierRecords,
  ENGLISH_DISPLAY_MESSAGES,
  openRecords,
  patientSummaryLines,
  renderDisplayLine,
  resourceListLines,
  type Resource,
} from '#client/clinical';
import { peekHeader } from '#client/clinical/hl7';
import { filed, FiledChart, messagesOf } from './filed-chart.ts';
import { adt, hour, message, msh, obr, obx, pid, type Fields } from './messages.ts';

/** A version of a report that was issued at this hour. */
const report = (issued: number, order: Fields, ...segments: string[]): string =>
  message(
    msh({ 7: hour(issued), 10: `R${issued}` }),
    pid(),
    obr({ 22: hour(issued), 25: 'F', ...order }),
    ...segments,
  );
const text = (value: string, fields: Fields = {}): string =>
  obx({ 2: 'TX', 3: 'CT^CT head', 5: value, 6: '', ...fields });
const scan = (issued: number, ...lines: string[]): string =>
  report(issued, { 4: 'CT^CT head', 24: 'CT' }, ...lines);
const numbered = (status: string, ...lines: string[]): string[] =>
  lines.map((line, i) => text(line, { 4: String(i + 1), 11: status }));

const CULTURE = { 4: 'BC^Culture' };
const organism = (name: string, subId: string, fields: Fields = {}): string =>
  obx({ 2: 'CWE', 3: 'ORG^Organism', 4: subId, 5: `^${name}`, 6: '', ...fields });
const drug = (name: string, result: string, subId = ''): string =>
  obx({ 2: 'ST', 3: `${name}^${name}`, 4: subId, 5: result, 6: '' });
const panel = (fields: Fields): string => obr({ 4: 'MIC^Panel', 25: 'F', ...fields });
const [KLEBSIELLA, COLI] = ['Klebsiella pneumoniae', 'Escherichia coli'];
const susceptibilities = (chart: FiledChart): string[] =>
  chart.latest.filter((line) => line.startsWith('Mero'));

describe('a narrative report', () => {
  const original = scan(9, ...numbered('F', 'No fracture.', 'No midline shift.', 'No bleeding is seen.'));

  it.each([
    ['report-lines', /^Chest X-ray: The heart .* There is no pneumothorax\. .* Do not start feeding\.$/],
    [
      'report-corrected',
      /^CT head \(corrected\): No fracture\. Thin left subdural haematoma\.( \(corrected\))?$/,
    ],
    ['report-addendum', /^CT chest.*: Embolus in the right pulmonary artery\.; Addendum: discussed/],
    ['prelim-no-growth', /^Blood culture: Staphylococcus aureus \(abnormal\)$/],
  ])('files the report as one entry, in either order and when resent: %s', (name, entry) => {
    const messages = messagesOf(name);
    for (const sent of [messages, messages.toReversed()]) {
      const chart = filed(...sent);
      expect(chart.timeline).toEqual([expect.stringMatching(entry)]);
      expect(chart.file(sent).written).toBe(0);
    }
  });

  it.each([
    ['one line', [text('Subdural on the left.', { 11: 'C' })]],
    ['repetitions', [text('Subdural~on the left.', { 2: 'FT', 4: '1', 11: 'C' })]],
    ['a final status and a new OBX-14', [text('Subdural on the left.', { 4: '1', 14: hour(12) })]],
    [
      'lines numbered from zero',
      [text('Subdural', { 4: '0', 11: 'C' }), text('on the left.', { 4: '1', 11: 'C' })],
    ],
  ])('replaces the whole report on a correction with %s', (_, lines) => {
    const [entry, ...others] = filed(original, scan(12, ...lines)).timeline;
    expect([entry, others]).toEqual([
      expect.stringMatching(/: Subdural on the left\.( \(corrected\))?$/),
      [],
    ]);
  });

  it.each([
    ['the status B', [text('Seen by Dr Li.', { 4: '1', 11: 'B' })]],
    ['its heading', [text('ADDENDUM:', { 4: '1', 11: 'C' }), text('Seen by Dr Li.', { 4: '2', 11: 'C' })]],
    ['a code of its own', [text('Seen by Dr Li.', { 3: 'ADD^Addendum', 11: 'C' })]],
    ['the next line number', [text('Seen by Dr Li.', { 4: '4' })]],
    [
      'the whole text',
      numbered('B', 'No fracture.', 'No midline shift.', 'No bleeding is seen.', 'Seen by Dr Li.'),
    ],
  ])('keeps one copy of the report when an addendum arrives with %s', (_, lines) => {
    const [entry = ''] = filed(original, scan(12, ...lines)).timeline;
    expect(entry.match(/No fracture|No bleeding|Seen by/g)).toEqual([
      'No fracture',
      'No bleeding',
      'Seen by',
    ]);
  });

  it.each([
    ['an addendum with its own code', text('Seen by Dr Li.', { 3: 'ADD^Addendum' }), true],
    ['an addendum section', text('Seen by Dr Li.', { 3: 'CT&ADT' }), true],
    ['the radiation dose', obx({ 3: 'DLP^Dose', 5: '800', 6: 'mGy.cm' }), true],
    ['a link to the images', text('https://pacs.example/1', { 2: 'RP', 3: 'URL^Images' }), true],
    ['a signature', text('Electronically signed by Dr Li.', { 3: 'SIG^Signature' }), true],
    ['a corrected attestation', text('I agree with this report.', { 3: 'ATT^Attestation', 11: 'C' }), true],
    ['a text under another code', text('No bleeding is seen.', { 3: 'I^Impression' }), true],
    ['a further part', text('The neck is normal.', { 4: 'B' }), true],
    ['its own final text', text('No bleeding is seen.', { 4: '1' }), false],
  ])('drops a preliminary reading only for its own final one, in either order: %s', (_, line, isKept) => {
    const reading = text('Subdural on the left.', { 11: 'P' });
    const messages = [report(9, { 4: 'CT^CT head', 24: 'CT', 25: 'P' }, reading), scan(12, line)];
    for (const sent of [messages, messages.toReversed()])
      expect(filed(...sent).timeline.some((entry) => entry.includes('Subdural'))).toBe(isKept);
  });

  it('lists a preliminary reading that was not repeated after the final one, in either order', () => {
    const first = report(
      9,
      { 4: 'CT^CT head', 24: 'CT', 25: 'P' },
      text('Subdural on the left.', { 11: 'P' }),
    );
    const messages = [first, scan(12, text('No bleeding is seen.', { 3: 'I^Impression' }))];
    for (const sent of [messages, messages.toReversed()])
      expect(filed(...sent).timeline).toEqual([expect.stringMatching(/No bleeding.*Subdural.*preliminary/)]);
  });

  it.each([
    ['A', 'B', 'F', 'F'],
    ['A', 'B', 'P', 'F'],
    ['A', 'B', 'F', 'C'],
    ['1.1', '2.1', 'F', 'F'],
    ['', 'B', 'F', 'F'],
    ['', '2', 'P', 'F'],
    ['2', '1', 'F', 'F'],
  ])('keeps the diagnosis of part "%s" when part "%s" follows, as %s and %s', (a, b, before, after) => {
    const part = (at: number, value: string, subId: string, status: string): string =>
      report(at, { 4: 'H^Histology' }, text(value, { 3: 'DX^Diagnosis', 4: subId, 11: status }));
    const messages = [
      part(9, 'Invasive ductal carcinoma.', a, before),
      part(12, 'Benign breast tissue.', b, after),
    ];
    for (const sent of [messages, messages.toReversed()])
      expect(filed(...sent).timeline).toEqual([expect.stringMatching(/^(?=.*carcinoma)(?=.*Benign)/)]);
  });

  it.each([
    ['F', 'F', 2],
    ['P', 'F', 1],
    ['F', 'C', 1],
  ])('of a PDF that is %s and a further one that is %s, keeps %i', (before, after, count) => {
    const pdf = (body: string, fields: Fields): string =>
      text(`^AP^PDF^Base64^${btoa(`%PDF-1.4\n${body}\n%%EOF`)}`, { 2: 'ED', ...fields });
    const chart = filed(scan(9, pdf('head', { 11: before })), scan(12, pdf('neck', { 4: '1', 11: after })));
    expect(chart.ofType('DiagnosticReport')[0]?.['presentedForm']).toHaveLength(count);
  });

  it.each([
    [COLI, '1', text('Ward phoned at noon.', { 3: 'ORG^Organism' }), true],
    ['VRE', '1', text('Ward phoned at noon.', { 3: 'ORG^Organism' }), true],
    [COLI, '', organism(KLEBSIELLA, '2'), true],
    ['Gram-negative rods', '', organism(KLEBSIELLA, '1'), false],
  ])('decides whether a preliminary %s with the sub-id "%s" outlasts %s', (name, subId, final, isKept) => {
    const first = report(9, { ...CULTURE, 25: 'P' }, organism(name, subId, { 11: 'P' }));
    expect(
      filed(first, report(12, CULTURE, final))
        .timeline.join()
        .includes(name),
    ).toBe(isKept);
  });

  it('replaces a preliminary answer by the final one of its test, although the sub-id has changed', () => {
    const screen = (value: string, fields: Fields): string =>
      text(value, { 2: 'ST', 3: 'HIV^HIV screen', ...fields });
    const messages = [
      report(9, { 25: 'P' }, screen('Reactive', { 11: 'P' })),
      report(12, {}, screen('Negative', { 4: '1' })),
    ];
    for (const sent of [messages, messages.toReversed()])
      expect(filed(...sent).latest).toEqual(['HIV screen: Negative']);
  });

  it.each([
    ['Gram positive cocci', /^Culture[^:]*: Gram stain: [^;]*$/],
    ['Gram negative rods', /^Culture[^:]*: Gram stain: [^;]*$/],
    ['Yeast', /^Culture[^:]*: Gram stain: [^;]*$/],
    ['GNR', /GNR.*No growth to date/],
    ['No yeast seen', /No yeast.*No growth to date/],
  ])('never begins a culture with an earlier "no growth" once its stain says "%s"', (seen, entry) => {
    const interim = (at: number, line: string): string => report(at, { ...CULTURE, 25: 'P' }, line);
    const messages = [
      interim(9, text('No growth to date', { 3: 'R^Result', 11: 'P' })),
      interim(12, text(seen, { 3: 'GS^Gram stain', 11: 'P' })),
    ];
    for (const sent of [messages, messages.toReversed()])
      expect(filed(...sent).timeline).toEqual([expect.stringMatching(entry)]);
  });

  it('a partial change to a report is held until someone confirms it', () => {
    const sections = scan(
      9,
      text('There is no mass.', { 3: 'F^Findings' }),
      text('No bleeding is seen.', { 3: 'I^Impression' }),
    );
    for (const [first = '', change = ''] of [
      [original, scan(12, text('Subdural on the left.', { 4: '3', 11: 'C' }))],
      [original, scan(12, text('Subdural on the left.', { 4: '1', 11: 'A' }))],
      [sections, scan(12, text('Subdural on the left.', { 3: 'F^Findings', 11: 'C' }))],
    ]) {
      expect(() => filed(first, change)).toThrow('part of a report');
      expect(filed(first).file([change], true).timeline).toEqual([
        expect.not.stringContaining('No bleeding'),
      ]);
    }
  });

  it('joins lines into one text if OBX-3 numbers them', () => {
    const lines = (...all: string[]) => all.map((line, i) => text(line, { 3: `^Report Line ${i + 1}` }));
    const chart = filed(
      scan(9, ...lines('Do not', 'start', 'feeding.')),
      scan(12, ...lines('Start', 'feeding.')),
    );
    expect(chart.timeline).toEqual(['CT head (corrected): Report text: Start feeding. (corrected)']);
  });

  it('keeps its notes when an addendum arrives, and replaces them when other notes arrive', () => {
    const noted = scan(9, 'NTE|||There is an embolus.');
    for (const addendum of [
      scan(12, 'NTE|||Addendum: phoned.'),
      scan(12, text('Addendum: phoned.', { 11: 'B' })),
    ]) {
      const chart = filed(noted, addendum);
      expect(chart.timeline).toEqual([expect.stringMatching(/There is an embolus.*Addendum: phoned/)]);
      expect(chart.file([noted, addendum]).written).toBe(0);
    }
    expect(filed(noted, scan(12, 'NTE|||No embolus.')).timeline).toEqual(['CT head: No embolus.']);
  });

  it('a series of notes is not treated as one report', () => {
    const note = (time: number, value: string) =>
      report(time, {}, text(value, { 3: 'N^Note', 14: hour(time) }));
    expect(filed(note(9, 'She is wide awake.'), note(12, 'She is now drowsy.')).timeline).toEqual([
      expect.stringMatching(/09:00.*wide awake.*12:00.*now drowsy\.$/),
    ]);
  });

  it('drops a final "no growth" when an organism is reported under another code', () => {
    const [none, found] = [text('No growth', { 3: 'R^Result' }), organism(COLI, '1', { 11: 'C' })];
    expect(filed(report(9, CULTURE, none), report(12, CULTURE, found)).latest).toEqual([`Organism: ${COLI}`]);
  });

  it('keeps the rest of a panel when one value is corrected', () => {
    const others = [
      obx({ 3: 'NA^Sodium', 5: '140' }),
      text('The sample is slightly icteric.', { 3: 'C^Comment' }),
    ];
    expect(
      filed(report(9, {}, obx(), ...others), report(10, { 25: 'C' }, obx({ 5: '4.4', 11: 'C' }))).latest,
    ).toEqual([
      'Comment: The sample is slightly icteric.',
      'Potassium: 4.4 mmol/L',
      'Sodium (local test): 140 mmol/L',
    ]);
  });

  it('keeps texts with different times separate, and corrects one by its time', () => {
    const [series = ''] = messagesOf('text-series');
    const correction = series.replace(/OBX\|1.*\s+/, '').replace('70/40||||||F', '90/60||||||C');
    expect(filed(series).alerts).toBe(1);
    expect(filed(series, correction).ofType('Observation')).toMatchObject([
      { valueString: '130/80', effectiveDateTime: '2026-12-28T02:00:00Z' },
      { valueString: '90/60', effectiveDateTime: '2026-12-28T08:00:00Z' },
    ]);
  });

  it('drops an interim "no growth" under another code, and keeps a preliminary finding', () => {
    const interim = [
      text('No growth to date', { 3: 'PRE^Report', 11: 'P' }),
      text('Gram-negative rods seen', { 3: 'GS^Gram stain', 11: 'P' }),
    ];
    expect(
      filed(report(9, { ...CULTURE, 25: 'P' }, ...interim), report(12, CULTURE, organism(COLI, '1'))).latest,
    ).toEqual(['Gram stain: Gram-negative rods seen', `Organism: ${COLI}`]);
  });
});

describe('a susceptibility', () => {
  const both = [organism(KLEBSIELLA, '1'), organism(COLI, '2')];
  const expected = [`Mero (${COLI}): S`, `Mero (${KLEBSIELLA}): R`];

  it('waits for its culture although another has the same placer number and time', () => {
    const other = report(9, { ...CULTURE, 2: 'P' }, organism(COLI, '1'));
    const early = report(10, { 3: 'S1', 4: 'MIC', 26: 'ORG^1', 29: 'P^B7' }, drug('Mero', 'R'));
    expect(() => filed(other, early)).toThrow('which organism');
  });

  it('keeps the number of a strain that is sent again alone', () => {
    const strain = (n: string): string => message(organism(COLI, n), `OBX||ST|Mero|${n}|R||||||F`);
    const chart = filed(report(9, CULTURE, strain('1'), strain('2')), report(10, CULTURE, strain('2')));
    expect(chart.latest.join()).toContain(`${COLI} #2`);
  });

  it('takes no isolate from another culture than the one in OBR-29', () => {
    const blood = report(9, { ...CULTURE, 2: 'P', 3: 'B7', 7: hour(2) }, organism(KLEBSIELLA, '1'));
    const urine = (parent: string): string =>
      report(
        12,
        { 2: 'P', 4: 'UC^Urine culture' },
        organism(COLI, '1'),
        panel({ 3: 'S1', 7: hour(11), 26: 'ORG^1', 29: parent }),
        drug('Mero', 'R'),
      );
    expect(susceptibilities(filed(blood, urine('P^B7')))).toEqual([`Mero (${KLEBSIELLA}): R`]);
    for (const parent of ['^B7', 'P^B7']) expect(() => filed(urine(parent))).toThrow('which organism');
  });

  it.each(['two-isolates', 'two-isolates-timed'])('names its organism in every view: %s', (name) => {
    const chart = filed(...messagesOf(name));
    const lines = [
      `Meropenem (${KLEBSIELLA}): ≥ 16 mg/L, resistant`,
      `Meropenem (${COLI}): ≤ 0.25 mg/L, susceptible`,
    ];
    expect(susceptibilities(chart)).toEqual(lines.toSorted());
    expect(chart.timeline).toEqual([
      `Blood culture: ${KLEBSIELLA} (abnormal); ${lines[0]}; ${COLI} (abnormal); ${lines[1]}`,
    ]);
    const summary = patientSummaryLines(chart.context, ENGLISH_DISPLAY_MESSAGES).join('\n');
    for (const line of lines) expect(summary).toContain(line);
    const [klebsiella, , tested] = chart.ofType('Observation');
    expect(at(tested, 'derivedFrom', 'reference')).toBe(`Observation/${String(klebsiella?.['id'])}`);
    expect(renderDisplayLine(displayResource(tested), ENGLISH_DISPLAY_MESSAGES)).toContain(lines[0]);
  });

  it.each(
    Object.entries({
      'a shared OBX-4': [...both, drug('Mero', 'R', '1'), drug('Mero', 'S', '2')],
      'a dotted OBX-4': [...both, drug('Mero', 'R', '1.1'), drug('Mero', 'S', '2.1')],
      'its position': [organism(KLEBSIELLA, ''), drug('Mero', 'R'), organism(COLI, ''), drug('Mero', 'S')],
      'its position, in text': [
        organism('', '', { 2: 'TX', 5: KLEBSIELLA }),
        drug('Mero', 'R'),
        organism('', '', { 2: 'TX', 5: COLI }),
        drug('Mero', 'S'),
      ],
      'OBX-4 in a panel without OBR-26': [...both, panel({}), drug('Mero', 'R', '1'), drug('Mero', 'S', '2')],
      'OBR-26 with other order numbers': [
        ...both,
        panel({ 3: 'A2', 26: 'ORG^1', 29: '^A1' }),
        drug('Mero', 'R'),
        panel({ 3: 'A3', 26: 'ORG^2' }),
        drug('Mero', 'S'),
      ],
      'only a name in OBR-26': [
        ...both,
        panel({ 26: `^^${KLEBSIELLA}` }),
        drug('Mero', 'R'),
        panel({ 26: `^^${COLI}` }),
        drug('Mero', 'S'),
      ],
      'the structured OBX-4 of v2.8.2': [
        organism(KLEBSIELLA, '^1^1^A'),
        organism(COLI, '^2^1^B'),
        panel({ 26: 'ORG^&1&1&A' }),
        drug('Mero', 'R'),
        panel({ 26: 'ORG^&2&1&B' }),
        drug('Mero', 'S'),
      ],
    }),
  )('finds its isolate by %s', (_, segments) => {
    const chart = filed(report(9, CULTURE, ...segments));
    expect(susceptibilities(chart)).toEqual(expected);
    expect(chart.timeline).toHaveLength(1);
  });

  it.each([
    ['Organism', 'Staphylococcus aureus, MRSA not detected'],
    ['Organism', `${KLEBSIELLA} (OXA-48 not detected)`],
    ['Organism', `${KLEBSIELLA} ESBL negative`],
    ['Organism', `${KLEBSIELLA}. No anaerobes isolated`],
    ['Organism', 'Staphylococcus, coagulase negative'],
    ['Organism', 'Gram-negative rods'],
    ['Organism', 'Coag negative staph'],
    ['Organism', 'Yeast, not identified'],
    ['Organism', 'Mould not further identified'],
    ['Culture', 'Preliminary: yeast, identification to follow'],
    ['Organism', `${KLEBSIELLA} KPC negative`],
    ['Organism', `Preliminary: ${KLEBSIELLA}`],
    ['Organism', 'Haemophilus influenzae (not typed)'],
    ['Organism', 'No Salmonella isolated, Campylobacter jejuni isolated'],
    ['Organism', `${KLEBSIELLA}${', confirmed by the reference laboratory'.repeat(4)}`],
    ['Organism', KLEBSIELLA, 'R'],
    ['Organism ID', 'Rothia mucilaginosa'],
    ['Bacteria identified in Specimen by Culture', KLEBSIELLA],
    ['Culture and sensitivity', KLEBSIELLA],
    ['Result 2', 'Providencia stuartii'],
  ])('follows a second isolate under "%s": %s', (test, name, flag = '') => {
    const second = organism(name, '', { 3: `O2^${test}`, 8: flag });
    const chart = filed(report(9, CULTURE, organism(COLI, ''), drug('Amp', 'S'), second, drug('Mero', 'R')));
    expect(at(chart.ofType('Observation').at(-1), 'derivedFrom', 'display')).toBe(name);
  });

  it.each([
    'MRSA negative',
    'Legionella antigen negative',
    'Negative for Legionella',
    'Salmonella, Shigella not isolated',
    'No Salmonella, Shigella or E. coli O157 isolated',
    'No MRSA or Candida isolated',
    'Staphylococcus aureus (MRSA) not detected',
    'Streptococcus, group B not isolated',
    'Candida: no growth',
    'No MRSA, Candida or Pseudomonas isolated',
    'Further studies to follow',
  ])('takes "%s" for no organism', (finding) => {
    const denial = organism(finding, '', { 3: 'SCR^Screen' });
    const chart = filed(report(9, CULTURE, organism(COLI, ''), drug('Amp', 'S'), denial, drug('Mero', 'R')));
    expect(chart.latest).toContain(`Mero (${COLI}): R`);
    const sterile = filed(report(9, CULTURE, organism('No growth', '')), report(12, CULTURE, denial));
    expect(sterile.latest.join()).toContain('No growth');
  });

  it.each([
    'No growth. Incubation continues',
    'MRSA not detected by PCR',
    'Sterile',
    'Sterile after 48 hours',
    'To follow',
    'Culture in progress',
  ])('never belongs to "%s"', (text) => {
    const other = organism(text, '', { 3: 'C2^Culture' });
    const chart = filed(report(9, CULTURE, organism(COLI, ''), drug('Amp', 'S'), other, drug('Mero', 'R')));
    expect(chart.latest).toContain(`Mero (${COLI}): R`);
  });

  it.each([
    ['Organism 2', 'To follow'],
    ['Organism', 'Not identified'],
    ['Culture', 'Identification pending'],
    ['Result 2', 'Yeast'],
    ['Result 2', 'VRE'],
    ['Result 2', 'ROTHIA MUCILAGINOSA'],
    ['Result 2', 'GC'],
    ['Result 2', 'No anaerobes. VRE from broth'],
    ['VRE screen', 'Positive'],
    ['Comment', 'VRE also isolated'],
  ])('is filed without an organism after a possible isolate under "%s": %s', (test, text) => {
    const second = organism(text, '', { 3: `O2^${test}` });
    const sent = report(9, CULTURE, organism(COLI, ''), drug('Amp', 'S'), second, drug('Mero', 'R'));
    expect(filed(sent).timeline).toEqual([
      expect.stringMatching(/; Amp \(Escherichia coli\): S; .*; Mero: R$/),
    ]);
  });

  it.each(
    Object.entries({
      'is listed before it': [
        organism('VRE', '', { 3: 'R1^Result 1' }),
        organism(COLI, '', { 3: 'R2^Result 2' }),
      ],
      'has its sub-id': [
        organism(COLI, '1', { 3: 'R1^Result 1' }),
        organism('VRE', '1', { 3: 'R2^Result 2' }),
      ],
      'is in the culture of its panel': [
        organism(COLI, '', { 3: 'R1^Result 1' }),
        organism('VRE', '', { 3: 'R2^Result 2' }),
        panel({}),
      ],
    }),
  )('does not go to the only known organism if an unknown one %s', (_, segments) => {
    const subId = segments.join().includes('|1|') ? '1' : '';
    expect(susceptibilities(filed(report(9, CULTURE, ...segments, drug('Mero', 'R', subId))))).toEqual([
      'Mero: R',
    ]);
  });

  it.each(['>100,000 CFU/mL', 'Heavy growth', '3+', '10^5 CFU/mL'])(
    'keeps its organism across a count of %s',
    (count) => {
      const amount = text(count.replace('^', String.raw`\S\ `.trim()), { 2: 'ST', 3: 'CC^Colony count' });
      const chart = filed(report(9, CULTURE, organism(COLI, ''), amount, drug('Mero', 'R')));
      expect(susceptibilities(chart)).toEqual([`Mero (${COLI}): R`]);
    },
  );

  it.each([
    ['KLEPNE', '', `KLEPNE or ${COLI}`],
    [KLEBSIELLA, '', `${KLEBSIELLA} or ${COLI}`],
    [KLEBSIELLA, COLI, COLI],
  ])('names both %s and the isolate with its sub-id, unless OBR-26 chooses "%s"', (first, name, shown) => {
    const isolates = [first, COLI].map((one) => organism(one, '1', { 3: 'ISO^Isolate' }));
    const chart = filed(report(9, CULTURE, ...isolates, panel({ 26: `ISO^1^${name}` }), drug('Mero', 'R')));
    expect(susceptibilities(chart)).toEqual([`Mero (${shown}): R`]);
  });

  it('is held until its culture arrives, and is updated when the organism is corrected', () => {
    const tested = report(12, { 4: 'MIC^Panel', 26: 'ORG^2' }, drug('Mero', 'R'));
    expect(() => filed(tested)).toThrow('which organism');
    const chart = filed(
      report(9, CULTURE, ...both),
      tested,
      report(14, CULTURE, organism('Serratia', '2', { 11: 'C' })),
    );
    expect(chart.latest).toEqual(['Mero (Serratia): R', `Organism: ${KLEBSIELLA}`, 'Organism: Serratia']);
    expect(at(chart.ofType('Observation')[2], 'derivedFrom', 'display')).toBe('Serratia');
  });

  it('holds a susceptibility that could belong to either organism', () => {
    for (const segments of [
      [organism(KLEBSIELLA, ''), organism(COLI, ''), drug('Mero', 'R')],
      [...both, panel({}), drug('Mero', 'R')],
      [...both, drug('Mero', 'R', '3')],
      [organism(KLEBSIELLA, '1'), drug('Amp', 'R', '1'), drug('Mero', 'R', '2'), organism(COLI, '2')],
    ])
      expect(() => filed(report(9, CULTURE, ...segments))).toThrow('which organism');
  });

  it('never replaces the susceptibility of another isolate of the same species', () => {
    const chart = filed(
      report(
        9,
        CULTURE,
        organism(COLI, '1'),
        organism(COLI, '2'),
        drug('Mero', 'R', '1'),
        drug('Mero', 'S', '2'),
      ),
      report(40, { ...CULTURE, 3: 'A2', 7: hour(30) }, organism(COLI, '1'), drug('Mero', 'R', '1')),
      report(60, { ...CULTURE, 3: 'A3', 7: hour(50) }, organism(COLI, '1'), drug('Mero', 'S', '1')),
    );
    expect(susceptibilities(chart).join().replaceAll(COLI, 'E')).toBe(
      'Mero (E #1): R,Mero (E #2): S,Mero (E): R,Mero (E): S',
    );
  });

  it('withdraws or cancels a susceptibility only together with its own isolate', () => {
    expect(filed(...messagesOf('child-withdrawn')).latest).toEqual([]);
    const panels = [panel({ 26: 'ORG^1' }), drug('Mero', 'R'), panel({ 26: 'ORG^2' }), drug('Mero', 'S')];
    const culture = report(9, CULTURE, ...both, ...panels);
    expect(filed(culture, report(12, { ...CULTURE, 25: 'X' }), culture).latest).toEqual([]);
    expect(susceptibilities(filed(culture, report(12, CULTURE, organism('', '1', { 11: 'D' }))))).toEqual([
      expected[0],
    ]);
  });

  it('recognises a susceptibility without an interpretation by its unit and OBX-4', () => {
    const measured = (subId: string) => obx({ 3: 'M^Mero', 4: subId, 5: subId, 6: 'mg/L' });
    expect(susceptibilities(filed(report(9, CULTURE, ...both, measured('1'), measured('2'))))).toEqual([
      `Mero (${COLI}): 2 mg/L`,
      `Mero (${KLEBSIELLA}): 1 mg/L`,
    ]);
  });

  it('does not treat a reflex test as a susceptibility', () => {
    const screen = obx({ 2: 'ST', 3: 'HCV^HCV antibody', 4: '1', 5: 'Reactive', 6: '' });
    const reflex = [
      obr({ 4: 'RNA^RNA', 26: 'HCV^1^Reactive' }),
      obx({ 3: 'RNA^HCV RNA', 5: '900', 6: 'IU/mL' }),
    ];
    expect(filed(report(9, {}, screen, ...reflex)).latest).toEqual([
      'HCV RNA: 900 IU/mL',
      'HCV antibody: Reactive',
    ]);
  });
});

describe('a cancellation', () => {
  const critical = report(9, { 2: 'P1' }, obx({ 5: '7.4', 8: 'HH' }));
  const reason = obx({ 2: 'ST', 3: 'WHY^Reason', 5: 'Wrong patient', 6: '', 11: 'X' });

  it('cancels the results and their alerts when it has a reason', () => {
    const messages = messagesOf('cancelled-with-reason');
    expect(filed(...messages.slice(0, 1)).alerts).toBe(1);
    for (const chart of [filed(...messages), filed(...messages.toReversed())])
      expect([chart.alerts, chart.latest, chart.timeline]).toEqual([
        0,
        [],
        [expect.stringMatching(/^Cancelled.*Wrong blood/)],
      ]);
  });

  it.each([
    ['a final reason', report(12, { 25: 'X' }, reason.replace(/X$/, 'F'))],
    ['ORC-1 and a stale OBR-25', report(12, {}, reason).replace('OBR', 'ORC|CA\rOBR')],
    ['ORC-5', report(12, { 25: '' }).replace('OBR', 'ORC|SC||||CA\rOBR')],
    ['only the placer’s number', report(12, { 2: 'P1', 3: '', 7: '', 25: 'X' })],
  ])('recognises a cancellation with %s', (_, cancellation) => {
    const chart = filed(critical, cancellation);
    expect([chart.alerts, chart.ofType('DiagnosticReport')]).toMatchObject([0, [{ status: 'cancelled' }]]);
  });

  it('keeps a result on the timeline if the cancellation repeats that result as final', () => {
    const chart = filed(critical, report(12, { 25: 'X' }, obx({ 5: '7.4', 8: 'HH' })));
    expect([chart.alerts, chart.timeline[0]]).toEqual([1, 'Potassium: 7.4 mmol/L (critical, high)']);
  });
});

describe('a record filed by release 0.3.0', () => {
  it.each([
    'report-corrected',
    'report-addendum',
    'cancelled-with-reason',
    'prelim-no-growth',
    'child-withdrawn',
  ])('matches a record filed by the current release after %s', (name) => {
    const [first = '', ...later] = messagesOf(name);
    const [old, fresh] = [FiledChart.legacy(name).file(later), filed(first, ...later)];
    const standing = ({ timeline }: FiledChart) =>
      timeline.filter((line) => !line.startsWith('Entered in error'));
    expect([standing(old), old.latest, old.alerts]).toEqual([standing(fresh), fresh.latest, fresh.alerts]);
  });

  it.each(['report-corrected', 'file-in-parts', 'comma', 'mislabelled-text', 'two-isolates-timed'])(
    'ignores a replay of %s, and repairs the record when the sender reissues the report',
    (name) => {
      const [first = ''] = messagesOf(name);
      const chart = FiledChart.legacy(name);
      expect(chart.file([first]).written).toBe(0);
      expect(chart.file([first.replace(/\|M\d+-\d+\|/, '|again|')]).timeline).toEqual(filed(first).timeline);
    },
  );

  it('shows both susceptibilities even though their organisms are unknown', () => {
    expect(susceptibilities(FiledChart.legacy('two-isolates-timed'))).toHaveLength(2);
  });
});

it.each([
  'report-addendum',
  'report-corrected',
  'cancelled-with-reason',
  'prelim-no-growth',
  'child-withdrawn',
])('the messages of %s have the same effect from separate files as from one', async (name) => {
  const imported = async (files: readonly string[]): Promise<string[]> => {
    const resources: Resource[] = [];
    const earlier = new EarlierRecords();
    for (const file of files)
      for await (const item of (
        await openRecords([Buffer.from(file)], { name, subject: 'Patient/p', earlier })
      ).items)
        if (item.kind === 'record') resources.push(item.resource);
    const context = createRecordContext(resources, { nowMs: 0 });
    return resources
      .filter((one) => !context.isSuperseded(one))
      .map((one) => renderDisplayLine(displayResource(one, context), ENGLISH_DISPLAY_MESSAGES))
      .toSorted();
  };
  const messages = messagesOf(name);
  expect(await imported([...messages, ...messages])).toEqual(await imported([messages.join('')]));
});

it('phr read also lists a report as one entry, with its parts below it', () => {
  const { resources } = filed(scan(9, text('No fracture.')));
  const context = createRecordContext([...resources.values()], { nowMs: Date.now() });
  const lines = resourceListLines(context, ENGLISH_DISPLAY_MESSAGES).filter(
    (line) => !line.startsWith('Patient'),
  );
  expect(lines.map((line) => line.startsWith('  '))).toEqual([false, true, true]);
  expect(lines[0]).toContain('No fracture.');
});

it.each([
  [
    'another isolate',
    organism(`${COLI}, sensitivities to follow`, '1', { 11: 'P' }),
    organism(KLEBSIELLA, '2'),
  ],
  ['a comment', organism(`${COLI}, sensitivities pending`, '1', { 11: 'P' }), text('Ward phoned')],
  [
    'an organism after partial growth',
    text(`No anaerobic growth. ${COLI} isolated.`),
    organism(KLEBSIELLA, '2'),
  ],
])('keeps an organism when the final message has only %s', (_, first, second) => {
  expect(filed(report(9, CULTURE, first), report(12, CULTURE, second)).timeline.join()).toContain(COLI);
});

it('keeps the "no growth" of a tumour', () => {
  const [first, second] = [text('No interval growth of the mass.'), text('Mild colitis.', { 3: 'IMP' })];
  expect(filed(scan(9, first), scan(12, second)).timeline.join()).toContain('No interval growth');
});

it.each(['^Results', '^Report text', 'CT  HEAD'])('holds the correction of one line of %s', (name) => {
  const line = (value: string, n: string, status = 'F'): string => text(value, { 3: name, 4: n, 11: status });
  const chart = filed(scan(9, line('No fracture.', '1'), line('No bleeding.', '2')));
  expect(() => chart.file([scan(12, line('Bleeding.', '2', 'C'))])).toThrow('part of a report');
});

it.each([
  [text('Signs of\nCHF'), /Signs of\sCHF$/],
  [text('Signs of\rDVT\rCHF\rand more'), /Signs of\sDVT\sCHF\sand more$/],
  [`${obx()}\rNTE|1||Positive for\rHIV`, /Positive for\sHIV/],
  [`${obx()}\rNTE|1||Fasting\rSPM\rZDS`, /Fasting\)/],
])('tells a line of three capitals from a segment: %j', (lines, shown) => {
  expect(filed(scan(9, lines)).timeline.join()).toMatch(shown);
});

it.each([
  ['ER', 'Positive', 'HER2', 'Positive'],
  ['CT', 'NO MASS IS SEEN.', 'CT', 'MASS IS SEEN.'],
  ['CT', 'Positive', 'CT', 'Addendum: HER2 Positive'],
])('keeps both %s "%s" and the appended %s "%s"', (test, value, added, addition) => {
  const sent = [scan(9, text(value, { 3: test })), scan(12, text(addition, { 3: added, 11: 'B' }))];
  for (const messages of [sent, sent.toReversed()]) {
    const values = filed(...messages)
      .ofType('Observation')
      .map(({ valueString }) => String(valueString));
    expect(values.toSorted()).toEqual([value, addition].toSorted());
  }
});

it.each(['Yeast', 'Gram-negative rods', 'Rothia mucilaginosa'])('takes %s for growth', (name) => {
  const found = report(12, CULTURE, organism(`${name}, sensitivities to follow`, '1', { 11: 'P' }));
  const chart = filed(
    report(9, CULTURE, text('No growth', { 3: 'R^Result' })),
    found,
    report(14, CULTURE, organism(COLI, '2')),
  );
  expect(chart.timeline.join()).toContain(name);
  expect(
    filed(report(9, CULTURE, text('No growth', { 3: 'R^Result' })), found).timeline.join(),
  ).not.toContain('No growth');
});

it.each([
  ['Organism 1', 'Organism 2', KLEBSIELLA, true],
  ['Aerobic culture', 'Anaerobic culture', 'No growth', true],
  ['Culture', 'Organism', COLI, false],
  ['Preliminary report', 'Organism', KLEBSIELLA, true],
])('decides whether an organism under %s outlasts %s: %s', (test, other, outcome, isKept) => {
  const first = report(9, CULTURE, organism(`${COLI}, sensitivities to follow`, '', { 3: test, 11: 'P' }));
  const { timeline } = filed(first, report(12, CULTURE, organism(outcome, '', { 3: other })));
  expect(timeline.join().includes('to follow')).toBe(isKept);
});

it.each([
  ['Fungal culture', 'Organism', 'Culture', true],
  ['Anaerobic bottle', 'Aerobic bottle', 'Culture', true],
  ['Fungal culture', 'Organism', 'Fungus culture', false],
  ['Aerobic culture', 'Organism', 'Culture', false],
  ['Blood culture', 'Organism', 'Blood culture', false],
  ['Salmonella culture', 'STEC culture', 'Stool culture', true],
  ['VRE screen', 'Organism', 'Stool culture', true],
])('decides whether "no growth" under %s outlasts %s in a %s', (test, other, order, isKept) => {
  const { timeline } = filed(
    report(9, { 4: order }, text('No growth', { 3: test })),
    report(12, { 4: order }, organism(COLI, '', { 3: other })),
  );
  expect(timeline.join().includes('No growth')).toBe(isKept);
});

it.each([
  ['Culture for fungi: yeast isolated', false],
  ['Culture for fungi: no yeast isolated', true],
  ['Culture for fungi: yeast not isolated', true],
  ['Held for: yeast and mould', true],
])('decides whether "no growth" outlasts "%s"', (value, isKept) => {
  const later = report(12, CULTURE, text(value, { 3: 'Extended culture' }));
  expect(
    filed(report(9, CULTURE, text('No growth', { 3: 'R^Result' })), later)
      .timeline.join()
      .includes('No growth'),
  ).toBe(isKept);
});

it('replaces a value called "Results" by a correction that has a sub-id', () => {
  const [first, second] = [text('1:8', { 3: '^Results' }), text('1:64', { 3: '^Results', 4: '1', 11: 'C' })];
  expect(filed(report(9, {}, first), report(12, {}, second)).timeline.join()).not.toContain('1:8');
});

it('reads a sender whose name in Big5 ends in the byte of a bar', () => {
  const name = '\u00C2\u00E5\u00B0|';
  const sent = Buffer.from(message(msh({ 4: name, 18: 'BIG-5' }), pid(), obr(), obx()), 'latin1');
  expect(filed(sent).ofType('DiagnosticReport')).toMatchObject([{ performer: [{ display: '醫院' }] }]);
  expect(Buffer.from(peekHeader(sent)?.raw(4) ?? '', 'latin1').toString('latin1')).toBe(name);
});

it.each(['B', 'R'])('ends a pre-admission with a visit of the class %s', (code) => {
  const chart = filed(adt(1, 'A05').replace('|I|', '|P|'), adt(2, 'A01').replace('|I|', `|${code}|`));
  expect(chart.ofType('Encounter')).toMatchObject([{ class: { code } }]);
});

it.each([
  ['HIV screen', 'Reactive, confirmation pending', true],
  ['Preliminary HIV screen', 'Reactive', true],
  ['Gram stain', 'Yeast seen, culture to follow', true],
  ['Comment', 'Identification and sensitivities to follow.', false],
  ['Culture', 'Negative to date', false],
  ['Culture', 'In progress, no organisms isolated to date', false],
  ['Preliminary report', 'Too young to read', true],
])('decides whether %s "%s" outlasts the final result of another test', (test, value, isKept) => {
  const sent = [report(9, CULTURE, text(value, { 3: test, 11: 'P' })), report(12, CULTURE, text('Negative'))];
  for (const messages of [sent, sent.toReversed()])
    expect(
      filed(...messages)
        .timeline.join()
        .includes(value),
    ).toBe(isKept);
});

it.each([
  ['Gram stain', 'Gram-positive cocci'],
  ['Comment', 'Screened for MRSA'],
  ['Extended culture', 'Held for fungus'],
])('keeps a final "no growth" after %s: %s', (test, value) => {
  const chart = filed(
    report(9, CULTURE, text('No growth', { 3: 'R^Result' })),
    report(12, CULTURE, text(value, { 3: test })),
  );
  expect(chart.timeline.join()).toContain('No growth');
});
