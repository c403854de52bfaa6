using Moldau.Client.Serialization;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using static Moldau.Client.Tests.Sharing.SharePlay;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Tests share consumers with types. The value of a record is the number of its bytes.</summary>
public sealed class TypedShareConsumerTests
{
    private const sbyte Accept = 1,
        Release = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static MatrixTheoryData<bool, bool> Ways => new([true, false], [true, false]);

    [Theory, MemberData(nameof(Ways))]
    public void A_record_that_cannot_be_read_is_named_and_released(bool polls, bool failsToPrepare) =>
        Play(new Lengths(new FormatException("unreadable"), failsToPrepare), async (consumer, shares, values) =>
        {
            List<(int, int)> read = [];
            SerializationException failed = await Assert.ThrowsAsync<SerializationException>(() => ReadAsync(consumer, polls, read));
            Assert.Equal((new TopicPartition("a", 0), 1L), (failed.Partition, failed.Offset));
            Assert.StartsWith("a-0, offset 1:", failed.Message, StringComparison.Ordinal);
            await consumer.CommitAsync();
            Assert.Equal([(0, 0, Accept), (0, 1, Release)], shares.Acknowledged);
            values.IsBroken = false;
            await ReadAsync(consumer, polls, read);
            Assert.Equal([(1, 1), (3, 1), (2, 2)], read);
        });

    [Theory, InlineData(true), InlineData(false)]
    public void The_outage_of_a_registry_costs_no_delivery(bool polls) =>
        Play(new Lengths(new KafkaTimeoutException("no registry"), failsToPrepare: true), async (consumer, _, values) =>
        {
            List<(int, int)> read = [];
            await Assert.ThrowsAsync<KafkaTimeoutException>(() => ReadAsync(consumer, polls, read));
            await consumer.CommitAsync();
            values.IsBroken = false;
            await ReadAsync(consumer, polls, read);
            Assert.Equal([(1, 1), (2, 1), (3, 1)], read);
        });

    private static void Play(Lengths values, Func<ShareConsumer<string, int>, ScriptedShares, Lengths, Task> scenario) =>
        Run(
            async (cluster, shares, _, client) =>
            {
                for (int bytes = 1; bytes <= 3; bytes++)
                    cluster.Topics["a"].Partitions[0].Append(valueBytes: bytes);
                await using var consumer = new ShareConsumer<string, int>(
                    Member(client, new ShareConsumerOptions { GroupId = "g" }),
                    Serdes.String,
                    values
                );
                await scenario(consumer, shares, values);
            }
        );

    private static async Task ReadAsync(ShareConsumer<string, int> consumer, bool polls, List<(int Value, int Deliveries)> read)
    {
        while (polls && read.Count < 3)
            read.AddRange((await consumer.PollAsync(Patience)).Select(static record => (record.Value, record.DeliveryCount)));
        if (polls)
            return;
        await foreach (SharedRecord<string, int> record in consumer.ReadAsync())
        {
            read.Add((record.Value, record.DeliveryCount));
            if (read.Count == 3)
                break;
        }
    }

    // Fails for the second record.
    private sealed class Lengths(Exception failure, bool failsToPrepare) : IDeserializer<int>
    {
        public bool IsBroken { get; set; } = true;

        public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            IsBroken && failsToPrepare && data.Length == 2 ? ValueTask.FromException(failure) : default;

        public int Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            IsBroken && data.Length == 2 ? throw failure : data.Length;
    }
}
