using Moldau.Insight;
using Moldau.Metadata.Demoting;

namespace Moldau.Broker.Controllers;

/// <summary>Describes why the controller has begun or ended a demotion.</summary>
internal static class DemotionEvents
{
    /// <summary>Returns the event of a change; null without one.</summary>
    public static Occurrence? Of(DemotionChange? change) =>
        change is null
            ? null
            : (change.Begins ? EventCatalog.BrokerDemoted : EventCatalog.DemotionEnded)
                .Of($"{change.Demotion.Broker}")
                .With(EventField.Directory, change.Demotion.Directory?.ToString())
                .With(EventField.Reason, ReasonOf(change))
                .With(EventField.DurationMs, change.StalledMs ?? change.Evidence?.Own.MedianMs)
                .With(EventField.PeerMs, change.Evidence?.Usual.MedianMs);

    private static string ReasonOf(DemotionChange change) =>
        change.Cause switch
        {
            DemotionCause.Slow => change.Demotion.Directory is null ? "its process keeps pausing" : "its flushes are slow",
            DemotionCause.Stalled => "its flushes have stalled",
            DemotionCause.Displaced => "it is quick again, and a volume of another broker has stalled",
            DemotionCause.Recovered => "it has not been slow during its probation",
            DemotionCause.Needed => "another broker shuts down, and partitions need its replicas",
            DemotionCause.Gone => "it has restarted, is down, or was removed",
            _ => "a node has moldau.demotion.enable=false or does not support demotion, or fewer than three brokers are registered",
        };
}
