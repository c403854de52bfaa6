using Moldau.Schemas.Avro;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Checking;

/// <summary>Checks that bytes are a value of one type, without decoding them. Thread-safe.</summary>
/// <param name="name">The full name of the type; null if it has none.</param>
internal abstract class DataCheck(string? name)
{
    /// <summary>Gets the full name of the type, which is the title of a JSON schema; null if it has none.</summary>
    public string? Name => name;

    /// <summary>Returns the check for the values of a schema.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="message">For Protobuf, the position of the message type.</param>
    /// <exception cref="SchemaDataException">There is no message at that position.</exception>
    /// <exception cref="SchemaException">The schema is nested too deeply.</exception>
    public static DataCheck Of(ParsedSchema schema, IReadOnlyList<int> message) =>
        schema switch
        {
            ParsedAvroSchema avro => new AvroCheck(avro.Schema),
            ParsedProtoSchema proto => new ProtoCheck(proto, proto.FindMessage(message)),
            _ => new JsonCheck((ParsedJsonSchema)schema),
        };

    /// <summary>Returns the budget for the values of one batch. Each value adds steps for its own bytes.</summary>
    public static SchemaBudget NewBudget() => new(SchemaLimits.BatchStepsMin, "the check of the batch takes", "steps");

    /// <summary>Returns where and why bytes are no value of the type; null if they are one. The reason quotes no text of the value.</summary>
    public string? Objection(ReadOnlySpan<byte> data, SchemaBudget budget)
    {
        budget.Grant(SchemaLimits.StepsPerCheckedByte * (long)data.Length);
        try
        {
            return Check(data, budget);
        }
        catch (Exception refusal) when (refusal is SchemaDataException or SchemaException)
        {
            return refusal.Message;
        }
    }

    /// <summary>Returns or throws the reason for which bytes are no value of the type.</summary>
    protected abstract string? Check(ReadOnlySpan<byte> data, SchemaBudget budget);
}
