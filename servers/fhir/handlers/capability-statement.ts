import type { Resource } from '#client/clinical';
import type { AccessScopes } from '../auth/access.ts';
import type { ScopeInteraction } from '../auth/scopes.ts';
import { COMMON_PARAMETERS } from '../search/query-parser.ts';
import { searchParametersFor, SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import { SUBSCRIPTION_TOPIC } from '../subscriptions/subscription-parser.ts';
import { SUBSCRIPTION_PARAMETERS } from '../subscriptions/subscription-search.ts';
import { capabilitySecurity } from '../auth/discovery.ts';
import { GROUP_PARAMETERS } from './group.ts';

interface CapabilityInit {
  /** The widest access that any caller can have. */
  readonly most: AccessScopes;
  readonly startedMs: number;
  readonly version: string;
  /** Whether the caller already has a token. */
  readonly isSignedIn: boolean;
}

/** The interactions on a resource, and the scope that each requires. */
const INTERACTIONS: readonly (readonly [code: string, scope: ScopeInteraction, documentation?: string])[] = [
  ['read', 'r'],
  ['vread', 'r'],
  ['history-instance', 'r'],
  ['history-type', 's'],
  ['search-type', 's'],
  ['create', 'c'],
  ['update', 'u'],
  ['patch', 'u'],
  ['delete', 'd', 'The patient deletes permanently; other writers mark the resource as entered in error'],
];

/** Describes exactly what this server supports: http://hl7.org/fhir/R4/capabilitystatement.html */
export function capabilityStatement(
  base: string,
  { most, startedMs, version, isSignedIn }: CapabilityInit,
): Resource {
  const date = new Date(startedMs).toISOString();
  const isRead = most.allows('*', 'r');
  const takesMessages = most.allows('MessageHeader', 'c') && most.allows('MessageHeader', 'u');
  const operation = [...(isRead ? [exportOf('')] : []), ...(takesMessages ? [PROCESS_MESSAGE] : [])];
  return {
    resourceType: 'CapabilityStatement',
    status: 'active',
    date,
    kind: 'instance',
    ...(isRead ? { instantiates: ['http://hl7.org/fhir/uv/bulkdata/CapabilityStatement/bulk-data'] } : {}),
    software: { name: 'PHR Mesh', version },
    implementation: { description: 'FHIR access to a PHR Mesh account', url: base },
    fhirVersion: '4.0.1',
    format: ['application/fhir+json', 'json', 'application/fhir+xml', 'xml'],
    patchFormat: ['application/json-patch+json'],
    rest: [
      {
        mode: 'server',
        security: capabilitySecurity(base, isSignedIn),
        resource: [
          ...SUPPORTED_RESOURCE_TYPES.map((type) => resourceOf(type, most)),
          ...(isRead ? [GROUP, SUBSCRIPTION] : []),
        ],
        interaction: [
          {
            code: 'transaction',
            documentation: 'Up to 64 resources of one patient are written together or not at all',
          },
          { code: 'batch' },
          ...(isRead ? [{ code: 'history-system' }, { code: 'search-system' }] : []),
        ],
        ...(operation.length > 0 && { operation }),
      },
    ],
  };
}

const PROCESS_MESSAGE = {
  name: 'process-message',
  definition: 'http://hl7.org/fhir/OperationDefinition/MessageHeader-process-message',
};

const SUBSCRIPTION = {
  type: 'Subscription',
  extension: [
    {
      url: 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition/capabilitystatement-subscriptiontopic-canonical',
      valueCanonical: SUBSCRIPTION_TOPIC,
    },
  ],
  interaction: ['create', 'read', 'search-type', 'update', 'delete'].map((code) => ({ code })),
  searchParam: SUBSCRIPTION_PARAMETERS.map(({ name, kind }) => ({ name, type: kind })),
  operation: [
    {
      name: 'status',
      definition:
        'http://hl7.org/fhir/uv/subscriptions-backport/OperationDefinition/backport-subscription-status',
    },
  ],
};

const exportOf = (level: '' | 'patient-' | 'group-'): object => ({
  name: 'export',
  definition: `http://hl7.org/fhir/uv/bulkdata/OperationDefinition/${level}export`,
});

const GROUP = {
  type: 'Group',
  documentation:
    "A care team's patients. With _since, an export has the whole record of a patient who joined later",
  interaction: [{ code: 'read' }, { code: 'search-type' }],
  searchParam: GROUP_PARAMETERS.map(({ name, kind }) => ({ name, type: kind })),
  operation: [exportOf('group-')],
};

function resourceOf(type: string, most: AccessScopes): object {
  const allowed = INTERACTIONS.filter(([, scope]) => most.allows(type, scope));
  return {
    type,
    interaction: allowed.map(([code, , documentation]) => ({
      code,
      ...(documentation === undefined ? {} : { documentation }),
    })),
    versioning: 'versioned-update',
    readHistory: most.allows(type, 'r'),
    updateCreate: most.allows(type, 'u') && most.allows(type, 'c'),
    ...(most.allows(type, 's')
      ? {
          conditionalCreate: most.allows(type, 'c'),
          conditionalRead: type === 'Patient' ? 'not-supported' : 'not-match',
          conditionalUpdate: most.allows(type, 'u'),
          conditionalDelete: most.allows(type, 'd') ? 'single' : 'not-supported',
        }
      : {}),
    referencePolicy: ['literal', 'logical', 'resolves', 'local'],
    ...(most.allows(type, 's') ? searchOf(type) : {}),
    operation: [
      { name: 'validate', definition: 'http://hl7.org/fhir/OperationDefinition/Resource-validate' },
      ...(type === 'Patient' && most.allows('*', 'r')
        ? [
            { name: 'everything', definition: 'http://hl7.org/fhir/OperationDefinition/Patient-everything' },
            exportOf('patient-'),
            { name: 'match', definition: 'http://hl7.org/fhir/OperationDefinition/Patient-match' },
            { name: 'summary', definition: 'http://hl7.org/fhir/uv/ips/OperationDefinition/summary' },
          ]
        : []),
      ...(type === 'Observation' && most.allows(type, 's')
        ? [{ name: 'lastn', definition: 'http://hl7.org/fhir/OperationDefinition/Observation-lastn' }]
        : []),
    ],
  };
}

function searchOf(type: string): object {
  const parameters = [...COMMON_PARAMETERS, ...searchParametersFor(type).values()];
  const references = parameters
    .filter(({ kind }) => kind === 'reference')
    .map(({ name }) => `${type}:${name}`);
  return {
    ...(references.length === 0 ? {} : { searchInclude: references }),
    searchParam: parameters.map(({ name, kind }) => ({ name, type: kind })),
  };
}
