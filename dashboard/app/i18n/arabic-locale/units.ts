/** The components of units. They are case-sensitive, as in UCUM: `Mg` is not `mg`. */
const PARTS = new Map(
  Object.entries({
    '%': '%',
    '°C': '°م',
    '°F': '°ف',
    mmHg: 'مم زئبق',
    kPa: 'كيلوباسكال',
    Hz: 'هرتز',
    kg: 'كغ',
    g: 'غ',
    mg: 'ملغ',
    'ug µg μg mcg': 'ميكروغرام',
    ng: 'نانوغرام',
    pg: 'بيكوغرام',
    lb: 'رطل',
    'oz [oz_av]': 'أونصة',
    '[stone_av]': 'ستون',
    'm² m2': 'م²',
    cm: 'سم',
    mm: 'مم',
    in: 'بوصة',
    'ft [ft_i]': 'قدم',
    'L l': 'لتر',
    'dL dl': 'دل',
    'mL ml': 'مل',
    'uL µL μL': 'ميكرولتر',
    fL: 'فمتولتر',
    mol: 'مول',
    mmol: 'مليمول',
    'umol µmol μmol': 'ميكرومول',
    nmol: 'نانومول',
    pmol: 'بيكومول',
    'meq mEq': 'ملي مكافئ',
    U: 'وحدة',
    IU: 'وحدة دولية',
    s: 'ثانية',
    'min minute': 'دقيقة',
    h: 'ساعة',
    d: 'يوم',
    beats: 'نبضة',
    breaths: 'نفَس',
    'steps {steps}': 'خطوة',
    drops: 'قطرة',
    kB: 'كيلوبايت',
    MB: 'ميغابايت',
    GB: 'غيغابايت',
  }).flatMap(([spellings, name]) => spellings.split(' ').map((spelling) => [spelling, name])),
);

/** Units that are translated as a whole. */
const WHOLE = new Map([
  ['/min', 'في الدقيقة'],
  ['/s', 'في الثانية'],
  ['mm[Hg]', 'مم زئبق'],
  ['Cel', '°م'],
  // In `K/uL`, `m/uL` and `B/min`, these letters mean thousands, millions and beats.
  ['K', 'كلفن'],
  ['m', 'م'],
  ['B', 'بايت'],
  ['m/s', 'م/ثانية'],
]);

/**
 * Translates a unit such as `mg/dL`, `mg/5 mL` or `×10³/uL`. Returns undefined unless every part is known,
 * since a half-translated unit would be misread.
 */
export function arabicUnit(written: string): string | undefined {
  const parts = written.split('/').map(partOf);
  return WHOLE.get(written) ?? (parts.includes(undefined) ? undefined : parts.join('/'));
}

function partOf(written: string): string | undefined {
  if (/^×10\p{No}+$/u.test(written)) return `×\u2066${written.slice(1)}\u2069`;
  const [, amount = '', unit = ''] = /^([\d.]+ )?(.*)$/.exec(written) ?? [];
  const name = PARTS.get(unit);
  return name === undefined ? undefined : `${amount}${name}`;
}
