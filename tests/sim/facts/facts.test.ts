import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { drawStory } from './draw.ts';
import { ROUTE_NAMES } from './entrances.ts';
import { EXCEPTIONS } from './exceptions.ts';
import { judge } from './judge.ts';
import { Model } from './model.ts';
import { PATIENTS } from './people.ts';
import { PLACES } from './places.ts';
import { describeFinding, play } from './play.ts';
import { shrink } from './shrink.ts';
import { formatStory, parseStory } from './story.ts';

const read = (path) => readFileSync(join(import.meta.dirname, path), 'utf8');
/** They were drawn from seeds, and are kept as text so that a new spelling does not change them. */
const RECORDED = read('recorded-stories.txt').trim().split('\n\n').map(parseStory);

it.each(RECORDED)('every place shows the facts of $patient as they are', async (story) => {
  expect((await play(story)).findings.map(describeFinding)).toEqual([]);
});

it('finds a bug of an installed release, and shrinks it to one step', async () => {
  const story = parseStory(
    'zoe; new warfarin #1 2d by sdk; new echo #1 30h by fhir-file time:india category:cardiology; stop warfarin by sdk',
  );
  const options = { release: '0.9.0' } as const;
  const [finding] = (await play(story, options)).findings;
  expect(finding).toMatchObject({ place: 'sdk-worklist', fault: 'missing' });
  expect(formatStory((await shrink(story, finding, options)).story)).toBe(
    'helen; new echo #1 2h by fhir-file',
  );
});

describe('the simulator', () => {
  it('has every route in its recorded stories', () => {
    expect(new Set(RECORDED.flatMap(({ steps }) => steps.map(({ route }) => route)))).toEqual(
      new Set(ROUTE_NAMES),
    );
  });

  it('reads back the stories that it prints', () => {
    for (const story of [drawStory(1), drawStory(2)]) expect(parseStory(formatStory(story))).toEqual(story);
  });

  it('has only exceptions that the manual states', () => {
    const manual = [
      'ARCHIVE',
      ...['ALERTS', 'DISPLAY', 'FILING', 'IMPORTS', 'TEAMS'].map((name) => `reference/${name}`),
    ]
      .map((name) => read(`../../../docs/${name}.md`))
      .join(' ');
    expect(Object.values(EXCEPTIONS).filter(({ reason }) => !manual.includes(reason))).toEqual([]);
  });

  it('takes neither the truth nor a spelling from the product', () => {
    const folders = ['spellings', 'writers'].flatMap((folder) =>
      readdirSync(join(import.meta.dirname, folder)).map((file) => `${folder}/${file}`),
    );
    const oracle = ['topics', 'people', 'model', 'judge', 'rows', 'wording', 'spell', 'story'].map(
      (name) => `${name}.ts`,
    );
    expect([...oracle, ...folders].filter((file) => /from '(#|\.\.\/\.\.\/)/.test(read(file)))).toEqual([]);
  });

  const right = {
    text: 'Potassium: 6.4 mmol/L',
    state: 'current',
    date: '2027-03-01T09:00:00Z',
    flags: ['critical', 'high'],
    isDoubted: false,
    list: 'alert',
  };
  it.each([
    [[], {}],
    [['value', 'missing'], { text: 'Potassium: 64 mmol/L' }],
    [['value', 'missing'], { text: 'Potassium: 6.4 mg/dL' }],
    [['value', 'missing'], { text: 'Potassium: <6.4 mmol/L' }],
    [['outdated', 'missing'], { text: 'Potassium: 7.0 mmol/L' }],
    [['ended'], { state: 'void' }],
    [['date'], { date: '2027-03-01T10:00:00Z' }],
    [['mark'], { flags: ['critical', 'low'] }],
    [['unmarked'], { flags: ['high'] }],
    [['unread'], { flags: [], isDoubted: true }],
    [['range'], { range: [3.5, 5.5] }],
    [['no-alert'], { list: 'review' }],
  ])('judges %j of a row with %j', (faults, change) => {
    const nowMs = Date.parse('2027-03-01T12:00:00Z');
    const model = new Model(PATIENTS.helen, () => nowMs);
    for (const step of parseStory('helen; new potassium 7 3h by hl7; correct potassium 6.4 by hl7').steps)
      model.accept(step, model.spell(step).wording);
    expect(judge(PLACES.worklist, [{ ...right, ...change }], model).map(({ fault }) => fault)).toEqual(
      faults,
    );
  });
});
