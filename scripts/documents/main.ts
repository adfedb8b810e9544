/** `npm run documents`: regenerates the reference sections of the documents. */
import { readFileSync, writeFileSync } from 'node:fs';
import { GENERATED_DOCUMENTS, withGeneratedSections } from './generated-sections.ts';

for (const document of GENERATED_DOCUMENTS) {
  const file = new URL(`../../${document}`, import.meta.url);
  writeFileSync(file, withGeneratedSections(document, readFileSync(file, 'utf8')));
}
