import { csvText, latin1Bytes, type ImportTestCase } from './table-inputs.ts';

const ZONE = ['--zone', 'Europe/Berlin'] as const;
const AT = '2026-02-03T07:00:00+01:00';

/** Both blood pressures, a pulse and a weight, with headings in the given language. */
const inLanguage = (
  name: string,
  headings: string,
  row: string,
  more: readonly string[] = [],
): ImportTestCase => ({
  name: `headings in ${name}`,
  file: 'diary.csv',
  content: csvText(headings, row),
  answers: ZONE,
  stored: [`Blood pressure 118/74 mmHg ${AT}`, `Heart rate 62 beats/minute ${AT}`, ...more],
});

/** Hand-kept tables, and localised tables exported by apps. */
export const DIARY_INPUTS: readonly ImportTestCase[] = [
  inLanguage(
    'French',
    'Date de la mesure;Pression systolique;Pression diastolique;Pouls;Poids (kg)',
    '3 février 2026 à 07:00;118;74;62;64,3',
    ['Body weight 64.3 kg'],
  ),
  inLanguage(
    'Spanish',
    'Fecha de medición;Presión sistólica (mmHg);Presión diastólica (mmHg);Frecuencia cardíaca;Glucosa (mg/dL)',
    '3 de febrero de 2026 7:00 a. m.;118;74;62;108',
    ['Blood glucose 5.995 mmol/L'],
  ),
  inLanguage(
    'Italian',
    'Data misurazione;Pressione massima;Pressione minima;Frequenza cardiaca;Glicemia (mg/dL)',
    '3 febbraio 2026 07:00;118;74;62;108',
    ['Blood glucose 5.995 mmol/L'],
  ),
  inLanguage(
    'Portuguese',
    'Data;Hora;Sistólica;Diastólica;Pulso;Peso',
    '28/02/2026;07h00;118;74;62;64,3 kg',
    ['Body weight 64.3 kg'],
  ),
  inLanguage(
    'Dutch',
    'Datum;Tijd;Bovendruk;Onderdruk;Hartslag;Gewicht (kg)',
    '28-02-2026;07:00;118;74;62;64,3',
    ['Body weight 64.3 kg'],
  ),
  inLanguage(
    'Polish',
    'Data pomiaru;Godzina;Ciśnienie skurczowe;Ciśnienie rozkurczowe;Tętno;Masa ciała (kg)',
    '28.02.2026;07:00;118;74;62;64,3',
    ['Body weight 64.3 kg'],
  ),
  inLanguage(
    'Swedish',
    'Datum;Tid;Systoliskt;Diastoliskt;Puls;Blodsocker (mmol/L);Steg',
    '2026-02-03;07:00;118;74;62;5,8;10 432',
    ['Blood glucose 5.8 mmol/L', 'Steps 10432 steps'],
  ),
  inLanguage(
    'Arabic, with its digits',
    'التاريخ,الوقت,الانقباضي,الانبساطي,النبض',
    '٢٠٢٦-٠٢-٠٣,٠٧:٠٠,١١٨,٧٤,٦٢',
  ),
].map((input) => ({
  ...input,
  // A day above 12 disambiguates the order of day and month.
  stored: String(input.content).includes('28')
    ? input.stored.map((words) => words.replace('02-03T', '02-28T'))
    : input.stored,
}));

export const TABLE_CONVENTION_INPUTS: readonly ImportTestCase[] = [
  {
    name: 'months by name and clocks of twelve hours',
    file: 'omron.csv',
    content: csvText(
      '"Date","Time","Systolic (mmHg)","Diastolic (mmHg)"',
      '"Feb 3, 2026","8:05 AM",118,74',
      '"Feb 3, 2026","12:05 PM",121,76',
      '"Feb 4, 2026","12:10 AM",119,75',
    ),
    answers: ZONE,
    stored: [
      'Blood pressure 118/74 mmHg 2026-02-03T08:05:00+01:00',
      'Blood pressure 121/76 mmHg 2026-02-03T12:05:00+01:00',
      'Blood pressure 119/75 mmHg 2026-02-04T00:10:00+01:00',
    ],
  },
  {
    name: 'letters for the zone, but for those with two meanings',
    file: 'zones.csv',
    content: csvText(
      'Time,Pulse',
      '2026-02-03 07:00 CET,61',
      '2026-02-03 07:00 EST,62',
      '2026-02-03 07:00 CST,63',
    ),
    stored: ['Heart rate 61 2026-02-03T07:00:00+01:00', 'Heart rate 62 2026-02-03T07:00:00-05:00'],
    leftOut: ['Time zone-missing'],
  },
  {
    name: 'stones and pounds, pounds and ounces, feet and inches in one cell',
    file: 'body.csv',
    content: csvText(
      'Date,Weight,Height',
      '2026-02-03,11st 3lb,"5\' 9"""',
      '2026-02-04,11 st 2.5 lb,5 ft 9 in',
      '2026-02-05,7lb 8oz,',
    ),
    stored: [
      'Body weight 71.21 kg',
      'Body height 175.3 cm',
      'Body weight 70.99 kg',
      'Body height 175.3 cm',
      'Body weight 3.402 kg',
    ],
  },
  {
    name: 'stones and pounds in two columns',
    file: 'scale.csv',
    content: csvText('Date,Weight (st),Weight (lb)', '2026-02-03,11,3', '2026-02-04,11,'),
    stored: ['Body weight 71.21 kg', 'Body weight 69.85 kg'],
  },
  {
    name: 'pressures in kilopascal',
    file: 'cuff.csv',
    content: csvText('Date,Systolic (kPa),Diastolic (kPa)', '2026-02-03,16,10'),
    stored: ['Blood pressure 120.009869232/75.00616827 mmHg'],
  },
  {
    name: 'pressures that can be none in mmHg',
    file: 'cuff.csv',
    content: csvText('Date,Systolic,Diastolic', '2026-02-03,16.1,10.5'),
    stored: [],
    leftOut: ['Systolic + Diastolic implausible', 'nothing-found'],
  },
  {
    name: 'other measures in the units of glucose',
    file: 'laboratory.csv',
    content: csvText(
      'Date,Ketones (mmol/L),Cholesterol (mg/dL),Glucose (mg/dL),Target glucose (mg/dL)',
      '2026-02-03,1.2,190,108,120',
    ),
    stored: ['Ketones 1.2 mmol/L', '190 mg/dL', 'Blood glucose 5.995 mmol/L'],
    leftOut: ['Target glucose (mg/dL) column-qualified'],
  },
  {
    name: 'a column that is called by its unit, and named by an answer',
    file: 'accu-chek.csv',
    content: csvText('Datum;Uhrzeit;mg/dL', '28.02.2026;07:00;108', '28.02.2026;09:00;HI'),
    answers: [...ZONE, '--column', 'mg/dL=glucose'],
    stored: ['Blood glucose 5.995 mmol/L 2026-02-28T07:00:00+01:00', 'HI 2026-02-28T09:00:00+01:00'],
  },
  {
    name: 'a weight with a comma that could be in pounds',
    file: 'poids.csv',
    content: csvText('Date;Poids', '2026-02-03;157,4'),
    stored: [],
    leftOut: ['Poids unit-missing', 'nothing-found'],
  },
  {
    name: 'a clock that is written in no way that is known',
    file: 'night.csv',
    content: csvText('Date,Time,Pulse', '2026-02-03,at night,62'),
    stored: ['Heart rate 62 beats/minute 2026-02-03'],
    leftOut: ['Time column-unknown'],
  },
  {
    name: 'values of which the person says what they are',
    file: 'weight.csv',
    content: csvText('recorded_at,value', '2026-02-03 07:00:00+01:00,141.8'),
    answers: ['--column', 'value=weight', '--unit', 'lb'],
    stored: ['Body weight 64.32 kg 2026-02-03T07:00:00+01:00'],
  },
  {
    name: 'meals below the readings, under a heading of their own',
    file: 'diary.csv',
    content: csvText(
      '# Readings',
      'Date,Glucose (mg/dL)',
      '2026-02-03,108',
      '',
      '# Meals',
      'Date,Carbs (g)',
      '2026-02-03,85',
    ),
    stored: ['Blood glucose 5.995 mmol/L'],
    leftOut: ['Carbs (g) column-unknown'],
  },
  {
    name: 'a cuff that two people use',
    file: 'cuff.csv',
    content: csvText('User,Date,SYS,DIA', 'User 1,2026-02-03,118,74', 'User 2,2026-02-03,151,96'),
    stored: [],
    leftOut: ['User person-missing', 'nothing-found'],
  },
  {
    name: 'a cuff that two people use, of whom one is named',
    file: 'cuff.csv',
    content: csvText('User,Date,SYS,DIA', 'User 1,2026-02-03,118,74', 'User 2,2026-02-03,151,96'),
    answers: ['--about', 'User 1'],
    stored: ['Blood pressure 118/74'],
    leftOut: ['User other-person'],
  },
  {
    name: 'a cuff with one user',
    file: 'cuff.csv',
    content: csvText('User,Date,SYS,DIA', 'Anna,2026-02-03,118,74', 'Anna,2026-02-04,121,76'),
    stored: ['Blood pressure 118/74', 'Blood pressure 121/76'],
  },
  {
    name: 'one value a row, with kinds that are not read',
    file: 'values.csv',
    content: csvText(
      'Date,Type,Value,Unit',
      '2026-02-03,Heart Rate,62,bpm',
      '2026-02-03,Weight,141.8,lb',
      '2026-02-03,Blood Pressure,118/74,mmHg',
      '2026-02-03,Mood,3,',
    ),
    stored: ['Heart rate 62', 'Body weight 64.32 kg', 'Blood pressure 118/74'],
    leftOut: ['Mood measure-unknown'],
  },
  {
    name: 'units in a second row of headings, empty columns and notes below',
    file: 'diary.csv',
    content: csvText(
      ',,Blood pressure,,,',
      'Date,Time,Systolic,Diastolic,,Pulse',
      ',,mmHg,mmHg,,bpm',
      '28.02.2026,07:00,118,74,,62',
      '',
      'Notes',
      'Measured before breakfast,,,,,',
    ),
    answers: ZONE,
    stored: ['Blood pressure 118/74 mmHg 2026-02-28T07:00:00+01:00', 'Heart rate 62'],
    leftOut: ['no-value'],
  },
  {
    name: 'a meter whose heading says only "value", with a test of its own liquid',
    file: 'accu-chek.csv',
    content: csvText(
      'Seriennr.;Download-Datum',
      'U1;20.02.2026',
      '',
      'Datum;Uhrzeit;Messwert;Einheit;Temperaturwarnung;Nüchtern;Funktionskontrolle',
      '28.02.2026;07:00;58;mg/dl; ;X; ',
      '28.02.2026;12:00;LO;mg/dl; ; ; ',
      '28.02.2026;12:10;7:1;mg/dl; ; ; ',
      '28.02.2026;12:20;112;mg/dl; ; ;X',
    ),
    answers: ZONE,
    stored: ['Blood glucose 3.219 mmol/L 2026-02-28T07:00:00+01:00', 'LO 2026-02-28T12:00:00+01:00'],
    leftOut: ['Messwert bad-value', 'Funktionskontrolle not-a-reading', 'Nüchtern column-unknown'],
  },
  {
    name: 'tables of other things below, whose columns stand otherwise',
    file: 'fitbit.csv',
    content: csvText(
      'Activities',
      'Date,Floors,Steps',
      '2026-02-03,12,"10,432"',
      '',
      'Sleep',
      'Minutes Asleep,Awakenings,Minutes in Bed,Start Time',
      '401,3,430,2026-02-03 11:02PM',
      '',
      'Foods',
      'Meal,Energy,Amount',
      '2026-02-03,2011,300',
    ),
    stored: ['Steps 10432 2026-02-03'],
    leftOut: [
      'Floors column-unknown',
      'Minutes Asleep column-unknown',
      'Awakenings column-unknown',
      'Minutes in Bed column-unknown',
      'Meal column-unknown',
      'Energy column-unknown',
      'Amount column-unknown',
    ],
  },
  {
    name: 'a table that Excel saved on a Russian Windows',
    file: 'diary.csv',
    content: latin1Bytes(
      csvText(
        '\u00C4\u00E0\u00F2\u00E0;\u00CF\u00F3\u00EB\u00FC\u00F1;\u00C2\u00E5\u00F1 (kg)',
        '28.02.2026;62;64,3',
      ),
    ),
    answers: ['--encoding', 'windows-1251'],
    stored: ['Heart rate 62', 'Body weight 64.3 kg'],
  },
  {
    name: 'a rate of breathing under the letters that elsewhere are a pressure',
    file: 'chart.csv',
    content: csvText('Date,HR,RR,O2 Sat', '2026-02-03,62,14,97%'),
    stored: ['Heart rate 62', 'Respiratory rate 14', 'Oxygen saturation 97 %'],
  },
  {
    name: 'a diary of events with their readings',
    file: 'contour.csv',
    content: csvText(
      '#,Date and Time,Event Type,Reading,Units',
      '1,2026-02-28 07:00,Blood Glucose Reading,112,mg/dL',
      '2,2026-02-28 07:10,Carbs,40,g',
    ),
    answers: ZONE,
    stored: ['Blood glucose 6.217 mmol/L'],
    leftOut: ['# column-unknown', 'Carbs measure-unknown'],
  },
  {
    name: 'a list of readings as JSON',
    file: 'entries.json',
    content: JSON.stringify(
      [
        { _id: 'a', sgv: 58, dateString: '2026-02-03T07:00:00.000Z', trend: { direction: 'Flat' } },
        { _id: 'b', sgv: 112, dateString: '2026-02-03T07:05:00.000Z' },
      ],
      null,
      1,
    ),
    stored: ['Blood glucose 3.219 mmol/L 2026-02-03T07:00:00Z', 'Blood glucose 6.217'],
    leftOut: ['_id column-unknown', 'trend.direction column-unknown'],
  },
  {
    name: 'the pulse of an archive of JSON, whose times are UTC',
    file: 'heart_rate.json',
    content: '{"heart":[{"dateTime":"02/28/26 07:00:00","value":{"bpm":62,"confidence":3}}]}',
    answers: ZONE,
    stored: ['Heart rate 62 beats/minute 2026-02-28T07:00:00Z'],
    leftOut: ['confidence column-unknown'],
  },
  {
    name: 'a laboratory message that names no patient',
    file: 'result.hl7',
    content: 'MSH|^~\\&|LAB|H|||20260203||ORU^R01|1|P|2.5\rOBX|1|NM|2345-7^Glucose^LN||112|mg/dL\r',
    stored: [],
    leftOut: ['hl7-refused', 'nothing-found'],
  },
  { name: 'an empty file', file: 'empty.csv', content: ' \n', stored: [], leftOut: ['format-unknown'] },
];
