using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;
using Moldau.Web.Pages;
using Moldau.Web.Visitors;

namespace Moldau.Web.Tests;

/// <summary>Shows the sizes of topics while brokers are up, down or slow, each time in a cluster of its own.</summary>
public sealed class TopicSizeTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_size_of_a_topic_is_that_of_all_its_replicas_or_unknown()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await FillAsync(kafka, "single", [1]);
        await FillAsync(kafka, "copied", [1, 2]);
        ClientOptions options = ClientOptions.For(kafka.BootstrapServers);
        await using var cluster = new ServerAccess(options, TimeProvider.System, Cancellation);
        Dictionary<string, (long Bytes, int Replicas)> sizes = await TopicSizes.ReadAsync(cluster);
        string single = ByteSize.Text(sizes["single"].Bytes),
            copied = ByteSize.Text(sizes["copied"].Bytes);
        Assert.NotEqual(single, copied);
        var address = new WebAddress(new SocketTransport().Listen("127.0.0.1", 0));
        await using var console = new WebConsole(address, options, TimeProvider.System, NullLogger.Instance);
        using var browser = new Browser(console.Url);

        string list = await PageWithAsync(browser, "topics", Row("copied", 2, copied));
        Assert.Matches(Row("single", 1, single), list);
        Assert.DoesNotContain(ShownSizes.WhyUnknown, list, StringComparison.Ordinal);
        await PageWithAsync(browser, "topic?name=copied", $"<b>{copied}</b><span[^>]*>on the disks");

        await kafka.StopNodeAsync(2);
        list = await PageWithAsync(browser, "topics", Row("single", 1, single));
        Assert.Matches(Row("copied", 2, "–"), list);
        Assert.Contains(ShownSizes.WhyUnknown, list, StringComparison.Ordinal);
        Assert.Contains(ShownSizes.WhyUnknown, await browser.PageAsync("topic?name=copied"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_that_is_slow_to_report_sizes_does_not_delay_other_requests()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await FillAsync(kafka, "orders", [1]);
        await using var cluster = new ServerAccess(
            EmbeddedCluster.WithoutTimeouts(kafka.BootstrapServers),
            TimeProvider.System,
            Cancellation
        );
        IReadOnlyList<TopicMetadata> topics = await cluster.Admin.Topics.DescribeAsync(["orders"], Cancellation);
        TopicPartition[] partitions = [new TopicPartition("orders", 0)];
        kafka.DelayAnswers(TimeSpan.FromMinutes(10), ApiKey.DescribeLogDirs);

        Assert.Empty(await ShownSizes.ReadAsync(cluster, topics).WaitAsync(Patience));
        IReadOnlyList<ListedOffset> ends = await cluster
            .Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: Cancellation)
            .WaitAsync(Patience);
        Assert.Equal(1L, Assert.Single(ends).Offset);
    }

    /// <summary>The overview and its lines read the log directories in this way.</summary>
    [Fact]
    public async Task A_broker_that_is_slow_to_report_its_log_directories_does_not_delay_other_requests()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await FillAsync(kafka, "orders", [1]);
        await using var cluster = new ServerAccess(
            EmbeddedCluster.WithoutTimeouts(kafka.BootstrapServers),
            TimeProvider.System,
            Cancellation
        );
        TopicPartition[] partitions = [new TopicPartition("orders", 0)];
        // Opens the connection, so that the next request is sent before it is abandoned.
        await cluster.Admin.Cluster.DescribeLogDirsAsync(1, Cancellation);
        kafka.DelayAnswers(TimeSpan.FromMinutes(10), ApiKey.DescribeLogDirs);

        using var soon = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Admin.Cluster.DescribeLogDirsAsync(1, soon.Token));
        IReadOnlyList<ListedOffset> ends = await cluster
            .Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: Cancellation)
            .WaitAsync(Patience);
        Assert.Equal(1L, Assert.Single(ends).Offset);
    }

    private static async Task FillAsync(TestKafka kafka, string name, int[] replicas)
    {
        var topic = new NewTopic(name) { Assignment = [replicas] };
        (await kafka.Client.Admin.Topics.CreateAsync([topic], cancellation: Cancellation))[0].ThrowIfFailed();
        await kafka.ProduceAsync(name, "1", "an order");
    }

    private static string Row(string topic, int replicas, string size) =>
        $">{topic}</a></td><td[^>]*>1</td><td[^>]*>{replicas}</td><td[^>]*>{size}</td>";

    // On a busy machine, a size can be too late for the first pages.
    private static Task<string> PageWithAsync(Browser browser, string address, string pattern) =>
        browser.UntilAsync(address, page => Regex.IsMatch(page, pattern));
}
