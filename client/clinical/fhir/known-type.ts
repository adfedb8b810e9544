import { categoriesOfType } from '../category.ts';

const WORKFLOW_TYPES = ['Basic', 'Communication', 'Consent'];

/** Whether FHIR R4 defines a resource type. The full list is loaded only for a type that PHR Mesh does not use itself. */
export async function isR4Type(type: string): Promise<boolean> {
  if (WORKFLOW_TYPES.includes(type) || categoriesOfType(type).some((name) => name !== 'other')) return true;
  return (await import('../fhir-versions/type-table.ts')).TYPE_TABLE.split(' ').includes(type);
}
