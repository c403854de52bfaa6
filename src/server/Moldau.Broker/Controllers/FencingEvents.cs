using Moldau.Insight;
using Moldau.Metadata.Control;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Controllers;

/// <summary>Describes why the controller has fenced a broker.</summary>
internal static class FencingEvents
{
    /// <summary>Returns the event for the result of a periodic task; null if it has fenced no broker.</summary>
    public static Occurrence? Of(ControllerResult<PeriodicTask> result)
    {
        string? reason = result.Response switch
        {
            PeriodicTask.FenceCrashedBroker => "its connection was lost, and its host refuses new ones",
            PeriodicTask.FenceSilentBroker => "it has stopped sending heartbeats, while other brokers send theirs",
            PeriodicTask.FenceStaleBroker =>
                "it has sent no heartbeat for broker.session.timeout.ms, or for a third of that after it lost its connection",
            _ => null,
        };
        return reason is not null && result.Records is [.., { Message: BrokerRegistrationChangeRecord fenced }]
            ? EventCatalog.BrokerFenced.Of($"{fenced.BrokerId}").With(EventField.Reason, reason)
            : null;
    }
}
