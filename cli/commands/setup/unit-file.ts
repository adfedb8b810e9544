/** Reads the systemd units that any release has written. */
import { dirname } from 'node:path';

export interface Unit {
  readonly name: string;
  readonly user: string;
  readonly revision: number;
  /** The words of its command. */
  readonly words: readonly string[];
}

export function parseUnit(name: string, text: string): Unit {
  const setting = (key: string): string | undefined =>
    new RegExp(`^${key}=(.*)$`, 'm').exec(text)?.[1]?.trim();
  const words = (setting('ExecStart') ?? '').match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
  return {
    name,
    user: setting('User') ?? 'root',
    revision: Number(setting('X-Revision') ?? 0),
    words: words.map((word) => word.replace(/^"(.*)"$/, '$1').replaceAll(/\\(.)|([%$])\2/g, '$1$2')),
  };
}

export const valueOf = ({ words }: Unit, option: string): string | undefined =>
  words.includes(option) ? words[words.indexOf(option) + 1] : undefined;

/** A unit that runs `phr backup follow` names the continuous backup instead of its disk. */
export function backupDiskOf(unit: Unit): string | undefined {
  const named = valueOf(unit, '--backup');
  return named !== undefined && unit.words.includes('follow') ? dirname(named) : named;
}
