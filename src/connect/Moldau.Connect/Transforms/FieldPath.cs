using Moldau.Connect.Configuration;
using Moldau.Connect.Data;

namespace Moldau.Connect.Transforms;

/// <summary>Represents the name of a field, or with <c>field.syntax.version=V2</c> a path such as <c>address.`zip.code`</c> (KIP-821).</summary>
internal sealed class FieldPath(string text, bool isNested)
{
    private const string Syntax = "field.syntax.version";

    private readonly string[] steps = isNested ? [.. Split(text)] : [text];

    public string Text => text;

    public static ConfigDef Keys() =>
        Transforming
            .KeysWithDefaults()
            .Choose(Syntax, "V1", ["V1", "V2"], "With V2, dots lead to nested fields, and backticks enclose a name with dots.");

    public static FieldPath Of(string text, ConnectConfig config) => new(text, config.GetString(Syntax) == "V2");

    public Schema SchemaIn(Schema schema) =>
        steps.Aggregate(schema, (outer, step) =>
            outer.Field(step)?.Schema ?? throw new DataException($"the schema {schema} has no field '{text}'") { BlamesSchema = true }
        );

    public object? ValueIn(SchemaAndValue data, Func<Struct, Field, object?> read)
    {
        object? value = data.Value;
        for (int i = 0; value is not null && i < steps.Length; i++)
        {
            if (data.Schema is null)
                value = Transforming.AsMap(value).GetValueOrDefault(steps[i]);
            else if (Transforming.AsStruct(value) is var content && content.Schema.Field(steps[i]) is { } field)
                value = i == steps.Length - 1 ? read(content, field) : content.Get(field);
            else
                return null;
        }
        return value;
    }

    // A backtick ends a name only before a dot or at the end, and a backslash before it prevents that.
    private static IEnumerable<string> Split(string path)
    {
        for (int start = 0, end; start <= path.Length; start = end + 1)
        {
            bool isQuoted = path.AsSpan(start).StartsWith('`');
            end = start;
            while (end < path.Length && !(path[end] == '.' && (!isQuoted || IsClosed(path[start..end]))))
                end++;
            string step = path[start..end];
            if (isQuoted && !IsClosed(step))
                throw new ConfigException(Syntax, $"a backtick of '{path}' is not closed");
            yield return isQuoted ? step[1..^1].Replace("\\`.", "`.", StringComparison.Ordinal) : step;
        }

        static bool IsClosed(string step) => step is [_, .., '`'] and not [.., '\\', '`'];
    }
}
