using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Heartbeats;

/// <summary>Tests consumers with the consumer protocol on Moldau and Apache Kafka.</summary>
public sealed class ConsumerGroupTests(Peers peers)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1),
        Beat = TimeSpan.FromMilliseconds(100);

    public static TheoryData<string> Clusters => [.. Peers.Names];

    public static MatrixTheoryData<string, string?> ClustersAndAssignors => new(Peers.Names, [null, "range"]);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Clusters))]
    public async Task An_unknown_assignor_is_refused(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await using var consumer = new Consumer(client, Options(Names.New("group")) with { RemoteAssignor = "none" });
        consumer.Subscribe([Names.New("topic")]);
        KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Patience, Cancellation));
        Assert.Equal(ErrorCode.UnsupportedAssignor, refused.Code);
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task An_invalid_pattern_is_refused(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await using var consumer = new Consumer(client, Options(Names.New("group")));
        consumer.SubscribePattern("a(b");
        KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Patience, Cancellation));
        Assert.Equal(ErrorCode.InvalidRegularExpression, refused.Code);
    }

    [Theory, MemberData(nameof(ClustersAndAssignors))]
    public async Task Members_share_partitions_and_take_over_those_of_a_member_that_leaves(string cluster, string? assignor)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        string topic = await FilledTopics.FilledAsync(client, 300, Cancellation),
            group = Names.New("group");
        ConsumerOptions options = Options(group) with { RemoteAssignor = assignor };
        await using var first = new Consumer(client, options);
        first.Subscribe([topic]);
        await ReadAsync(first, 300);
        Assert.Equal(3, first.Assignment.Count);
        var second = new Consumer(client, options);
        second.Subscribe([topic]);
        while (first.Assignment.Count + second.Assignment.Count != 3 || second.Assignment.Count == 0)
        {
            await Task.WhenAll(first.PollAsync(Beat, Cancellation), second.PollAsync(Beat, Cancellation));
            // The first member goes on with the partitions that it keeps.
            Assert.NotEmpty(first.Assignment);
        }

        Assert.Empty(first.Assignment.Intersect(second.Assignment));
        await second.DisposeAsync();
        while (first.Assignment.Count != 3)
            await first.PollAsync(Beat, Cancellation);
        Assert.Empty(await first.PollAsync(TimeSpan.FromSeconds(1), Cancellation));
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task Starts_at_the_committed_offset(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        string topic = await FilledTopics.FilledAsync(client, 9, Cancellation),
            group = Names.New("group");
        await using (var first = new Consumer(client, Options(group) with { AutoCommit = false }))
        {
            first.Subscribe([topic]);
            await ReadAsync(first, 9);
            await first.CommitAsync([new CommittedOffset(new TopicPartition(topic, 0), 1, Metadata: "noted")], Cancellation);
        }

        IReadOnlyList<CommittedOffset> committed = await client.Admin.Groups.OffsetsAsync(group, cancellation: Cancellation);
        Assert.Equal((1, "noted"), (committed.Single().Offset, committed.Single().Metadata));
        await using var second = new Consumer(client, Options(group));
        second.Subscribe([topic]);
        List<ConsumedRecord> read = await ReadAsync(second, 8);
        Assert.DoesNotContain(read, static record => record.Partition.Partition == 0 && record.Offset == 0);
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_pattern_subscribes_to_all_topics_that_it_matches(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        string[] topics =
        [
            await FilledTopics.FilledAsync(client, 3, Cancellation),
            await FilledTopics.FilledAsync(client, 3, Cancellation),
        ];
        await FilledTopics.FilledAsync(client, 3, Cancellation);
        await using var consumer = new Consumer(client, Options(Names.New("group")));
        consumer.SubscribePattern(string.Join('|', topics));
        await ReadAsync(consumer, 6);
        Assert.Equal(topics.Order(), consumer.Assignment.Select(static partition => partition.Topic).Distinct().Order());
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_restarted_static_member_keeps_its_partitions(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        string topic = await FilledTopics.FilledAsync(client, 30, Cancellation),
            group = Names.New("group");
        await using var first = new Consumer(client, Options(group) with { GroupInstanceId = "one" });
        first.Subscribe([topic]);
        var second = new Consumer(client, Options(group) with { GroupInstanceId = "two" });
        second.Subscribe([topic]);
        while (first.Assignment.Count + second.Assignment.Count != 3 || second.Assignment.Count is 0 or 3)
            await Task.WhenAll(first.PollAsync(Beat, Cancellation), second.PollAsync(Beat, Cancellation));
        IReadOnlyList<TopicPartition> had = second.Assignment,
            others = first.Assignment;
        await second.DisposeAsync();
        await using var again = new Consumer(client, Options(group) with { GroupInstanceId = "two" });
        again.Subscribe([topic]);
        while (again.Assignment.Count == 0)
            await Task.WhenAll(first.PollAsync(Beat, Cancellation), again.PollAsync(Beat, Cancellation));
        Assert.Equal(had.ToHashSet(), again.Assignment.ToHashSet());
        Assert.Equal(others, first.Assignment);
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_group_changes_its_protocol_member_by_member(string cluster)
    {
        await using KafkaClient client = await peers.ClientAsync(cluster);
        string topic = await FilledTopics.FilledAsync(client, 30, Cancellation),
            group = Names.New("group");
        ConsumerOptions classic = Options(group) with { GroupProtocol = GroupProtocol.Classic, HeartbeatInterval = Beat };
        await using Consumer first = new(client, classic),
            second = new(client, Options(group));
        first.Subscribe([topic]);
        await ReadAsync(first, 30);
        second.Subscribe([topic]);
        while (first.Assignment.Count + second.Assignment.Count != 3 || first.Assignment.Count == 0 || second.Assignment.Count == 0)
            await Task.WhenAll(first.PollAsync(Beat, Cancellation), second.PollAsync(Beat, Cancellation));
        await first.CloseAsync(Cancellation);
        while (second.Assignment.Count != 3)
            Assert.Empty(await second.PollAsync(Beat, Cancellation));
    }

    private static ConsumerOptions Options(string group) =>
        new()
        {
            GroupId = group,
            GroupProtocol = GroupProtocol.Consumer,
            OffsetReset = OffsetReset.Earliest,
        };

    private static async Task<List<ConsumedRecord>> ReadAsync(Consumer consumer, int count)
    {
        List<ConsumedRecord> read = [];
        while (read.Count < count)
            read.AddRange(await consumer.PollAsync(Patience, Cancellation));
        return read;
    }
}
