/** `npm run documents`: writes the references of the documents, after a change of what they are made from. */
import { readFileSync, writeFileSync } from 'node:fs';
import { DOCUMENTS_WITH_REFERENCES, withReferences } from './generated-sections.ts';

for (const document of DOCUMENTS_WITH_REFERENCES) {
  const file = new URL(`../../${document}`, import.meta.url);
  writeFileSync(file, withReferences(document, readFileSync(file, 'utf8')));
}
