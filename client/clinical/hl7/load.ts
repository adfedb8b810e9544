/** Loads the HL7 parser on demand, for code that also runs in the pages. */
export const loadHl7 = () => import('./index.ts');
