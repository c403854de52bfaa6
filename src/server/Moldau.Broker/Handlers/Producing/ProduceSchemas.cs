using Moldau.Protocol.Batches;

namespace Moldau.Broker.Handlers;

/// <summary>Provides the checks for the batches of topics with schema validation. Thread-safe.</summary>
/// <remarks>
/// A batch is first checked against the schemas that the node has. After an objection the request reads the latest ones, and the batch is
/// checked again. Only an objection with those is final, and without them the batch gets an error that producers retry.
/// </remarks>
/// <param name="source">Returns what the host has given the node; null if it cannot check schemas.</param>
internal sealed class ProduceSchemas(Func<ISchemaSource?> source)
{
    private static readonly SchemaReading Lacking =
        "this node runs inside a program whose package does not contain schema validation; run it with 'moldau start'";

    /// <summary>Returns the check for one batch.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="validation">What it demands.</param>
    /// <param name="reading">The result of <see cref="ReadAsync"/> for the request; null if the request has not needed it.</param>
    public IRecordCheck CheckOf(string topic, SchemaValidation validation, SchemaReading? reading) =>
        reading is ISchemaView latest
            ? latest.CheckOf(topic, validation, isFinal: true)
            : source()?.Last?.CheckOf(topic, validation, isFinal: false) ?? new WithoutSchemas(validation);

    /// <inheritdoc cref="ISchemaSource.ReadAsync"/>
    public Task<SchemaReading> ReadAsync() => source()?.ReadAsync() ?? Task.FromResult(Lacking);

    /// <summary>Passes only what needs no schema: nulls.</summary>
    private sealed class WithoutSchemas(SchemaValidation validation) : IRecordCheck
    {
        public bool IsFinal => false;

        public string? Objection(in CheckedRecord record) =>
            (validation.Keys is not null && record.TryGetKey(out _)) || (validation.Values is not null && record.TryGetValue(out _))
                ? "the schemas have not been read"
                : null;
    }
}
