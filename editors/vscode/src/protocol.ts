// Messages that gantrycd-ls adds to the language server protocol.

import { type Location, NotificationType, RequestType } from 'vscode-languageclient/node';

/** Numbers about the whole workspace. */
export interface Status {
  /** The harm of the next applies in words, such as `2 destructions`. Absent if there is none. */
  harm?: string;
  /** Why the last analysis failed. The other fields then describe an earlier one, or none. */
  failure?: string;
  /** Why the last fetch of a state has failed, and what to do. */
  fetchFailure?: string;
  /** The stacks whose applies show up only after a fetch by the user. */
  notKeptCurrent?: { stacks: number; message: string };
  /** The argument of `gantrycd.refresh` for the first of these two problems. */
  refresh?: object;
  stacks: number;
  /** What was compared. Older servers do not send it. */
  coverage?: {
    compared: number;
    total: number;
    stacksWithoutState: number;
    lacksModules?: boolean;
    /** The largest gaps in words, each with its remedy. */
    gaps: string[];
  };
  /** The branch with which each workspace is compared. Older servers omit it. */
  bases?: { workspace: string; revision: string; commitsBehind: number }[];
  /** Objects that several resources claim. */
  duplicates: number;
  /** When the oldest state was written, in seconds since 1970. */
  oldestState: number | null;
  /** States that could not be read. */
  unreadable: number;
  /** Whether the server is still reading states. */
  loading: boolean;
  errors: number;
  warnings: number;
  /** Version of the tree: a new number means that the tree may have changed. */
  tree: number;
  /** The organization index. Times are in seconds since 1970. Older servers do not send it. */
  index?: {
    state: 'off' | 'waiting' | 'answered' | 'unreachable' | 'denied';
    since: number | null;
    answered_at: number | null;
  };
}

export const status = new NotificationType<Status>('gantrycd/status');

/** A line of the tree of stacks. */
export interface Item {
  /** Identifies the item in a request for its children. Null if it has none. */
  id: string | null;
  label: string;
  description: string;
  tooltip: string;
  kind: string;
  location: Location | null;
  /** The argument of `gantrycd.refresh` that closes this gap in the coverage. */
  refresh?: object;
  hasChildren: boolean;
  /** Whether the item is expanded at first. */
  isOpen: boolean;
}

export const tree = new RequestType<{ node?: string }, Item[], void>('gantrycd/tree');

/** The answer to `gantrycd.explain`: a text, or the reason why there is none. */
export type Explanation = { title: string; text: string; root: string | null } | { why: string };

/** The answer to `gantrycd.showGraph`. */
export interface Graph {
  /** The URI of its workspace. Older servers do not send it. */
  root?: string;
  format: string;
  text: string;
}

/** Asks the client to save the other files of a fix or a rename. */
export const saveFiles = new NotificationType<{ uris: string[] }>('gantrycd/saveFiles');
