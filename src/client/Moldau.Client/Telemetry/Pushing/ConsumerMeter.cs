using Moldau.Client.Consuming;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>Measures a consumer for the brokers.</summary>
internal sealed class ConsumerMeter(ConsumerOptions options, TimeProvider time) : InstanceMeter(time)
{
    private const string Prefix = "org.apache.kafka.consumer.";

    private readonly Lock gate = new();
    private long pollAt = -1;
    private int assigned;
    private TimeSpan polling,
        between;

    /// <summary>Gets the meter for fetch requests.</summary>
    public TimeMeter Fetches { get; } = new();

    /// <summary>Gets the meter for commits.</summary>
    public TimeMeter Commits { get; } = new();

    /// <summary>Gets the meter for the times until the group has assigned partitions.</summary>
    public TimeMeter Rebalances { get; } = new();

    public override IEnumerable<KeyValuePair<string, string>> Labels
    {
        get
        {
            if (options.GroupId is { } group)
                yield return KeyValuePair.Create("group_id", group);
            if (options.GroupInstanceId is { } instance)
                yield return KeyValuePair.Create("group_instance_id", instance);
            if (options.Rack is { } rack)
                yield return KeyValuePair.Create("client_rack", rack);
        }
    }

    /// <summary>Notes a poll that has ended. The time between two polls is the work of the caller.</summary>
    /// <param name="began">When it began, as a timestamp of the clock.</param>
    /// <param name="partitions">The number of assigned partitions.</param>
    public void Polled(long began, int partitions)
    {
        long now = Time.GetTimestamp();
        lock (gate)
        {
            polling += Time.GetElapsedTime(began, now);
            between += Time.GetElapsedTime(pollAt < 0 ? began : pollAt, now);
            pollAt = now;
            assigned = partitions;
        }
    }

    public override void Write(MetricsData target)
    {
        Connections.Write(target, Prefix);
        Fetches.Write(target, $"{Prefix}fetch.manager.fetch.latency");
        lock (gate)
        {
            if (between > TimeSpan.Zero)
                target.AddGauge($"{Prefix}poll.idle.ratio.avg", polling / between);
            (polling, between) = (TimeSpan.Zero, TimeSpan.Zero);
        }

        if (options.GroupId is null)
            return;
        Commits.Write(target, $"{Prefix}coordinator.commit.latency");
        target.AddSum($"{Prefix}coordinator.rebalance.latency.total", Rebalances.Write(target, $"{Prefix}coordinator.rebalance.latency"));
        target.AddGauge($"{Prefix}coordinator.assigned.partitions", assigned);
    }
}
