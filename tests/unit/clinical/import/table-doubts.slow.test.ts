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
const DAYS = Array.from({ length: 70 }, (_, i) =>
  new Date(Date.UTC(2023, 0, i + 1)).toISOString().slice(0, 10),
);
const DIARY = DAYS.map((day) => `60 ${day}`);
const diary = (heading: string, cellOf: (i: number) => string | number): string =>
  [`Date,Pulse,${heading}`, ...DAYS.map((day, i) => `${day},60,${cellOf(i)}`)].join('|');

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
  [
    'a unit beside a list',
    around({ unit: 'g' }, { date: DAY, weight: 900 }),
    ['unit: g=?'],
    { units: [{ unit: 'g' }] },
    ['0.9'],
  ],
  [
    'a scale beside a list',
    around({ scale: 0.1 }),
    ['scale: 0.1=?'],
    { lines: { 'scale: 0.1': 'ignore' } },
    [`60 ${AT}`],
  ],
  [
    'a date beside rows that have only that of their entry',
    around({ date: NEXT }, { created: DAY, pulse: 60 }),
    [`date: ${NEXT}=?`],
    { lines: { [`date: ${NEXT}`]: 'ignore' } },
    ['60'],
  ],
  ...['Paolo', 'paolo', 'james'].map((name) => [
    `the only list, "${name}"`,
    JSON.stringify({ [name]: [{ date: DAY, pulse: 60 }] }),
    [`${name}=?`],
    { lines: { [name]: 'skip' } },
    ['not-a-reading'],
  ]),
  [
    'another date under an unknown heading',
    `Date,Taken,Pulse|${NEXT},${DAY},60`,
    ['Date=time?', 'Taken=ignore?'],
    { columns: { Date: 'ignore', Taken: 'time' } },
    ['60'],
  ],
  [
    'hours that look like a heart rate',
    `Date,Fasting (hr),Steps|${DAY},36,900`,
    ['Fasting (hr)=?'],
    { columns: { Fasting: 'ignore' } },
    ['900'],
  ],
  [
    'a site beside a time of day',
    `Date,Temp (C),Site|${DAY},37,Ear|${NEXT},33,Skin at bedtime`,
    ['Site=skip?'],
    { columns: { Site: 'skip' } },
    ['37', 'not-a-reading'],
  ],
  [
    'steps that two unknown things counted',
    `Time,Steps,Via|${EARLY},90,wrist unit|${EARLY},80,pocket`,
    ['Via=ignore?'],
    { columns: { Via: 'device' } },
    [`90 ${AT}`, 'not-a-reading'],
  ],
  [
    'steps of known devices under an unknown heading',
    `Time,Steps,Via|${EARLY},90,Watch|${EARLY},80,iPhone`,
    ['Via=device?'],
    { columns: { Via: 'device' } },
    [`90 ${AT}`, 'not-a-reading'],
  ],
  [
    'a day beside the start of its night',
    `Date,Bedtime Start,Steps|${DAY},2024-03-12T23:27:00Z,900`,
    ['Bedtime Start=ignore?', 'Date=time?'],
    { columns: { 'Bedtime Start': 'ignore', Date: 'time' } },
    ['900'],
  ],
  [
    'names in lower case in a long diary',
    diary('Kto', (i) => (i < 40 ? 'tom' : 'ann')),
    ['Kto=ignore?'],
    { columns: { Kto: 'person' }, people: ['ann'] },
    [...DIARY.slice(40), 'other-person'],
  ],
  [
    'names in a long diary',
    diary('Kto', (i) => (i < 40 ? 'Tom' : 'Ann')),
    ['Kto=?'],
    { columns: { Kto: 'person' }, people: ['Ann'] },
    [...DIARY.slice(40), 'other-person'],
  ],
  [
    'the only column of dates, and reads whole hours',
    'Jour,Heure,Pouls|13/03/2024,7h49,60|13/03/2024,17h,61',
    ['Jour=time?'],
    { columns: { Jour: 'time' } },
    [`60 ${AT}`, `61 ${DAY}T17:00:00Z`],
  ],
  [
    'many remarks at once',
    `Date,Pulse${'12345678'.replaceAll(/./g, '|# Ran $&k')}|${DAY},60`,
    [...[1, 2, 3, 4, 5].map((one) => `# Ran ${one}k=?`), '#=?'],
    { lines: { '#': 'ignore' } },
    ['60'],
  ],
  [
    'a list of lists',
    JSON.stringify([
      [DAY, 60],
      [NEXT, 61],
    ]),
    ['#1=time?', '#2=?'],
    { columns: { '#1': 'time', '#2': 'pulse' } },
    ['60', `61 ${NEXT}`],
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
  ['such a code without any other sign of a sensor', `Date,BG (mg/dL)|${DAY},10.0`, ['device-error']],
  [
    'the larger source of steps in each hour',
    `Time,Steps,Source|${EARLY},50,Watch 5|${DAY} 07:55,40,Watch 5|${EARLY},80,Watch 6|${DAY} 19:49,30,Watch 6`,
    [`50 ${AT}`, `40 ${DAY}T07:55:00Z`, `30 ${EVENING}`, 'not-a-reading'],
  ],
  [
    'the larger source of named steps',
    `Time,Type,Value,sourceName,device|${EARLY},StepCount,50,Health,Watch|${EARLY},StepCount,80,Health,iPhone`,
    [`80 ${AT}`, 'not-a-reading'],
  ],
  [
    'other measures that name a heart rate',
    `Date,Heart Rate Variability (ms),Sleep [Core] (hr),Steps|${DAY},45,40,900`,
    ['900', 'column-qualified', 'column-qualified'],
  ],
  [
    "only one person's column, once the other is named",
    `Date,Pulse (Ida),Pulse (Tom)|${DAY},60,90`,
    ['60', 'column-qualified'],
    { columns: { 'Pulse (Ida)': 'pulse' } },
  ],
  [
    "no skin temperature in a known app's table",
    `Date,Temp (C),Meal Marker,Site|${DAY},33,,Skin|${DAY},37,,Ear`,
    ['37', 'not-a-reading'],
  ],
  ['the unit of its rows beside a list', around({ unit: 'bpm', date: NEXT }), [`60 ${AT}`]],
  ['the end of a reading on another day', `Date,End date,Pulse|${DAY},${NEXT},60`, ['60']],
  ['a surname that is also a unit', `Last name,Date,Pulse|Stone,${DAY},60`, ['60']],
  ['a status code with its unit', `Date,Glucose|${DAY},10 mg/dL`, ['device-error']],
  [
    'many numbers under a unit',
    `${diary('Burned (cal)', (i) => 2000 + (i % 9))}|${DAYS[0]},60,2000`,
    [...DIARY, undefined],
  ],
  [
    'a rating of results',
    `Date,Test,Result,lab_flag|${DAY},Sodium,140,average|${DAY},Urea,4,optimal`,
    ['140', '4'],
  ],
  [
    'an activity',
    `Time,Pulse,Activity Description|${EARLY},60,Mowing the lawn|${DAY} 19:49,61,`,
    [`60 ${AT}`, `61 ${EVENING}`],
  ],
  ['rows with spaces for their separator', `Date\tPulse|${DAY}   60\t|${NEXT} 61`, ['60', `61 ${NEXT}`]],
  [
    'fractions of steps, unless they may be thousands',
    `Date,Steps|${DAY},9015.53|${NEXT},8.5|2024-05-15,74.442287`,
    ['9015.53', 'bad-value', '74.442287 2024-05-15'],
  ],
  [
    'a measure in the rows that the user has named',
    `Date,Metric,Value|${DAY},steps,900|${DAY},resting_hr,50|${DAY},vo2,41|${DAY},mood,3`,
    ['900', '50', '41', 'measure-unknown'],
    { columns: { resting_hr: 'heart rate', vo2: 'laboratory result' } },
  ],
  [
    'JSON in a cell, unless it says more',
    `Date;Pulse|${DAY};[{'value': 60, 'on': '${DAY}'}]|${NEXT};[{'value': 61, 'on': '${DAY}'}]`,
    ['60', 'bad-value'],
  ],
  [
    'a single other date beside the rows',
    `Date,Pulse,From|${DAY},60,${NEXT}|${NEXT},61,`,
    ['60', `61 ${NEXT}`],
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

it('offers the unknown measures in rows for naming', async () => {
  const text = `Date,Metric,Value\n${DAY},steps,900\n${DAY},resting_hr,50`;
  const { items, form } = await openRecords([Buffer.from(text)], { name: 'table', subject: 'Patient/1' });
  await Array.fromAsync(items);
  expect(form.tables[0].columns.slice(3)).toEqual([{ key: 'resting_hr', heading: '', samples: ['50'] }]);
});

it('asks about an unread list along with the other questions', async () => {
  const lists = { weights: [{ date: DAY, weight: 90 }], Tom: [{ date: DAY, bw: 60 }] };
  expect(await outcomeOf(JSON.stringify(lists))).toContain('Tom=?');
  expect(await outcomeOf(JSON.stringify(lists), { units: [{ unit: 'kg' }] })).toEqual(['90', 'file-unknown']);
});

it('asks about equal readings of two lists along with their unit', async () => {
  const lists = { weight: [{ date: DAY, weight: 90 }], log: [{ weight: 90, date: DAY }] };
  expect(await outcomeOf(JSON.stringify(lists))).toEqual(['weight=?', 'weight=keep?']);
});
