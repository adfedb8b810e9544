import { describe, expect, it } from 'vitest';
import {
  addressOf,
  attachedLetter,
  buildKeyInformation,
  buildPatientBanner,
  compositionLetter,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  extractResource,
  fileText,
  lettersWithResults,
  planExtracts,
  quotedEntries,
  quotedList,
  renderPhraseInline,
  rowText,
  type Resource,
} from '#client/clinical';
import { extractCdaNarrative } from '../../../../client/clinical/cda/narrative.ts';
import { stripSemanticTag } from '../../../../client/clinical/datatypes/codeable-concept.ts';
import { narrativeText, plainText } from '../../../../client/clinical/datatypes/narrative.ts';
import { OTHER_PATIENT_TAG } from '../../../../client/clinical/identity/undone-merge.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const table = (...rows: string[]): string =>
  `<table>${rows.map((row) => `<tr><td>${row.replaceAll('|', '</td><td>')}</td></tr>`).join('')}</table>`;
const cda = (text: string, title: string): string =>
  `<ClinicalDocument><component><structuredBody><component><section><title>${title}</title><text>${text}</text></section></component></structuredBody></component></ClinicalDocument>`;
const letter = (text: string, title = 'Allergies', year = 2019): Resource => ({
  resourceType: 'DocumentReference',
  status: 'current',
  type: { text: 'Letter' },
  context: { period: { start: String(year) } },
  content: [{ attachment: { contentType: 'application/xml', data: base64(cda(text, title)) } }],
});
const contextOf = (...resources: Resource[]) => createRecordContext(resources, { nowMs: Date.UTC(2024, 0) });
const red = (...resources: Resource[]): string =>
  buildPatientBanner(contextOf(...resources))
    .allergies.map((one) => renderPhraseInline(one, ENGLISH_DISPLAY_MESSAGES))
    .join('; ');
const linesOf = (html: string) =>
  attachedLetter({ contentType: 'text/html', data: base64(html) })?.rows.map((row) => rowText(row));

describe('the reader of markup', () => {
  it.each([
    ['<p>a <s>one</p><p>two &amp; 3</s> four</p>', ['a [struck out: one]', '[struck out: two & 3] four']],
    ['<b><strike>No</b> known</strike> pain', ['[struck out: No known] pain']],
    ['<p><s/>one</p><p><s>two</p><p>three', ['one', '[struck out: two]', '[struck out: three]']],
    ['<table><tr><td><s>Latex</td><td>Rash</table>end', ['[struck out: Latex] | Rash', 'end']],
    ['<del>No</del> known metastases', ['[struck out: No] known metastases']],
    [
      '<style>.c1{text-decoration:line-through}</style><b class="a c1">No</b> pain',
      ['[struck out: No] pain'],
    ],
    [
      '<s><p>one <b>two</b></p><p>three</p></s>four',
      ['[struck out: one two]', '[struck out: three]', 'four'],
    ],
    [
      '<table><tr style="text-decoration: line-through"><td>Latex<td>Rash<tr><td>Egg<td>Itch',
      ['[struck out: Latex] | [struck out: Rash]', 'Egg | Itch'],
    ],
    ['If K < 3.0 stop, if > 5.5 call', ['If K < 3.0 stop, if > 5.5 call']],
    ['<p>halve if <target, double if >15</p>', ['halve if <target, double if >15']],
    ['<p>age <five penicillin</p><p>Latex</p>', ['age <five penicillin', 'Latex']],
    ['x10<sup>9</sup>, 50 &micro;g<![CDATA[ <b]]>', ['x10^9, 50 µg <b']],
    [
      '<table><tr><td rowspan=2>A<td colspan=2>1<td>2<tr><td><td>3<td>4</table>',
      ['A | 1 | … | 2', '″ | – | 3 | 4'],
    ],
    ['<table><td>Latex</td><td>Rash</td></table><td>2</td><td>5 mg</td>', ['Latex | Rash', '2', '5 mg']],
    [
      `<table><tr><td></td><td><h1>Plan</h1>${table('A|1', 'B|2')}</td></tr></table>`,
      ['Plan', 'A | 1', 'B | 2'],
    ],
    ['<table><tr><td><font>A<td><p>1<tr><td><s>B<td>2</table>', ['A | 1', '[struck out: B] | 2']],
    ['<p>rash <?penicillin</p><p>Latex</p>', ['rash <?penicillin', 'Latex']],
    ['<p style="text-line-through:none">No pain</p>', ['No pain']],
    [
      '<style><!-- /* a */ p SPAN.a, #b {text-decoration:line-through} --></style><p class=a><span class=a>No</span> pain <i id=b>now</i>',
      ['[struck out: No] pain [struck out: now]'],
    ],
    [
      '5 <font face=Symbol>m</font>g, 5 <b style="font-family:Symbol"><i>m</i></b>g, 5 mg',
      ['5 µg, 5 µg, 5 mg'],
    ],
    ['<select><option>No<option selected>Yes</select>', ['☐ No', '☑ Yes']],
    [
      '<table><tr><td>A<td>1<td rowspan=2>2<tr><td>B<tr><td>C<td>3<td>4',
      ['A | 1 | 2', 'B | – | ″', 'C | 3 | 4'],
    ],
    ['<ol><li><p>5 mg<ul><li>daily</ul><li><li>Stop</ol>End', ['(1) 5 mg', 'daily', '(3) Stop', 'End']],
    [
      '<ol start=3><li>A<ol type=a><li>B<li>C</ol><li value=7>D<li>E',
      ['(3) A', '(a) B', '(b) C', '(7) D', '(8) E'],
    ],
    [table('Plan|<ol type=I start=4><li>A<li>B</ol>'), ['Plan | (IV) A / (V) B']],
    ['<pre>Na   K\n     4.1</pre>', ['Na   K', '     4.1']],
    ['<xmp>Warfarin < 5 mg, <max> 7 &micro;g</xmp>Seen', ['Warfarin < 5 mg, <max> 7 µg', 'Seen']],
    ['Plan<plaintext>INR <2\nK &lt; 3', ['Plan', 'INR <2', 'K < 3']],
    ['<textarea>K < 3</textarea><title>Na < 130</title>', ['K < 3', 'Na < 130']],
    ['<IFRAME src=x><p><s>No</s> K < 3</p></IFRAME>Seen', ['[struck out: No] K < 3', 'Seen']],
    ['<noembed><b>Latex</b></noembed><noframes><p>Egg &amp; nut</noframes>', ['Latex', 'Egg & nut']],
    ['<iframe src=x><p>Latex<p>Egg', ['Latex', 'Egg']],
    ['<input type=checkbox>Latex<input type=checkbox checked>Egg', ['☐ Latex ☑ Egg']],
    [
      '<title/><script>a<b</script><!-- <p>x --><p>Seen</p><img src=x>',
      ['Seen', '(picture, see the original)'],
    ],
    [
      '<style>.a{font-family:Symbol}span{font-family:Arial}.b{vertical-align:super}</style>50 <span class=a>m</span>g, 10<span class=b>9</span>',
      ['50 µg, 10^9'],
    ],
    ['10<font style="vertical-align:super">3</font>/µl', ['10^3/µl']],
    [
      '<style>@font-face{font-family:Symbol}.a{font-family:Symbol}.a:before{display:block}</style>5 <span class=a style="font-family:Arial">mg</span>',
      ['5 mg'],
    ],
    [
      '<style>tr.old td{text-decoration:line-through}</style><table><tr class=old><td>A<tr><td>B',
      ['[struck out: A]', 'B'],
    ],
    [
      '<style>.old > .drug{text-decoration:line-through}</style><p class=old><b class=drug>A</b><p><b class=drug>B</b>',
      ['[struck out: A]', 'B'],
    ],
    ['Day 1<span style="display:block">2 tablets</span>', ['Day 1', '2 tablets']],
    [
      '50 <font face=Symbol>&#61549;</font>g, K <font face=Symbol>&shy;</font> <font face=Wingdings>þ o</font>',
      ['50 µg, K ↑ ☑ ☐'],
    ],
    [
      '<span style="display: none"><b>No</b></span> fever, 5<i hidden>0</i> mg',
      ['[hidden: No] fever, 5[hidden: 0] mg'],
    ],
    ['<table><tr><td>CRP</td><td title="normal <5">40</td><td>3</td></tr></table>', ['CRP | 40 | 3']],
    ['<table><tr><td rowspan=0>A<td>1<tr><td>2</table>', ['A | 1', '″ | 2']],
    [
      '<style>.a{text-decoration:line-through}.a.b{text-decoration:none}</style><p class=a><b class="a b">A</b><p class="a b">B',
      ['[struck out: A]', 'B'],
    ],
    [
      '<style>li{font-family:Symbol}</style><li><b style="font:bold 9pt/12pt Arial">5 mg</b></li>5 <b style="font:400 9pt Symbol"><i style="font-family:inherit">m</i></b>g',
      ['5 mg', '5 µg'],
    ],
    [
      '<font face=Symbol>&#xF03C;&#xF035; &#xF02D;2 &#xF0B1; &#xF0B0; k/l D ¹ »</font>',
      ['<5 -2 ± ° κ/λ Δ ≠ ≈'],
    ],
  ])('reads %s', (html, lines) => expect(linesOf(html)).toEqual(lines));

  it('quotes the text after a large picture, and marks markup that it has not read', () => {
    const long = 'A'.repeat(70_000);
    expect(narrativeText(`<p>CT</p><img src="data:image/png;base64,${long}"/>Embolism`)).toBe('CT; Embolism');
    expect(narrativeText(`<p>CT</p><style>${long}</style>Embolism`)).toBe('CT …');
  });

  it('spans a cell over all of its rows, but not beyond its group', () => {
    expect(linesOf(`<table><tr><td rowspan=25>Blood${'<td>Hb<td>9<tr>'.repeat(25)}`)?.at(-1)).toBe(
      '″ | Hb | 9',
    );
    expect(
      linesOf('<table><thead><tr><th rowspan=2>Drug</th><th>Dose</th></tr></thead><tr><td>A<td>1'),
    ).toEqual(['Drug | Dose', 'A | 1']);
  });

  it.each([
    ['iso-8859-1', Buffer.from('\uFEFF5 µg')],
    ['utf-16', Buffer.from('\uFEFF5 µg', 'utf16le').swap16()],
  ])('prefers a byte order mark to the label %s', (charset, bytes) => {
    expect(fileText(`text/plain; charset=${charset}`, bytes)).toBe('5 µg');
  });

  it.each([
    ['<span style="text-decoration:line-through">10 mg</span> 5 &micro;g', '[struck out: 10 mg] 5 µg'],
    ['<b>1</b>0&nbsp;days<br>if <5 <ask> tea&paracetamol;', '10 days if <5 <ask> tea&paracetamol;'],
  ])('reads the note %s', (note, text) => expect(plainText(note)).toBe(text));

  it('does not make the struck-out part of a term valid', () => {
    const term = '<span style="text-decoration:line-through">Not</span> detected';
    expect(stripSemanticTag(term)).toBe(term);
  });

  it.each([
    [Buffer.from('5 µg', 'latin1'), '5 µg'],
    [Buffer.from('5 µg ü').subarray(0, -1), '5 µg \uFFFD'],
  ])('tells a wrong label from damaged UTF-8: %#', (bytes, text) => {
    expect(fileText('text/plain; charset=utf-8', bytes)).toBe(text);
  });

  it.each([
    ['text/xml', Buffer.from('<?xml encoding="utf-16"?>50 µg', 'latin1')],
    ['text/plain; charset=us-ascii', Buffer.from('50 µg')],
  ])('ignores an impossible character set in %s', (type, bytes) => {
    expect(fileText(type, bytes)).toContain('50 µg');
  });

  it('keeps all of a long letter whose tags are never closed', () => {
    expect(linesOf('<font>word '.repeat(2000))).toEqual(['word '.repeat(2000).trim()]);
  });

  it('numbers a list in its letter, but not in a quote, whose rows are names', () => {
    const list = '<list listType="ordered"><item>No known allergies</item></list>';
    const { rows } = attachedLetter({ contentType: 'text/xml', data: base64(cda(list, 'Allergies')) });
    expect([rows.at(-1).cells, red(letter(list))]).toEqual([['(1) No known allergies'], '']);
  });

  it('separates a caption from its dose, except in the text on which record ids depend', () => {
    const document = cda('<list><item><caption>week 2</caption>5 mg</item></list>', 'Plan');
    expect(extractCdaNarrative(document).text).toBe('Plan\n\nweek 2: 5 mg');
    expect(extractCdaNarrative(document, 'imported').text).toBe('Plan\n\nweek 25 mg');
  });
});

describe('the coded entries of a CDA section', () => {
  const allergy = (name: string, isNegated: boolean): string =>
    `<observation negationInd="${isNegated}"><playingEntity><code displayName="${name}"/></playingEntity></observation>`;
  const [denied, real] = [allergy('Latex', true), allergy('Penicillin', false)];
  const entry = (content: string): string => `<entry><act>${content}</act></entry>`;
  const redOf = (content: string): string => {
    const data = base64(cda('', 'Allergies').replace('<text></text>', content));
    return red({ ...letter(''), content: [{ attachment: { contentType: 'application/xml', data } }] });
  };

  it.each([denied + real, real + denied])('are negated one by one: %#', (both) => {
    const shown = redOf(`<text>See below</text>${entry(both)}`);
    expect(shown).toContain('Penicillin');
    expect(shown).not.toContain('Latex');
  });

  it.each([
    [`<text>${table('Substance|Reaction', 'No latex allergy|', 'Egg|Shock')}</text>`, '', true],
    ['<text><list><item>No latex allergy</item><item>Egg</item></list></text>', '', true],
    ['', '<component><section><title>Food</title><text>Egg</text></section></component>', true],
    [`<text>${table('Ämne|Reaktion', 'Inga|')}</text>`, '', false],
    ['<text><list><item>Inga<list><item>2019</item></list></item></list></text>', '', false],
    ['', '<component><section nullFlavor="NI"><text>Inga</text></section></component>', false],
  ])('deny no more rows than they are, and no subsection: %s%s', (text, subsection, isRed) => {
    expect(redOf(text + entry(denied) + subsection) !== '').toBe(isRed);
  });

  it('add a drug, but not its vehicle', () => {
    const drug = `<substanceAdministration><participant><participantRole><code code="412307009"/>
      <playingEntity><code displayName="Aerosol"/></playingEntity></participantRole></participant>
      <consumable><manufacturedMaterial><code displayName="Albuterol"/></manufacturedMaterial></consumable>
      </substanceAdministration>`;
    const document = cda('See below', 'Medications').replace('</text>', `</text><entry>${drug}</entry>`);
    expect(extractCdaNarrative(document).sections[0].substances).toEqual(['Albuterol']);
  });

  it('add no name that is only punctuation', () => {
    expect(redOf(`<text>Egg</text>${entry(allergy('????', false))}`)).not.toContain('?');
  });

  it('stay negated beside an observation that names no substance', () => {
    expect(redOf(`<text>Inga</text>${entry(`${denied}<observation/>`)}`)).toBe('');
  });
});

describe('the banner', () => {
  it.each([
    [['Substance|Reaction|Status', 'Latex|Rash|Active', 'Egg||Completed'], 'Latex (Rash); Egg (Completed)'],
    [['Code|Onset|Allergen|End date', '733|05/01/1980|Ampicillin|2001'], 'Ampicillin (End date: 2001)'],
    [
      ['Name|Effective dates|Code', 'Egg|1980 - 1990|also nuts'],
      'Egg (Effective dates: 1980 - 1990, Code: also nuts)',
    ],
    [['Name|Details', 'Codeine|Reaction: Nausea<br/>Status: Active'], 'Codeine (Nausea)'],
    [['Name|Severity|Reaction', 'Egg|Mild|Rash', 'Egg (food allergy)||Rash (Mild)'], 'Egg (Rash, Mild)'],
    [['Codeine|Onset: 1980|Reaction: Hives'], 'Codeine (Hives)'],
    [['Substance|Status', 'Drug allergy|Resolved', 'Egg|Active'], 'Drug allergy (Resolved); Egg'],
    [['Substance|Reaction', 'No known allergies|Anaphylaxis'], 'No known allergies (Anaphylaxis)'],
    [['Substance|Reaction', 'No known allergies|'], ''],
    [['Substance|Reaction', 'No latex allergy|'], ''],
    [['Substance|Reaction', 'Novocaine allergy|', 'Sinemet allergy|'], 'Novocaine allergy; Sinemet allergy'],
    [['Allergen|Source', 'Egg|Refuted on 1/2/2010'], 'Egg (Source: Refuted on 1/2/2010)'],
    [['Allergen|Resolved', 'Nut|', 'Egg|2003'], 'Nut; Egg (Resolved: 2003)'],
    [['Allergen|Effective to', 'Egg|2003'], 'Egg (Effective to: 2003)'],
    [['Allergen|Dates', 'Egg|Jan-Mar 2003'], 'Egg (Dates: Jan-Mar 2003)'],
    [['Allergen|Status code', 'Egg|73425007'], 'Egg (Status code: 73425007)'],
    [['Allergen|Reaction status|Status', 'Egg|Resolved|Active'], 'Egg (Reaction status: Resolved)'],
  ])('names the allergens of %j, also from an extract', (rows, shown) => {
    const one = letter(table(...rows));
    expect(red(one)).toBe(shown);
    expect(
      red(...planExtracts(contextOf(one), () => false).map((extract) => extractResource(extract, []))),
    ).toBe(shown);
  });

  it.each([
    ['Allergies', table('Ampicillin|Hives', 'Egg|Rash'), 'Ampicillin, Hives; Egg, Rash'],
    [
      'Allergies',
      table('Tolerated drug|Status', 'Cefalexin|Active'),
      'Tolerated drug, Status; Cefalexin, Active',
    ],
    ['Allergies', table('Drug allergy|Resolved', 'Egg|Active'), 'Drug allergy, Resolved; Egg, Active'],
    ['Allergies', table('Drug intolerance|Verified', 'Egg|'), 'Drug intolerance, Verified; Egg'],
    ['Outgrown allergies', table('Substance|Reaction', 'Egg|Rash'), 'Egg (Rash)'],
    ['Allergies', `Her mother’s${table('Substance|Reaction', 'Egg|Rash')}`, 'Her mother’s; Egg (Rash)'],
    [
      'Allergies',
      table('Substance|Reaction', 'Egg|Rash', 'Inactive|', 'Nut|Itch'),
      'Egg (Rash); Inactive; Nut (Itch)',
    ],
    [
      'Allergies',
      table('Substance|Reaction', 'Egg|Rash', 'Refuted|Reaction', 'Nut|Itch'),
      'Egg (Rash); Refuted, Reaction; Nut, Itch',
    ],
  ])('keeps the whole quote of %s: %s', (title, text, shown) => {
    expect(red(letter(text, title))).toBe(`Letter, 2019, ${title}: “${shown}”`);
  });

  it.each([
    [table('Directive|Yes / No|File Name', 'No information||'), 0],
    ['Advance Directive excluded/not available', 0],
    [table('Resuscitation|No', 'No information|'), 1],
    ['No resuscitation', 1],
    ['No advance directives on file, but she refuses blood', 1],
  ])('warns of directives only if they say something: %s', (text, count) => {
    expect(buildPatientBanner(contextOf(letter(text, 'Advance Directives'))).directives).toHaveLength(count);
  });

  it('does not take a name that begins with "No" for a denial', () => {
    expect(red({ resourceType: 'AllergyIntolerance', code: { text: 'Norco allergy' } })).toBe(
      'Norco allergy',
    );
  });

  it('has the present address before a move', () => {
    const address = [{ city: 'York', period: { start: '2025' } }, { city: 'Leeds' }];
    expect(addressOf({ address }, contextOf())).toBe('Leeds');
  });

  it('keeps an allergen that heads an otherwise empty row', () => {
    const div = '<table><tr><th>Substance<th>Reaction<tr><th>Penicillin</th><td></td></table>';
    const section = [{ title: 'Allergies', text: { div } }];
    expect(red({ resourceType: 'Composition', status: 'final', section })).toBe('Penicillin');
  });

  it('merges equal rows, and never lets the newest letter win', () => {
    const of = (year: number, status: string) =>
      letter(
        table('Substance|Status|Updated', `Egg|Active|${year}`, `Latex|${status}|${year}`),
        'Allergies',
        year,
      );
    expect(red(of(2019, 'Active'), of(2020, 'Active'), of(2021, 'Inactive'))).toBe(
      'Egg; Latex (Inactive); Latex',
    );
  });
});

describe('the entry that a quoted row proposes', () => {
  it.each([
    [
      'allergy',
      table('Substance|Reaction|Severity|Onset', 'Egg|Rash|Mild|10-May-1980'),
      { name: 'Egg', detail: 'Rash', severity: 'mild', since: '1980-05-10', isOver: false },
    ],
    ['allergy', table('Substance|Status|Onset', 'Egg|Inactive|05/10/1980'), { since: '1980', isOver: true }],
    [
      'allergy',
      table('Substance|Reaction|Entered by', 'Egg|Rash, resolved|Dr Imhof'),
      { isOver: false, note: '' },
    ],
    ['allergy', table('Ei|Resolved'), { name: '', note: 'Ei, Resolved', isOver: true }],
    ['allergy', table('Substance|Status', 'Egg|Refuted'), undefined],
    ['allergy', '<content styleCode="xStrike">Egg</content>', undefined],
    [
      'drug',
      table('Medication|Dose|Start|End', 'Iron|200 mg|06/22/2015|20150630'),
      { detail: '200 mg', since: '2015-06-22', until: '2015-06-30', isOver: true },
    ],
    ['drug', table('Medication|Directions', 'Iron|daily until completed'), { isOver: false }],
    ['drug', `Discontinued${table('Medication|Dose', 'Iron|200 mg')}`, { isOver: true }],
    ['drug', table('Name|Iron|Status|Inactive', 'Timing|daily|Route|oral'), undefined],
    ['drug', table('Medication|Status', 'Iron|On hold'), undefined],
    ['drug', table('Medication|Status', 'Iron|Not taking'), { isOver: true }],
    ['drug', table('Medication|Discontinued', 'Iron|Yes'), { isOver: true }],
    ['drug', table('Medication|Dates', 'Iron|Start: 2020<br/>Stop: 2031'), { isOver: false }],
    ['drug', `STOP taking these${table('Medication|Dose', 'Iron|200 mg')}`, { isOver: true }],
    ['drug', `Continue previous medicines${table('Medication|Dose', 'Iron|200 mg')}`, { isOver: false }],
    ['allergy', table('Substance|Reaction', 'Refuted|', 'Egg|Rash'), undefined],
    ['allergy', `Her mother’s${table('Substance|Reaction', 'Egg|Rash')}`, undefined],
    ['condition', table('Problem|Status', 'Gout|Not resolved'), { isOver: false }],
    ['condition', table('Problem|Status', 'Atrioventricular block, complete|Active'), { isOver: false }],
    ['condition', table('Problem|Status', 'Gout|Complete'), { isOver: true }],
    ['drug', 'Amoxicillin (complete)', { isOver: true }],
    ['condition', table('Problem|Dates', 'Gout|2001-2003'), { since: '2001', isOver: true }],
    ['drug', 'Complete medication list:<br/>Iron', { isOver: false }],
    ['drug', 'Past and present medicines:<br/>Iron', { isOver: false }],
    ['allergy', 'Allergies and previous reactions:<br/>Egg', { isOver: false }],
    ['drug', 'Discontinued<br/>Iron', { isOver: true }],
    ['drug', 'Stopped<br/>Zinc<br/>Continue<br/>Iron', { isOver: false }],
    ['drug', 'Zinc<br/>Stopped<br/>Iron', { isOver: false }],
    ['drug', table('Medication|Stop', 'Iron|12-Mar-23'), { isOver: true }],
    ['drug', table('Medication|Stop', 'Iron|03.04.2024'), { isOver: true }],
    ['drug', table('Medication|Stop', 'Iron|03/04/2024 10:00'), { isOver: true }],
    ['drug', table('Diagnosis|Medication', 'Anaemia|Iron'), { name: 'Iron', note: 'Anaemia' }],
    ['condition', table('Diagnosis|Medication', 'Anaemia|Iron'), { name: 'Anaemia' }],
    ['drug', 'STOP taking these medications<br/>Iron', { isOver: true }],
    ['drug', 'Stopped medications<br/>Zinc<br/>Medications to continue<br/>Iron', { isOver: false }],
    ['drug', 'No-Spa 40 mg', { name: 'No-Spa 40 mg' }],
    ['drug', table('Medication|Stop', 'Iron|2020-03-04T10:00:00.000Z'), { until: '2020-03-04' }],
    ['drug', table('Medication|Stop', 'Iron|06/30/15'), { isOver: true }],
    ['drug', table('Medication|Stop', 'Iron|02/03/2024'), { isOver: true }],
    ['drug', table('Medication|Stop', 'Iron|02/13/24'), { isOver: true }],
    ['drug', table('Medication|Stop', 'Iron|02/09/2024'), { isOver: false }],
    ['allergy', table('Substance|Status', 'Latex|Completed'), { isOver: false }],
    ['drug', table('Medication|Status', 'Iron|Completed'), { isOver: true }],
    ['condition', 'Resolved concerns<br/>Problem #1<br/>Gout', { name: 'Gout', isOver: true }],
    ['condition', table('Problem|Dates', 'Gout|Mar 2001 - 2003'), { since: '2001-03', isOver: true }],
  ] as const)('%s: %s', (kind, text, expected) => {
    const entry = buildKeyInformation(contextOf(letter(text)))
      .flatMap(({ quotes }) => quotes.flatMap((quote) => quotedList(quote) ?? []))
      .flatMap((list) => quotedEntries(list, kind, '2024-06-01'))
      .at(-1);
    expect({ entry }).toMatchObject({ entry: expected });
  });
});

it.each(['3-10 May 2020', 'May 3-10, 2020'])('keeps the period "%s" on a medicine’s short line', (period) => {
  const [list] = buildKeyInformation(
    contextOf(letter(table('Medication|Start date', `Iron|${period}`))),
  ).flatMap(({ quotes }) => quotes.flatMap((quote) => quotedList(quote) ?? []));
  expect(list?.rows.at(-1)).toMatchObject({ name: 'Iron', text: expect.stringContaining(period) });
});

it('points only to the letters that have results', () => {
  const letters = [table('Ferritin|6'), table('Test|Result', 'No information|')].map((text) =>
    letter(text, 'Results'),
  );
  expect(lettersWithResults(contextOf(...letters)).map(({ resource }) => resource)).toEqual([letters[0]]);
});

it('points to a letter whose results are in a subsection', () => {
  const section = [
    { title: 'Results', section: [{ title: 'Iron', text: { div: '<div>Ferritin 6</div>' } }] },
  ];
  const composition = { ...letter(''), section };
  expect(lettersWithResults(contextOf(composition))).toHaveLength(1);
});

it('extracts no allergy section that lists a withheld problem', () => {
  const problem = { resourceType: 'Condition', id: 'c', code: { text: 'Abacavir allergy' } };
  const section = [
    { title: 'Allergies', text: { div: 'Abacavir: rash' }, entry: [{ reference: 'Condition/c' }] },
  ];
  const context = contextOf(problem, { resourceType: 'Composition', status: 'final', section });
  expect(planExtracts(context, ({ id }) => id === 'c').map(({ parts }) => parts)).toEqual([[]]);
});

it.each([
  ['Addiction medicine consultation', 0],
  ['Alcohol and drugs', 0],
  ['Recreational drugs', 0],
  ['History of misuse of drugs', 0],
  ['Medicare', 0],
  ['Historia médica', 0],
  ['Current medicine list', 1],
  ['Medicine', 1],
  ['Discharge medicines', 1],
  ['Drugs on admission', 1],
  ['Medicación', 1],
  ['Dauermedikation', 1],
])('extracts only medication lists for a share of medicines: %s', (title, count) => {
  const extracts = planExtracts(contextOf(letter('Heroin', title)), () => false);
  expect(extracts.flatMap(({ parts }) => parts)).toHaveLength(count);
});

it.each([
  ['HIV clinic medications', ''],
  ['Stopped medications', 'Stopped medications'],
])("extracts a List's title only if its named items need it: %s", (title, kept) => {
  const list = { resourceType: 'List', status: 'current', title, entry: [{ item: { display: 'Iron' } }] };
  expect(planExtracts(contextOf(list), () => false)[0]?.parts).toEqual([{ title: kept, text: 'Iron' }]);
});

it.each([
  { emptyReason: { coding: [{ code: 'nilknown' }] } },
  {
    contained: [
      {
        resourceType: 'MedicationStatement',
        id: 'a',
        status: 'active',
        medicationCodeableConcept: { text: 'Iron' },
      },
    ],
    entry: [{ item: { reference: '#a' } }],
  },
])("omits the clinic's name from a List's extract: %#", (content) => {
  const list = { resourceType: 'List', status: 'current', title: 'HIV clinic medications', ...content };
  expect(JSON.stringify(planExtracts(contextOf(list), () => false)[0]?.parts)).toContain(
    '"clinic medications',
  );
});

it('extracts her own medicines beside a newer letter that may be about another patient', () => {
  const other = { ...letter('Iron', 'Medications', 2023), meta: { tag: [OTHER_PATIENT_TAG] } };
  const extracts = planExtracts(contextOf(letter('Warfarin', 'Medications'), other), () => false);
  expect(extracts.flatMap(({ parts }) => parts.map(({ text }) => text))).toEqual(['Iron', 'Warfarin']);
});

it('omits a heading whose subsections have no text, which would read as "none"', () => {
  const section = [{ title: 'Allergies', section: [{ entry: [{ reference: 'AllergyIntolerance/1' }] }] }];
  expect(compositionLetter({ resourceType: 'Composition', section })).toBeUndefined();
});
