#!/usr/bin/env node
/**
 * The former entry point of the `phr` program. Service units that were set up from a checkout still start
 * this file.
 */
import '#cli/main';
