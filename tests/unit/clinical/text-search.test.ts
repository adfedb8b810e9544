import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  displayedPassages,
  ENGLISH_DISPLAY_MESSAGES,
  foldText,
  hasWord,
  markedSentences,
  MATCH_MARK,
  renderPhrase,
  searchTermsOf,
  untaggableTerms,
} from '#client/clinical';
import { fc } from '../../seeded.ts';

const termsOf = (query) => [...searchTermsOf(query), ...untaggableTerms(query)];
const sentencesIn = (passages, query) =>
  markedSentences(passages, termsOf(query)).map((sentence) =>
    renderPhrase(sentence, ENGLISH_DISPLAY_MESSAGES).replaceAll(MATCH_MARK, '*'),
  );
const shown = (resource, query) =>
  sentencesIn(displayedPassages(resource, createRecordContext([resource], { nowMs: 0 })), query);
const letter = (text, contentType = 'text/plain') => ({
  resourceType: 'DocumentReference',
  content: [{ attachment: { contentType, data: Buffer.from(text).toString('base64') } }],
});

describe('a word in a text', () => {
  it.each([
    ['oedeme', '*Œdème* des jambes'],
    ['WEGMULLER', 'Dr. *Wegmüller*'],
    ['wegmüller', 'Dr. *Wegmu\u0308ller*'],
    ['grösse', '*GRÖẞE* normal'],
    ['istanbul', '*İstanbul*'],
    ['διαβητης', '*ΔΙΑΒΉΤΗΣ*'],
    ['инсульт', 'Перенёс *Инсульт*'],
    ['سكري', 'مصاب *بالسُّكَّري* منذ سنوات'],
    ['الألم', 'لا يوجد *الم*'],
    ['التهاب', 'علاج *الالتهاب*'],
    ['ألبومين', 'نقص *الألبومين*'],
    ['حساسيه', 'لديه *حساسية*'],
    ['糖尿病', '2型*糖尿病*患者'],
    ['癌', '胃*癌*术后'],
    ['aspirin', '服用*ａｓｐｉｒｉｎ*后'],
    ['アレルギー', 'ペニシリン*ｱﾚﾙｷﾞｰ*あり'],
    ['당뇨병', '*당뇨병*이 있다'],
    ['เบาหวาน', 'เป็นโรค*เบาหวาน*มานาน'],
    ['मधुमेह', 'उसे *मधुमेह* है'],
    ['amoxiclav', 'co-*amoxiclav*'],
    ['coamoxiclav', '*co-amoxiclav*'],
    ['hyperkalaemia', '*hyper\u00ADkalaemia*'],
    ['ramipril', '*Ramipril*5mg'],
    ['tylenol', '*Tylenol*™'],
    ['4711', 'lot *4711*.'],
    ['AF', 'known *atrial* *fibrillation*'],
  ])('“%s” is marked in “%s”', (query, marked) => {
    expect(sentencesIn([marked.replaceAll('*', '')], query)).toEqual([marked]);
  });

  it.each([
    ['febrile', 'afebrile'],
    ['gout', 'gouty'],
    ['b12', 'b120'],
    ['4711', '47110'],
    ['af', '3af4'],
    ['かん', 'がん'],
    ['मल', 'मिल'],
    ['سكر', 'عسكر'],
  ])('“%s” is not in “%s”', (word, text) => {
    expect(hasWord(foldText(text), word)).toBe(false);
  });

  it('is found across a hyphen at the end of a line', () => {
    expect(sentencesIn(['Known hyper-\ntension'], 'hypertension')).toEqual(['Known *hyper- tension*']);
  });

  it('is found in whatever script it is, and marking it changes nothing else', async () => {
    const word = fc.string({ unit: 'grapheme', minLength: 2 }).filter((one) => searchTermsOf(one).length > 0);
    const letters = word.map((one) => /[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/u.exec(one)?.[0] ?? '');
    await fc.assert(
      fc.property(letters, (one) => {
        fc.pre(searchTermsOf(one).length > 0);
        const [sentence = ''] = sentencesIn([`seen ${one} today`], one);
        expect(sentence).toContain('*');
        expect(sentence.replaceAll('*', '')).toBe(`seen ${one} today`);
      }),
    );
  });
});

describe('the sentence of a match', () => {
  it.each([
    ['Feels better. No history of\nstroke. Walks daily.', 'No history of *stroke*. Walks daily.'],
    ['Feels better. No evid. of stroke', 'No evid. of *stroke*'],
    ['Stroke? No.\n\nWalks daily.', '*Stroke*? No.'],
    ['Ruled out:\nAsthma. Checked twice.\nStroke', 'Ruled out: / Asthma. Checked twice. / *Stroke*'],
    ['Family history\nAsthma. Stroke.\n\nWalks daily.', 'Family history / Asthma. *Stroke*.'],
    ['Ruled out:\n\n1. Stroke', 'Ruled out: / 1. *Stroke*'],
    ['Letter\n\nFamily history\n| Gout | Father |\n| Stroke | Mother |', 'Family history: *Stroke* | Mother'],
    [`A forged ${MATCH_MARK}mark and a stroke`, 'A forged mark and a *stroke*'],
  ])('keeps what qualifies the word in %j', (text, sentence) => {
    expect(shown(letter(text), 'stroke')).toEqual([sentence]);
  });

  it.each([
    ['No *DVT*', '*DVT*'],
    ['*DVT*', 'No *DVT*'],
    ['*DVT* in her mother', '*DVT*'],
  ])('shows both “%s” and “%s”', (...sentences) => {
    const texts = sentences.map((one) => one.replaceAll('*', ''));
    expect(sentencesIn([texts.join('\n\n')], 'DVT')).toEqual(sentences);
  });

  it.each([
    ['<p>No evidence of<br>stroke</p>', 'No evidence of *stroke*'],
    ['<p>Ruled out:</p><ul><li>Gout</li><li>Stroke</li></ul>', 'Ruled out: / Gout / *Stroke*'],
    ['<p>Well</p><h2>Family history</h2><p>Stroke</p>', 'Family history / *Stroke*'],
    ['<h2>Family history</h2><table><tr><td>Stroke<td>1999</table>', 'Family history: *Stroke* | 1999'],
    ['<p>Ruled out:</p><ul><li>Asthma.</li><li>Stroke.</li></ul>', 'Ruled out: / Asthma. / *Stroke*.'],
    ['<h2>Family history</h2><p>Asthma.</p><p>Stroke.</p>', 'Family history / Asthma. / *Stroke*.'],
    ['<h2>Family history</h2><h3>Brain</h3><p>Stroke</p>', 'Family history / Brain / *Stroke*'],
    ['<p>Well</p><p>Ruled out:</p><table><tr><td>Stroke<td>1999</table>', 'Ruled out: *Stroke* | 1999'],
  ])('keeps what qualifies the word in the HTML %s', (html, sentence) => {
    expect(shown(letter(html, 'text/html'), 'stroke')).toEqual([sentence]);
  });

  it.each([
    ['Stroke', '*Stroke*'],
    ['No known<br/>stroke', 'No known *stroke*'],
    ['<p>Ruled out:</p><ul><li>Stroke</li></ul>', 'Ruled out: / *Stroke*'],
    ['Has asthma. Stroke in 1999', '*Stroke* in 1999'],
    ['<table><tr><td>Gout<td>1998<tr><td>Stroke<td>1999</table>', '*Stroke* | 1999'],
  ])('keeps the headings above “%s” in a subsection', (html, sentence) => {
    const inner = { title: 'Neurological', text: { div: `<div>${html}</div>` } };
    const document = {
      resourceType: 'Composition',
      section: [{ title: 'Family history', section: [inner] }],
    };
    expect(shown(document, 'stroke')[0]).toBe(`Family history: Neurological: ${sentence}`);
  });

  it.each([
    ['stroke', /^No \*stroke\*.*….*Acute \*stroke\*/],
    ['well gout', /….*Has \*gout\*$/],
  ])('shows distant matches of “%s” in a note without full stops', (query, sentence) => {
    const filler = '<p>Feels well</p>'.repeat(200);
    const html = ['No stroke', 'Acute stroke', 'Has gout'].join(filler);
    const [first = ''] = shown(letter(html, 'text/html'), query);
    expect(first).toMatch(sentence);
    expect(first.length).toBeLessThan(2000);
  });

  it.each([
    ['No *DVT*', '*DVT*'],
    ['*DVT*', 'No *DVT*'],
    ['Family history: *DVT*', '*DVT*'],
    ['*DVT*', 'Ruled out: *DVT*'],
    ['*DVT* in her mother', '*DVT*'],
  ])('shows “%s” beside another file’s “%s”', (...sentences) => {
    const texts = sentences.map((one) => one.replaceAll('*', ''));
    expect(sentencesIn(texts, 'DVT')).toEqual(sentences);
  });

  it('is found in an XML file beside a covering note', () => {
    const payload = [letter('See attached'), letter('<report>Old stroke</report>', 'application/xml')].map(
      ({ content }) => ({ contentAttachment: content[0]?.attachment }),
    );
    expect(shown({ resourceType: 'Communication', payload }, 'stroke')).toEqual(['Old *stroke*']);
  });

  it('is found beyond the part of a letter or a narrative that is displayed', () => {
    const long = 'Nothing happened. '.repeat(400);
    const div = `<div><p>${long}</p><p>No <b>stroke</b></p></div>`;
    const narrated = { resourceType: 'Basic', code: { text: 'Note' }, text: { status: 'additional', div } };
    for (const resource of [letter(`${long}No stroke`), letter(div, 'text/html'), narrated])
      expect(shown(resource, 'stroke')).toEqual(['No *stroke*']);
  });

  it('is shortened around the word, and shows every word of the query', () => {
    const [long] = shown(letter(`${'a '.repeat(500)}stroke${' b'.repeat(500)}`), 'stroke');
    expect(long).toMatch(/^….{240}\*stroke\*.{160}…$/);
    const text = ['No stroke', 'Stroke clinic', 'Old stroke', 'Stroke unit', 'Has gout'].join('\n\n');
    expect(shown(letter(text), 'stroke gout')).toEqual(['No *stroke*', 'Has *gout*', '*Stroke* clinic']);
  });

  it('shows our labels, but matches only the record’s words', () => {
    const detail = { description: 'Aspirin', doNotPerform: true };
    const plan = { resourceType: 'CarePlan', title: 'After the bleed', activity: [{ detail }] };
    expect(shown(plan, 'aspirin')).toEqual(['Do not: *Aspirin*']);
    expect(shown(plan, 'care')).toEqual([]);
    const doctor = { resourceType: 'Practitioner', name: [{ family: 'Burrows' }] };
    expect(['burrows', 'practitioner'].map((word) => shown(doctor, word).length)).toEqual([1, 0]);
    const reaction = [{ manifestation: [{ text: 'Hives' }], severity: 'severe' }];
    expect(
      shown({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' }, reaction }, 'severe'),
    ).toHaveLength(1);
  });
});

it("finds a vaccine by its lot's number", () => {
  const dose = { resourceType: 'Immunization', vaccineCode: { text: 'MMR' }, lotNumber: 'EK4244' };
  expect(shown(dose, 'ek4244')).toEqual(['*EK4244*']);
});
