import type { Command } from '#cli';
import { addNodeCommand } from './add-node.ts';
import { accountsCommand, devnetStatusCommand, envCommand, logsCommand } from './inspect.ts';
import { demoCommand } from '../demo/command.ts';
import { downCommand, faultCommand, resetCommand } from './fault.ts';
import { upCommand } from './up.ts';

/** The commands of `phr devnet`, in the order of its help. */
export const DEVNET_COMMANDS: readonly Command[] = [
  upCommand,
  devnetStatusCommand,
  envCommand,
  accountsCommand,
  logsCommand,
  demoCommand,
  addNodeCommand,
  faultCommand,
  resetCommand,
  downCommand,
];
