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
  mol: { kind: 'moles', scale: 1 },
  eq: { kind: 'equivalents', scale: 1 },
  // Laboratories write both U and IU for enzymes and hormones. A katal is 60 million enzyme units.
  u: { kind: 'activity', scale: 1 },
  iu: { kind: 'activity', scale: 1 },
  kat: { kind: 'activity', scale: 6e7 },
};

/** What stands before the slash in a cell count. */
const COUNTS: Readonly<Record<string, number>> = {
  '': 1,
  '1': 1,
  cells: 1,
  k: 1e3,
  thousand: 1e3,
  million: 1e6,
};

const OTHERS: Readonly<Record<string, LabUnit>> = {
  '%': { kind: 'fraction', scale: 0.01 },
  'l/l': { kind: 'fraction', scale: 1 },
  'mmol/mol': { kind: 'mmol/mol', scale: 1 },
  fl: { kind: 'volume', scale: 1 },
  'mm/h': { kind: 'mm/h', scale: 1 },
  'mm/hr': { kind: 'mm/h', scale: 1 },
  ...Object.fromEntries(['', '1', 'inr', 'ratio'].map((unit) => [unit, { kind: 'ratio', scale: 1 }])),
};

/** Undefined for a unit that we do not know. The empty unit is a ratio. */
export function parseLabUnit(written: string): LabUnit | undefined {
  // In a blood count G/L is 10⁹ per litre, and elsewhere it is g/L in capitals.
  if (written.trim() === 'G/L' || written.trim() === 'G/l') return undefined;
  const unit = written
    .replace(/10(?=[⁰¹²³⁴-⁹])/, '10^')
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[\s[\]]/g, '')
    .replaceAll(/μ|mc(?=[gl])/g, 'u')
    .replace(/^\{(inr|ratio|cells)\}/, '$1');
  if (/^ml\/min\/\{?1[.,]73_?m\^?2\}?$/.test(unit)) return { kind: 'filtration', scale: 1 };
  const [, amount, volume] = /^([^/]*)\/([dmun]?l|mm\^?3)$/.exec(unit) ?? [];
  const other = lookupOwn(OTHERS, unit);
  if (other !== undefined || amount === undefined || volume === undefined) return other;
  const litres = volume.startsWith('mm') ? 1e-6 : (PREFIXES[volume.slice(0, -1)] ?? 1);
  const parsed = parseAmount(amount);
  return parsed && { kind: parsed.kind, scale: parsed.scale / litres };
}

function parseAmount(amount: string): LabUnit | undefined {
  const power = /^[x×*]?10[*^e](\d{1,2})$/.exec(amount)?.[1];
  const count = power === undefined ? lookupOwn(COUNTS, amount) : 10 ** Number(power);
  if (count !== undefined) return { kind: 'count', scale: count };
  const [, prefix = '', base = ''] = /^([munpf]?)(g|mol|eq|i?u|kat)$/.exec(amount) ?? [];
  const unit = lookupOwn(AMOUNTS, base);
  return unit && { kind: unit.kind, scale: unit.scale * (PREFIXES[prefix] ?? 1) };
}
