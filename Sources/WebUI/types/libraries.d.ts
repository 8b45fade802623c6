// The parts of the fetched libraries that the pages use, and the functions of browsers that Debian's TypeScript does not know yet.

declare module "*/parts/preact.js" {
  /** A template does not know the properties of its components. So a listener in it gets `any`, and must not read a document from that. */
  type Listener = (argument: any) => unknown;
  export function html(strings: TemplateStringsArray, ...values: Array<Listener | {} | null | undefined>): Drawing;
  export function render(drawing: Drawing, place: Element): void;

  export class Component<Properties> {
    props: Properties;
    base: HTMLElement;
    forceUpdate(): void;
  }

  interface Context<Value> {
    Provider: (properties: { value: Value }) => Drawing;
  }
  export function createContext<Value>(value: Value): Context<Value>;
  export function useContext<Value>(context: Context<Value>): Value;

  export function useState<Value>(first: Value | (() => Value)): State<Value>;
  export function useRef<Value>(first: Value): { current: Value };
  export function useRef<Value>(): Ref<Value>;
  export function useMemo<Value>(compute: () => Value, inputs: unknown[]): Value;
  export function useEffect(effect: () => void | (() => unknown), inputs: unknown[]): void;
  export function useLayoutEffect(effect: () => void | (() => unknown), inputs: unknown[]): void;
  export function useErrorBoundary(report: (error: unknown) => void): [unknown, () => void];
}

declare module "*/parts/xterm.js" {
  export class Terminal {
    constructor(options: object);
    rows: number;
    modes: { applicationCursorKeysMode: boolean };
    buffer: { active: { baseY: number; getLine(at: number): { translateToString(isTrimmed: boolean): string } } };
    loadAddon(addon: object): void;
    open(place: HTMLElement): void;
    onData(listener: (text: string) => void): void;
    write(data: string | Uint8Array): void;
    focus(): void;
    dispose(): void;
  }
  export class FitAddon {
    fit(): void;
  }
  export class WebLinksAddon {}
}

declare module "*/parts/novnc.js" {
  export default class RFB extends EventTarget {
    constructor(place: HTMLElement, address: string, options: object);
    focus(): void;
    disconnect(): void;
    sendKey(keysym: number, code?: string, isDown?: boolean): void;
    sendCredentials(credentials: { password: string }): void;
  }
}

declare module "*/parts/qrcode.js" {
  /** The version 0 chooses the smallest size. */
  export default function make(version: 0, correction: "M"): {
    addData(text: string): void;
    make(): void;
    getModuleCount(): number;
    isDark(row: number, column: number): boolean;
  };
}

interface Array<T> {
  toReversed(): T[];
  filter(test: BooleanConstructor): Exclude<T, false | "" | 0 | null | undefined>[];
}
interface MapConstructor {
  groupBy<Key, Item>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]>;
}
interface URLSearchParams {
  readonly size: number;
}
interface Document {
  adoptedStyleSheets: CSSStyleSheet[];
}
interface AbortSignal {
  throwIfAborted(): void;
}
