import { configSchema, listSettings } from '#node/config';
import { markdownTable } from './markdown.ts';

/** Every field of a node's configuration, with its variable and its default. */
export function settingTable(): string {
  return markdownTable(
    ['field', 'variable', 'default', 'description'],
    listSettings(configSchema).map(({ name, variable, default: otherwise, description }) => [
      `\`${name}\``,
      `\`${variable}\``,
      otherwise === undefined ? '' : `\`${JSON.stringify(otherwise)}\``,
      description,
    ]),
  );
}
