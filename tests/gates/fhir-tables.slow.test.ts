import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { FHIR_TABLES } from '../../scripts/fhir-tables/tables.ts';

it.each(Object.entries(FHIR_TABLES))(
  '%s is up to date (if not, run "npm run fhir-tables")',
  (path, generate) => {
    expect(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')).toBe(generate());
  },
);
