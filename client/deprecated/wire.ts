/** The members of the deprecated `wire` namespace. */
export {
  BASE64URL,
  type ValidationFault as ShapeFault,
  type ValidationProblem as ShapeProblem,
} from '#node/api';
export {
  bool,
  bytes,
  choice,
  facts,
  int,
  list,
  nullable,
  object,
  ObjectShape,
  optional,
  OptionalShape,
  Shape,
  text,
  type JsonSchema,
  type ShapeOf,
  type ShapeResult,
} from './shape.ts';
