/** `npm run fhir-tables`: regenerates the tables of FHIR elements and search parameters. */
import { writeFileSync } from 'node:fs';
import { FHIR_TABLES } from './tables.ts';

for (const [path, generate] of Object.entries(FHIR_TABLES))
  writeFileSync(new URL(`../../${path}`, import.meta.url), generate());
