import type { Progress } from '#client/sdk';
import type { ActorArgs, ActorCommandName, ActorResult } from './protocol.ts';
import type { PersonSession } from './session.ts';

/** Tells the asker how far a long command is. */
export type OnProgress = (progress: Progress) => void;

/** One function for every command but the first and the last, which the process itself answers. */
export type ActorHandlers = {
  [K in Exclude<ActorCommandName, 'begin' | 'end'>]: (
    session: PersonSession,
    args: ActorArgs<K>,
    onProgress: OnProgress,
  ) => Promise<ActorResult<K>>;
};
