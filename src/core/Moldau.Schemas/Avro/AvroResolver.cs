namespace Moldau.Schemas.Avro;

/// <summary>
/// Plans how values of a writer's schema are read as those of a reader's schema. Whatever <see cref="AvroComparison"/> calls compatible can be
/// read. Otherwise it depends on the value, so that differences are reported when one is met.
/// </summary>
internal sealed class AvroResolver
{
    private readonly AvroComparison comparison = new();
    private readonly Dictionary<(AvroSchema, AvroSchema), AvroRecordStep> records = [];
    private readonly Dictionary<(AvroSchema, AvroSchema), AvroEnumStep> enums = [];

    /// <exception cref="SchemaException">The schemas cannot be compared.</exception>
    public AvroReadStep Resolve(AvroSchema writer, AvroSchema reader)
    {
        SchemaLimits.CheckStack();
        comparison.Steps.Spend(SchemaLimits.PairSteps);
        return (writer, reader) switch
        {
            (AvroUnionSchema union, _) => new AvroUnionStep([.. union.Branches.Select(branch => Resolve(branch, reader))]),
            (_, AvroUnionSchema union) => FindBranch(writer, union) is { } branch ? Resolve(writer, branch) : Failure(writer, reader),
            (AvroArraySchema one, AvroArraySchema other) => new AvroArrayStep(Resolve(one.Items, other.Items)),
            (AvroMapSchema one, AvroMapSchema other) => new AvroMapStep(Resolve(one.Values, other.Values)),
            (AvroFixedSchema one, AvroFixedSchema other) when one.Size == other.Size => new AvroFixedStep(other),
            (AvroEnumSchema one, AvroEnumSchema other) => ResolveSymbols(one, other),
            (AvroRecordSchema one, AvroRecordSchema other) => ResolveRecord(one, other),
            _ => AvroComparison.CanConvert(reader.Type, writer.Type)
                ? new AvroPrimitiveStep(writer.Type, reader.Type)
                : Failure(writer, reader),
        };
    }

    // The same type with the same name, then the same type, then any other one that can represent all values.
    private AvroSchema? FindBranch(AvroSchema writer, AvroUnionSchema reader)
    {
        // A schema can read its own types.
        if (writer is AvroNamedSchema && reader.Index.Find(writer.FullName) is { } index && reader.Branches[index] == writer)
            return writer;
        return comparison.FindReaders(reader, writer).FirstOrDefault(branch => branch.Type == writer.Type)
            ?? comparison.FindReaders(reader, writer).FirstOrDefault()
            // A value may be readable even though not all values are.
            ?? reader.Index.FindReaders(writer).FirstOrDefault(branch => branch.Type == writer.Type && branch.FullName == writer.FullName);
    }

    private AvroEnumStep ResolveSymbols(AvroEnumSchema writer, AvroEnumSchema reader)
    {
        if (enums.TryGetValue((writer, reader), out AvroEnumStep? step))
            return step;
        comparison.Steps.Spend(AvroComparison.SizeOf(reader, writer));
        AvroSymbol? Find(string? name) =>
            name is not null && reader.Positions.TryGetValue(name, out int index) ? reader.Values[index] : null;
        AvroSymbol? standIn = Find(reader.Default);
        return enums[(writer, reader)] = new AvroEnumStep(writer, [.. writer.Symbols.Select(symbol => Find(symbol) ?? standIn)]);
    }

    private AvroRecordStep ResolveRecord(AvroRecordSchema writer, AvroRecordSchema reader)
    {
        if (records.TryGetValue((writer, reader), out AvroRecordStep? step))
            return step;
        comparison.Steps.Spend(AvroComparison.SizeOf(reader, writer));
        // Fields can have the type of the record.
        records[(writer, reader)] = step = new AvroRecordStep(reader);
        ILookup<AvroField?, AvroField> targets = reader.Fields.ToLookup(field => AvroComparison.FindSource(writer, field));
        step.Complete([.. writer.Fields.SelectMany(field => ResolveField(field, [.. targets[field]]))], [.. targets[null]]);
        return step;
    }

    // By their aliases, several fields can have the same source, whose bytes each of them reads.
    private IEnumerable<AvroFieldStep> ResolveField(AvroField source, AvroField[] targets) =>
        targets.Length == 0
            ? [new AvroFieldStep(source.Name, null, false, Resolve(source.Schema, source.Schema))]
            : targets.Select((target, index) => new AvroFieldStep(source.Name, target, index > 0, Resolve(source.Schema, target.Schema)));

    private static AvroFailingStep Failure(AvroSchema writer, AvroSchema reader) =>
        new($"the schema of the reader has {Describe(reader)} where the data has {Describe(writer)}");

    private static string Describe(AvroSchema schema) =>
        schema is AvroNamedSchema named ? $"the {AvroTypeNames.NameOf(schema.Type)} '{named.Name}'" : AvroTypeNames.NameOf(schema.Type);
}
