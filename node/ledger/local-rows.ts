/**
 * The namespaces of private rows that cannot be derived from the chain. A rebuild keeps only these, and a
 * continuous backup updates only these. Add every new namespace of that kind here.
 */
export const LOCAL_NAMESPACES = [
  'advice-boxes',
  'advice-threads',
  'alarms',
  'erased-blocks',
  'evidence',
  'identity-emergency-searches',
  'identity-evaluations',
  'identity-single-witness',
  'identity-untagged',
  'kept-for',
  'kept-for-key',
  'older-clients',
  'promised-blocks',
  'recovered-accounts',
  'refusals',
  'submissions',
  'unfinished-blocks',
] as const;
