// The types that several modules of the pages share. The namespace API has the documents of the pool (see generate.py).

/** Anything that Preact can show. */
type Drawing = {} | null | undefined;
type State<Value> = [Value, (next: Value | ((old: Value) => Value)) => void];
/** Preact sets the reference of an element to null when the element goes. */
type Ref<Value> = { current: Value | null | undefined };
/** An event whose target is an element of this kind. */
type On<Kind extends Event, Target = HTMLElement> = Kind & { target: Target; currentTarget: HTMLElement };
/** The fields of a form that has no field for a file. */
type Form = { get(name: string): string; getAll(name: string): string[]; has(name: string): boolean };

type Problem = import("../base/api.js").Problem;
type PoolView = import("../base/pool.js").PoolView;
type Action = keyof typeof import("../base/dangers.js").ACTIONS;
/** The actions that are one POST to a machine. */
type MachineAction = Action & API.Machine["operations"][number];
/** The fields that decide how the status of a machine looks. */
type MachineState = Pick<API.Machine, "status" | "blockedReason" | "unmanagedDomains" | "waitsForDisks">;
type ActionBody = API.StopMachine | API.MigrateMachine;
type Session = API.BrowserSession & { hasEnded?: boolean };
type OpenSession = Session & { account: API.Account };

// Requests

type Method = keyof API.Operations;
type Path<M extends Method> = keyof API.Operations[M] & string;
type Part<M extends Method, P extends Path<M>, Name extends string> = API.Operations[M][P][Name & keyof API.Operations[M][P]];
type Query<M extends Method, P extends Path<M>> = Part<M, P, "query">;
type RequestBody<M extends Method, P extends Path<M>> = Part<M, P, "body">;
type Answer<M extends Method, P extends Path<M>> = Part<M, P, "answer">;
/** The pool takes null for an absent field of a request. Forms never hold it. */
type WithoutNull<Fields> = { [Name in keyof Fields]: Exclude<Fields[Name], null> };
/** The names of the lists in an answer. */
type ListName<Page> = { [Name in keyof Page]-?: Page[Name] extends unknown[] ? Name : never }[keyof Page];

// The live state

interface Documents {
  machines: API.Machine;
  servers: API.Server;
  tasks: API.Task;
  rules: API.Rule;
  repositories: API.Repository;
  volumes: API.Volume;
  templates: API.Template;
}
type Kind = keyof Documents;
/** A document of any kind. Tasks have no name. */
type Listed = { id: number; name?: string };

/** A message of GET /v1/watch. The pages make such messages from lists, too. `age` is in milliseconds. */
type Change = { [K in Kind]?: Documents[K][] } & {
  gone?: { [K in Kind]?: number[] };
  pool?: API.Pool;
  index?: number;
  master?: string | null;
  age?: number | null;
  time?: string;
  isComplete?: boolean;
  /** With this key, the lists replace all known ones. A name: the machines after it are missing, and so are the volumes. */
  lastName?: string | null;
};
type ConnectionState = "loading" | "connected" | "lost" | "signed-out";
type FirstPage = Answer<"GET", "/vms">;
type FeedMessage = { state?: ConnectionState; change?: Change };
type FeedCommand =
  | { command: "start" | "join"; features: Session["features"]; first?: FirstPage }
  | { command: "stop" | "leave" | "reconnect" | "complete" };

// Parts of screens

/** A form while it sends, and after a refusal. */
type Sending = { isBusy?: boolean; problem?: Problem };
/** Waits for a request, and shows its problem on the screen. */
type Run = (sent: Promise<unknown>) => Promise<void>;
/** A status as people see it. */
type Look = { word: string; symbol: string; tone: string };
/** An entry of a menu: word, icon, action, kind, explanation. */
type MenuItem = [string, string | undefined, () => unknown, string?, string?];
/** A menu leaves out the entries whose condition has failed. */
type MenuItems = Array<MenuItem | false | "" | undefined>;
/** A column of a `Table`. It needs one of `value`, `status` and `draw`. A cell without content shows a dash. */
type Column<Item> = {
  /** The column `name` stands out. */
  id?: string;
  title: string;
  kind?: "number" | "time" | "condition" | "action";
  /** The cell shows it, and the heading sorts by it. */
  value?: (item: Item) => string | number | undefined;
  format?: (amount: number) => string;
  link?: (item: Item) => string | undefined;
  status?: (item: Item) => Look | undefined;
  /** The tab key reaches only the active row of a long list, so `draw` gets the tabindex for its links. */
  draw?: (item: Item, tabindex?: number) => Drawing;
  /** Small lines below the content. */
  note?: (item: Item) => Drawing | Drawing[];
  /** Whether the heading sorts. By default it does with `value` or `status`. */
  sort?: boolean;
  /** For rows of a fixed height: the least width in pixels, and the share of the remaining room. */
  width?: [least: number, share?: number];
  /** Such a list without room leaves out the columns with the highest numbers. A column without a number always stays. */
  rank?: number;
  /** A phone shows the name, the status, the action, and this column. */
  isOnPhone?: boolean;
};
