/**
 * Packs the SearchParameters of FHIR into the table that servers/fhir/search/parameters.ts reads. Their FHIRPath
 * expressions become plain element paths; composites and parameters that need more than a path are left out.
 */
import { GENERATED_NOTICE, readDefinitions } from './definitions.ts';

interface SearchParameter {
  readonly code: string;
  readonly base: readonly string[];
  readonly type: string;
  readonly expression?: string;
}

/** The resource types that the FHIR server supports: those that a patient's record can hold. */
const RESOURCE_TYPES = `
  Account AdverseEvent AllergyIntolerance Appointment Binary BodyStructure CarePlan CareTeam ChargeItem Claim
  ClaimResponse ClinicalImpression Communication CommunicationRequest Composition Condition Consent Coverage
  DetectedIssue Device DeviceMetric DeviceRequest DeviceUseStatement DiagnosticReport DocumentReference
  Encounter Endpoint EpisodeOfCare ExplanationOfBenefit FamilyMemberHistory Flag Goal ImagingStudy Immunization
  ImmunizationEvaluation ImmunizationRecommendation List Location Media Medication MedicationAdministration
  MedicationDispense MedicationRequest MedicationStatement MessageHeader MolecularSequence NutritionOrder Observation
  Organization Patient Practitioner PractitionerRole Procedure Provenance QuestionnaireResponse RelatedPerson
  RequestGroup ResearchSubject RiskAssessment ServiceRequest Specimen Substance SupplyDelivery SupplyRequest
  Task VisionPrescription
`
  .trim()
  .split(/\s+/);

/** A parameter of the CARIN Blue Button guide, reduced to the period of the whole claim. */
const CARIN_SERVICE_DATE: SearchParameter = {
  code: 'service-date',
  base: ['ExplanationOfBenefit'],
  type: 'date',
  expression: 'ExplanationOfBenefit.billablePeriod',
};

const PATH = /^(?:deceased\(\)|\w+(?:\.\w+)*(?:\[\w+\])?)$/;

export function parameterTableSource(): string {
  const parameters = [
    ...readDefinitions<SearchParameter>('SearchParameter', 'search-parameters', 'search-parameters-uscore'),
    CARIN_SERVICE_DATE,
  ].filter(({ type }) => type !== 'composite' && type !== 'special');
  const lines = RESOURCE_TYPES.map((resourceType) => {
    const words = parameters.flatMap(({ code, base, type, expression = '' }) => {
      const paths = base.includes(resourceType) ? elementPaths(resourceType, expression) : [];
      if (paths.length === 0 || !paths.every((path) => PATH.test(path))) return [];
      return `${type}:${code}${paths.join('|') === code ? '' : `=${paths.join('|')}`}`;
    });
    return [resourceType, ...words.toSorted()].join(' ');
  });
  return `${GENERATED_NOTICE}\nexport const SEARCH_PARAMETER_TABLE: string = \`${lines.join('\n')}\`;\n`;
}

/** The alternatives of an expression that concern one type: `Observation.value.ofType(Quantity)` is `valueQuantity`. */
function elementPaths(resourceType: string, expression: string): string[] {
  const capitalize = (type: string): string => type.charAt(0).toUpperCase() + type.slice(1);
  return expression
    .split('|')
    .map((alternative) =>
      alternative
        .trim()
        .replace(/^\((.+)\)/, '$1')
        .replace(/\.(?:as|ofType)\((\w+)\)/, (_, type: string) => capitalize(type))
        .replace(/\.where\(resolve\(\) is \w+\)$/, '')
        .replace(/\.where\(system='(\w+)'\)$/, '[$1]')
        .replace(/\.deceased\.exists\(\) and .*/, '.deceased()')
        // This is the only choice element that a reference parameter refers to without naming its type.
        .replace(/^Consent\.source$/, '$&Reference'),
    )
    .filter((path) => path.startsWith(`${resourceType}.`))
    .map((path) => path.slice(resourceType.length + 1));
}
