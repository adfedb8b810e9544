/** Text that is not read must not change a reading's time, unit or meaning without a question. */
import { expect, it } from 'vitest';
import { openRecords } from '#client/clinical';

const [DAY, NEXT] = ['2024-03-13', '2024-04-14'];
const AT = `${DAY}T07:49:00Z`;

const show = ({ valueQuantity: { value }, effectiveDateTime: time }) =>
  `${value}${time === DAY ? '' : ` ${time}`}`;

/** The questions about JSON, or a CSV text whose rows end in `|`, with their proposals; then its values. */
async function outcomeOf(text: string, answers = {}): Promise<string[]> {
  const options = { name: 'table', subject: 'Patient/1', zone: 'UTC', ...answers };
  const { items, form } = await openRecords([Buffer.from(text.replaceAll('|', '\n'))], options);
  const all = await Array.fromAsync(items).catch(() => []);
  return [
    ...form.questions.map(({ key, proposed = '' }) => `${key}=${proposed}?`),
    ...all
      .filter(({ code }) => code !== 'column-unknown')
      .map(({ resource, code }) => (resource ? show(resource) : code)),
  ];
}

const EARLY = `${DAY} 07:49`;
const EVENING = `${DAY}T19:49:00Z`;
const around = (members: object, row: object = { time: EARLY, pulse: 60 }): string =>
  JSON.stringify({ ...members, readings: [row] });

it.each<[string, string, string[], object, string[]]>([
  [
    'offsets',
    `Time,Pulse,tzOffset|${EARLY},60,-04:00`,
    ['tzOffset=time zone?'],
    { columns: { tzOffset: 'time zone' } },
    [`60 ${DAY}T07:49:00-04:00`],
  ],
  [
    'quoted offsets',
    `Time,Pulse,Zone|${EARLY},60,“-04:00”`,
    ['Zone=time zone?'],
    { columns: { Zone: 'time zone' } },
    [`60 ${DAY}T07:49:00-04:00`],
  ],
  [
    'quoted offsets under an unknown heading',
    `Time,Pulse,tzOffset|${EARLY},60,“-04:00”`,
    ['tzOffset=time zone?'],
    { columns: { tzOffset: 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'offsets in minutes',
    `Time,Pulse,Offset|${EARLY},60,-300`,
    ['Offset=?'],
    { columns: { Offset: 'ignore' }, zone: '-05:00' },
    [`60 ${DAY}T07:49:00-05:00`],
  ],
  [
    'a zone under any heading',
    `Time,Pulse,Basis|${EARLY},60,Asia/Tokyo`,
    ['Basis=time zone?'],
    { columns: { Basis: 'time zone' } },
    [`60 ${DAY}T07:49:00+09:00`],
  ],
  [
    'an unknown zone after a time',
    `Time,Pulse|${EARLY} IST,60`,
    ['time zone: IST=?'],
    { lines: { 'time zone: IST': 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'a remark on the only time',
    `Time (Eastern),Pulse|${EARLY},60`,
    ['Time (Eastern)=?'],
    { columns: { Time: 'time' } },
    [`60 ${AT}`],
  ],
  [
    'a zone in a footer',
    `Time,Pulse|${EARLY},60|Times are PST`,
    ['Times are PST=?'],
    { lines: { 'Times are PST': 'ignore' } },
    [`60 ${AT}`, 'no-value'],
  ],
  [
    'a zone beside a list',
    around({ timezone: 'Asia/Tokyo' }),
    ['timezone: Asia/Tokyo=?'],
    { zone: 'Asia/Tokyo' },
    [`60 ${DAY}T07:49:00+09:00`],
  ],
  [
    'PM far from its time',
    `Time,Pulse,Period|${EARLY},60,PM`,
    ['Period=am pm?'],
    { columns: { Period: 'am pm' } },
    [`60 ${EVENING}`],
  ],
  [
    'an unknown word for PM',
    `Time,AM/PM,Pulse|${EARLY},P,60`,
    ['AM/PM=?'],
    { columns: { 'AM/PM': 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'an evening above early times',
    `Evening|Time,Pulse|${EARLY},60`,
    ['Evening=?'],
    { lines: { Evening: 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'PM in the heading of a value',
    `Time,Pulse PM|${EARLY},60`,
    ['Pulse PM=?'],
    { lines: { 'Pulse PM': 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'a form that was sent later',
    `Timestamp,Date,Pulse|${NEXT} 08:00,${DAY},60`,
    ['Timestamp=ignore?', 'Date=time?'],
    { columns: { Timestamp: 'ignore' } },
    ['60'],
  ],
  [
    'units under any heading',
    `Date,Weight (kg),Scale|${DAY},150,lb`,
    ['Scale=unit?'],
    { columns: { Scale: 'unit' } },
    ['ambiguous'],
  ],
  [
    'a scale in a heading',
    `Date,Weight (0.1 kg)|${DAY},180`,
    ['Weight (0.1 kg)=?'],
    { columns: { Weight: 'weight' } },
    ['180'],
  ],
  [
    'a scale in a title',
    `Steps in thousands|Date,Steps|${DAY},8`,
    ['Steps in thousands=?'],
    { lines: { 'Steps in thousands': 'skip' } },
    ['not-a-reading'],
  ],
  [
    'estimates',
    `Date,Pulse,isEstimated|${DAY},60,false|${NEXT},61,true`,
    ['isEstimated=skip?'],
    { columns: { isEstimated: 'skip' } },
    ['60', 'not-a-reading'],
  ],
  [
    'a forecast far down',
    `Date,Pulse,Source${`|${DAY},0,`.repeat(2_001)}|${NEXT},61,forecast`,
    ['Source=skip?'],
    { columns: { Source: 'skip' } },
    [...Array(2_001).fill('implausible'), 'not-a-reading'],
  ],
  [
    'estimates among cancelled rows',
    `Date,Pulse,Status|${DAY},60,estimated|${NEXT},61,cancelled`,
    ['Status=skip?'],
    { columns: { Status: 'skip' } },
    ['not-a-reading', 'not-a-reading'],
  ],
  [
    'a bound in its own column',
    `Date,Test,Sign,Result|${DAY},CRP,<,5|${DAY},Urea,,4`,
    ['Sign=skip?'],
    { columns: { Sign: 'skip' } },
    ['not-a-reading', '4'],
  ],
  [
    'a site under "Type"',
    `Date,Type,Temp (C)|${DAY},Skin,33|${DAY},Ear,37`,
    ['Type=skip?'],
    { columns: { Type: 'skip' } },
    ['not-a-reading', '37'],
  ],
  [
    'the site of a named measure',
    `Date,Type,Value,Unit,Site|${DAY},Temperature,33,C,Skin`,
    ['Site=skip?'],
    { columns: { Site: 'skip' } },
    ['not-a-reading'],
  ],
  [
    'an animal beside a list',
    around({ species: 'dog' }),
    ['species: dog=?'],
    { lines: { 'species: dog': 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'a specimen beside a list, which cannot be applied',
    around({ sample: 'urine' }),
    ['sample: urine=?'],
    { lines: { 'sample: urine': 'specimen' } },
    ['sample: urine=?'],
  ],
])('asks about %s, and follows the answer', async (_, table, asked, answers, expected) => {
  expect(await outcomeOf(table)).toEqual(asked);
  expect(await outcomeOf(table, answers)).toEqual(expected);
});

it.each<[string, string, string[], object?]>([
  ['a zone beside times that have one', `Time,Pulse,tzOffset|${AT},60,-240`, [`60 ${AT}`]],
  ['a zone beside days', around({ timezone: 'Asia/Tokyo' }, { date: DAY, pulse: 60 }), ['60']],
  ['an evening on a clock of 24 hours', `Time,Pulse,Period|${DAY} 19:49,60,Evening`, [`60 ${EVENING}`]],
  ['the time of an export', `Exported ${NEXT} 08:05 PM UTC|Time,Pulse|${EARLY},60`, [`60 ${AT}`]],
  ['a form that was sent on its day', `Timestamp,Date,Pulse|${EARLY},${DAY},60`, [`60 ${AT}`]],
  ['numbers under dates', `{"pulse":{"${DAY}":60,"${NEXT}":61}}`, ['60', `61 ${NEXT}`]],
  ['objects under dates', `{"${DAY}":{"pulse":60,"steps":900}}`, ['60', '900']],
  ['lists with their own dates under dates', `{"${NEXT}":[{"date":"${DAY}","pulse":60}]}`, ['60']],
  [
    "a sensor's error code that OpenAPS repeats",
    `date,sgv,glucose,direction|${DAY},10,10,Flat`,
    ['device-error', 'device-error'],
  ],
  [
    "a sensor's error code under another heading",
    `Date,BG (mg/dL),Trend|${DAY},10,NOT COMPUTABLE`,
    ['device-error'],
  ],
])('reads %s without a question', async (_, table, expected, answers) => {
  expect(await outcomeOf(table, answers)).toEqual(expected);
});

it('asks about an unknown zone together with the zone', async () => {
  expect(await outcomeOf(`Time,Pulse|${EARLY} IST,60`, { zone: undefined })).toEqual([
    'Time=?',
    'time zone: IST=?',
    'zone-missing',
  ]);
});
