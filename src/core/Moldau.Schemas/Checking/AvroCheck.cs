using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Checking;

/// <summary>
/// Checks Avro's binary encoding. Unlike <see cref="AvroDecoder"/> it allocates only for maps, and refuses what only some readers tolerate:
/// bytes after the value, strings that are not UTF-8, and a key that a map has twice.
/// </summary>
internal sealed class AvroCheck(AvroSchema schema) : DataCheck(schema.FullName)
{
    private readonly AvroStep root = Compile(schema, []);

    /// <inheritdoc/>
    protected override string? Check(ReadOnlySpan<byte> data, SchemaBudget budget)
    {
        // Serializers write a value of the schema "bytes" as it is, without a length.
        if (root.Type == AvroType.Bytes)
            return null;
        var walk = new AvroWalk(data, budget.Left);
        bool isValid = walk.Read(root, depth: 0) && walk.End();
        budget.Spend(walk.Steps);
        return isValid ? null : walk.Describe();
    }

    private static AvroStep Compile(AvroSchema type, Dictionary<AvroSchema, AvroStep> known)
    {
        SchemaLimits.CheckStack();
        if (known.TryGetValue(type, out AvroStep? step))
            return step;
        step = new AvroStep(type);
        known[type] = step;
        IEnumerable<AvroSchema> parts = type switch
        {
            AvroRecordSchema record => record.Fields.Select(static each => each.Schema),
            AvroUnionSchema union => union.Branches,
            AvroArraySchema array => [array.Items],
            AvroMapSchema map => [map.Values],
            _ => [],
        };
        step.Parts = [.. parts.Select(part => Compile(part, known))];
        return step;
    }
}
