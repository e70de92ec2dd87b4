// Types for gantrycd-ls's extensions to LSP, which are documented in docs/contributing/formats.md.

import { type Location, NotificationType, RequestType } from 'vscode-languageclient/node';

/** A summary of the whole workspace, which the server sends after every change. */
export interface Status {
  /** A summary of the pending breaking changes, such as `2 destructions`. Absent if there are none. */
  harm?: string;
  /** Why the last analysis failed. If this is set, the other fields are stale or empty. */
  failure?: string;
  /** Why the last attempt to fetch state failed, and what to do about it. */
  fetchFailure?: string;
  /** The stacks whose cached state isn't updated after an apply until the user fetches it. */
  notKeptCurrent?: { stacks: number; message: string };
  /** The `gantrycd.refresh` argument that resolves `fetchFailure`, or otherwise `notKeptCurrent`. */
  refresh?: object;
  stacks: number;
  /** How many resources could be compared, and why the rest couldn't. */
  coverage: {
    compared: number;
    total: number;
    stacksWithoutState: number;
    lacksModules?: boolean;
    /** The main reasons why resources weren't compared, each with a suggested fix. */
    gaps: string[];
  };
  /** The base revision that each workspace is compared with. Absent if none has one. */
  bases?: { workspace: string; revision: string; commitsBehind: number }[];
  /** The number of objects that are managed by more than one resource. */
  duplicates: number;
  /** When the oldest state was written, as a Unix timestamp in seconds. */
  oldestState: number | null;
  /** The number of state files that couldn't be read. */
  unreadable: number;
  /** Whether the server is still loading state. */
  loading: boolean;
  errors: number;
  warnings: number;
  /** A number that changes whenever the Stacks view may need reloading. */
  tree: number;
  /** The connection to the organization index, with Unix timestamps in seconds. */
  index: {
    state: 'off' | 'waiting' | 'answered' | 'unreachable' | 'denied';
    since: number | null;
    answered_at: number | null;
  };
}

export const status = new NotificationType<Status>('gantrycd/status');

/** An item in the Stacks view. */
export interface Item {
  /** The `node` to pass to `gantrycd/tree` to request this item's children, or null if it has none. */
  id: string | null;
  label: string;
  description: string;
  tooltip: string;
  kind: string;
  location: Location | null;
  /** For something that wasn't checked, the `gantrycd.refresh` argument that fetches what is missing. */
  refresh?: object;
  hasChildren: boolean;
  /** Whether the item is initially expanded. */
  isOpen: boolean;
}

export const tree = new RequestType<{ node?: string }, Item[], void>('gantrycd/tree');

/** The result of `gantrycd.explain`: either an explanation, or why there is nothing to explain. */
export type Explanation = { title: string; text: string; root: string | null } | { why: string };

/** The result of `gantrycd.showGraph`. */
export interface Graph {
  /** The URI of the workspace that the graph shows. */
  root: string;
  format: string;
  text: string;
}

/** Asks the client to save the remaining files that a quick fix or rename changed. */
export const saveFiles = new NotificationType<{ uris: string[] }>('gantrycd/saveFiles');
