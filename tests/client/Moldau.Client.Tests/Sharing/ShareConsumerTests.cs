using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Tests share consumers on a broker that serves share groups.</summary>
public sealed class ShareConsumerTests(Peers peers)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1),
        Second = TimeSpan.FromSeconds(1);

    public static TheoryData<string> Clusters => [.. Peers.Names];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Peers.Timed), MemberType = typeof(Peers))]
    public Task Accepted_records_are_not_delivered_again(string cluster) => peers.RunAsync(cluster, async client =>
        {
            (string topic, string group) = await PrepareAsync(client, 30);
            await using (ShareConsumer first = Member(client, Options(group), topic))
            {
                List<SharedRecord> read = await ReadAsync(first, 30);
                Assert.Equal(Enumerable.Range(0, 30), read.Select(Number).Order());
                Assert.All(read, static record => Assert.Equal(1, record.DeliveryCount));
                await first.CommitAsync(Cancellation);
                Assert.Empty(await first.PollAsync(2 * Second, Cancellation));
            }

            await using ShareConsumer second = Member(client, Options(group), topic);
            Assert.Empty(await second.PollAsync(8 * Second, Cancellation));
        });

    [Theory, MemberData(nameof(Clusters))]
    public async Task Records_that_were_not_acknowledged_are_released_at_the_end(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        (string topic, string group) = await PrepareAsync(client, 3);
        ShareConsumerOptions options = Options(group) with { AcknowledgementMode = AcknowledgementMode.Explicit };
        await using (ShareConsumer first = Member(client, options, topic))
            await ReadAsync(first, 3);
        await using ShareConsumer second = Member(client, Options(group), topic);
        Assert.All(await ReadAsync(second, 3), static record => Assert.Equal(2, record.DeliveryCount));
    }

    [Theory, MemberData(nameof(Peers.Timed), MemberType = typeof(Peers))]
    public Task A_record_is_accepted_released_or_rejected(string cluster) => peers.RunAsync(cluster, async client =>
        {
            (string topic, string group) = await PrepareAsync(client, 3);
            await using ShareConsumer consumer = Member(
                client,
                Options(group) with
                {
                    AcknowledgementMode = AcknowledgementMode.Explicit,
                },
                topic
            );
            foreach (SharedRecord record in await ReadAsync(consumer, 3))
                consumer.Acknowledge(
                    record,
                    Number(record) switch
                    {
                        0 => Acknowledgement.Accept,
                        1 => Acknowledgement.Release,
                        _ => Acknowledgement.Reject,
                    }
                );
            await consumer.CommitAsync(Cancellation);
            SharedRecord again = Assert.Single(await ReadAsync(consumer, 1));
            Assert.Equal((1, 2), (Number(again), again.DeliveryCount));
            consumer.Acknowledge(again);
            Assert.Throws<InvalidOperationException>(() => consumer.Acknowledge(again));
            await consumer.CommitAsync(Cancellation);
            Assert.Empty(await consumer.PollAsync(2 * Second, Cancellation));
        });

    [Theory, MemberData(nameof(Peers.Timed), MemberType = typeof(Peers))]
    public Task A_renewed_record_stays_with_its_consumer(string cluster) => peers.RunAsync(cluster, async client =>
        {
            (string topic, string group) = await PrepareAsync(client, 1, ("share.record.lock.duration.ms", "15000"));
            await using ShareConsumer consumer = Member(
                client,
                Options(group) with
                {
                    AcknowledgementMode = AcknowledgementMode.Explicit,
                },
                topic
            );
            SharedRecord record = Assert.Single(await ReadAsync(consumer, 1));
            Assert.Equal(15 * Second, consumer.LockDuration);
            for (int i = 0; i < 2; i++)
            {
                Assert.Empty(await consumer.PollAsync(9 * Second, Cancellation));
                consumer.Acknowledge(record, Acknowledgement.Renew);
                await consumer.CommitAsync(Cancellation);
            }

            consumer.Acknowledge(record);
            await consumer.CommitAsync(Cancellation);
        });

    [Theory, MemberData(nameof(Clusters))]
    public async Task The_record_whose_handler_throws_is_delivered_again(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        (string topic, string group) = await PrepareAsync(client, 9);
        await using ShareConsumer consumer = Member(client, Options(group), topic);
        List<(int Number, int Deliveries)> handled = [];
        await Assert.ThrowsAsync<InvalidOperationException>(() => HandleAsync(failAt: 5));
        (int failed, _) = handled[^1];
        await HandleAsync(failAt: -1);
        Assert.Equal(10, handled.Count);
        Assert.Equal(Enumerable.Range(0, 9), handled.Select(static each => each.Number).Distinct().Order());
        Assert.Equal((failed, 2), handled.Single(static each => each.Deliveries > 1));

        async Task HandleAsync(int failAt)
        {
            await foreach (SharedRecord record in consumer.ReadAsync(Cancellation))
            {
                handled.Add((Number(record), record.DeliveryCount));
                if (handled.Count == failAt)
                    throw new InvalidOperationException("no");
                if (handled.Count == 10)
                    return;
            }
        }
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task Members_work_on_the_same_partition(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        (string topic, string group) = await PrepareAsync(client, 0);
        await using ShareConsumer first = Member(client, Options(group), topic),
            second = Member(client, Options(group), topic);
        while (first.Assignment.Count == 0 || second.Assignment.Count == 0)
            await Task.WhenAll(first.PollAsync(Second, Cancellation), second.PollAsync(Second, Cancellation));
        HashSet<int> read = [];
        bool[] hasRead = new bool[2];
        for (int sent = 0; read.Count < 400 || !hasRead[0] || !hasRead[1]; sent += 10)
        {
            await WriteAsync(client, topic, sent, 10);
            IReadOnlyList<SharedRecord>[] polled = await Task.WhenAll(
                first.PollAsync(Second, Cancellation),
                second.PollAsync(Second, Cancellation)
            );
            for (int i = 0; i < 2; i++)
            {
                hasRead[i] |= polled[i].Count > 0;
                Assert.All(polled[i], record => Assert.True(read.Add(Number(record))));
            }
        }
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task Offsets_of_a_share_group_are_read_changed_and_deleted(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        (string topic, string group) = await PrepareAsync(client, 9);
        ShareConsumer consumer = Member(client, Options(group), topic);
        await ReadAsync(consumer, 9);
        await consumer.CommitAsync(Cancellation);
        GroupDescription described = await client.Admin.Groups.DescribeAsync(group, Cancellation);
        Assert.Equal(("share", "Stable", 1), (described.Type, described.State, described.Members.Count));
        Assert.Equal(3, described.Members[0].Assignment.Count);
        KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() =>
            client.Admin.ShareGroups.AlterOffsetsAsync(group, [new ShareGroupOffset(new TopicPartition(topic, 0), 1)], Cancellation)
        );
        Assert.Equal(ErrorCode.NonEmptyGroup, refused.Code);
        await consumer.DisposeAsync();
        IReadOnlyList<GroupListing> listed = await client.Admin.Groups.FindAsync(new GroupFilter { Types = ["share"] }, Cancellation);
        Assert.Contains(listed, each => each.Id == group && each.Type == "share");
        Assert.All(
            await client.Admin.ShareGroups.AlterOffsetsAsync(group, [new ShareGroupOffset(new TopicPartition(topic, 0), 1)], Cancellation),
            static each => Assert.Equal(ErrorCode.None, each.Error)
        );
        IReadOnlyList<ShareGroupOffset> offsets = await client.Admin.ShareGroups.OffsetsAsync(group, cancellation: Cancellation);
        Assert.Equal(1, offsets.Single(static each => each.Partition.Partition == 0).StartOffset);
        Assert.All(await client.Admin.ShareGroups.DeleteOffsetsAsync(group, [topic], Cancellation), static each => each.ThrowIfFailed());
        Assert.Empty(await client.Admin.ShareGroups.OffsetsAsync(group, cancellation: Cancellation));
        (await client.Admin.Groups.DeleteAsync(group, Cancellation)).ThrowIfFailed();
    }

    private static ShareConsumerOptions Options(string group) => new() { GroupId = group };

    private static ShareConsumer Member(KafkaClient client, ShareConsumerOptions options, string topic)
    {
        var consumer = new ShareConsumer(client, options);
        consumer.Subscribe([topic]);
        return consumer;
    }

    // Creates a topic and a group that reads it from the beginning.
    private static async Task<(string Topic, string Group)> PrepareAsync(
        KafkaClient client,
        int records,
        params (string Name, string Value)[] settings
    )
    {
        string topic = Names.New("topic"),
            group = Names.New("group");
        await client.Admin.Topics.CreateAsync([new NewTopic(topic, FilledTopics.Partitions, 1)], cancellation: Cancellation);
        await WriteAsync(client, topic, 0, records);
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, group),
            [
                .. settings
                    .Append(("share.auto.offset.reset", "earliest"))
                    .Select(static each => new ConfigChange(each.Item1, ConfigOperation.Set, each.Item2)),
            ],
            cancellation: Cancellation
        );
        return (topic, group);
    }

    private static async Task WriteAsync(KafkaClient client, string topic, int from, int count)
    {
        await using var producer = new Producing.Producer(client);
        for (int i = from; i < from + count; i++)
            await producer.EnqueueAsync(
                new Producing.ProducerRecord(topic, Encoding.ASCII.GetBytes($"{i}")) { Partition = i % FilledTopics.Partitions },
                Cancellation
            );
        await producer.FlushAsync(Cancellation);
    }

    private static int Number(SharedRecord record) => int.Parse(Encoding.ASCII.GetString(record.Value.Span), null);

    private static async Task<List<SharedRecord>> ReadAsync(ShareConsumer consumer, int count)
    {
        List<SharedRecord> read = [];
        while (read.Count < count)
        {
            IReadOnlyList<SharedRecord> polled = await consumer.PollAsync(Patience, Cancellation);
            Assert.NotEmpty(polled);
            read.AddRange(polled);
        }

        return read;
    }
}
