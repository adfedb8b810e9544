import { z } from 'zod';

/** One setting, with its name in the file (`api.port`) and in the environment (`PHR_API_PORT`). */
export interface ConfigSetting {
  readonly name: string;
  readonly variable: string;
  readonly description: string;
  readonly default?: unknown;
  readonly type: string | undefined;
}

const PREFIX = 'PHR_';
/** A `NAME=value` that Kubernetes sets for each service, which may be called phr-api or phr-monitor. */
const SERVICE_LINK = /^\w+_(SERVICE_(HOST|PORT)|PORT_\d+_(TCP|UDP)|PORT=(tcp|udp):)/;
/** Maximum edit distance at which an unknown name counts as a misspelt setting. */
const TYPO_LETTERS_MAX = 2;
const Field = z.object({
  type: z.string().optional(),
  description: z.string().optional(),
  default: z.unknown().optional(),
  properties: z.record(z.string(), z.unknown()).optional(),
});

/** Lists every setting in a schema, including those in nested sections. */
export function listSettings(schema: z.ZodType): ConfigSetting[] {
  return settingsIn(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }), '');
}

function settingsIn(schema: unknown, section: string): ConfigSetting[] {
  return Object.entries(Field.parse(schema).properties ?? {}).flatMap(([key, value]) => {
    const { description = '', default: otherwise, properties, type } = Field.parse(value);
    const name = `${section}${key}`;
    if (properties !== undefined) return settingsIn(value, `${name}.`);
    const words = name.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).replaceAll('.', '_');
    return [{ name, variable: `${PREFIX}${words.toUpperCase()}`, description, default: otherwise, type }];
  });
}

/**
 * Overlays the environment's settings on the file's.
 *
 * @returns the merged value, the variables that were used (by setting name), and an issue for each misspelt
 * one
 */
export function withEnvironment(
  fromFile: unknown,
  schema: z.ZodType,
  environment: Readonly<Record<string, string | undefined>>,
): { value: unknown; variables: ReadonlyMap<string, string>; issues: string[] } {
  const variables = new Map<string, string>();
  const given = Object.entries(environment).filter(
    ([name, text = '']) => name.startsWith(PREFIX) && !SERVICE_LINK.test(`${name}=${text}`),
  );
  if (given.length === 0 || !isSection(fromFile)) return { value: fromFile, variables, issues: [] };
  const settings = listSettings(schema);
  const value = structuredClone(fromFile);
  const issues: string[] = [];
  for (const [variable, text = ''] of given) {
    const setting = settings.find((one) => one.variable === variable);
    if (setting !== undefined) {
      put(value, setting.name.split('.'), parseSettingValue(setting, text));
      variables.set(setting.name, variable);
    } else {
      const suggestion = findMisspelledName(variable, settings);
      if (suggestion !== undefined) issues.push(`${variable} is not a setting; did you mean ${suggestion}?`);
    }
  }
  return { value, variables, issues };
}

/**
 * Strings are used as they are, and other types are parsed as JSON. A list may also be separated by commas.
 */
function parseSettingValue({ type }: ConfigSetting, text: string): unknown {
  if (type === 'string') return text;
  try {
    return JSON.parse(text);
  } catch {
    return type === 'array' ? text.split(',').map((item) => item.trim()) : text;
  }
}

function put(target: Record<string, unknown>, [key = '', ...rest]: string[], value: unknown): void {
  if (rest.length === 0) {
    target[key] = value;
    return;
  }
  const section = (target[key] ??= {});
  // If a section is not an object, the schema rejects it later.
  if (isSection(section)) put(section, rest, value);
}

const isSection = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * The setting that an unknown name most likely means. A name that resembles no setting belongs to another
 * program: Kubernetes, for example, sets `PHR_SERVICE_HOST` for a service called phr.
 */
function findMisspelledName(variable: string, settings: readonly ConfigSetting[]): string | undefined {
  const [nearest] = settings
    .map((setting) => ({ ...setting, letters: editDistance(variable, setting.variable) }))
    .toSorted((a, b) => a.letters - b.letters);
  const isInSection = settings.some(
    ({ name }) => name.includes('.') && variable.startsWith(`${PREFIX}${name.split('.')[0]?.toUpperCase()}_`),
  );
  // Short names need a closer match: HOME is only two letters from NAME.
  const lettersMax = Math.min(TYPO_LETTERS_MAX, (variable.length - PREFIX.length) / 3);
  return nearest && (isInSection || nearest.letters <= lettersMax) ? nearest.variable : undefined;
}

/** The Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (const [i, letter] of a.split('').entries()) {
    const next = [i + 1];
    for (const [j, other] of b.split('').entries())
      next.push(
        Math.min((next[j] ?? 0) + 1, (row[j + 1] ?? 0) + 1, (row[j] ?? 0) + (letter === other ? 0 : 1)),
      );
    row = next;
  }
  return row.at(-1) ?? 0;
}
