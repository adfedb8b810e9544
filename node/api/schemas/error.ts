import { facts, object, optional, text, type ShapeOf } from '../wire-shape.ts';

export const errorSchema = object({
  error: object({
    code: text(),
    message: text(),
    /** What is safe in spite of the error. */
    safe: text(),
    /** What the person can do. */
    action: text(),
    facts: optional(facts()),
  }),
});
export type ApiErrorBody = ShapeOf<typeof errorSchema>['error'];
