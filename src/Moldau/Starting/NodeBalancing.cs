using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Client;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Operations.AutoBalancing;
using Moldau.Web.Visitors;

namespace Moldau.Starting;

/// <summary>
/// Runs automatic balancing beside a broker, while <c>moldau.auto.balance.enable</c> is set or a run has left something behind. Until then
/// it has no client.
/// </summary>
internal static class NodeBalancing
{
    // The cluster is looked at ten times within the delay, and more often while moves run.
    private const int LooksPerDelay = 10;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(100),
        MovingPause = TimeSpan.FromSeconds(5),
        LongestPause = TimeSpan.FromSeconds(30);

    /// <summary>Begins to watch the setting of a started node. That ends with the node.</summary>
    public static void Start(BrokerNode node)
    {
        if (NodeRoles.OrBoth(node.Context.Options.Values).IsBroker)
            _ = node.Context.Scheduler.Start("automatic balancing", () => RunAsync(node));
    }

    private static async Task RunAsync(BrokerNode node)
    {
        using var stopped = new CancellationTokenSource();
        Task watching = WatchAsync(node, stopped.Token);
        await Task.WhenAny(watching, node.Completion);
        stopped.Cancel();
        try
        {
            await watching;
        }
        catch (OperationCanceledException)
        {
            // The node has stopped.
        }
    }

    private static async Task WatchAsync(BrokerNode node, CancellationToken stopped)
    {
        while (true)
        {
            if (IsNeeded(node.Context))
                await BalanceAsync(node, stopped);
            await node.Context.Scheduler.Delay(PauseOf(node.Context), stopped);
        }
    }

    private static async Task BalanceAsync(BrokerNode node, CancellationToken stopped)
    {
        NodeContext context = node.Context;
        if (ClientOf(node) is not { } client)
            return;
        await using var cluster = new ServerAccess(client, context.Scheduler.Time, stopped);
        var balancer = new AutoBalancer(cluster, context.Options.NodeId, context.Events.Add);
        while (IsNeeded(context) || balancer.IsMoving)
        {
            var options = new AutoBalanceOptions(DelayOf(context), context.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceRate));
            await balancer.StepAsync(IsEnabled(context) ? options : null);
            TimeSpan pause = PauseOf(context);
            await context.Scheduler.Delay((balancer.IsMoving || IsClaimed(context)) && pause > MovingPause ? MovingPause : pause, stopped);
        }
    }

    // A node that is alone needs no listener or login for other brokers, and the setting can be turned on while it runs.
    private static ClientOptions? ClientOf(BrokerNode node)
    {
        NodeOptions options = node.Context.Options;
        string listener = NodeSecurity.ListenerOfBrokers(options.Values),
            reason = $"this node has no listener {listener}; name the one for brokers in inter.broker.listener.name";
        try
        {
            if (node.Listeners.Any(each => each.Name.Equals(listener, StringComparison.OrdinalIgnoreCase)))
                return NodeClients.AsNode(node, options.Values) with { ClientId = $"broker-{options.NodeId}-balancer" };
        }
        catch (ConfigException e)
        {
            reason = e.Message;
        }

        node.Context.Events.Add(EventCatalog.BalancePostponed.Of(node.ClusterId).With(EventField.Reason, reason));
        return null;
    }

    private static bool IsNeeded(NodeContext node) => IsEnabled(node) || IsClaimed(node);

    private static bool IsClaimed(NodeContext node) => node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceClaim) is not null;

    private static bool IsEnabled(NodeContext node) => node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceEnable);

    private static TimeSpan DelayOf(NodeContext node) =>
        TimeSpan.FromMilliseconds(node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceDelayMs));

    private static TimeSpan PauseOf(NodeContext node) =>
        TimeSpan.FromTicks(Math.Clamp(DelayOf(node).Ticks / LooksPerDelay, ShortestPause.Ticks, LongestPause.Ticks));
}
