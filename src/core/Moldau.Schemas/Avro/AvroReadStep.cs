namespace Moldau.Schemas.Avro;

/// <summary>Reads a value of one type of the writer as one of the reader.</summary>
internal abstract class AvroReadStep
{
    public abstract object? Read(ref AvroInput input);
}

internal sealed class AvroFailingStep(string message) : AvroReadStep
{
    public override object? Read(ref AvroInput input) => throw input.Error(message);
}

internal sealed class AvroPrimitiveStep(AvroType writer, AvroType reader) : AvroReadStep
{
    public override object? Read(ref AvroInput input) =>
        writer switch
        {
            AvroType.Null => null,
            AvroType.Boolean => input.ReadBoolean(),
            AvroType.Int => Convert(input.ReadInt()),
            AvroType.Long => Convert(input.ReadLong()),
            AvroType.Float => Convert(input.ReadFloat()),
            AvroType.Double => input.ReadDouble(),
            _ => reader == AvroType.String ? input.ReadString() : input.ReadBytes().ToArray(),
        };

    private object Convert(float value) => reader == AvroType.Double ? (object)(double)value : value;

    private object Convert(long value) =>
        reader switch
        {
            // The first cast keeps the compiler from converting all of them to double.
            AvroType.Int => (object)(int)value,
            AvroType.Long => value,
            AvroType.Float => (float)value,
            _ => (double)value,
        };
}

internal sealed class AvroFixedStep(AvroFixedSchema reader) : AvroReadStep
{
    public override object Read(ref AvroInput input) => new AvroFixed(reader, input.Take(reader.Size).ToArray());
}

/// <param name="writer">The enum of the writer.</param>
/// <param name="symbols">The symbol of the reader for each one of the writer; null where it has none.</param>
internal sealed class AvroEnumStep(AvroEnumSchema writer, AvroSymbol?[] symbols) : AvroReadStep
{
    public override object Read(ref AvroInput input)
    {
        int index = input.ReadInt();
        if (index < 0 || index >= symbols.Length)
            throw input.Error($"{index} is no symbol of '{writer.Name}', which has {symbols.Length}");
        return symbols[index]
            ?? throw input.Error(
                $"the enum of the reader has neither the symbol '{writer.Symbols[index]}' of '{writer.Name}' nor a default"
            );
    }
}

internal sealed class AvroUnionStep(AvroReadStep[] branches) : AvroReadStep
{
    public override object? Read(ref AvroInput input)
    {
        int index = input.ReadInt();
        return index >= 0 && index < branches.Length
            ? branches[index].Read(ref input)
            : throw input.Error($"{index} is no type of the union, which has {branches.Length}");
    }
}

internal sealed class AvroArrayStep(AvroReadStep items) : AvroReadStep
{
    public override object Read(ref AvroInput input)
    {
        List<object?> values = [];
        input.Enter("[]");
        for (long left = input.ReadBlock(); left > 0; left = input.ReadBlock())
        {
            for (; left > 0; left--)
                values.Add(items.Read(ref input));
        }

        input.Leave();
        return values;
    }
}

internal sealed class AvroMapStep(AvroReadStep values) : AvroReadStep
{
    public override object Read(ref AvroInput input)
    {
        Dictionary<string, object?> entries = new(StringComparer.Ordinal);
        input.Enter("{}");
        for (long left = input.ReadBlock(); left > 0; left = input.ReadBlock())
        {
            for (; left > 0; left--)
                entries[input.ReadString()] = values.Read(ref input);
        }

        input.Leave();
        return entries;
    }
}

/// <param name="Name">The name of the field of the writer.</param>
/// <param name="Target">The field of the reader; null if it has none, so that the value is skipped.</param>
/// <param name="IsAgain">Whether to read the bytes of the previous step again.</param>
/// <param name="Step">Reads the value.</param>
internal sealed record AvroFieldStep(string Name, AvroField? Target, bool IsAgain, AvroReadStep Step);

internal sealed class AvroRecordStep(AvroRecordSchema reader) : AvroReadStep
{
    private AvroFieldStep[] fields = [];
    private IReadOnlyList<AvroField> missing = [];

    /// <summary>Sets the fields. Called once, after the step was created: fields can have the type of the record.</summary>
    public void Complete(AvroFieldStep[] fields, IReadOnlyList<AvroField> missing)
    {
        this.fields = fields;
        this.missing = missing;
    }

    public override object Read(ref AvroInput input)
    {
        input.Count(fields.Length);
        AvroRecord record = new(reader);
        int start = input.Position;
        foreach ((string name, AvroField? target, bool isAgain, AvroReadStep step) in fields)
        {
            input.Enter(name);
            if (isAgain)
                input.Position = start;
            start = input.Position;
            object? value = step.Read(ref input);
            if (target is not null)
                record[target.Position] = value;
            input.Leave();
        }

        foreach (AvroField field in missing)
            record[field.Position] = ReadDefault(field, ref input);
        return record;
    }

    // Each record gets values of its own, which its owner may change.
    private static object? ReadDefault(AvroField field, ref AvroInput input)
    {
        if (field.Default is not { } value)
            throw input.Error($"the data has no field '{field.Name}', which has no default in the schema of the reader");
        try
        {
            return input.Defaults.ReadDefault(field.Schema, value);
        }
        catch (SchemaException error)
        {
            throw input.Error($"the default of the field '{field.Name}': {error.Message}");
        }
    }
}
