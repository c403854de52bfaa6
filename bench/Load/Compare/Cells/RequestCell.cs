using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Load.Compare.Cells;

/// <summary>Repeats a request about all partitions of a topic, over several connections that each wait for their response.</summary>
internal abstract class RequestCell(string name, string what, int partitions)
    : ServedCell(
        $"{name}-{partitions}",
        $"{what} {partitions} partition{(partitions == 1 ? "" : "s")}, {Connections} connections",
        FlushTier.Defaults,
        [new("requests/s"), new("CPU-µs per request")]
    )
{
    private const int Connections = 8;

    public static IEnumerable<Cell> All =>
        [new MetadataCell(1), new MetadataCell(1000), new OffsetCommitCell(1), new OffsetCommitCell(300)];

    public override bool IsDefault => false;

    public override WarmupLoad WarmUp => MeasureAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), partitions);
        await PrepareAsync(broker, topic);
        await broker.SettleAsync(TimeSpan.Zero);
        TimeSpan before = broker.ProcessorTime;
        long began = Stopwatch.GetTimestamp();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => RepeatAsync(topic, began, scale.Time)));
        var effort = new Effort(Stopwatch.GetElapsedTime(began), broker.ProcessorTime - before);
        return [effort.PerSecond(counts.Sum()), effort.MicrosecondsEach(counts.Sum())];
    }

    /// <summary>Does what the first request would have to wait for.</summary>
    protected virtual Task PrepareAsync(BrokerUnderTest broker, TestTopic topic) => Task.CompletedTask;

    /// <summary>Sends the request, and returns the number of partitions that the response has without an error.</summary>
    protected abstract Task<int> AskAsync(KafkaConnection connection, TestTopic topic, int number);

    private async Task<int> RepeatAsync(TestTopic topic, long began, TimeSpan time)
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }),
            topic.EndPoint.Address.ToString(),
            topic.EndPoint.Port,
            ClientOptions.For(topic.EndPoint.ToString()),
            CancellationToken.None
        );
        int count = 0;
        do
        {
            int answered = await AskAsync(connection, topic, count++);
            if (answered != partitions)
                throw new ReplayException($"{Name}: {answered} of {partitions} partitions were answered without an error");
        } while (Stopwatch.GetElapsedTime(began) < time);
        return count;
    }

    private sealed class MetadataCell(int partitions) : RequestCell("metadata", "Metadata of a topic with", partitions)
    {
        protected override async Task<int> AskAsync(KafkaConnection connection, TestTopic topic, int number)
        {
            MetadataResponse response = await connection.SendAsync(new MetadataRequest { Topics = [new() { Name = topic.Name }] });
            return response.Topics[0].Partitions.Count(static each => each.ErrorCode == 0);
        }
    }

    private sealed class OffsetCommitCell(int partitions) : RequestCell("offset-commit", "OffsetCommit of one group for", partitions)
    {
        // The last version with topic names.
        private const short Version = 9;

        // The client waits for the coordinator.
        protected override Task PrepareAsync(BrokerUnderTest broker, TestTopic topic) =>
            broker.Client.Admin.Groups.AlterOffsetsAsync(topic.Name, [new CommittedOffset(new TopicPartition(topic.Name, 0), 0)]);

        protected override async Task<int> AskAsync(KafkaConnection connection, TestTopic topic, int number)
        {
            var request = new OffsetCommitRequest { GroupId = topic.Name };
            OffsetCommitRequest.OffsetCommitRequestTopic offsets = request.Topics.Add();
            offsets.Name = topic.Name;
            for (int i = 0; i < topic.Partitions; i++)
            {
                OffsetCommitRequest.OffsetCommitRequestPartition partition = offsets.Partitions.Add();
                partition.PartitionIndex = i;
                partition.CommittedOffset = number;
            }

            OffsetCommitResponse response = await connection.SendAsync(request, version: Version);
            return response.Topics[0].Partitions.Count(static each => each.ErrorCode == 0);
        }
    }
}
