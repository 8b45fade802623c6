// The one place that names the library's file.
export * from "../parts/preact.js";
