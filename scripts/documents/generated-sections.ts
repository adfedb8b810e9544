import { openApiDocument } from '#dashboard';
import manifest from '../../package.json' with { type: 'json' };
import { errorTables } from './error-tables.ts';
import { commandReference } from './command-reference.ts';
import { sessionTable, sizeTable } from './limit-tables.ts';
import { asvsTables } from './asvs-tables.ts';
import { rightsTable } from './rights-table.ts';
import { routeTable } from './route-table.ts';
import { sdkReference } from './sdk-reference.ts';
import { settingTable } from './setting-table.ts';

/** The document sections that are generated from the code, each between named markers. */
const GENERATED_SECTIONS: Readonly<Record<string, Readonly<Record<string, () => string>>>> = {
  'docs/API.md': { routes: routeTable },
  'docs/ASVS.md': { requirements: asvsTables },
  'docs/CLI.md': { commands: commandReference },
  'docs/CONCEPTS.md': { rights: rightsTable },
  'docs/ERRORS.md': { codes: errorTables },
  'docs/CONFIGURATION.md': { configuration: settingTable },
  'docs/reference/NODE.md': { sessions: sessionTable, sizes: sizeTable },
  'docs/SDK-REFERENCE.md': { exports: () => sdkReference().calls },
  'docs/SDK-TYPES.md': { types: () => sdkReference().types },
};
/** This document is generated as a whole. */
const OPENAPI = 'docs/openapi.json';
export const GENERATED_DOCUMENTS = [...Object.keys(GENERATED_SECTIONS), OPENAPI];

/**
 * Regenerates a document's generated sections, keeping the text around them.
 * @throws Error if a marker is missing
 */
export function withGeneratedSections(document: string, markdown: string): string {
  if (document === OPENAPI) return `${JSON.stringify(openApiDocument(manifest.version), null, 2)}\n`;
  let text = markdown;
  for (const [name, make] of Object.entries(GENERATED_SECTIONS[document] ?? {})) {
    const begin = `<!-- made from the code: ${name} -->\n`;
    const end = '\n<!-- end -->';
    const from = text.indexOf(begin);
    const to = text.indexOf(end, from);
    if (from < 0 || to < 0) throw new Error(`${document} has no marks for ${name}`);
    text = `${text.slice(0, from)}${begin}\n${make()}\n${text.slice(to)}`;
  }
  return text;
}
