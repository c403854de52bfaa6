using Moldau.Schemas.Compatibility;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Finds out whether a schema can read all data of another one, by the rules of Avro for Java: names are compared without their namespaces,
/// and numbers, as well as bytes and text, can be converted. The messages are those of Confluent's registry.
/// </summary>
internal sealed class AvroComparison
{
    private readonly Dictionary<(AvroSchema Reader, AvroSchema Writer), List<SchemaDifference>?> results = [];

    // The pairs that were found compatible, in this order. See Compare.
    private readonly List<(AvroSchema, AvroSchema)> compatible = [];
    private readonly AvroLocation location = new();

    /// <summary>Gets the budget, which all comparisons of this object share.</summary>
    public SchemaBudget Steps { get; } = SchemaBudget.ForComparison();

    /// <summary>Returns why the reader cannot read all data of the writer; nothing if it can.</summary>
    /// <exception cref="SchemaException">The schemas cannot be compared.</exception>
    public IReadOnlyList<SchemaDifference> Compare(AvroSchema reader, AvroSchema writer)
    {
        SchemaLimits.CheckStack();
        Steps.Spend(1);
        // A pair in progress is compatible unless something else in it is not.
        if (results.TryGetValue((reader, writer), out List<SchemaDifference>? known))
            return known ?? [];
        Steps.Spend(SizeOf(reader, writer));
        results[(reader, writer)] = null;
        int start = compatible.Count;
        List<SchemaDifference> found = [];
        CompareTypes(reader, writer, found);
        if (found.Count > SchemaLimits.DifferencesMax)
            found.RemoveRange(SchemaLimits.DifferencesMax, found.Count - SchemaLimits.DifferencesMax);
        results[(reader, writer)] = found;
        if (found.Count == 0)
        {
            compatible.Add((reader, writer));
            return found;
        }

        // Pairs inside this one may have been found compatible only because it was in progress.
        foreach ((AvroSchema, AvroSchema) pair in compatible.Skip(start))
            results.Remove(pair);
        compatible.RemoveRange(start, compatible.Count - start);
        return found;
    }

    /// <summary>Returns the steps for a pair of types, without the pairs inside it.</summary>
    public static long SizeOf(AvroSchema reader, AvroSchema writer) =>
        SchemaLimits.PairSteps
        + (reader, writer) switch
        {
            (AvroRecordSchema one, AvroRecordSchema) => one.Aliases.Count
                + one.Fields.Sum(static field => SizeOf(field.Name) + field.Aliases.Sum(SizeOf)),
            (AvroEnumSchema one, AvroEnumSchema other) => one.Aliases.Count + other.Symbols.Sum(SizeOf),
            (AvroFixedSchema one, AvroFixedSchema) => one.Aliases.Count,
            _ => 0,
        };

    /// <summary>Returns the types of a union that can read all values of another type, that with the same full name first.</summary>
    public IEnumerable<AvroSchema> FindReaders(AvroUnionSchema reader, AvroSchema writer)
    {
        foreach (AvroSchema branch in reader.Index.FindReaders(writer))
        {
            if (Compare(branch, writer).Count == 0)
                yield return branch;
        }
    }

    /// <summary>Returns whether every value of a type without parts can be converted to another one.</summary>
    public static bool CanConvert(AvroType reader, AvroType writer) =>
        (reader, writer) switch
        {
            (AvroType.Long, AvroType.Int) => true,
            (AvroType.Float, AvroType.Int or AvroType.Long) => true,
            (AvroType.Double, AvroType.Int or AvroType.Long or AvroType.Float) => true,
            (AvroType.Bytes, AvroType.String) or (AvroType.String, AvroType.Bytes) => true,
            _ => reader == writer && reader <= AvroType.String,
        };

    /// <summary>Returns the field of the writer that a field of the reader gets its data from; null if there is none.</summary>
    /// <exception cref="SchemaException">There are several ones.</exception>
    public static AvroField? FindSource(AvroRecordSchema writer, AvroField field)
    {
        AvroField? found = writer.Find(field.Name);
        foreach (string alias in field.Aliases)
        {
            AvroField? other = writer.Find(alias);
            if (found is not null && other is not null && other != found)
                throw new SchemaException(
                    $"the field '{field.Name}' and its aliases match '{found.Name}' and '{other.Name}' of '{writer.Name}'"
                );
            found ??= other;
        }

        return found;
    }

    private static long SizeOf(string name) => 1 + (name.Length / 16);

    private void CompareTypes(AvroSchema reader, AvroSchema writer, List<SchemaDifference> found)
    {
        switch (reader, writer)
        {
            case (AvroUnionSchema, AvroUnionSchema union):
                CompareBranches(reader, union, found);
                break;
            case (_, AvroUnionSchema union):
                for (int i = 0; i < union.Branches.Count; i++)
                    CompareAt($"{i}", reader, union.Branches[i], found);
                break;
            case (AvroUnionSchema union, _):
                if (!FindReaders(union, writer).Any())
                    found.Add(MissingBranch(writer));
                break;
            case (AvroArraySchema one, AvroArraySchema other):
                CompareAt("items", one.Items, other.Items, found);
                break;
            case (AvroMapSchema one, AvroMapSchema other):
                CompareAt("values", one.Values, other.Values, found);
                break;
            case (AvroNamedSchema one, AvroNamedSchema other) when one.Type == other.Type:
                CompareNamed(one, other, found);
                break;
            default:
                if (!CanConvert(reader.Type, writer.Type))
                    found.Add(TypeMismatch(reader, writer));
                break;
        }
    }

    private void CompareAt(string segment, AvroSchema reader, AvroSchema writer, List<SchemaDifference> found)
    {
        location.Enter(segment);
        found.AddRange(Compare(reader, writer).Take(SchemaLimits.DifferencesMax - found.Count));
        location.Leave();
    }

    private void CompareBranches(AvroSchema reader, AvroUnionSchema writer, List<SchemaDifference> found)
    {
        for (int i = 0; i < writer.Branches.Count && found.Count < SchemaLimits.DifferencesMax; i++)
        {
            location.Enter($"{i}");
            if (Compare(reader, writer.Branches[i]).Count > 0)
                found.Add(MissingBranch(writer.Branches[i]));
            location.Leave();
        }
    }

    private void CompareNamed(AvroNamedSchema reader, AvroNamedSchema writer, List<SchemaDifference> found)
    {
        if (reader.Name.Name != writer.Name.Name && !reader.Aliases.Any(alias => alias.FullName == writer.FullName))
            found.Add(NameMismatch(writer));
        switch (reader, writer)
        {
            case (AvroFixedSchema one, AvroFixedSchema other):
                if (one.Size != other.Size)
                    found.Add(SizeMismatch(one, other));
                break;
            case (AvroEnumSchema one, AvroEnumSchema other):
                string[] missing = [.. other.Symbols.Where(symbol => !one.Positions.ContainsKey(symbol)).Order(StringComparer.Ordinal)];
                if (missing.Length > 0 && one.Default is null)
                    found.Add(MissingSymbols(missing));
                break;
            case (AvroRecordSchema one, AvroRecordSchema other):
                CompareFields(one, other, found);
                break;
        }
    }

    private void CompareFields(AvroRecordSchema reader, AvroRecordSchema writer, List<SchemaDifference> found)
    {
        location.Enter("fields");
        foreach (AvroField field in reader.Fields.TakeWhile(_ => found.Count < SchemaLimits.DifferencesMax))
        {
            location.Enter($"{field.Position}");
            if (FindSource(writer, field) is { } source)
                CompareAt("type", field.Schema, source.Schema, found);
            else if (field is { Default: null, Schema: AvroEnumSchema { Default: not null } })
                CompareAt("type", field.Schema, writer, found); // As in Java: the default of an enum is none of the field.
            else if (field.Default is null)
                found.Add(MissingDefault(field));
            location.Leave();
        }

        location.Leave();
    }

    private SchemaDifference TypeMismatch(AvroSchema reader, AvroSchema writer) =>
        Difference(
            "TYPE_MISMATCH",
            "",
            (path, one, other) => $"The type (path '{path}') of a field in the {one} schema does not match with the {other} schema",
            $"reader type: {JavaName(reader)} not compatible with writer type: {JavaName(writer)}"
        );

    private SchemaDifference MissingBranch(AvroSchema writer) =>
        Difference(
            "MISSING_UNION_BRANCH",
            "",
            (path, one, other) => $"The {one} schema is missing a type inside a union field at path '{path}' in the {other} schema",
            $"reader union lacking writer type: {JavaName(writer)}"
        );

    private SchemaDifference NameMismatch(AvroNamedSchema writer) =>
        Difference(
            "NAME_MISMATCH",
            "name",
            (path, _, _) => $"The name of the schema has changed (path '{path}')",
            $"expected: {writer.FullName}"
        );

    private SchemaDifference SizeMismatch(AvroFixedSchema reader, AvroFixedSchema writer) =>
        Difference(
            "FIXED_SIZE_MISMATCH",
            "size",
            (path, one, other) =>
                $"The size of FIXED type field at path '{path}' in the {one} schema does not match with the {other} schema",
            $"expected: {writer.Size}, found: {reader.Size}"
        );

    private SchemaDifference MissingSymbols(string[] missing)
    {
        string symbols = $"[{string.Join(", ", missing)}]";
        return Difference(
            "MISSING_ENUM_SYMBOLS",
            "symbols",
            (path, one, other) => $"The {one} schema is missing enum symbols '{symbols}' at path '{path}' in the {other} schema",
            symbols
        );
    }

    private SchemaDifference MissingDefault(AvroField field) =>
        Difference(
            "READER_FIELD_MISSING_DEFAULT_VALUE",
            "",
            (path, one, other) =>
                $"The field '{field.Name}' at path '{path}' in the {one} schema has no default value and is missing in the {other} schema",
            field.Name
        );

    private SchemaDifference Difference(string kind, string segment, Func<string, string, string, string> describe, string detail)
    {
        string path = segment.Length == 0 ? location.ToString() : location.Enter(segment).ToString();
        if (segment.Length > 0)
            location.Leave();
        Steps.Spend(SchemaLimits.PairSteps + (path.Length / 4));
        return new SchemaDifference(kind, path, (reader, writer) =>
            $"{{errorType:'{kind}', description:'{describe(path, reader, writer)}', additionalInfo:'{detail}'}}"
        );
    }

    private static string JavaName(AvroSchema schema) => AvroTypeNames.NameOf(schema.Type).ToUpperInvariant();
}
