using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Producing;
using Moldau.Operations.Clusters;
using Moldau.Processes;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Checks;

/// <summary>Tests that commands do what was asked, or report the difference.</summary>
public sealed class EffectTests(MoldauCli cli)
{
    private static readonly int[][] OnFirst =
    [
        [1],
    ];

    [Fact]
    public async Task A_trim_to_the_end_frees_the_last_segment_and_one_that_frees_nothing_says_so()
    {
        await using Ward ward = await Ward.StartAsync(1);
        await ward.CreateAsync("t", OnFirst);
        await Application.WriteAsync(ward.Client, 4, static _ => new ProducerRecord("t", Application.Noise(500_000)));

        Assert.Contains(
            "no disk space is freed yet in t-0",
            (await RunAsync(ward, "topic trim t --before 3")).Errors,
            StringComparison.Ordinal
        );
        Assert.Equal("", (await RunAsync(ward, "topic trim t --before end")).Errors);

        Assert.Equal(0, Directory.GetFiles(Path.Join(ward.DataFolderOf(1), "t-0"), "*.log").Sum(static file => new FileInfo(file).Length));
    }

    [Fact]
    public async Task A_cancellation_removes_the_throttle_of_a_broker_that_is_down()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await using ServerAccess access = AccessTo(ward.Bootstrap);
        await new ReplicationThrottle(access).SetAsync(
            1000,
            [],
            new Dictionary<Protocol.TopicPartition, Client.Admin.PartitionReassignment>()
        );
        await ward.Nodes.StopAsync(2);
        await ward.SettleAsync();

        Assert.Equal("", (await RunAsync(ward, "cluster rebalance --cancel")).Errors);

        await ward.Nodes.StartAsync(2, Cancellation);
        await ward.SettleAsync();
        Assert.DoesNotContain(ward.Nodes.Running.First().Context.Metadata.Image.Configs.Resources, static each =>
            each.Value.Keys.Any(static key => key.Contains("throttled", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_copy_of_a_topic_with_LogAppendTime_keeps_the_timestamps_or_warns()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) => ["log.message.timestamp.type=LogAppendTime"]);
        await ward.CreateAsync("t", OnFirst, ("message.timestamp.before.max.ms", "1"));
        await ward.CreateAsync("stamping", OnFirst);
        await Application.WriteAsync(ward.Client, 1, static _ => new ProducerRecord("t", Application.Bytes("a")));
        async Task<long> TimeAsync(string topic) =>
            MoldauCli
                .Lines(await RunAsync(ward, $"consume {topic} --from beginning --exit-at-end --format json"))[0]
                .GetProperty("timestamp")
                .GetInt64();

        Assert.Equal(["copied 1 record of t to copy"], (await RunAsync(ward, "topic copy t copy")).Lines);

        Assert.Equal(await TimeAsync("t"), await TimeAsync("copy"));
        Assert.Contains("get new timestamps", (await RunAsync(ward, "topic copy t stamping")).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, 10)]
    [InlineData(300, 3000)]
    public async Task A_copy_that_is_repeated_after_a_refused_record_has_each_record_once_and_in_order(int count, int bytes)
    {
        await using Ward ward = await Ward.StartAsync(1);
        await ward.CreateAsync("t", OnFirst);
        await ward.CreateAsync("copy", OnFirst, ("max.message.bytes", "300000"));
        await Application.WriteAsync(ward.Client, count, i => new ProducerRecord(
            "t",
            Application.Bytes($"{i}"),
            Application.Noise(i == 1 ? 400_000 : bytes)
        ));

        Finished refused = await cli.RunAsync("topic", "copy", "t", "copy", "--bootstrap", ward.Bootstrap);

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("offset 1 of t-0 was not copied", refused.Errors, StringComparison.Ordinal);
        await RunAsync(ward, "topic alter copy --delete-config max.message.bytes");
        await RunAsync(ward, "topic copy t copy");
        Assert.Equal(
            Enumerable.Range(0, count).Select(static i => $"{i}"),
            MoldauCli
                .Lines(await RunAsync(ward, "consume copy --from beginning --exit-at-end --format json"))
                .Select(static each => each.GetProperty("key").GetString())
        );
    }

    [Fact]
    public async Task A_change_that_has_no_effect_is_reported()
    {
        await using Ward ward = await Ward.StartAsync(1);
        await ward.CreateAsync("t", OnFirst, ("retention.ms", "7000000"));
        await RunAsync(ward, "config set broker log.retention.ms=8000000 --name 1");
        Assert.Equal("", (await RunAsync(ward, "topic create t --if-not-exists --partitions 1 -c retention.ms=7000000")).Errors);
        foreach (
            (string command, string warning) in ((string, string)[])
                [
                    ("topic create t --if-not-exists --partitions 3", "the partition count of t is 1, and not 3"),
                    ("config delete topic segment.ms --name t", "segment.ms is not set there, so it stays 604800000"),
                    ("config set cluster log.retention.ms=9000000", "broker 1 keeps its own log.retention.ms"),
                    ("quota delete --user alise", "there is no quota of"),
                    ("cluster unregister 1 --dry-run", "broker 1 is refused, because it is running"),
                    ("cluster unregister 9 --dry-run", "the cluster lists no broker 9"),
                    ("transaction abort t --partition 0 --producer-id 7 --producer-epoch 0 --coordinator-epoch 0", "no open transaction"),
                ]
        )
            Assert.Contains(warning, (await RunAsync(ward, command)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_that_hardly_does_what_was_meant_is_set_with_a_warning()
    {
        await using Ward ward = await Ward.StartAsync(2);
        Assert.Equal("", (await RunAsync(ward, "topic create a -r 2 -c max.message.bytes=68 -c retention.ms=300000")).Errors);

        Finished created = await RunAsync(
            ward,
            "topic create b -r 1 -c min.insync.replicas=2 -c max.message.bytes=10 -c retention.ms=3600"
        );

        Assert.Equal(["created b"], created.Lines);
        Assert.Contains("exceeds the 1 replica of b, so it acts as 1", created.Errors, StringComparison.Ordinal);
        Assert.Contains("max.message.bytes=10 refuses every record", created.Errors, StringComparison.Ordinal);
        Assert.Contains("records expire after 3.6 s", created.Errors, StringComparison.Ordinal);
        await ward.SettleAsync();
        foreach (
            (string command, string warning) in ((string, string)[])
                [
                    ("topic alter a -c min.insync.replicas=5", "so it acts as 2: writes with acks=all are refused as soon as one replica"),
                    ("config set topic min.insync.replicas=2 --name a", "needs all of the 2 replicas of a"),
                    ("config set cluster min.insync.replicas=3", "exceeds the 2 replicas of"),
                    ("config set cluster message.max.bytes=10", "refuses every record"),
                ]
        )
            Assert.Contains(warning, (await RunAsync(ward, $"{command} --dry-run")).Errors, StringComparison.Ordinal);
    }

    private async Task<Finished> RunAsync(Ward ward, string command) =>
        (await cli.RunAsync([.. command.Split(' '), "--bootstrap", ward.Bootstrap])).Succeeded();
}
