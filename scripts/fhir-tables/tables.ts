import { parameterTableSource } from './search-parameters.ts';
import { structureTableSource, typeTableSource } from './structures.ts';

/** The generated files, each with the function that returns its text. */
export const FHIR_TABLES: Readonly<Record<string, () => string>> = {
  'client/clinical/fhir/structure-table.ts': structureTableSource,
  'client/clinical/fhir-versions/type-table.ts': typeTableSource,
  'servers/fhir/search/parameter-table.ts': parameterTableSource,
};
