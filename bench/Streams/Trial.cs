using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Thrown when an engine ends, stalls or gives wrong results.</summary>
internal sealed class TrialException(string message) : Exception(message);

/// <summary>Represents one application on the broker: writes its input, watches its commits and checks its output, the same for all engines.</summary>
internal sealed class Trial(KafkaClient client, string id, Workload workload) : IAsyncDisposable
{
    public const int Partitions = 4;

    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(20),
        StallMax = TimeSpan.FromSeconds(60);

    private readonly TopicPartition[] inputs = PartitionsOf(workload.Topics.Select(topic => $"{id}.{topic}"));
    private readonly Producer producer = new(
        client,
        new ProducerOptions
        {
            TransactionalId = $"{id}.input",
            TransactionTimeout = TimeSpan.FromMinutes(15),
            BatchBytes = 64 * 1024,
        }
    );

    private string Output => $"{id}.out";

    public async Task CreateTopicsAsync()
    {
        NewTopic[] topics = [.. workload.Topics.Append("out").Select(topic => new NewTopic($"{id}.{topic}", Partitions))];
        foreach (TopicCreation creation in await client.Admin.Topics.CreateAsync(topics))
            creation.ThrowIfFailed();
    }

    /// <summary>Writes records to the disk of the broker in an open transaction, whose commit shows all of them at once.</summary>
    public async Task<Transaction> PrepareInputAsync(int records)
    {
        Dictionary<string, string> topics = workload.Topics.ToDictionary(topic => topic, topic => $"{id}.{topic}");
        Transaction transaction = await producer.BeginTransactionAsync();
        for (int i = 0; i < records; i++)
        {
            InputRecord next = workload.Next();
            await transaction.EnqueueAsync(
                new ProducerRecord(topics[next.Topic], next.Key, next.Value)
                {
                    Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(next.TimeMs),
                }
            );
        }

        await producer.FlushAsync();
        return transaction;
    }

    public async Task WriteInputAsync(int records) => await (await PrepareInputAsync(records)).CommitAsync();

    /// <summary>Returns the sum of the committed offsets.</summary>
    public async Task<long> ProgressAsync() => (await CommittedAsync()).Values.Sum();

    /// <summary>Waits until the sum of the committed offsets is above a number.</summary>
    public Task PassesAsync(EngineProcess engine, long progress) =>
        WatchAsync(engine, committed => Task.FromResult(committed.Values.Sum() > progress));

    /// <summary>Waits until the engine has committed all records of the input and of its repartition topics.</summary>
    public Task DrainsAsync(EngineProcess engine) =>
        WatchAsync(engine, async committed =>
            await HasAllAsync(committed, inputs)
            && await HasAllAsync(
                committed,
                PartitionsOf((await TopicsAsync()).Where(static topic => topic.EndsWith("-repartition", StringComparison.Ordinal)))
            )
        );

    /// <summary>Compares the committed output with what the input must give.</summary>
    public async Task CheckOutputAsync()
    {
        ResultDigest expected = workload.Expected();
        var found = new ResultDigest(expected.IsTable);
        TopicPartition[] outputs = PartitionsOf([Output]);
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(outputs, OffsetSpec.Latest);
        var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted };
        await using var consumer = new Consumer(client, options);
        consumer.Assign(outputs);
        using var limit = new CancellationTokenSource(Load.Limits.Replay);
        while (ends.Any(end => (consumer.Position(end.Partition) ?? 0) < end.Offset))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(LookPause, limit.Token))
                found.Add(record.Key, record.Value);
        }

        if (expected.Count == 0 || (found.Count, found.Sum) != (expected.Count, expected.Sum))
            throw new TrialException(
                $"wrong results: {found.Count} with the hash {found.Sum:x}, and not {expected.Count} with {expected.Sum:x}"
            );
    }

    public async ValueTask DisposeAsync()
    {
        await producer.DisposeAsync();
        await client.Admin.Topics.DeleteAsync(await TopicsAsync());
    }

    private static TopicPartition[] PartitionsOf(IEnumerable<string> topics) =>
        [.. topics.SelectMany(static topic => Enumerable.Range(0, Partitions).Select(number => new TopicPartition(topic, number)))];

    private async Task<string[]> TopicsAsync() =>
        [
            .. from topic in await client.Admin.Topics.ListAsync()
            where topic.Name.StartsWith($"{id}.", StringComparison.Ordinal) || topic.Name.StartsWith($"{id}-", StringComparison.Ordinal)
            select topic.Name,
        ];

    private async Task<Dictionary<TopicPartition, long>> CommittedAsync() =>
        (await client.Admin.Groups.OffsetsAsync(id))
            .Where(static each => each.Offset >= 0)
            .ToDictionary(static each => each.Partition, static each => each.Offset);

    // Without an open transaction a partition ends with a marker, before or behind which an engine may commit.
    private async Task<bool> HasAllAsync(Dictionary<TopicPartition, long> committed, TopicPartition[] partitions)
    {
        if (partitions.Length == 0)
            return true;
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest);
        if (ends.Any(end => end.Error != ErrorCode.None || committed.GetValueOrDefault(end.Partition) < end.Offset - 1))
            return false;
        var stable = await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, IsolationLevel.ReadCommitted);
        return stable.Sum(static end => end.Offset) == ends.Sum(static end => end.Offset);
    }

    private async Task WatchAsync(EngineProcess engine, Func<Dictionary<TopicPartition, long>, Task<bool>> isDone)
    {
        (long progress, long progressedAt) = (0, Stopwatch.GetTimestamp());
        while (await CommittedAsync() is var committed && !await isDone(committed))
        {
            if (committed.Values.Sum() > progress)
                (progress, progressedAt) = (committed.Values.Sum(), Stopwatch.GetTimestamp());
            if (engine.HasExited)
                throw new TrialException($"the process has ended\n{engine.Log}");
            if (Stopwatch.GetElapsedTime(progressedAt) > StallMax)
                throw new TrialException($"no commit for {StallMax.TotalSeconds} s\n{engine.Log}");
            await Task.Delay(LookPause);
        }
    }
}
