// Prints, as JSON, the operations that the pages call, with the query parameters and the request fields that they write.
// The TypeScript compiler finds the operation of each call. The fields come from the object literals that can reach the call.
const fs = require("fs");
const path = require("path");
// The compiler's library lies beside the program that the first argument names.
const ts = require(path.join(fs.realpathSync(process.argv[2]), "../../lib/typescript.js"));

const folder = path.resolve(process.argv[3]);
const config = ts.readConfigFile(path.join(folder, "tsconfig.json"), ts.sys.readFile).config;
const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
const program = ts.createProgram(fileNames, options);
const checker = program.getTypeChecker();
const isOurs = (node) => node?.getSourceFile().fileName.endsWith(".js");

/** Each function of the pages, with its calls. */
const callsOf = new Map();
/** The texts in which a page names a path of the API without `request`: links, sockets and streams. */
const addresses = [];
/** Each component, with the values of its attributes in templates. */
const attributesOf = new Map();
/** Each variable, with the values that it gets after its declaration. */
const assignedTo = new Map();
/** The fields of the API's types that an object literal of that type has. */
const written = new Set();

const append = (lists, key, value) => lists.set(key, [...(lists.get(key) ?? []), value]);

function indexTemplate({ head, templateSpans }) {
  let [before, component] = [head.text, undefined];
  for (const { expression, literal } of templateSpans) {
    const name = /(\w+)=$/.exec(before)?.[1];
    if (/<\w/.test(before)) component = undefined;
    if (before.endsWith("<")) component = checker.getTypeAtLocation(expression).getCallSignatures()[0]?.declaration;
    else if (name && component) append(attributesOf, component, [name, expression]);
    before = literal.text;
  }
  addresses.push([head, ...templateSpans.map((span) => span.literal)].map(({ text }) => text).join("{}"));
}

const membersOf = (type) => (type?.isUnion() ? type.types : [type]).flatMap((one) => one?.getProperties() ?? []);

function index(node) {
  if (ts.isCallExpression(node)) {
    const target = checker.getResolvedSignature(node)?.declaration;
    if (isOurs(target)) append(callsOf, target, node);
  }
  if (ts.isBinaryExpression(node) && node.operatorToken.getText() === "=" && ts.isIdentifier(node.left))
    append(assignedTo, checker.getSymbolAtLocation(node.left), node.right);
  if (ts.isStringLiteralLike(node)) addresses.push(node.text);
  if (ts.isTemplateExpression(node)) indexTemplate(node);
  if (ts.isObjectLiteralExpression(node)) {
    const names = node.properties.map(({ name }) => name?.text);
    for (const member of membersOf(checker.getContextualType(node))) if (names.includes(member.name)) written.add(member.declarations?.[0]);
  }
  ts.forEachChild(node, index);
}
program.getSourceFiles().filter(isOurs).forEach(index);

const literalsOf = (type) => (type.isUnion() ? type.types : [type]).filter((one) => one.isStringLiteral()).map((one) => one.value);

function resultsOf(definition) {
  if (!definition.body) return [];
  if (!ts.isBlock(definition.body)) return [definition.body];
  const found = [];
  const visit = (node) => {
    if (ts.isReturnStatement(node) && node.expression) found.push(node.expression);
    else if (!ts.isFunctionLike(node)) ts.forEachChild(node, visit);
  };
  visit(definition.body);
  return found;
}

/** The expressions from which a variable or a parameter gets its value. */
function originsOf(symbol) {
  const declaration = (symbol?.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)?.valueDeclaration;
  if (!declaration || !isOurs(declaration)) return [];
  if (ts.isVariableDeclaration(declaration)) return [declaration.initializer, ...(assignedTo.get(symbol) ?? [])];
  if (ts.isBindingElement(declaration)) {
    const attributes = attributesOf.get(declaration.parent.parent.parent) ?? [];
    return attributes.filter(([name]) => name === declaration.name.text).map(([, value]) => value);
  }
  if (!ts.isParameter(declaration)) return [];
  const position = declaration.parent.parameters.indexOf(declaration);
  return [declaration.initializer, ...(callsOf.get(declaration.parent) ?? []).map((call) => call.arguments[position])];
}

/** The expressions whose value `node` passes on. */
function sourcesOf(node) {
  if (ts.isParenthesizedExpression(node) || ts.isAwaitExpression(node) || ts.isSpreadElement(node)) return [node.expression];
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse];
  if (ts.isBinaryExpression(node)) return node.operatorToken.getText() === "&&" ? [node.right] : [node.left, node.right];
  if (ts.isArrayLiteralExpression(node)) return node.elements;
  if (ts.isIdentifier(node)) {
    const isShort = ts.isShorthandPropertyAssignment(node.parent);
    return originsOf(isShort ? checker.getShorthandAssignmentValueSymbol(node.parent) : checker.getSymbolAtLocation(node));
  }
  if (!ts.isCallExpression(node)) return [];
  const [callee, first] = [node.expression.getText(), node.arguments[0]];
  if (callee === "Object.assign") return node.arguments;
  if (callee.endsWith(".map") && ts.isFunctionLike(first)) return resultsOf(first);
  const target = checker.getResolvedSignature(node)?.declaration;
  return isOurs(target) ? resultsOf(target) : [];
}

/** The keys in `Object.fromEntries(NAMES.map((name) => [name, …]))`. */
function entriesOf(node) {
  if (!ts.isCallExpression(node) || node.expression.getText() !== "Object.fromEntries") return [];
  const pairs = sourcesOf(node.arguments[0]).filter(ts.isArrayLiteralExpression);
  return pairs.flatMap((pair) => literalsOf(checker.getTypeAtLocation(pair.elements[0])));
}

/**
 * The fields that an expression can have, such as `cloudInit.user`. Its type alone never counts, because a type of the API has all fields.
 * If the origin of a value is unknown, it has the fields that the pages write into any object of its type.
 */
function fieldsOf(node, way = []) {
  if (!node || way.includes(node)) return [];
  const inner = (next) => fieldsOf(next, [...way, node]);
  if (!ts.isObjectLiteralExpression(node)) {
    const sources = [...sourcesOf(node)].filter(Boolean);
    if (sources.length) return sources.flatMap(inner);
    const members = membersOf(checker.getTypeAtLocation(node)).filter(({ declarations }) => declarations && written.has(declarations[0]));
    return [...entriesOf(node), ...members.map(({ name }) => name)];
  }
  return node.properties.flatMap((property) => {
    if (ts.isSpreadAssignment(property)) return inner(property.expression);
    const { name, initializer } = property;
    if (initializer?.getText() === "undefined") return [];
    const names = ts.isComputedPropertyName(name) ? literalsOf(checker.getTypeAtLocation(name.expression)) : [name.text];
    return names.flatMap((own) => [own, ...inner(initializer ?? name).map((field) => `${own}.${field}`)]);
  });
}

const used = new Set();
const below = (fields, name) => fields.filter((field) => field.startsWith(`${name}.`)).map((field) => field.slice(name.length + 1));
function note(method, route, query, body) {
  const operation = `${method} /v1${route}`;
  for (const item of ["", ...query.map((name) => ` ?${name}`), ...body.map((name) => ` ${name}`)]) used.add(operation + item);
}

for (const [target, calls] of callsOf) {
  const name = target.getSourceFile().fileName.endsWith("/base/api.js") && target.name?.text;
  for (const call of ["request", "get", "getAll"].includes(name) ? calls : []) {
    const { parameters } = checker.getResolvedSignature(call);
    const values = (position) => literalsOf(checker.getTypeOfSymbolAtLocation(parameters[position], call));
    if (name === "request") {
      const given = fieldsOf(call.arguments[2]);
      for (const method of values(0)) for (const route of values(1)) note(method, route, below(given, "query"), below(given, "body"));
    } else {
      const query = name === "get" ? fieldsOf(call.arguments[1]) : ["limit", "after", ...fieldsOf(call.arguments[2])];
      for (const route of values(0)) note("GET", route, query, []);
    }
  }
}
for (const [, route, query = ""] of addresses.flatMap((text) => [...text.matchAll(/\/v1(\/[\w/{}-]+)(\?[^\s"]*)?/g)]))
  note("GET", route, [...query.matchAll(/[?&](\w+)=/g)].map((found) => found[1]), []);

console.log(JSON.stringify([...used].sort(), null, 1));
