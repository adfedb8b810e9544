/** Recognises the OBX segments that national profiles add to a report, and that are no results. */
import { HL7_SYSTEM } from '../codes/hl7-names.ts';
import { at, codingsOf, type JsonObject } from '../resource.ts';
import type { RecordContext } from './record-context.ts';
import { parentsOf } from './result-parents.ts';
import { resultsOf } from './specimen.ts';

const codeIn = (name: string, { code }: JsonObject): string | undefined =>
  codingsOf(code).find(({ system }) => system.startsWith(HL7_SYSTEM) && system.endsWith(`:${name}`))?.code;

/** A French report's instruction to its courier. One that hides the report from somebody is news, if it is set. */
export function isRoutingFlag(observation: JsonObject): boolean {
  const code = codeIn('METADMPMSS', observation);
  const answer = at(observation, 'valueCodeableConcept', 'coding', 'code');
  return code !== undefined && (answer === 'N' || (answer === 'Y' && /^(?:DEST|ACK_)/.test(code)));
}

const isDisplaySegment = (observation: JsonObject): boolean => codeIn('AUSPDI', observation) !== undefined;

/** A routing flag, or an Australian printout of the results beside it. Without those, the printout is the result. */
export const isNoResult = (observation: JsonObject, context: RecordContext): boolean =>
  isRoutingFlag(observation) ||
  (isDisplaySegment(observation) &&
    parentsOf(observation, context).some((report) => !resultsOf(report, context).every(isDisplaySegment)));
