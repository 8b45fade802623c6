// The colours follow the system until somebody chooses.
const KEY = "ovm.theme";

export const readTheme = () => localStorage.getItem(KEY) ?? "system";

/** @param {string} theme */
export function setTheme(theme) {
  if (theme === "system") localStorage.removeItem(KEY);
  else localStorage.setItem(KEY, theme);
  document.documentElement.dataset.theme = theme;
}

document.documentElement.dataset.theme = readTheme();
