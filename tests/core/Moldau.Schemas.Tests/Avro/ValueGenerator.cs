using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Tests.Avro;

/// <summary>Returns random values of a schema. The seed decides.</summary>
internal sealed class ValueGenerator(int seed)
{
    private readonly Random random = new(seed);

    public object? Value(AvroSchema schema, int depth = 6) =>
        schema switch
        {
            // The first type of a union ends lists that contain themselves.
            AvroUnionSchema union => Value(union.Branches[depth > 0 ? random.Next(union.Branches.Count) : 0], depth - 1),
            AvroArraySchema array => Items(depth).Select(_ => Value(array.Items, depth - 1)).ToList(),
            AvroMapSchema map => Items(depth).ToDictionary(static i => $"k{i}", _ => Value(map.Values, depth - 1)),
            AvroFixedSchema bytes => new AvroFixed(bytes, Bytes(bytes.Size)),
            AvroEnumSchema choice => choice.Values[random.Next(choice.Symbols.Count)],
            AvroRecordSchema record => Record(record, depth),
            _ => Scalar(schema.Type),
        };

    private AvroRecord Record(AvroRecordSchema schema, int depth)
    {
        AvroRecord record = new(schema);
        foreach (AvroField field in schema.Fields)
            record[field.Position] = Value(field.Schema, depth - 1);
        return record;
    }

    private object? Scalar(AvroType type) =>
        type switch
        {
            AvroType.Null => null,
            AvroType.Boolean => random.Next(2) == 0,
            AvroType.Int => random.Next(int.MinValue, int.MaxValue) >> random.Next(32),
            AvroType.Long => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
            AvroType.Float => random.NextSingle(),
            AvroType.Double => random.NextDouble(),
            AvroType.Bytes => Bytes(random.Next(5)),
            _ => random.Next(3) == 0 ? "" : "grün 🚚 \"x\"",
        };

    private IEnumerable<int> Items(int depth) => Enumerable.Range(0, depth > 0 ? random.Next(4) : 0);

    private byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
