import { z } from 'zod';

/** One value of the configuration, under its name in the file (`api.port`) and in the environment (`PHR_API_PORT`). */
export interface ConfigSetting {
  readonly name: string;
  readonly variable: string;
  readonly description: string;
  readonly default?: unknown;
  readonly type: string | undefined;
}

const PREFIX = 'PHR_';
/** Letters that a misspelt name may be away from the right one. */
const TYPO_LETTERS_MAX = 2;
const Field = z.object({
  type: z.string().optional(),
  description: z.string().optional(),
  default: z.unknown().optional(),
  properties: z.record(z.string(), z.unknown()).optional(),
});

/** Every value that a schema knows, those of its sections included. */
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
 * What the environment sets, laid over what the file says.
 *
 * @returns the value to check, the variables that were used by the name of their setting, and misspelt ones
 */
export function withEnvironment(
  fromFile: unknown,
  schema: z.ZodType,
  environment: Readonly<Record<string, string | undefined>>,
): { value: unknown; variables: ReadonlyMap<string, string>; issues: string[] } {
  const variables = new Map<string, string>();
  const given = Object.entries(environment).filter(([name]) => name.startsWith(PREFIX));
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
      const meant = findMisspelledName(variable, settings);
      if (meant !== undefined) issues.push(`${variable} is no setting: ${meant} is the nearest`);
    }
  }
  return { value, variables, issues };
}

/** Texts are taken as they are, everything else as JSON; a list may also be texts between commas. */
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
  // Anything else in the place of a section is refused by the schema.
  if (isSection(section)) put(section, rest, value);
}

const isSection = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * The setting that a wrong name most likely means. Names that resemble none are somebody else's: Kubernetes, for one, sets
 * `PHR_SERVICE_HOST` beside a service called phr.
 */
function findMisspelledName(variable: string, settings: readonly ConfigSetting[]): string | undefined {
  const [nearest] = settings
    .map((setting) => ({ ...setting, letters: editDistance(variable, setting.variable) }))
    .toSorted((a, b) => a.letters - b.letters);
  const isInSection = settings.some(
    ({ name }) => name.includes('.') && variable.startsWith(`${PREFIX}${name.split('.')[0]?.toUpperCase()}_`),
  );
  return nearest && (isInSection || nearest.letters <= TYPO_LETTERS_MAX) ? nearest.variable : undefined;
}

/** Levenshtein's distance. */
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
