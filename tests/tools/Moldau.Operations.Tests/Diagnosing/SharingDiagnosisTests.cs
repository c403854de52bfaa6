using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Testing;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Lets consumers share an instance id or a partition, or misspell a topic, and does what only looks like that.</summary>
public sealed class SharingDiagnosisTests : IAsyncLifetime
{
    private const string Group = "billing",
        Topic = "payments";

    private readonly List<KafkaClient> clients = [];
    private TestKafka kafka = null!;

    private string Bootstrap => kafka.BootstrapServers;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic, 2);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (KafkaClient client in clients)
            await client.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task Processes_that_fence_each_other_are_a_notice_at_first_and_then_a_warning()
    {
        Consumer running = await JoinAsync("blue", Static(GroupProtocol.Classic));
        await TakeOverAsync("green");
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.InstanceShared,
            ["group.instance.id pod in group billing: client blue (user ANONYMOUS, 127.0.0.1) was fenced", "by client green (127.0.0.1)."]
        );
        Assert.Equal(Severity.Notice, finding.Severity);

        await TakeOverAsync("blue");
        await TakeOverAsync("green");
        (finding, Diagnosis all) = await ExpectAsync(Bootstrap, RuleNames.InstanceShared, ["changed hands 3 times"]);
        Assert.Equal(Severity.Warning, finding.Severity);
        Assert.Equal([finding], all.Findings);
        await running.DisposeAsync();

        async Task TakeOverAsync(string clientId)
        {
            await using Consumer former = running;
            running = await JoinAsync(clientId, Static(GroupProtocol.Classic));
            await UntilRefusedAsync(former, Cancellation);
        }
    }

    [Fact]
    public async Task A_holder_that_outlasts_a_session_shares_its_instance_id_and_a_successor_ends_the_finding()
    {
        Consumer holder = await JoinAsync("blue", Static(GroupProtocol.Consumer));
        await using (var second = new Consumer(Client("green"), Static(GroupProtocol.Consumer)))
        {
            second.Subscribe([Topic]);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            Task refused = UntilRefusedAsync(second, stop.Token);
            await ExpectAsync(
                Bootstrap,
                RuleNames.GroupRefused,
                ["group.instance.id pod: client green", "client blue (127.0.0.1) has the id"]
            );
            await stop.CancelAsync();
            await refused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        Finding later = Assert.Single(Doctor.Diagnose(After(await ObserveAsync(), seconds: 70)).Findings);
        Assert.Equal((RuleNames.InstanceShared, Severity.Warning), (later.Rule, later.Severity));

        await holder.DisposeAsync();
        await using Consumer successor = await JoinAsync("green", Static(GroupProtocol.Consumer));
        Assert.Empty(Doctor.Diagnose(After(await ObserveAsync(), seconds: 70)).Findings);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Restarts_of_a_static_member_share_nothing(GroupProtocol protocol)
    {
        for (int i = 0; i < 4; i++)
            await (await JoinAsync($"pod-{i}", Static(protocol))).DisposeAsync();
        Assert.DoesNotContain((await ExamineAsync(Bootstrap)).Findings, static each =>
            each.Rule is RuleNames.InstanceShared or RuleNames.GroupRefused
        );
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, "refnuds", " It may have meant refunds, which it does not read.")]
    [InlineData(GroupProtocol.Consumer, "refnuds", " It may have meant refunds, which it does not read.")]
    [InlineData(GroupProtocol.Consumer, "payments-retry", "")]
    [InlineData(GroupProtocol.Consumer, "payment", "")]
    public async Task A_missing_topic_among_others_is_named_until_it_exists(GroupProtocol protocol, string name, string guess)
    {
        await kafka.CreateTopicAsync("refunds");
        ConsumerOptions options = InGroup(Group) with { GroupProtocol = protocol, AllowTopicCreation = false };
        await using Consumer reader = await JoinAsync("reader", options, name);
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.TopicMissing, ["reader", "billing"]);
        Assert.EndsWith($"topic {name}, which does not exist.{guess}", finding.Text, StringComparison.Ordinal);
        Assert.Equal(guess.Length > 0 ? Severity.Warning : Severity.Notice, finding.Severity);

        await kafka.CreateTopicAsync(name);
        Assert.DoesNotContain((await ExamineAsync(Bootstrap)).Findings, static each => each.Rule == RuleNames.TopicMissing);
    }

    // As librdkafka does in a classic group.
    [Fact]
    public async Task A_topic_that_a_member_asks_for_without_subscribing_is_named_but_not_that_of_another_client()
    {
        await kafka.CreateTopicAsync("refunds");
        await using Consumer reader = await JoinAsync("reader", InGroup(Group) with { GroupProtocol = GroupProtocol.Classic });
        await Client("tool").Admin.Topics.DescribeAsync(["refund"], Cancellation);
        await clients[0].Admin.Topics.DescribeAsync([Topic, "refnuds"], Cancellation);
        (Finding finding, Diagnosis all) = await ExpectAsync(
            Bootstrap,
            RuleNames.TopicMissing,
            ["a member of group billing", "refnuds", "meant refunds"]
        );
        Assert.Equal([finding], all.Findings);
    }

    // As 'moldau export' does, with the client id of a 'moldau consume' that runs beside it.
    [Fact]
    public async Task A_member_may_ask_whether_the_topic_of_a_service_exists()
    {
        await using Consumer reader = await JoinAsync("reader", InGroup(Group) with { GroupProtocol = GroupProtocol.Classic });
        await clients[0].Admin.Topics.DescribeAsync([ServiceTopics.TableDefinitions], Cancellation);
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
    }

    [Theory]
    [InlineData("report", "client report (user ANONYMOUS, 127.0.0.1)")]
    [InlineData("export", "another connection with the same client id and address")]
    public async Task Consumers_that_assign_the_same_partition_are_named(string second, string named)
    {
        await WriteAsync(kafka.Client, 3, static _ => new(Topic, Noise(1)) { Partition = 0 });
        KafkaClient[] both = [Client("export"), Client(second)];
        for (int turn = 0; turn < 6; turn++)
            await CommitAsync(both[turn % 2], 0, offset: 3 - (turn % 2));
        Evidence evidence = After(await ObserveAsync(), seconds: 0);
        ClusterEvent overlap = Assert.Single(evidence.EventsOf(EventCatalog.CommitsOverlap));
        Assert.StartsWith(
            $"Group billing: client export (user ANONYMOUS, 127.0.0.1) and {named} overwrite each other's offsets of payments-0",
            overlap.Message,
            StringComparison.Ordinal
        );

        Assert.Equal(Severity.Notice, With(lastedSeconds: 20, agoSeconds: 3));
        Assert.Null(With(lastedSeconds: 20, agoSeconds: 30));
        Assert.Equal(Severity.Warning, With(lastedSeconds: 90, agoSeconds: 3));
        Assert.Equal(Severity.Notice, With(lastedSeconds: 90, agoSeconds: 30));
        Assert.DoesNotContain(Doctor.Diagnose(evidence).Findings, static each => each.Rule == RuleNames.OffsetsSkipped);

        Severity? With(int lastedSeconds, int agoSeconds)
        {
            overlap.LastMs = evidence.Insight.NowMs - (agoSeconds * 1000);
            (overlap.FirstMs, overlap.Count) = (overlap.LastMs - (lastedSeconds * 1000), lastedSeconds / 5);
            return Doctor.Diagnose(evidence).Findings.SingleOrDefault(static each => each.Rule == RuleNames.CommitsOverlap)?.Severity;
        }
    }

    // Each commit is a connection and a partition.
    [Theory]
    [InlineData("workers with partitions of their own", "a0 b1 a0 b1 a0 b1 a0 b1", false)]
    [InlineData("restarts", "a0 a0 b0 b0 c0 d0 e0", false)]
    [InlineData("workers that swap their partitions", "a0 b1 a0 b1 a1 b0 a1 b0", false)]
    [InlineData("a reset beside a consumer", "a0 a0 b0 a0 a0", false)]
    [InlineData("three consumers", "a0 b0 c0 a0 b0 c0 a0", true)]
    public async Task Commits_overlap_only_if_a_partition_is_taken_back_again(string story, string commits, bool overlap)
    {
        Dictionary<char, KafkaClient> connections = commits
            .Where(char.IsLetter)
            .Distinct()
            .ToDictionary(static name => name, _ => Client("flink"));
        foreach (string commit in commits.Split(' '))
            await CommitAsync(connections[commit[0]], commit[1] - '0', offset: 0);
        await using var cluster = AccessTo(Bootstrap);
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, InsightParts.Events, cluster.Timeout);
        Assert.True(overlap == insight.Events.Any(static each => each.Is(EventCatalog.CommitsOverlap)), story);
    }

    private static ConsumerOptions Static(GroupProtocol protocol) =>
        InGroup(Group) with
        {
            GroupProtocol = protocol,
            GroupInstanceId = "pod",
        };

    private static Evidence After(Evidence evidence, int seconds) =>
        evidence with
        {
            InsightMs = 0,
            Insight = new ClusterInsight(
                [.. evidence.Insight.Reports.Select(each => each with { NowMs = each.NowMs + (seconds * 1000) })],
                []
            ),
        };

    private static async Task CommitAsync(KafkaClient client, int partition, long offset) =>
        (
            await client.Admin.Groups.AlterOffsetsAsync(
                Group,
                [new CommittedOffset(new TopicPartition(Topic, partition), offset, 0)],
                Cancellation
            )
        )[0]
            .ThrowIfFailed();

    private static Task UntilRefusedAsync(Consumer consumer, CancellationToken stop) =>
        UntilAsync(async () =>
        {
            try
            {
                await consumer.PollAsync(TimeSpan.FromMilliseconds(50), stop);
                return false;
            }
            catch (KafkaException)
            {
                return true;
            }
        });

    private KafkaClient Client(string clientId)
    {
        clients.Add(ClientOf(Bootstrap, clientId));
        return clients[^1];
    }

    private async Task<Consumer> JoinAsync(string clientId, ConsumerOptions options, params string[] further)
    {
        var consumer = new Consumer(Client(clientId), options);
        consumer.Subscribe([Topic, .. further]);
        await UntilAsync(async () =>
            await consumer.PollAsync(TimeSpan.FromMilliseconds(50), Cancellation) is not null && consumer.Assignment.Count > 0
        );
        return consumer;
    }

    private async Task<Evidence> ObserveAsync()
    {
        await using var cluster = AccessTo(Bootstrap);
        return await Doctor.ObserveAsync(cluster, Quick);
    }
}
