import { parameterTableSource } from './search-parameters.ts';
import { structureTableSource } from './structures.ts';

/** The generated files, each with the function that returns its text. */
export const FHIR_TABLES: Readonly<Record<string, () => string>> = {
  'client/clinical/fhir/structure-table.ts': structureTableSource,
  'client/fhir/search/parameter-table.ts': parameterTableSource,
};
