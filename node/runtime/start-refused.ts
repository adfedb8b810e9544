import { CodedError } from '#base';

/** Reasons why a node refuses to start or continue with the data on its disk. */
export const START_REFUSED_CODES = [
  'certified-block-does-not-apply',
  'key-of-another',
  'not-a-member',
  'store-head-missing',
  'store-head-uncertified',
  'store-of-another-chain',
  'store-state-damaged',
] as const;

export type StartRefusedCode = (typeof START_REFUSED_CODES)[number];

export class StartRefused extends CodedError<StartRefusedCode> {
  override readonly name = 'StartRefused';
  constructor(code: StartRefusedCode) {
    super(code);
  }
}
