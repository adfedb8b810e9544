/** Reads the units of laboratory results, as UCUM codes or as laboratories write them. */
import { lookupOwn } from '../resource.ts';

/** Units of the same kind differ only by their scale. Concentrations are scaled to the base unit per litre. */
export interface LabUnit {
  readonly kind: string;
  readonly scale: number;
}

const PREFIXES: Readonly<Record<string, number>> = {
  '': 1,
  d: 0.1,
  m: 1e-3,
  u: 1e-6,
  n: 1e-9,
  p: 1e-12,
  f: 1e-15,
};

const AMOUNTS: Readonly<Record<string, LabUnit>> = {
  g: { kind: 'mass', scale: 1 },
  gm: { kind: 'mass', scale: 1 },
  mol: { kind: 'moles', scale: 1 },
  eq: { kind: 'equivalents', scale: 1 },
  val: { kind: 'equivalents', scale: 1 },
  // Laboratories write both U and IU for enzymes and hormones. A katal is 60 million enzyme units.
  u: { kind: 'activity', scale: 1 },
  iu: { kind: 'activity', scale: 1 },
  kat: { kind: 'activity', scale: 6e7 },
};

/** The part before the slash in a cell count. */
const COUNTS: Readonly<Record<string, number>> = {
  '': 1,
  k: 1e3,
  thou: 1e3,
  thous: 1e3,
  thousand: 1e3,
  tsd: 1e3,
  lakh: 1e5,
  million: 1e6,
  giga: 1e9,
  gpt: 1e9,
};

const OTHERS: Readonly<Record<string, LabUnit>> = {
  '%': { kind: 'fraction', scale: 0.01 },
  'l/l': { kind: 'fraction', scale: 1 },
  'mmol/mol': { kind: 'mmol/mol', scale: 1 },
  fl: { kind: 'volume', scale: 1 },
  'mm/h': { kind: 'mm/h', scale: 1 },
  'mm/hr': { kind: 'mm/h', scale: 1 },
  mmhg: { kind: 'pressure', scale: 1 },
  kpa: { kind: 'pressure', scale: 7.500_616_827 },
  ...Object.fromEntries(['s', 'sec', 'secs', 'seconds'].map((unit) => [unit, { kind: 'time', scale: 1 }])),
  ...Object.fromEntries(['', '1', 'inr', 'ratio', 'ph'].map((unit) => [unit, { kind: 'ratio', scale: 1 }])),
};

/**
 * Parses a laboratory unit, or returns undefined if it is unknown. An empty unit means a ratio.
 *
 * @param expected the kind of unit in which the test is measured
 */
export function parseLabUnit(written: string, expected?: string): LabUnit | undefined {
  // G/L means 10⁹ per litre in a blood count, and g/L elsewhere.
  if (/^G\/[Ll]$/.test(written.trim()) && expected !== 'mass' && expected !== 'moles')
    return expected === 'count' ? { kind: 'count', scale: 1e9 } : undefined;
  const spelled = written
    .replace(/10(?=[⁰¹²³⁴-⁹])/, '10^')
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[\s[\]]/g, '');
  if (/^ml\/min\/\{?1[.,]73_?m\^?2\}?$/.test(spelled)) return { kind: 'filtration', scale: 1 };
  const unit = spelled
    .replaceAll(/μ|mc(?=[gl])|micro/g, 'u')
    .replace(/^\{([^}]*)\}$/, '$1')
    // UCUM's annotations do not change a unit.
    .replaceAll(/\{[^}]*\}|cells(?=\/)/g, '')
    .replace(/lit(re|er)$/, 'l')
    .replace(/(?<=g|gm)%$|\/100ml$/, '/dl');
  const [, amount, volume] = /^([^/]*)\/([dmun]?l|mm\^?3|cu?\.?mm)$/.exec(unit) ?? [];
  const other = lookupOwn(OTHERS, unit);
  if (other !== undefined || amount === undefined || volume === undefined) return other;
  const litres = volume.endsWith('l') ? (PREFIXES[volume.slice(0, -1)] ?? 1) : 1e-6;
  const parsed = parseAmount(amount);
  return parsed && { kind: parsed.kind, scale: parsed.scale / litres };
}

function parseAmount(amount: string): LabUnit | undefined {
  // A power of ten, as in 10*9, x10E3, 10(3) and E9, or written out, as in 1000.
  const [, power, zeros] = /^[x×*]?(?:(?:10(?:\*\*?|[\^e(])|e)\+?(\d{1,2})\)?|1(0*))$/.exec(amount) ?? [];
  const exponent = power ?? zeros?.length;
  const count = exponent === undefined ? lookupOwn(COUNTS, amount) : 10 ** Number(exponent);
  if (count !== undefined) return { kind: 'count', scale: count };
  const [, prefix = '', base = ''] = /^([munpf]?)(gm?|mol|eq|val|i?u|kat)$/.exec(amount) ?? [];
  const unit = lookupOwn(AMOUNTS, base);
  return unit && { kind: unit.kind, scale: unit.scale * (PREFIXES[prefix] ?? 1) };
}
