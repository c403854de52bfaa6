using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Registry.Store;

/// <summary>Replays the topic in which a schema registry keeps everything.</summary>
/// <param name="client">The client.</param>
/// <param name="timeout">How long to wait for the next record.</param>
/// <param name="options">The configuration of the registry.</param>
/// <param name="logger">The log.</param>
/// <param name="bytesMax">How much to read.</param>
internal sealed class SchemaLog(
    KafkaClient client,
    TimeSpan timeout,
    RegistryOptions options,
    ILogger logger,
    long bytesMax = long.MaxValue
) : TopicReplay<SchemaRegistry>(client, Schemas with { BytesMax = bytesMax }, timeout, logger)
{
    public const string Topic = ServiceTopics.Schemas;

    private static readonly StateTopic Schemas = new(Topic, "The schema registry", "schemas", "serves only the schemas that it knows by id")
    {
        IsFenced = true,
    };

    /// <summary>Gets what turns the records of another kind of registry into those to replay; its result is null for one to skip.</summary>
    public Func<RegistryRecord, RegistryRecord?> Translate { get; init; } = static record => record;

    /// <summary>Returns the offset up to which a consumer can read.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public static async Task<long> EndAsync(KafkaClient client, IsolationLevel isolation, CancellationToken cancellation) =>
        (await TopicReader.EndsAsync(client, Topic, [0], isolation, cancellation))[0];

    /// <inheritdoc/>
    public override async Task CreateAsync(CancellationToken cancellation)
    {
        TopicCreation created = (await ServiceTopics.CreateAsync(Client.Admin, [Topic], cancellation))[0];
        if (created.Error != ErrorCode.TopicAlreadyExists)
            created.ThrowIfFailed();
    }

    /// <inheritdoc/>
    protected override SchemaRegistry Empty(SchemaRegistry? earlier)
    {
        SchemaRegistry empty = new(options);
        if (earlier is not null)
            empty.KeepIdsOf(earlier);
        return empty;
    }

    /// <inheritdoc/>
    protected override SchemaRegistry Copy(SchemaRegistry state) => state.Copy();

    /// <inheritdoc/>
    protected override string? Replay(SchemaRegistry state, ConsumedRecord record) =>
        Translate(new RegistryRecord(record.Key.ToArray() ?? [], record.Value.ToArray()) { Offset = record.Offset }) is { } read
            ? state.Replay(read)
            : null;
}
