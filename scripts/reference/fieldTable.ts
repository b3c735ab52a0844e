import { z } from 'zod';
import { code, table } from './markdown.ts';

type Schema = z.core.$ZodType;

/** Schemas that have a table of their own, each with the link to it. */
export type Linked = readonly (readonly [Schema, string])[];

interface Unwrapped {
  schema: Schema;
  description: string | undefined;
  notes: string[];
}

function unwrap(schema: Schema): Unwrapped {
  const description = z.globalRegistry.get(schema)?.description;
  const inside = (inner: Schema, ...notes: string[]): Unwrapped => {
    const found = unwrap(inner);
    return { ...found, description: description ?? found.description, notes: [...found.notes, ...notes] };
  };
  if (schema instanceof z.ZodOptional) return inside(schema.unwrap(), 'optional');
  if (schema instanceof z.ZodNullable) return inside(schema.unwrap(), 'or `null`');
  if (schema instanceof z.ZodCatch) return inside(schema.unwrap());
  if (schema instanceof z.ZodPipe) return inside(schema.in);
  if (schema instanceof z.ZodDefault)
    return inside(schema.unwrap(), `default ${code(JSON.stringify(schema.def.defaultValue))}`);
  return { schema, description, notes: [] };
}

/** The bounds of a number, or of a length. A lower bound alone says little, and is left out. */
function range(schema: Schema, unit = ''): string {
  const json = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
  const above = typeof json.exclusiveMinimum === 'number' ? json.exclusiveMinimum + 1 : undefined;
  const least = json.minimum ?? above ?? json.minLength ?? json.minItems ?? 0;
  const most = json.maximum ?? json.maxLength ?? json.maxItems ?? Number.MAX_SAFE_INTEGER;
  return most >= Number.MAX_SAFE_INTEGER ? '' : ` (${least} to ${most}${unit})`;
}

const fieldsOf = (schema: z.ZodObject): [string, Schema][] => Object.entries(schema.shape);

/** A few plain fields without comments are shown in the type of the field that has them, which describes them. */
const isSmall = (schema: z.ZodObject): boolean =>
  fieldsOf(schema).length <= 4 &&
  fieldsOf(schema).every(([, field]) => unwrap(field).description === undefined && !hasFields(field));

function hasFields(wrapped: Schema): boolean {
  const { schema } = unwrap(wrapped);
  if (schema instanceof z.ZodArray) return hasFields(schema.element);
  if (schema instanceof z.ZodRecord) return hasFields(schema.valueType);
  return schema instanceof z.ZodObject || schema instanceof z.ZodDiscriminatedUnion;
}

const linkTo = (schema: Schema, linked: Linked): string | undefined =>
  linked.find(([other]) => other._zod.def === schema._zod.def)?.[1];

function typeOf(wrapped: Schema, linked: Linked): string {
  const { schema, notes } = unwrap(wrapped);
  return [linkTo(schema, linked) ?? plainTypeOf(schema, linked), ...notes].join(', ');
}

function plainTypeOf(schema: Schema, linked: Linked): string {
  if (schema instanceof z.ZodString) return `text${range(schema, ' characters')}`;
  if (schema instanceof z.ZodUUID || schema instanceof z.ZodGUID) return 'UUID';
  if (schema instanceof z.ZodStringFormat) return 'text';
  if (schema instanceof z.ZodNumber)
    return `${schema.format === 'safeint' ? 'integer' : 'number'}${range(schema)}`;
  if (schema instanceof z.ZodBoolean) return 'boolean';
  if (schema instanceof z.ZodLiteral) return [...schema.values].map((one) => code(String(one))).join(', ');
  if (schema instanceof z.ZodEnum) return schema.options.map((one) => code(String(one))).join(', ');
  if (schema instanceof z.ZodArray) return `list${range(schema)} of ${typeOf(schema.element, linked)}`;
  if (schema instanceof z.ZodRecord) return `map of ${typeOf(schema.valueType, linked)}`;
  if (schema instanceof z.ZodDiscriminatedUnion) return 'one of the following';
  if (schema instanceof z.ZodUnion) {
    const types = schema.options.map((one) => typeOf(one, linked).replace(/^text \(.*\)$/, 'text'));
    return [...new Set(types)].join(' or ');
  }
  if (schema instanceof z.ZodObject) return isSmall(schema) ? smallTypeOf(schema, linked) : 'object';
  if (schema instanceof z.ZodCustom) return 'JSON';
  throw new Error(`The reference cannot describe a schema of the type ${schema._zod.def.type} yet.`);
}

const smallTypeOf = (schema: z.ZodObject, linked: Linked): string =>
  `{ ${fieldsOf(schema)
    .map(([name, field]) => `${code(name)}: ${typeOf(field, linked)}`)
    .join('; ')} }`;

type Row = [path: string, type: string, description: string | undefined];

function rowsBelow(path: string, wrapped: Schema, linked: Linked): Row[] {
  const { schema } = unwrap(wrapped);
  if (linkTo(schema, linked) !== undefined) return [];
  if (schema instanceof z.ZodArray) return rowsBelow(`${path}[]`, schema.element, linked);
  if (schema instanceof z.ZodRecord) return rowsBelow(`${path}.*`, schema.valueType, linked);
  if (schema instanceof z.ZodDiscriminatedUnion) {
    return schema.options.flatMap((option): Row[] => [
      [path, typeOf(option, linked), unwrap(option).description],
      ...rowsBelow(path, option, linked),
    ]);
  }
  return schema instanceof z.ZodObject && !isSmall(schema) ? rowsOf(`${path}.`, schema, linked) : [];
}

const rowsOf = (prefix: string, schema: z.ZodObject, linked: Linked): Row[] =>
  fieldsOf(schema).flatMap(([name, field]): Row[] => [
    [prefix + name, typeOf(field, linked), unwrap(field).description],
    ...rowsBelow(prefix + name, field, linked),
  ]);

/** Every field of the schema, however deep. Throws if one has no description. */
export function fieldTable(schema: z.ZodObject, linked: Linked): string {
  const rows = rowsOf('', schema, linked);
  const bare = rows.filter(([, , description]) => description === undefined).map(([path]) => path);
  if (bare.length > 0)
    throw new Error(`These fields need a doc comment, for the reference: ${bare.join(', ')}`);
  return table(
    ['field', 'type', 'meaning'],
    rows.map(([path, type, description = '']) => [code(path), type, description]),
  );
}
