using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Health;
using Moldau.Testing;
using Moldau.Web.Visitors;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests that topics which are created or deleted while the status is read do not count as offline.</summary>
public sealed class MissingLogTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Logs_that_are_missing_only_at_first_are_no_problem()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using var cluster = new ServerAccess(ClientOptions.For(kafka.BootstrapServers), TimeProvider.System, Cancellation);
        ClusterView empty = await ClusterView.ReadAsync(cluster);
        await kafka.CreateTopicAsync("created");
        await kafka.CreateTopicAsync("deleted");
        ClusterView view = empty with { Topics = await cluster.Admin.Topics.ListAsync(Cancellation) };
        await cluster.Admin.Topics.DeleteAsync(["deleted"], Cancellation);
        await kafka.CreateTopicAsync("later");
        Assert.Equal(2, PartitionStatus.Of(view, new Dictionary<string, int>()).Count);

        view = await ClusterStatus.ConfirmMissingLogsAsync(cluster, view);

        Assert.Equal("created", Assert.Single(view.Topics).Name);
        Assert.Empty(PartitionStatus.Of(view, new Dictionary<string, int>()));
    }
}
