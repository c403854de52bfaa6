using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Security;
using Moldau.Web.Records;

namespace Moldau.Web.Schemas;

/// <summary>
/// Provides the pages with the schemas in the topic <c>_schemas</c>, and decodes records with them. Each user has schemas of his own, since
/// not everybody may read the topic. Thread-safe.
/// </summary>
internal sealed class ConsoleSchemas
{
    private const int JsonBytesMax = 2 * RecordDeserializer.ShownBytesMax;

    /// <summary>The explanation for a console without a registry.</summary>
    public const string WhyUnchangeable =
        "To change schemas, the console needs a registry: start its node with --registry 8081, or 'moldau console' with --registry URL.";

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    private readonly IClusterAccess cluster;
    private readonly SchemaTopicReader topic;
    private readonly RecordDecoder decoder;
    private readonly SchemaRegistryOptions? editable;

    // Without it, each record on a page would wait for a topic that cannot be read.
    private Outage? outage;

    /// <summary>Initializes the schemas of a user.</summary>
    /// <param name="cluster">His access to the cluster.</param>
    /// <param name="registry">How he reaches the registry that keeps the topic; null if the console knows none.</param>
    public ConsoleSchemas(IClusterAccess cluster, SchemaRegistryOptions? registry)
    {
        editable = registry;
        this.cluster = cluster;
        topic = new SchemaTopicReader(cluster);
        decoder = new RecordDecoder(new SchemaRegistryClient(topic.Options), topic.Expire) { JsonBytesMax = JsonBytesMax };
    }

    /// <summary>Gets whether there is a registry through which schemas can be changed.</summary>
    public bool CanChange => editable is not null;

    /// <summary>Returns the schemas as they are now, to read them.</summary>
    /// <exception cref="KafkaException">They cannot be read.</exception>
    public async Task<RegistryApi> OpenAsync() => new(await SourceAsync());

    /// <summary>
    /// Returns the registry, to change schemas. The console never writes to the topic itself: beside a registry of Confluent's, a second
    /// writer could give one id to two schemas.
    /// </summary>
    /// <param name="timeout">How long to wait for each answer.</param>
    /// <exception cref="PageException">There is none.</exception>
    public RegistryApi OpenToChange(TimeSpan timeout) =>
        editable is null ? throw new PageException(409, WhyUnchangeable) : new(editable with { RequestTimeout = timeout });

    /// <summary>Returns the latest schema of each subject; null for one that has none.</summary>
    /// <exception cref="KafkaException">The schemas cannot be read.</exception>
    public async Task<RegisteredSchema?[]> FindLatestAsync(params string[] subjects)
    {
        var found = new RegisteredSchema?[subjects.Length];
        try
        {
            // A client keeps the latest version that it has seen.
            using var registry = new SchemaRegistryClient(await SourceAsync());
            for (int i = 0; i < subjects.Length; i++)
                found[i] = await FindLatestAsync(registry, subjects[i]);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            // The cluster has no schemas.
        }

        return found;
    }

    /// <summary>To call when records have arrived.</summary>
    public void OnFetched() => decoder.OnFetched();

    /// <inheritdoc cref="RecordDecoder.Decode(RegisteredSchema, NullableBytes)"/>
    public DecodedPart Decode(RegisteredSchema schema, NullableBytes data) => decoder.Decode(schema, data);

    /// <summary>Decodes a key or value with the schema that it names, unless it has more bytes than a limit.</summary>
    public async ValueTask<DecodedPart> DecodeAsync(string topic, NullableBytes data, RecordHeaders headers, bool isKey, int bytesMax)
    {
        if (!SchemaIdReader.TryRead(data, headers, isKey, out _, out _, out _))
            return new DecodedPart(data);
        if (data.Length > bytesMax)
            return new DecodedPart(data, Problem: "it is too large");
        if (outage is { } last && cluster.Time.GetElapsedTime(last.At) < PauseAfterFailure)
            return new DecodedPart(data, Problem: last.Reason);
        try
        {
            return await decoder.DecodeAsync(topic, data, headers, isKey, cluster.Cancellation);
        }
        catch (KafkaException e)
        {
            outage = new Outage(cluster.Time.GetTimestamp(), e.Message);
            return new DecodedPart(data, Problem: e.Message);
        }
    }

    /// <summary>Returns a name for a schema that was found: its id, and a version that has it.</summary>
    /// <param name="id">The id.</param>
    /// <param name="subject">The subject of the record, which is named if it is one of several, and tells the context of the id.</param>
    public async Task<string> DescribeAsync(int id, string subject)
    {
        using RegistryApi registry = new(topic.Options);
        try
        {
            (string found, int version) = (await registry.UsesAsync(id, subject))
                .OrderBy(use => use.Subject != subject)
                .FirstOrDefault(("", 0));
            if (found.Length == 0)
                return $"schema {id}";
            bool isLive = (await registry.LiveVersionsAsync(found)).Contains(version);
            return $"schema {id}, version {version} of {found}{(isLive ? "" : " (deleted)")}";
        }
        catch (KafkaException)
        {
            // The schema itself was read before.
            return $"schema {id}";
        }
    }

    // Who may not read the topic still sees the subjects that the registry allows to him.
    private async Task<SchemaRegistryOptions> SourceAsync()
    {
        topic.Expire();
        try
        {
            using RegistryApi registry = new(topic.Options);
            await registry.LevelAsync(null);
            return topic.Options;
        }
        catch (KafkaException e) when (editable is not null && AccessErrors.IsRefusal(e.Code))
        {
            return editable with { RequestTimeout = cluster.Timeout, Retries = 0 };
        }
    }

    private async Task<RegisteredSchema?> FindLatestAsync(SchemaRegistryClient registry, string subject)
    {
        try
        {
            return await registry.GetLatestAsync(subject, cluster.Cancellation);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            return null;
        }
        catch (SchemaException e)
        {
            throw new KafkaException(ErrorCode.InvalidRecord, $"the schema of '{subject}' cannot be used: {e.Message}", e);
        }
    }

    private sealed record Outage(long At, string Reason);
}
