const PLACEHOLDER =
  /^[\s([<]*(?:null|undefined|unk(?:nown)?|asked but unknown|other|oth|(?:unknown|other|unspecified) (?:medication|medicine|drug|substance|allergen|problem|diagnosis)|n\/a|no information|unspecified|un(?:en)?coded|unmapped|free ?text|not (?:available|applicable|specified|coded|known|recorded|on file)|unbekannt|sonstige|inconnue?|desconocid[oa]|onbekend)[\s.)\]>]*$|^[-?.\s]+$|^(?:#\[|\$\{|\{\{)[^\]}]*[\]}]+$/i;

/** Whether a text is what a system writes where it has no name, such as "Unknown", "Null" or a template's `${DRUG}`. */
export const isPlaceholder = (text: string): boolean => PLACEHOLDER.test(text);

/** The label of a summary's reference whose target is missing or has no name. It names nothing. */
export const NOT_IN_SUMMARY = 'not included in this summary';
