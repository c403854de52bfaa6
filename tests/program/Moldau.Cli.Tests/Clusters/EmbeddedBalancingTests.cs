using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Hosting;
using Moldau.Operations.AutoBalancing;
using Moldau.Testing;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Nodes inside another program have no balancer beside them, and say so.</summary>
public sealed class EmbeddedBalancingTests
{
    private const string Reason = "runs inside another program";

    [Fact]
    public async Task A_node_does_not_start_with_automatic_balancing()
    {
        var options = new TestKafkaOptions { Configuration = new Dictionary<string, string> { [AutoBalanceOptions.EnableKey] = "true" } };
        KafkaServerException refused = await Assert.ThrowsAsync<KafkaServerException>(() => TestKafka.StartAsync(options));
        Assert.Contains(Reason, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1")]
    public async Task A_running_node_refuses_to_turn_it_on(string broker)
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync("true"));
        Assert.Contains(Reason, refused.Message, StringComparison.Ordinal);
        await SetAsync("false");

        Task SetAsync(string value) =>
            kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Broker, broker),
                [new ConfigChange(AutoBalanceOptions.EnableKey, ConfigOperation.Set, value)]
            );
    }
}
