using Moldau.Broker.Node;
using Moldau.Client;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Operations.AutoBalancing;
using Moldau.Web.Visitors;

namespace Moldau.Starting;

/// <summary>
/// Runs automatic balancing beside a broker, while <c>moldau.auto.balance.enable</c> is set or a run has left something behind. Until then
/// it has no client.
/// </summary>
internal sealed class NodeBalancing(ServiceContext service) : ServiceLoop("automatic balancing", service)
{
    // The cluster is looked at ten times within the delay, and more often while moves run.
    private const int LooksPerDelay = 10;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(100),
        MovingPause = TimeSpan.FromSeconds(5),
        LongestPause = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stopped)
    {
        NodeContext node = Context.Node.Context;
        while (true)
        {
            if (IsNeeded(node))
                await BalanceAsync(node, stopped);
            await node.Scheduler.Delay(PauseOf(node), stopped);
        }
    }

    private async Task BalanceAsync(NodeContext context, CancellationToken stopped)
    {
        if (FindClient() is not { } client)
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
    private ClientOptions? FindClient()
    {
        try
        {
            Context.CheckNodeLogin("the balancer");
            return Context.AsNode("balancer");
        }
        catch (ConfigException e)
        {
            Context.Node.Context.Events.Add(EventCatalog.BalancePostponed.Of(Context.Node.ClusterId).With(EventField.Reason, e.Message));
            return null;
        }
    }

    private static bool IsNeeded(NodeContext node) => IsEnabled(node) || IsClaimed(node);

    private static bool IsClaimed(NodeContext node) => node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceClaim) is not null;

    private static bool IsEnabled(NodeContext node) => node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceEnable);

    private static TimeSpan DelayOf(NodeContext node) =>
        TimeSpan.FromMilliseconds(node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceDelayMs));

    private static TimeSpan PauseOf(NodeContext node) =>
        TimeSpan.FromTicks(Math.Clamp(DelayOf(node).Ticks / LooksPerDelay, ShortestPause.Ticks, LongestPause.Ticks));
}
