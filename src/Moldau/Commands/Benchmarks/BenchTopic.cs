using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Commands.Topics;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Benchmarks;

/// <summary>Represents the topic of a benchmark, which is deleted at its end, also after a failure or a signal.</summary>
internal sealed class BenchTopic : IAsyncDisposable
{
    private readonly Session session;

    private BenchTopic(Session session, string name, int partitions)
    {
        this.session = session;
        Name = name;
        Partitions = [.. Enumerable.Range(0, partitions).Select(number => new TopicPartition(name, number))];
    }

    public string Name { get; }

    public TopicPartition[] Partitions { get; }

    /// <summary>Creates a topic with a new name.</summary>
    /// <exception cref="KafkaException">The cluster refuses it.</exception>
    public static async Task<BenchTopic> CreateAsync(Session session)
    {
        string name =
            $"moldau-bench-{session.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}-{Environment.ProcessId}";
        int partitions = BenchOptions.PartitionsOf(session.Parsed);
        short replication = session.Parsed.GetValue(TopicCreateCommand.Replication) ?? -1;
        var topic = new NewTopic(name, partitions, replication)
        {
            Configs = KeyValueParser.ParseConfigs(BenchOptions.Configs.Name, session.Parsed.GetValue(BenchOptions.Configs)!),
        };
        (await session.Admin.Topics.CreateAsync([topic], cancellation: session.Cancellation))[0].ThrowIfFailed();
        return new BenchTopic(session, name, partitions);
    }

    /// <summary>Returns the number of records that have been committed.</summary>
    public async Task<long> CountAsync() =>
        (await session.Admin.Partitions.ListOffsetsAsync(Partitions, OffsetSpec.Latest, cancellation: session.Cancellation)).Sum(
            static end => end.Offset
        );

    /// <summary>Returns the size of one replica of each partition; null, after a warning, if the brokers do not tell it.</summary>
    public async Task<long?> StoredBytesAsync()
    {
        try
        {
            (long bytes, int replicas) = (await TopicSizes.ReadAsync(session)).GetValueOrDefault(Name);
            return bytes * Partitions.Length / Math.Max(1, replicas);
        }
        catch (KafkaException e)
        {
            Terminal.Warning($"the size of the records on the disk is unknown: {e.Message}");
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            ItemResult deleted = (await session.Admin.Topics.DeleteAsync([Name], CancellationToken.None))[0];
            if (deleted.Error != ErrorCode.None)
                Terminal.Warning($"topic '{Name}' was not deleted: {deleted.Error.KafkaName()}");
        }
        catch (KafkaException e)
        {
            Terminal.Warning($"topic '{Name}' was not deleted: {e.Message}");
        }
    }
}
