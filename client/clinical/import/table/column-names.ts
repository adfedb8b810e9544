import {
  BODY_MASS_INDEX,
  DIASTOLIC,
  GLUCOSE,
  HEART_RATE,
  HEIGHT,
  OXYGEN_SATURATION,
  RESPIRATION,
  STEPS,
  SYSTOLIC,
  TEMPERATURE,
  WEIGHT,
  type VitalSign,
} from '../../codes/vital-sign-codes.ts';

/**
 * The vital sign in a column. `pressure` means both values of a blood pressure in one cell, such as `121/79`.
 */
export type VitalRole = VitalSign | 'pressure';

export const RANGE_ROLES = ['range', 'low', 'high'] as const;
/** Columns with details of a laboratory result in the same row. */
export const LABORATORY_ROLES = [...RANGE_ROLES, 'flag', 'status', 'specimen', 'loinc', 'note'] as const;
export type LaboratoryRole = (typeof LABORATORY_ROLES)[number];

/**
 * The meaning of a column. A `laboratory` column holds the test that its heading names. A `value` column
 * holds a measure that is named in each row, either by a `test` column (laboratory tests) or by a `kind`
 * column (any measure).
 */
export type ColumnRole =
  | VitalRole
  | 'laboratory'
  | 'value'
  | 'test'
  | 'kind'
  | LaboratoryRole
  | 'time'
  | 'meridiem'
  | 'zone'
  | 'unit'
  | 'person'
  | 'control';

export const isVitalRole = (role: ColumnRole | undefined): role is VitalRole =>
  typeof role === 'object' || role === 'pressure';

type HasRole = { readonly role?: ColumnRole | undefined };
export const withRole = <C extends HasRole>(columns: readonly C[], ...roles: HasRole['role'][]): C[] =>
  columns.filter(({ role }) => roles.includes(role));
export const hasRole = (columns: readonly HasRole[], ...roles: HasRole['role'][]): boolean =>
  columns.some(({ role }) => roles.includes(role));

/**
 * Known headings from devices, apps and people, normalised: lower case, single spaces, and no accents,
 * brackets or units. To support a new heading, add it to its row.
 */
const HEADINGS: readonly (readonly [ColumnRole, string])[] = [
  [
    HEART_RATE,
    `heart rate, heartrate, pulse, pulse rate, hr, pr, bpm, beats per minute, heart beat, puls, pulsfrequenz, herzfrequenz,
    herzschlag, frequence cardiaque, pouls, frecuencia cardiaca, pulso, pulsaciones, frequenza cardiaca, polso, battito,
    frequencia cardiaca, hartslag, polsslag, tetno, pul, pulso cardiaco, battiti, hjartfrekvens, النبض,
    معدل ضربات القلب, ضربات القلب, пульс, чсс, nabız, nabiz, 맥박, 심박수, 心拍数, 脈拍, 脈拍数, 脉搏, 心率`,
  ],
  [
    RESPIRATION,
    `respiratory rate, respiration rate, respiration, breathing rate, breaths per minute, atemfrequenz, atmung,
    frequence respiratoire, frecuencia respiratoria, frequenza respiratoria, frequencia respiratoria,
    ademhalingsfrequentie, andningsfrekvens, czestosc oddechow, معدل التنفس, 呼吸数, 呼吸频率`,
  ],
  [
    TEMPERATURE,
    `temperature, temp, body temperature, temperatur, korpertemperatur, temperature corporelle, temperatura,
    temperatura corporal, temperatura corporea, temperatuur, lichaamstemperatuur, kroppstemperatur,
    temperatura ciala, температура, vucut sıcaklıgı, 체온, الحرارة, درجة الحرارة, 体温`,
  ],
  [
    OXYGEN_SATURATION,
    `spo2, sp o2, sao2, o2, o2 sat, sat o2, sats, o2 saturation, oxygen saturation, blood oxygen, blood oxygen level, blood oxygen saturation,
    oxygen, pulse oximetry, sauerstoffsattigung, blutsauerstoff, sauerstoff, saturation, saturation en oxygene,
    oxygene sanguin, saturacion de oxigeno, oxigeno en sangre, saturazione, saturazione di ossigeno, ossigeno nel sangue,
    saturacao de oxigenio, zuurstofsaturatie, bloedzuurstof, syremattnad, saturacja, الأكسجين, تشبع الأكسجين,
    血中酸素, 血中酸素ウェルネス, 血氧, 血氧饱和度`,
  ],
  [
    SYSTOLIC,
    `systolic, sys, syst, systole, sbp, bp sys, systolic bp, blood pressure systolic, upper value, high pressure,
    systolisch, oberer wert, blutdruck systolisch, systolique, sistolica, sistolico, bovendruk, skurczowe, tension
    maximale, pressione massima, massima, overtryck, систолическое, верхнее, sistolik, buyuk tansiyon, 수축기, 수축기 혈압, الانقباضي, 最高血圧,
    収縮期血圧, 收缩压, 高压`,
  ],
  [
    DIASTOLIC,
    `diastolic, dia, diast, diastole, dbp, bp dia, diastolic bp, blood pressure diastolic, lower value, low pressure,
    diastolisch, unterer wert, blutdruck diastolisch, diastolique, diastolica, diastolico, onderdruk, rozkurczowe, tension
    minimale, pressione minima, minima, undertryck, диастолическое, нижнее, diyastolik, kucuk tansiyon, 이완기, 이완기 혈압, الانبساطي,
    最低血圧, 拡張期血圧, 舒张压, 低压`,
  ],
  [
    'pressure',
    `blood pressure, bp, pressure, blutdruck, rr, tension arterielle, tension, presion arterial, pressione arteriosa,
    pressione, pressao arterial, bloeddruk, cisnienie, blodtryck, cisnienie krwi, давление, артериальное давление, tansiyon, 혈압, ضغط الدم, 血圧, 血压`,
  ],
  [
    GLUCOSE,
    `glucose, blood glucose, blood sugar, sugar, bg, b g, bgl, sgv, cgm, glucose value, cgm glucose value, glucose reading,
    glucose level, blood glucose level, blood glucose value, sensor glucose, historic glucose, scan glucose,
    strip glucose, smbg, cbg, mbg, blood sugar measurement, blood glucose reading, glukose, glucosewert, glukosewert, blutzucker, bz,
    blutzuckerwert, blutzuckermessung, gewebezucker, glukosewert verlauf, glukose scan, teststreifen blutzucker, glycemie,
    glucose sanguin, glucosa, glucemia, azucar en sangre, medicion de glucosa en sangre, glicemia, glicose, glicose no
    sangue, bloedsuiker, bloedglucose, glukoza, blodsocker, blodglukos, cukier, cukier we krwi, poziom cukru,
    poziom glukozy, taux de glucose, azucar, historial de glucosa, glucosa historica, historico glucosa, escaneo de glucosa,
    glucosa leida, tira reactiva para glucosa, glucosa de la tira, nivel de glucosa, valor de glucosa, historische glucose,
    historie glucose, historique de la glycemie, numerisation de la glycemie, storico del glucosio, glicemia con scansione,
    sensorglucose, sensorglukose, glucosa del sensor, glucose du capteur, cgm glukosewert, bgm, bg value, bgvalue, bg level,
    udt cgms, глюкоза, сахар крови, kan sekeri, 혈당, السكر, سكر الدم, الجلوكوز, 血糖, 血糖値, 血糖值`,
  ],
  [
    WEIGHT,
    `weight, body weight, bodyweight, body mass, gewicht, korpergewicht, poids, poids corporel, peso, peso corporal,
    peso corporeo, lichaamsgewicht, waga, vikt, kroppsvikt, masa ciala, вес, kilo, 체중, الوزن, 体重`,
  ],
  [
    HEIGHT,
    `height, body height, große, grosse, korpergroße, korpergrosse, taille, altura, estatura, altezza, statura, lengte,
    lichaamslengte, wzrost, langd, kroppslangd, рост, boy, 신장, الطول, 身長, 身高`,
  ],
  [
    BODY_MASS_INDEX,
    'bmi, body mass index, imc, indice de masse corporelle, indice de masa corporal, 体质指数',
  ],
  [
    STEPS,
    `steps, step count, total steps, daily steps, steps taken, schritte, schrittzahl, schrittanzahl, anzahl schritte, pas,
    nombre de pas, pasos, passi, passos, stappen, kroki, liczba krokow, steg, antal steg, numero di passi,
    numero de pasos, numero de passos, aantal stappen, шаги, adım, 걸음수, الخطوات, 歩数, 步数`,
  ],
  [
    'time',
    `time, date, datetime, date time, date string, date and time, timestamp, measured at, measurement time, measurement date,
    time of measurement, recorded at, recorded on, measured on, taken at, taken on, device timestamp, start time,
    start date, start, startdate, sample time, starttime, local time, day, day time, eventtime, event time, reading time, datum, zeit,
    uhrzeit, datum uhrzeit, datum und uhrzeit, zeitpunkt, zeitstempel, geratezeitstempel, messzeit, messzeitpunkt,
    messdatum, heure, date heure, date et heure, horodatage, horodatage de l appareil, fecha, hora, fecha y hora,
    fecha hora, data, ora, data ora, data e ora, data e hora, data hora, tijd, tijdstip, datum en tijd, data i godzina,
    godzina, czas, tid, klockslag, datum tid, datum och tid, дата, время, дата и время, tarih, saat, 날짜, 시간, 측정일시, التاريخ, الوقت, التاريخ والوقت, timestamp unix ms, unix time, unix timestamp, epoch, 日時, 日付, 時刻, 測定日時, 測定日, 測定時刻, 测量时间, 测量日期, 时间, 日期,
    采集时间, event date time, display time, cycle start time, sello de tiempo del dispositivo, marca de hora del dispositivo,
    marca temporal, marca de tiempo, tijdstempel, tijdstempel apparaat, timestamp del dispositivo, collected, collected at,
    collected on, tested at, tested on, collection date, collection time, date collected, sample date, specimen date, draw date, date drawn,
    entnahme, entnahmedatum, abnahmedatum, date de prelevement, fecha de toma, result date, report date, befunddatum, created at, created, creation date, creationdate, date created,
    createtime, create time, csv date, updated at`,
  ],
  [
    'zone',
    'time offset, zone, time zone, timezone, cycle timezone, utc offset, offset, tz, zeitzone, fuseau horaire, zona horaria',
  ],
  [
    'unit',
    'unit, units, bg unit, b g unit, einheit, b g einheit, bg einheit, unite, unidad, unita, unidade, eenheid, uom, unit of measure, result unit, result units, unidades, unites, maßeinheit',
  ],
  // Household blood pressure monitors and scales have several users.
  [
    'person',
    `user, user name, username, user id, userid, name, person, patient, patient name, profile, member, benutzer, nutzer,
    anwender, utilisateur, usuario, utente, gebruiker, uzytkownik, anvandare, المستخدم, المريض, ユーザー, 用户, 姓名, 名前, 氏名`,
  ],
  [
    'kind',
    'type, item type, event type, measure, measurement, parameter, metric, vital sign, vital, metric name, parameter name, parametre, parametro, messgroße, messwerttyp',
  ],
  // A test strip that measured the manufacturer's control solution, not blood.
  [
    'control',
    `control test, control solution, control result, control, funktionskontrolle, kontrolltest, kontrolllosung,
    test de controle, solution de controle, prueba de control, test di controllo, controletest`,
  ],
  ['meridiem', 'am pm, ampm, a m p m, meridiem'],
  ['laboratory', 'laboratory result, laboratory, lab result'],
  [
    'test',
    `test name, test, tests, lab test, laboratory test, analyte, analyte name, analyt, component, component name, marker,
    biomarker, investigation, assay, analysis, analyse, untersuchung, laborwert, laborparameter, bezeichnung, examen, exame,
    esame, prueba, analisis, determinacion, bepaling, onderzoek, badanie, анализ, الفحص, التحليل, 検査項目, 检验项目`,
  ],
  [
    'value',
    `value, reading, result, results, result value, your value, your result, sensor reading, qty, quantity, wert, messwert,
    ergebnis, resultat, resultado, risultato, uitslag, wynik, valeur, valor, valore, waarde, результат, النتيجة, 結果, 结果`,
  ],
  [
    'range',
    `reference range, range, reference, ref, ref range, reference interval, ref interval, reference values, normal range,
    normal values, normal, standard range, referenz, referenzbereich, normbereich, normwert, normalwert, valeurs de reference,
    valores de referencia, rango de referencia, valori di riferimento, referentiewaarde, referentie, norma, المعدل الطبيعي,
    基準値, 参考范围`,
  ],
  [
    'low',
    'low, ref low, reference low, range low, normal low, lower limit, ref min, reference min, untergrenze',
  ],
  [
    'high',
    'high, ref high, reference high, range high, normal high, upper limit, ref max, reference max, obergrenze',
  ],
  ['flag', 'flag, flags, abnormal, abnormal flag, interpretation, bewertung'],
  ['status', 'status, result status'],
  ['specimen', 'specimen, specimen type, sample type, sample, material, muestra'],
  ['loinc', 'loinc, loinc code'],
  ['note', 'note, notes, comment, comments, remark, remarks, kommentar, bemerkung, commentaire, comentario'],
];

/**
 * Filler words that only say that something was measured, as in `Date de la mesure` or `Blood sugar reading`.
 */
const FILLERS = new Set(
  `of the at de la le les l d du del della di da do das der des en mesure mesures mesuree medicion medida misurazione
  medicao meting pomiaru pomiar matning matvarde messung measurement measurements measure measured reading readings
  recorded test`.split(/\s+/),
);

const ROLES = new Map(
  HEADINGS.flatMap(([role, words]) => words.split(/,\s+/).map((one) => [one.replace(/\s+/g, ' '), role])),
);
/** The priority of a row's time columns: the time of measurement comes before the time of entry. */
const RANKS = new Map([...ROLES.keys()].map((heading, rank) => [heading, rank]));

const ADDED_TIMES = new Set(['tested at', 'tested on']);
// "Collected Date" is "Date Collected".
for (const [heading, rank] of RANKS) {
  const reversed = heading.split(' ').toReversed().join(' ');
  if (!/^(?:date \w+|\w+ date)$/.test(heading) || columnRoleFor(reversed) !== undefined) continue;
  ROLES.set(reversed, 'time');
  RANKS.set(reversed, rank);
  ADDED_TIMES.add(reversed);
}

/** Whether a heading is a time's that releases up to 0.7.0 did not know. */
export const isAddedTimeHeading = (words: string): boolean =>
  ADDED_TIMES.has(ROLES.has(words) ? words : withoutFillers(words));

export const isFillerWord = (word: string): boolean => FILLERS.has(word);

/** The role of an exact phrase. */
export const phraseRole = (words: string): ColumnRole | undefined => ROLES.get(words);

/** The role of a heading that has no qualifier. */
export function columnRoleFor(words: string): ColumnRole | undefined {
  return ROLES.get(words) ?? ROLES.get(withoutFillers(words));
}

function withoutFillers(words: string): string {
  return words
    .split(' ')
    .filter((word) => !FILLERS.has(word))
    .join(' ');
}

/** The parts of a date or time that may each have a column. */
export const DATE_PARTS = ['year', 'month', 'day of month', 'hour', 'minute'] as const;
export type DatePart = (typeof DATE_PARTS)[number];

/** The answer that gives a column each role. It is the role's first heading, unless another is clearer. */
const MEANINGS = new Map<ColumnRole, string>([
  ...HEADINGS.map(([role, words]) => [role, words.slice(0, words.indexOf(','))] as const),
  ['person', 'person'],
  ['zone', 'time zone'],
  ['low', 'lower limit'],
  ['high', 'upper limit'],
]);
export const meaningOf = (role: ColumnRole): string => MEANINGS.get(role) ?? '';

/** The column meanings offered to the user. Any other known heading is accepted as an answer too. */
export const COLUMN_MEANINGS = [...MEANINGS.values(), ...DATE_PARTS, 'device', 'skip', 'ignore'];
export const timeColumnRank = (words: string): number => RANKS.get(words) ?? Number.MAX_SAFE_INTEGER;

/** Words that mark a column as a summary of several readings rather than a reading. */
const SUMMARIES =
  /(?:^| )(?:avg|average|mean|median|min|minimum|max|maximum|lowest|highest|resting|nightly|durchschnitt|mittelwert|mittlere|ruhe|ruhepuls|moyenne|promedio|media|medio|gemiddelde|srednia|srednie|medel|snitt)(?: |$)/;
export const isAggregateHeading = (words: string): boolean => SUMMARIES.test(words);

export const namesBirth = (text: string): boolean => /birth|\bdob\b|\bborn\b|geburt|naissance/i.test(text);

const OTHER_EVENT =
  /\([^)]*\b(?:order|request|receiv|report|print|export|admi[st]|discharg|regist|auftrag|eingang)/i;
/** Whether a remark in a time's heading, as in "Date (ordered)", names another event than the measurement. */
export const namesOtherEvent = (text: string): boolean => namesBirth(text) || OTHER_EVENT.test(text);

/** Whether a time column says when the row was entered or reported, which may be long after the measurement. */
export const isEntryTime = (words: string): boolean => /creat|updated|csv|result|report|befund/.test(words);
