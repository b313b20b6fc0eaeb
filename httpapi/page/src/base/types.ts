// The wire types of the API. They are documented in httpapi/api.

/** The editable fields of a to-do. */
export interface Fields {
  title?: string;
  date?: string;
  time?: string;
  tz?: string;
  done?: boolean;
  priority?: number;
  tags?: string[];
  notes?: string;
  parent?: number;
  repeat?: string;
  repeat_from?: string;
  remind?: string[];
  start?: string;
  assignee?: string;
  rotation?: string[];
  section?: string;
}

export interface Entry extends Fields {
  list: string;
  id: number; // 0 until the cluster has stored it
  title: string;
  done: boolean;
  rev: number;
  etag?: string;
  uid?: string;
  ttl?: number; // the lifetime of a value in seconds, as it was put
  bytes?: { size: number }; // of a binary or large value, which the notes only describe
  due?: string;
  completed?: string;
  completed_by?: string;
  added_by?: string;
  instead_of?: string;
  created?: string;
  updated?: string;
  comment_count?: number;
  attachment_count?: number;
  x?: { ical_series?: { regular?: Fields; moved?: Record<string, Fields | undefined> } }; // clients may store anything in it
}

export interface Comment {
  id: number;
  by?: string;
  author?: string; // of an imported comment
  time: string;
  text?: string;
  attachment?: Attachment;
  mentions?: { person: string; offset: number; length: number }[]; // in code points
  protected?: boolean; // the owner of the list may not delete it
}

export interface Attachment {
  name: string;
  type: string;
  size: number;
  sha256: string;
}

export interface List {
  name: string;
  id?: string; // it outlasts a rename; a list that is not stored yet has none
  entries: number;
  open: number;
  rev: number;
  title?: string;
  colour?: string;
  archived?: boolean;
  values?: boolean; // it is a list of values
  only_locks?: boolean; // such a list has held nothing but locks
  sections?: string[];
  view?: "list" | "board";
  tz?: string;
  tz_chosen?: boolean;
  zone?: string; // tz, or else the owner's
  shared?: boolean;
  linked?: boolean;
  owner?: string; // set on another user's list, whose name is OWNER/NAME
  may?: "read" | "write" | "own"; // the user's access to a shared list
  deleted?: string;
}

/** The editable fields of a list. */
export interface ListFields {
  name?: string;
  sections?: string[];
  view?: "list" | "board";
  title?: string;
  colour?: string;
  archived?: boolean;
  tz?: string;
}

/** The user's settings for all devices. */
export interface Preferences {
  tz?: string;
  moved_lists?: number; // in the answer to a new tz
  remind_at?: string;
  default_remind?: string;
  language?: string;
  targets_lost?: boolean;
  lists: string[];
  filters: { name: string; filter: string }[];
}

export interface Place {
  first?: true;
  last?: true;
  before?: number;
  after?: number;
}

export interface Item {
  op: string;
  list: string;
  id?: number;
  entry?: Entry;
  from?: { list: string; id?: number };
  unshared?: boolean; // of delete_list: the user only lost access
  reminder?: { at: string; date?: string };
}

export interface Member {
  id: string;
  http: string;
  alive: boolean | null;
  voter: boolean;
  last_contact_ms: number;
}

export interface Cluster {
  id: string;
  leader: string;
  members: Member[];
  address?: { url: string };
}

export interface Part {
  text: string;
  as?: string;
}

export interface Quick {
  entry: Fields;
  parts: Part[];
  remarks?: string[];
}

export interface Problem {
  status: number;
  code: string;
  detail: string;
  reason?: string;
  field?: string;
  command?: number;
  outcome?: string;
  current?: Entry;
}

/** The data that the node embeds in the document for the first render. */
export interface InitialData {
  node?: string;
  person?: { id: string; name: string }; // the signed-in user; unset without accounts
  token?: string; // the page token; see initToken
  last?: string; // the event id of these rows
  members?: { id: string; http: string }[];
  lists?: List[];
  entries?: Entry[];
  preferences?: Preferences;
  order?: string; // if set, entries holds this list in manual order
}
