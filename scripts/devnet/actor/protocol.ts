/** The messages between an actor's process and its parent. The commands' types are those of their handlers. */
import type { Progress } from '#client/sdk';
import type { HANDLERS } from './handlers.ts';
import type { PersonSession, SessionInit } from './session.ts';

type Commands = typeof HANDLERS & {
  /** Generates the keys and returns the person's id. */
  begin: (session: undefined, args: SessionInit) => string;
  /** Saves the vault under the passphrase, returns its size, and ends the process. */
  end: (session: PersonSession) => number;
};

export type ActorCommandName = keyof Commands;
export type ActorArgs<K extends ActorCommandName> = Parameters<Commands[K]>[1];
export type ActorResult<K extends ActorCommandName> = Awaited<ReturnType<Commands[K]>>;

export interface ActorRequest {
  id: number;
  /** The name of the person or device that acts. */
  actor: string;
  command: ActorCommandName;
  args: unknown;
}

export type ActorResponse =
  | { kind: 'result'; id: number; result: unknown }
  | { kind: 'refused'; id: number; refusal: ActorFailure }
  | { kind: 'progress'; id: number; progress: Progress };

/** Why a command was refused or failed. */
export interface ActorFailure {
  /** The most specific code: the ledger's, else the node's, else the client's. */
  code: string;
  message: string;
}
