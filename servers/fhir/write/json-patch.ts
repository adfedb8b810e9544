import { isObject, textOf, type JsonObject } from '#client/clinical';
import { canonicalJson } from '../format/exact-json.ts';
import { fhirError } from '../fhir-error.ts';

/** Maximum operations in one patch. */
const OPERATIONS_MAX = 1_000;
/** A patch stops copying after this many characters, because each copy can double the document. */
const COPIED_MAX = 1024 * 1024;

const refuse = (diagnostics: string, status = 422): never => {
  throw fhirError(status, 'invalid', diagnostics);
};

/**
 * Applies a JSON Patch (RFC 6902) without modifying the input. No library is used, because libraries clone
 * values in a way that destroys decimals kept in their written form.
 *
 * @throws FhirError that names the operation
 */
export function applyJsonPatch(document: JsonObject, operations: unknown): unknown {
  if (!Array.isArray(operations) || operations.length > OPERATIONS_MAX)
    return refuse(`the body must be a JSON Patch: an array of at most ${OPERATIONS_MAX} operations`, 400);
  let copied = 0;
  return operations.reduce<unknown>((value, operation, i) => {
    const place = `operation ${i}`;
    if (!isObject(operation)) return refuse(`${place} must be an object`, 400);
    if (operation['op'] === 'copy') {
      if (copied > COPIED_MAX) refuse(`${place}: the patch has copied more than 1 MiB; use PUT`, 413);
      copied += JSON.stringify(valueAt(value, parsePointer(operation['from'], place), place)).length;
    }
    return applyOperation(value, operation, place);
  }, document);
}

function applyOperation(document: unknown, operation: JsonObject, place: string): unknown {
  const { op, value } = operation;
  const to = parsePointer(operation['path'], place);
  const from = (): string[] => parsePointer(operation['from'], place);
  switch (op) {
    case 'add':
      return added(document, to, value, place);
    case 'remove':
      return removed(document, to, place);
    case 'replace':
      return added(removed(document, to, place), to, value, place);
    case 'move':
      return added(removed(document, from(), place), to, valueAt(document, from(), place), place);
    case 'copy':
      return added(document, to, valueAt(document, from(), place), place);
    case 'test':
      return isSame(valueAt(document, to, place), value)
        ? document
        : refuse(`${place}: the test failed, because the value differs`);
    default:
      return refuse(`${place}: op must be add, remove, replace, move, copy or test`, 400);
  }
}

/** Compares numbers by value, regardless of how they were written. */
const isSame = (a: unknown, b: unknown): boolean =>
  canonicalJson(JSON.parse(JSON.stringify(a))) === canonicalJson(JSON.parse(JSON.stringify(b ?? null)));

/** A JSON pointer (RFC 6901). */
function parsePointer(pointer: unknown, place: string): string[] {
  const text = textOf(pointer);
  if (text === undefined || !text.startsWith('/'))
    return refuse(`${place} needs a JSON pointer, such as /status`, 400);
  return text
    .slice(1)
    .split('/')
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

const indexIn = (list: readonly unknown[], step: string): number =>
  /^(?:0|[1-9]\d{0,5})$/.test(step) && Number(step) < list.length ? Number(step) : -1;

function memberOf(holder: unknown, step: string, place: string): unknown {
  if (Array.isArray(holder) && indexIn(holder, step) >= 0) return holder[indexIn(holder, step)];
  if (isObject(holder) && Object.hasOwn(holder, step)) return holder[step];
  return refuse(`${place}: the path does not exist`);
}

const valueAt = (document: unknown, steps: readonly string[], place: string): unknown =>
  steps.reduce((holder, step) => memberOf(holder, step, place), document);

/** Returns a copy in which the container at the end of the path is replaced by the result of `edit`. */
function edited(
  holder: unknown,
  [step = '', ...rest]: readonly string[],
  place: string,
  edit: (holder: unknown, step: string) => unknown,
): unknown {
  if (rest.length === 0) return edit(holder, step);
  const inner = edited(memberOf(holder, step, place), rest, place, edit);
  return Array.isArray(holder)
    ? holder.with(indexIn(holder, step), inner)
    : { ...(holder as JsonObject), [step]: inner };
}

const added = (document: unknown, steps: readonly string[], value: unknown, place: string): unknown =>
  edited(document, steps, place, (holder, step) => {
    if (value === undefined) return refuse(`${place} has no value`, 400);
    if (!Array.isArray(holder))
      return isObject(holder)
        ? { ...holder, [step]: value }
        : refuse(`${place}: the parent of the path is not an object or array`);
    const at = step === '-' || step === String(holder.length) ? holder.length : indexIn(holder, step);
    return at < 0 ? refuse(`${place}: the array index is out of range`) : holder.toSpliced(at, 0, value);
  });

const removed = (document: unknown, steps: readonly string[], place: string): unknown =>
  edited(document, steps, place, (holder, step) => {
    memberOf(holder, step, place);
    if (Array.isArray(holder)) return holder.toSpliced(indexIn(holder, step), 1);
    const { [step]: _, ...rest } = holder as JsonObject;
    return rest;
  });
