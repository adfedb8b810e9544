import { resolve } from 'node:path';
import { fromHex } from '#crypto';
import { UsageError } from './command.ts';

/** Option values by long name, without the dashes. */
export type OptionValues = Record<string, string | boolean | string[] | undefined>;

const YEAR_FIRST =
  /^(\d{4})-(\d{2})-(\d{2})(?:[T ]\d{2}:\d{2}(?::\d{2}(?:\.\d{1,9})?)?(?:Z|[+-]\d{2}:\d{2})?)?$/;

/**
 * The options of one run, by long name. A method returns undefined for an option that was not given, unless its name
 * begins with `required`, and throws a UsageError for a wrong value.
 */
export class Options {
  readonly values: OptionValues;
  readonly #cwd: string;

  /** @param cwd the directory against which relative paths are resolved */
  constructor(values: OptionValues, cwd: string) {
    this.values = values;
    this.#cwd = cwd;
  }

  /** The same options, with other values for some. */
  with(values: OptionValues): Options {
    return new Options({ ...this.values, ...values }, this.#cwd);
  }

  flag(name: string): boolean {
    return this.values[name] === true;
  }

  /** A flag that also has a `--no-` form. Undefined if neither is given. */
  toggle(name: string): boolean | undefined {
    const value = this.values[name];
    return typeof value === 'boolean' ? value : undefined;
  }

  /** Every value of a repeatable option. */
  list(name: string): string[] {
    const value = this.values[name];
    return Array.isArray(value) ? value : [];
  }

  text(name: string): string | undefined {
    const value = this.values[name];
    return typeof value === 'string' ? value : undefined;
  }

  requiredText(name: string): string {
    return this.text(name) || missing(name);
  }

  /** An absolute path. */
  path(name: string): string | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : resolve(this.#cwd, text);
  }

  requiredPath(name: string): string {
    return resolve(this.#cwd, this.requiredText(name));
  }

  /** 32 bytes, given as hex. */
  id(name: string): Uint8Array | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (!/^[0-9a-f]{64}$/.test(text)) throw new UsageError(`--${name} takes 64 hexadecimal digits`);
    return fromHex(text);
  }

  requiredId(name: string): Uint8Array {
    return this.id(name) ?? missing(name);
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const text = this.text(name);
    const found = choices.find((choice) => choice === text);
    if (found !== text) throw new UsageError(`--${name} takes one of ${choices.join(', ')}`);
    return found;
  }

  requiredChoice<T extends string>(name: string, choices: readonly T[]): T {
    return this.choice(name, choices) ?? missing(name);
  }

  integer(name: string, { min, max }: { min: number; max: number }): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = /^[0-9]{1,9}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new UsageError(`--${name} takes a whole number from ${min} to ${max}`);
  }

  /**
   * Parses a date, or a date and time, to milliseconds. The year must come first, since any other order is
   * ambiguous.
   */
  time(name: string): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const [, year, month, day] = YEAR_FIRST.exec(text) ?? [];
    const isReal =
      new Date(Date.UTC(Number(year), Number(month) - 1, Number(day))).getUTCDate() === Number(day);
    const timeMs = isReal ? Date.parse(text.replace(' ', 'T')) : Number.NaN;
    if (Number.isNaN(timeMs))
      throw new UsageError(
        `--${name} takes year, month and day in this order: 2026-12-11 or 2026-12-11T08:30:00+01:00`,
      );
    return timeMs;
  }
}

function missing(name: string): never {
  throw new UsageError(`--${name} is missing`);
}
