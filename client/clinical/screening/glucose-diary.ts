import { categoryOf } from '../category.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { GLUCOSE } from '../codes/vital-sign-codes.ts';
import { isRowId } from '../identity/reference.ts';
import { textOf, type JsonObject } from '../resource.ts';

/** Whether an upload's only laboratory results are several glucose readings of a table or an app, without a range. */
export function isGlucoseDiary(resources: readonly JsonObject[]): boolean {
  const results = resources.filter((one) => categoryOf(one) === 'laboratory');
  const isReading = ({ id, code, referenceRange }: JsonObject): boolean =>
    isRowId(textOf(id) ?? '') && referenceRange === undefined && loincCodesOf(code).includes(GLUCOSE.code);
  return results.length > 1 && results.every(isReading);
}
