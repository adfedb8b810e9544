import { errorTables } from './error-tables.ts';
import { commandTexts } from './command-reference.ts';
import { sessionTable, sizeTable } from './limit-tables.ts';
import { requirementTables } from './asvs-tables.ts';
import { routeTable } from './route-table.ts';
import { settingTable } from './setting-table.ts';

/** The parts of documents that are made from the code, each between marks with its name. */
const REFERENCES: Readonly<Record<string, Readonly<Record<string, () => string>>>> = {
  'docs/API.md': { routes: routeTable },
  'docs/ASVS.md': { requirements: requirementTables },
  'docs/CLI.md': { commands: commandTexts },
  'docs/ERRORS.md': { codes: errorTables },
  'docs/INSTALL.md': { configuration: settingTable },
  'docs/OPERATING.md': { sessions: sessionTable, sizes: sizeTable },
};
export const DOCUMENTS_WITH_REFERENCES = Object.keys(REFERENCES);

/**
 * A document with its references made anew; the text around them stays.
 *
 * @throws Error when a mark is missing
 */
export function withReferences(document: string, markdown: string): string {
  let text = markdown;
  for (const [name, make] of Object.entries(REFERENCES[document] ?? {})) {
    const begin = `<!-- made from the code: ${name} -->\n`;
    const end = '\n<!-- end -->';
    const from = text.indexOf(begin);
    const to = text.indexOf(end, from);
    if (from < 0 || to < 0) throw new Error(`${document} has no marks for ${name}`);
    text = `${text.slice(0, from)}${begin}\n${make()}\n${text.slice(to)}`;
  }
  return text;
}
