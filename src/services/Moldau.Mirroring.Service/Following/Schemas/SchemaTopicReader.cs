using System.Text.Json;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Follows the topic <c>_schemas</c> of a source.</summary>
internal sealed class SchemaTopicReader : ISchemaReader
{
    // Only compaction helps a topic that is too large, and each attempt downloads all up to the limit.
    private static readonly TimeSpan OversizePause = TimeSpan.FromMinutes(15);

    private (KafkaClient Client, SchemaLog Log)? open;
    private (string Reason, long At)? oversize;

    /// <inheritdoc/>
    public long AsOfMs { get; private set; }

    /// <summary>Returns a record as Confluent's registry would have written it; null for one that Redpanda ignores. Pure.</summary>
    public static RegistryRecord? Translate(RegistryRecord record)
    {
        if (record.Value is null || record.Key.AsSpan().IndexOf("\"seq\""u8) < 0)
            return record;
        try
        {
            JsonElement key = JsonElement.Parse(record.Key);
            if (!key.TryGetProperty("seq", out JsonElement seq) || !seq.TryGetInt64(out long expected))
                return record;
            // Each writer names the offset that it expects, and one that has lost a race writes again. A deletion has no last version.
            return expected != record.Offset ? null
                : key.TryGetProperty("keytype", out JsonElement type) && type.ValueEquals("DELETE_SUBJECT")
                    ? record with
                    {
                        Value = """{"version":2147483647}"""u8.ToArray(),
                    }
                : record;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The replay reports it.
            return record;
        }
    }

    /// <inheritdoc/>
    public async Task<SchemaRegistry?> ReadAsync(FollowerPass pass, CancellationToken cancellation)
    {
        if (oversize is var (reason, at) && pass.Host.Time.GetElapsedTime(at) < OversizePause)
            throw MirrorException.Invalid(reason);
        if (open?.Client != pass.Source)
        {
            await DisposeAsync();
            ILogger logger = pass.Source.Cluster.Options.LoggerFactory.CreateLogger(SchemaFollower.LogCategory);
            open = (
                pass.Source,
                new SchemaLog(pass.Source, Limits.RequestTime, new(), logger, Limits.SchemaBytes) { Translate = Translate }
            );
        }

        try
        {
            TopicView<SchemaRegistry> view = await open!.Value.Log.CatchUpAsync(cancellation);
            AsOfMs = pass.BeganMs;
            return
                pass.Final.Count > 0 && view.Position < await SchemaLog.EndAsync(pass.Source, IsolationLevel.ReadUncommitted, cancellation)
                ? throw MirrorException.Invalid($"the source is writing to {SchemaLog.Topic}, or has an open transaction in it")
                : view.State;
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.PolicyViolation)
        {
            oversize = (failure.Message, pass.Host.Time.GetTimestamp());
            throw;
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.UnknownTopicOrPartition)
        {
            throw MirrorException.Invalid($"the source has no topic {SchemaLog.Topic}; if it has a schema registry, name its URL");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (open is var (_, log))
            await log.CloseAsync();
        open = null;
    }
}
