import { CodedError } from '#base';

export type DevnetErrorCode =
  | 'actor-failed'
  | 'already-running'
  | 'data-foreign'
  | 'node-ended'
  | 'node-unknown'
  | 'not-ready'
  | 'not-running'
  | 'ports-taken'
  | 'scenario-failed'
  | 'state-malformed'
  | 'unsupported'
  | 'wrong-plan';

/** A failed devnet operation; `lines` are the messages for the user. */
export class DevnetError extends CodedError<DevnetErrorCode> {
  override readonly name = 'DevnetError';
  readonly lines: readonly string[];
  constructor(code: DevnetErrorCode, lines: readonly string[], options?: ErrorOptions) {
    super(code, { message: lines.join('\n  '), cause: options?.cause });
    this.lines = lines;
  }
}
